// The ring: an arc for each node's share of the data, grouped by zone, with the links as chords.

import { SLOTS } from "./cluster.mjs";
import { SIGNS, html, svg } from "./dom.mjs";
import { percent, plural, sum } from "./format.mjs";

const TURN = 2 * Math.PI;
const RADIUS = { orbit: 124, arc: 153, zone: 175, label: 198 };
/** With more nodes, only those in trouble get a label, and only broken links a line. */
const ROOMY_NODES_MAX = 12;

/** @type {(radius: number, angle: number) => number[]} */
const point = (radius, angle) => [radius * Math.sin(angle), -radius * Math.cos(angle)].map((n) => +n.toFixed(1));
/** @type {(radius: number, from: number, to: number) => string} */
const arc = (radius, from, to) =>
  `M${point(radius, from)}A${radius} ${radius} 0 ${+(to - from > Math.PI)} 1 ${point(radius, to)}`;

/**
 * Returns each node's angles. A node without slots still gets a sliver.
 * @type {(cluster: Cluster) => PlaceOf}
 */
function layOut({ nodes, zones }) {
  const gap = Math.min(0.035, 0.6 / nodes.length);
  const zoneGap = zones.length > 1 ? 2 * gap : 0;
  /** @type {(node: ClusterNode) => number} */
  const size = (node) => Math.max(node.slots, SLOTS / nodes.length / 3);
  const scale = (TURN - gap * nodes.length - zoneGap * zones.length) / sum(nodes, size);
  let end = -(gap + zoneGap) / 2;
  const places = nodes.map((node, i) => {
    const from = end + gap + (node.zone === nodes[i - 1]?.zone ? 0 : zoneGap);
    end = from + scale * size(node);
    return { from, to: end, middle: (from + end) / 2 };
  });
  return (node) => places[nodes.indexOf(node)];
}

/**
 * A curve between two nodes, and its midpoint. The larger `bend` is, the nearer it stays to the straight line.
 * @type {(from: Place, to: Place, bend: number) => { d: string, middle: number[] }}
 */
function chord(from, to, bend) {
  const [a, b] = [point(RADIUS.orbit, from.middle), point(RADIUS.orbit, to.middle)];
  const control = a.map((n, i) => bend * (n + b[i]) / 2);
  return { d: `M${a}Q${control} ${b}`, middle: a.map((n, i) => (n + 2 * control[i] + b[i]) / 4) };
}

/** @type {(link: Link, placeOf: PlaceOf) => Child} */
function drawLink({ a, b, state }, placeOf) {
  const { d, middle } = chord(placeOf(a), placeOf(b), 0.75);
  return svg(`g.link.${state}`, svg("title", `${a.name} – ${b.name}: ${state}`), svg("path", { d }),
    state === "broken" && svg("g.cut", { transform: `translate(${middle})` },
      svg("circle", { r: 8 }), svg("path", { d: SIGNS.bad })));
}

/**
 * Hints flow from their keepers to their home, and slots from the nodes that give to those that take.
 * @type {(cluster: Cluster, placeOf: PlaceOf) => Child}
 */
function drawFlows(cluster, placeOf) {
  /** @type {(kind: string, from: ClusterNode, to: ClusterNode) => Element} */
  const flow = (kind, from, to) => svg(`path.flow.${kind}`, { d: chord(placeOf(from), placeOf(to), 0.45).d });
  const givers = cluster.nodes.filter((node) => node.figures?.giving.left);
  const takers = cluster.nodes.filter((node) => node.figures?.taking.left);
  return [
    cluster.hints.map(({ keeper, home }) => {
      const node = cluster.find(home);
      return node && node !== keeper && flow(node.is_alive ? "hints" : "hints.waiting", keeper, node);
    }),
    givers.map((giver) => takers.map((taker) => giver !== taker && flow("slots", giver, taker))),
  ];
}

/** @type {(node: ClusterNode, middle: number) => Child} */
function drawLabel(node, middle) {
  const [x, y] = point(RADIUS.label, middle);
  const side = Math.sin(middle);
  const anchor = side > 0.25 ? "start" : side < -0.25 ? "end" : "middle";
  const detail = node.state.tone === "good" ? `stores ${percent(node.slots / SLOTS)}`
    : node.state.word + (!node.is_alive && node.hintsWaiting ? ` · ${plural(node.hintsWaiting, "hint")}` : "");
  const top = y - 3 - 10 * Math.cos(middle);
  const name = node.name.length > 17 ? `…${node.name.slice(-16)}` : node.name;
  return [svg("text.name", { x, y: top, "text-anchor": anchor }, name),
    svg("text.detail", { x, y: top + 16, "text-anchor": anchor }, detail)];
}

/** @type {(node: ClusterNode, place: Place, isRoomy: boolean) => Child} */
function drawNode(node, { from, to, middle }, isRoomy) {
  const { tone, word } = node.state;
  const filled = word === "joining" ? Math.min(1, (node.figures?.slots_stored ?? 0) / node.slots) : +node.is_alive;
  return svg(`g.node.${node.colour}.${tone}`, svg("title", `${node.name}: ${word}`),
    svg(`path.share.${node.is_alive ? "due" : "away"}`, { d: arc(RADIUS.arc, from, to) }),
    filled > 0 && svg("path.share", { d: arc(RADIUS.arc, from, from + filled * (to - from)) }),
    svg("g.planet", { transform: `translate(${point(RADIUS.orbit, middle)}) scale(${isRoomy ? 1.5 : 0.6})` },
      svg("circle", { r: 9 }), svg("path", { d: SIGNS[tone] })),
    (isRoomy || tone === "bad") && drawLabel(node, middle));
}

/**
 * The zone's name follows a band around its nodes. In the lower half, the arc runs backward to keep it upright.
 * @type {(zone: string, index: number, cluster: Cluster, placeOf: PlaceOf) => Child}
 */
function drawZone(zone, index, cluster, placeOf) {
  const nodes = cluster.nodes.filter((node) => node.zone === zone);
  const [from, to] = [placeOf(nodes[0]).from, placeOf(nodes[nodes.length - 1]).to];
  const isLow = Math.cos((from + to) / 2) < 0;
  const r = RADIUS.zone + (isLow ? 4 : -4);
  const d = isLow ? `M${point(r, to)}A${r} ${r} 0 ${+(to - from > Math.PI)} 0 ${point(r, from)}` : arc(r, from, to);
  return svg(`g.zone.${nodes[0].colour}`, svg("path.band", { d: arc(RADIUS.zone, from, to) }),
    svg("path", { id: `zone-path-${index}`, d }),
    svg("text", svg("textPath", { href: `#zone-path-${index}`, startOffset: "50%" }, zone)));
}

/** @type {(kind: string, text: string) => Child} */
const legend = (kind, text) =>
  html("li", svg("svg", { viewBox: "0 0 26 8" }, svg(`g.${kind}`, svg("path", { d: "M2 4h22" }))), text);

/** @type {(cluster: Cluster) => Child} */
export function drawRing(cluster) {
  const placeOf = layOut(cluster);
  const isRoomy = cluster.nodes.length <= ROOMY_NODES_MAX;
  const links = cluster.links.filter((link) => isRoomy || link.state === "broken");
  return [
    svg("svg.ring", { viewBox: "-315 -226 630 458", role: "img", "aria-label": "The ring. The table of nodes has the same facts." },
      svg("circle.orbit", { r: RADIUS.orbit }),
      svg("g", isRoomy && drawFlows(cluster, placeOf)),
      svg("g", links.map((link) => drawLink(link, placeOf))),
      cluster.nodes.map((node) => drawNode(node, placeOf(node), isRoomy)),
      cluster.zones.map((zone, i) => zone && drawZone(zone, i, cluster, placeOf))),
    html("ul.legend", legend("link.up", "link"), legend("link.broken", "broken link"),
      legend("flow.hints.waiting", "hints"), legend("flow.slots.waiting", "slots that move")),
  ];
}
