// One key: where it lives, and its siblings.

import { badge, code, html, note } from "./dom.mjs";
import { bytes, clock, plural, span } from "./format.mjs";

const FALLBACKS_MAX = 4;

/**
 * As in the context of DGET.
 * @type {(dot: Dot) => string}
 */
const dotText = ({ node, incarnation, counter }) => `${node}.${incarnation}:${counter}`;

/** @type {(key: Key, cluster: Cluster) => Child} */
function drawPreferenceList(key, cluster) {
  /** @type {(role: string) => (id: string) => Child} */
  const step = (role) => (id) => html(`li.${role}`, html("small", id === key.coordinator ? `${role}, coordinates` : role),
    badge(cluster.find(id)?.is_alive ? "good" : "bad", cluster.nameOf(id)));
  return html("ol.preferences", key.homes.map(step("home")), key.fallbacks.slice(0, FALLBACKS_MAX).map(step("fallback")));
}

/** @type {(sibling: Sibling, cluster: Cluster) => Child} */
function drawSibling(sibling, cluster) {
  const value = sibling.value === null ? html("i", "a large value")
    : html("samp", sibling.value, sibling.is_cut && "…");
  const past = sibling.past.map((dot) => [" ", code(dotText(dot))]);
  return html("li", html("div", value, sibling.is_increment && html("span.tag", "increment")),
    html("small", `Written at ${clock(sibling.time_ms)} through ${cluster.nameOf(sibling.dot.node)}, as `,
      code(dotText(sibling.dot)), past.length > 0 && [", after", past]));
}

/** @type {(key: Key) => string} */
function describe(key) {
  if (key.error) return `cannot be read: ${key.error}`;
  if (key.type === "none") return "does not exist";
  const expiry = key.ttl_ms === null || key.ttl_ms < 0 ? "never expires" : `expires in ${span(key.ttl_ms / 1000)}`;
  return `is a ${key.type}, takes ${bytes(key.bytes ?? 0)}, and ${expiry}`;
}

/** @type {(key: Key, cluster: Cluster) => Child} */
export function drawKey(key, cluster) {
  const values = key.siblings.filter((sibling) => !sibling.is_increment).length;
  return [
    html("p", html("samp", key.key), ` is in slot ${key.slot}. It ${describe(key)}.`),
    html("h3", "Preference list"), drawPreferenceList(key, cluster),
    key.siblings.length > 0 && [html("h3", values > 1 ? plural(key.sibling_count, "sibling") : "Value"),
      html("ol.siblings", key.siblings.map((sibling) => drawSibling(sibling, cluster)))],
    values > 1 && note(code("GET"), " returns the first. A write that has seen them all, such as ", code("SET"), ", replaces them."),
    key.type === "string" && key.siblings.length === 0 && !key.error &&
      note("It is too large to show. ", code("DGET"), " returns its siblings."),
  ];
}
