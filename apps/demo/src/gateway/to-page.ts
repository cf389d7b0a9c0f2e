import type { GossipRegistry } from "pipit";
import type * as contracts from "../contracts/index.ts";
import type { Alarm, Capability, ChartFrame, ChartPoint, ControlLimits, Member, Ticket } from "./events.ts";

/*
 * Converts the services' messages to the page's state. They have separate types on purpose, so that a contract and the page can change
 * independently.
 */

export function chartFrameOf(summary: contracts.ChartSummary): ChartFrame {
  const { characteristic, unit, chart, subgroupSize, owner, version, limits } = summary;
  return { characteristic, unit, kind: chart, subgroupSize, owner, version, limits: limits && limitsOf(limits) };
}

export function limitsOf({ location, spread }: contracts.ChartLimits): NonNullable<ChartFrame["limits"]> {
  return { location: panelLimits(location), spread: panelLimits(spread) };
}

function panelLimits({ lower, centre, upper }: contracts.ControlLimits): ControlLimits {
  return { lower, center: centre, upper };
}

export function pointOf({ number, time, location, spread }: contracts.Point): ChartPoint {
  return { number, atMs: time.getTime(), location, spread };
}

export function alarmOf({
  id,
  time,
  characteristic,
  station,
  chart,
  point,
  rule,
  value,
  description,
}: contracts.Alarm): Alarm {
  return { id, atMs: time.getTime(), characteristic, station, panel: chart, point, rule, value, text: description };
}

export function capabilityOf(capability: contracts.Capability): Capability {
  const { characteristic, unit, lower, upper, cp, cpk, pp, ppk, count, mean, sigmaOverall, histogram } = capability;
  return { characteristic, unit, lower, upper, cp, cpk, pp, ppk, count, mean, sigmaOverall, histogram };
}

export function ticketOf(ticket: contracts.Ticket): Ticket {
  const { number, alarmId, openedAt, characteristic, station, rule, description, state, assignee, resolution } = ticket;
  return {
    number,
    alarmId,
    // An alarm's id ends with its point, as in `point-7`.
    point: Number(alarmId.slice(alarmId.lastIndexOf("-") + 1)),
    openedAtMs: openedAt.getTime(),
    closedAtMs: ticket.closedAt?.getTime(),
    characteristic,
    station,
    rule,
    text: description,
    state,
    assignee,
    resolution,
  };
}

export function memberOf({ id, address, state, incarnation }: ReturnType<GossipRegistry["members"]>[number]): Member {
  return { id, address, state, incarnation };
}
