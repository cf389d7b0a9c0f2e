import type { RpcError } from "@pipit/core";

/** Whether an error is that of the client's own retry after a lost connection, which was refused or never sent. */
export function hidesLostConnection({ record, serverMessage }: RpcError): boolean {
  const attempts = record?.attempts ?? [];
  const lastAccepted = attempts.filter(({ handled }) => handled !== "no").at(-1);
  if (lastAccepted?.code !== "unavailable" || lastAccepted.handled !== "maybe") return false;
  return serverMessage === undefined || lastAccepted !== attempts.at(-1);
}
