import { type ClientConnection, type Metadata, RpcError } from "@pipit/core";
import { reportOutcome } from "./call-pick.ts";
import { keepCallScope, runForCall } from "../state/call-scope.ts";
import { keepRequest, waitAt } from "./call-wait.ts";
import type { Call } from "../state/call.ts";
import type { AddCredentials } from "../../policies/credentials.ts";
import type { EndpointChannel } from "../../endpoints/endpoint-channel.ts";

/**
 * Gets the credentials for this attempt, then sends the call with them.
 *
 * @param again called if the connection is no longer available by then
 */
export function sendWithCredentials(
  call: Call,
  add: AddCredentials,
  connection: ClientConnection,
  channel: EndpointChannel,
  again: () => void = () => call.sendToPick(),
): void {
  keepCallScope(call);
  if (connection.peer === undefined && connection.state === "connecting") {
    // Whether the connection is secure (encrypted or local) is known only when it is ready.
    waitAt(call, channel);
    return;
  }
  const mistake = keepRequest(call);
  if (call.over) return;
  if (mistake !== undefined) return refuse(call, mistake);
  call.state = "waiting";
  const { awaitingCredentials } = call.core;
  awaitingCredentials.add(call);
  const rare = call.useRare();
  const wait = {
    place: { awaited: "its credentials" },
    stop() {
      rare.wait = undefined;
      awaitingCredentials.delete(call);
    },
  };
  rare.wait = wait;
  const end = (go: () => void): void => {
    if (rare.wait !== wait) return;
    wait.stop();
    go();
  };
  runForCall(call, () => add(call.method, connection)).then(
    (secret) =>
      end(() => {
        addTo(call, secret);
        if (connection.available) call.sendOn(connection);
        else again();
      }),
    (error: unknown) => end(() => refuse(call, RpcError.from(error, "unauthenticated"))),
  );
}

function addTo(call: Call, secret: Metadata): void {
  const rare = call.useRare();
  secret.setAll(rare.ownMetadata);
  rare.metadata = secret;
}

function refuse(call: Call, error: RpcError): void {
  reportOutcome(call, "refused");
  call.fail(error);
}
