// Turns a node's answer into the cluster that the page draws. Pure.

import { sum } from "./format.mjs";

export const SLOTS = 16384;
const HISTORY_SECONDS = 180;
const ZONE_COLOURS = 5;

/** @type {(text?: string | null) => any} */
function parse(text) {
  try {
    return JSON.parse(text ?? "null");
  } catch {
    return null;
  }
}

/** @type {(node: Member, figures: Figures | null, picture: Picture) => State} */
function stateOf(node, figures, picture) {
  const isReached = picture.members.some((other) =>
    other.is_alive && other.id !== picture.self && !node.down_for.includes(other.id));
  if (node.disk === "failed") return { tone: "bad", word: "disk failed" };
  if (!node.is_alive) return { tone: "bad", word: isReached ? "cut off" : "down" };
  if (figures?.not_ready === "no_quorum") return { tone: "bad", word: "cut off" };
  if (figures?.not_ready === "stalled") return { tone: "bad", word: "stalled" };
  if (node.is_leaving) return { tone: "busy", word: "leaving" };
  if (figures?.not_ready) return { tone: "warn", word: figures.not_ready.replace("_", " ") };
  if (figures?.taking.left) {
    const takesAll = figures.taking.done + figures.taking.left > 0.9 * node.slots;
    return { tone: "busy", word: takesAll ? "joining" : "taking slots" };
  }
  if (figures?.giving.left) return { tone: "busy", word: "giving slots" };
  return figures?.is_catching_up ? { tone: "busy", word: "catching up" } : { tone: "good", word: "serving" };
}

/**
 * A link is "up", "broken", or "idle" if one end is down, or if nobody in reach can tell.
 * @type {(nodes: ClusterNode[]) => Link[]}
 */
function linksOf(nodes) {
  return nodes.flatMap((a, i) => nodes.slice(i + 1).map((b) => {
    const isIdle = a.state.word === "down" || b.state.word === "down" || (!a.is_alive && !b.is_alive);
    const isBroken = a.down_for.includes(b.id) || b.down_for.includes(a.id);
    return { a, b, state: isIdle ? "idle" : isBroken ? "broken" : "up" };
  }));
}

/**
 * Lines up the nodes' seconds on this node's clock. A second that no node has is null.
 * @type {(nodes: ClusterNode[], unixMs: number) => (Second | null)[]}
 */
function trafficOf(nodes, unixMs) {
  const end = Math.floor(unixMs / 1000) - 1;
  return Array.from({ length: HISTORY_SECONDS }, (_, i) => {
    const known = nodes.flatMap(({ figures, clock_offset_us: offset }) => {
      if (!figures) return [];
      const { end_s: theirEnd, commands, p50_us: p50, p99_us: p99 } = figures.traffic;
      const age = theirEnd - Math.round(offset / 1e6) - (end - (HISTORY_SECONDS - 1 - i));
      // A node whose newest second is still on its way repeats the one before.
      const at = commands.length - 1 - Math.max(0, age);
      return at < 0 ? [] : [{ commands: commands[at], p50: p50[at], p99: p99[at] }];
    });
    return known.length === 0 ? null : known.reduce((a, b) =>
      ({ commands: a.commands + b.commands, p50: Math.max(a.p50, b.p50), p99: Math.max(a.p99, b.p99) }));
  });
}

/** @type {(a: string, b: string) => number} */
const order = (a, b) => a.localeCompare(b, "en", { numeric: true });

/** @type {(picture: Picture) => Cluster} */
export function readCluster(picture) {
  const zones = [...new Set(picture.members.map((member) => member.zone))].sort(order);
  /** @type {ClusterNode[]} */
  const nodes = picture.members.map((member) => {
    const figures = parse(member.summary?.figures);
    return { ...member, figures, name: member.name || member.address, state: stateOf(member, figures, picture),
      slowCommands: parse(member.summary?.slow_commands) ?? [], hotKeys: parse(member.summary?.hot_keys),
      colour: `zone-${zones.indexOf(member.zone) % ZONE_COLOURS}`, hintsWaiting: 0 };
  }).sort((a, b) => order(a.zone, b.zone) || order(a.name, b.name));
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const hints = nodes.flatMap((keeper) => (keeper.figures?.hints ?? []).map((each) => ({ ...each, keeper })));
  for (const node of nodes) node.hintsWaiting = sum(hints.filter(({ home }) => home === node.id), ({ events }) => events);
  return { ...picture, nodes, zones, hints, links: linksOf(nodes), traffic: trafficOf(nodes, picture.time_ms),
    find: (id) => byId.get(id), nameOf: (id) => byId.get(id)?.name ?? id };
}
