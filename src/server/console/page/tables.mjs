// The figures at the top, the table of nodes, and the lists below it.

import { SLOTS } from "./cluster.mjs";
import { badge, code, html, meter, note, sign } from "./dom.mjs";
import { bytes, clock, count, micros, percent, plural, span, sum, whole } from "./format.mjs";

const ROWS_MAX = 7;

/**
 * One line of a user's bytes. Those that are no text become dots.
 * @type {(text: string) => Child}
 */
const sample = (text) => html("samp", { title: text }, text.replace(/[\p{C}\ufffd]/gu, "·"));

/** @type {(label: string, value: string, detail: string) => Child} */
const tile = (label, value, detail) => html("div.tile", html("span", label), html("b", value), html("small", detail));

/** @type {(cluster: Cluster) => Child} */
export function drawTiles({ nodes, zones, traffic, hints, backup, time_ms: now }) {
  /** @type {(name: "clients" | "keys" | "keys_stored") => number} */
  const total = (name) => sum(nodes, (node) => node.figures?.[name]);
  const latest = traffic.at(-1);
  const zoneCount = zones.filter(Boolean).length;
  return [
    tile("Nodes in reach", `${nodes.filter((node) => node.is_alive).length} of ${nodes.length}`,
      zoneCount ? `in ${plural(zoneCount, "zone")}` : "no zones"),
    tile("Commands a second", count(latest?.commands ?? 0), plural(total("clients"), "client")),
    tile("Latency, p99", latest?.p99 ? micros(latest.p99) : "–", latest?.p99 ? `p50 ${micros(latest.p50)}` : "no commands"),
    tile("Keys", count(total("keys")), `${count(total("keys_stored"))} copies`),
    tile("Hints", count(sum(hints, (each) => each.events)), "kept for absent nodes"),
    backup?.time_ms ? tile("Last backup", `${span((now - backup.time_ms) / 1000)} ago`, `${count(backup.keys)} keys, ${bytes(backup.bytes)}`)
      : tile("Last backup", "none", backup ? "none has succeeded yet" : "set backup-interval"),
  ];
}

/** @type {(figures: Figures) => Child} */
function drawDisk({ disk_bytes: size, disk_free_bytes: free, disk_reserve_bytes: reserve }) {
  return [`${bytes(free)} free`, meter(1 - free / size, free < 2 * reserve ? "warn" : "plain")];
}

/** @type {(node: ClusterNode) => Child} */
function drawState({ state, figures }) {
  const move = [figures?.taking, figures?.giving].find((each) => each?.left);
  return [badge(state.tone, state.word), move && meter(move.done / (move.done + move.left), "busy")];
}

/**
 * A silent node has no figures, so some of its cells are empty.
 * @type {{ title: string, cell: (node: ClusterNode, cluster: Cluster) => Child }[]}
 */
const COLUMNS = [
  { title: "Node", cell: (node, cluster) => [html("b", node.name), node.id === cluster.self && html("span.tag", "this node"),
    html("small", node.name === node.address ? node.id : `${node.address} · ${node.id}`)] },
  { title: "State", cell: drawState },
  { title: "Zone", cell: (node) => node.zone && html(`span.zone-name.${node.colour}`, node.zone) },
  { title: "Stores", cell: (node) => [percent(node.slots / SLOTS), node.figures && html("small", `${count(node.figures.keys_stored)} keys`)] },
  { title: "Commands/s", cell: ({ figures }) => figures &&
    [whole(figures.traffic.commands.at(-1) ?? 0), html("small", plural(figures.clients, "client"))] },
  { title: "Round trip", cell: (node) => node.round_trip_us !== null && micros(node.round_trip_us) },
  { title: "Hints for it", cell: (node) => whole(node.hintsWaiting) },
  { title: "Memory", cell: ({ figures }) => figures && bytes(figures.memory_bytes) },
  { title: "Disk", cell: ({ figures }) => figures && drawDisk(figures) },
  { title: "Version", cell: ({ figures }) => figures && [figures.version, html("small", `up ${span(figures.uptime_s)}`)] },
  { title: "May stop", cell: ({ figures }) => figures && (figures.may_stop ? "yes" : "not now") },
];

/** @type {(cluster: Cluster) => Child} */
export function drawNodes(cluster) {
  /** @type {(node: ClusterNode, column: typeof COLUMNS[0]) => Child} */
  const cell = (node, column) => html("td", { "data-title": column.title },
    column.cell(node, cluster) || html("span.none", "–"));
  return html("table",
    html("thead", html("tr", COLUMNS.map(({ title }) => html("th", { scope: "col" }, title)))),
    html("tbody", cluster.nodes.map((node) =>
      html("tr", { "data-address": node.address }, COLUMNS.map((column) => cell(node, column))))));
}

/** @type {(cluster: Cluster) => Child} */
export function drawEvents({ events }) {
  return html("ul.rows", { tabindex: 0 }, events.map(({ tone, text, time_ms: time }) =>
    html("li", sign(tone), html("span", text), html("time", clock(time)))));
}

/** @type {(cluster: Cluster) => Child} */
export function drawSlowCommands({ nodes, may_see_slow_commands: maySee }) {
  if (!maySee) return note("This user may not run ", code("SLOWLOG GET"), ".");
  const entries = nodes.flatMap((node) => node.slowCommands.map((entry) => ({ ...entry, node })))
    .sort((a, b) => b.time_s - a.time_s).slice(0, ROWS_MAX);
  if (entries.length === 0) return note("No command took longer than ", code("slowlog-log-slower-than"), ".");
  return html("ul.rows", { tabindex: 0 }, entries.map((entry) => html("li",
    html("span", sample(entry.command), html("small", `${clock(1000 * entry.time_s)} on ${entry.node.name}`)),
    html("b", micros(entry.duration_us)))));
}

/** @type {(cluster: Cluster) => Child} */
export function drawHotKeys({ nodes, may_see_hot_keys: maySee }) {
  if (!maySee) return note("This user may not run ", code("HOTKEYS GET"), ".");
  const sessions = nodes.flatMap((node) => node.hotKeys ?? []);
  if (sessions.length === 0) return note("To find them, run ", code("HOTKEYS START METRICS 2 CPU NET"), " on the nodes.");
  const isByTime = sessions.some((session) => session.by_time.length > 0);
  /** @type {Map<string, number>} */
  const weights = new Map();
  for (const { key, weight } of sessions.flatMap((session) => (isByTime ? session.by_time : session.by_bytes))) {
    weights.set(key, weight + (weights.get(key) ?? 0));
  }
  const rows = [...weights].sort((a, b) => b[1] - a[1]).slice(0, ROWS_MAX);
  const active = sessions.filter((session) => session.is_active).length;
  return [
    html("ul.rows", { tabindex: 0 }, rows.map(([key, weight]) => html("li",
      html("span", sample(key), meter(weight / rows[0][1])), html("b", (isByTime ? micros : bytes)(weight))))),
    note(`By ${isByTime ? "time" : "bytes"}. Tracking is on at ${active} of ${plural(nodes.length, "node")}.`),
  ];
}
