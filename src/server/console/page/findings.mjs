// What an operator should know, and what to do about it. Text in `backticks` in the advice is a command or setting.

import { code, html, meter, sign } from "./dom.mjs";
import { bytes, micros, plural, span, sum, whole } from "./format.mjs";

/** @type {(tone: Tone, title: string, advice: string, progress?: number) => Finding} */
const finding = (tone, title, advice, progress) => ({ tone, title, advice, progress });
const CLOCK_OFFSET_US_MAX = 1e6;
const CERTIFICATE_NOTICE_S = 14 * 86400;

/** @type {(cluster: Cluster) => (Finding | false)[]} */
function aboutService(cluster) {
  return [
    cluster.not_ready === "no_quorum" && finding("bad", "This node reaches too few others, and serves nothing",
      "Start the missing nodes, or repair the network. Another node's console may show more."),
    cluster.not_ready === "no_cluster" && finding("bad", "This node belongs to no cluster yet",
      cluster.why_not_founded || "Check its `seeds`, or run `CLUSTER MEET` on a member."),
    cluster.not_ready === "removed" && finding("bad", "This node is no longer a member",
      "Stop it, or run `CLUSTER RESET` to use it again."),
    ...cluster.foreign_nodes.map((text) => finding("bad", text,
      "Keep clients away from one of the two clusters. Then empty its nodes, and let them join the other.")),
    cluster.is_out_of_room && finding("bad", "The cluster refuses new data, because a disk is full",
      "Delete keys or old checkpoints, enlarge the disk, or add nodes."),
  ];
}

/** @type {(node: ClusterNode) => Finding | false} */
function aboutPresence(node) {
  const kept = node.hintsWaiting ? ` Other nodes keep ${plural(node.hintsWaiting, "write")} for it.` : "";
  const advice = {
    "down": `Start it, or repair its network.${kept} If its disk is lost, add a node and run \`RING REPLACE ${node.id}\`.`,
    "disk failed": "Repair or replace the disk. The node starts again once it can write.",
    "stalled": "Its disk hangs, or a thread is stuck. Read its log, and restart it if this lasts.",
  }[node.state.word];
  const title = node.disk === "failed" ? `The disk of ${node.name} has failed` : `${node.name} is ${node.state.word}`;
  return advice !== undefined && finding("bad", title, advice);
}

/** @type {(cluster: Cluster) => Finding | false} */
function aboutLinks(cluster) {
  const broken = cluster.links.filter((link) => link.state === "broken");
  const pairs = broken.slice(0, 4).map(({ a, b }) => `${a.name} and ${b.name}`).join("; ");
  return broken.length > 0 && finding("warn", `No link between ${pairs}${broken.length > 4 ? "; and more" : ""}`,
    "Check the firewall and the route to their peer ports. Until then, writes on both sides may become siblings.");
}

/** @type {(node: ClusterNode, cluster: Cluster) => (Finding | false)[]} */
function aboutLimits(node, cluster) {
  const { figures, name } = node;
  if (!figures) return [];
  const certificateLeft = (figures.certificate_end_s ?? Infinity) - cluster.time_ms / 1000;
  return [
    figures.disk_free_bytes < 2 * figures.disk_reserve_bytes &&
      finding("warn", `${name} has only ${bytes(figures.disk_free_bytes)} of disk left`,
        `Enlarge the disk, or add nodes. Below ${bytes(figures.disk_reserve_bytes)}, new data is refused.`),
    sum(figures.hints, (hints) => hints.bytes) > 0.8 * figures.hint_bytes_max &&
      finding("warn", `${name} has little room left for hints`, "Bring the absent nodes back, or replace them."),
    figures.slots_damaged > 0 && finding("warn", `${name} repairs ${plural(figures.slots_damaged, "damaged slot")}`,
      "Read its log, and check its disk."),
    figures.clients > 0.9 * figures.clients_max && finding("warn", `${name} has nearly all the clients that it takes`,
      "Raise `maxclients`, or look for leaked connections with `CLIENT LIST`."),
    certificateLeft < CERTIFICATE_NOTICE_S && finding("warn",
      `The certificate of ${name} ${certificateLeft > 0 ? `ends in ${span(certificateLeft)}` : "has ended"}`,
      "Renew it. The node loads the new files without a restart."),
    Math.abs(node.clock_offset_us) > CLOCK_OFFSET_US_MAX + (node.round_trip_us ?? 0) &&
      finding("warn", `The clock of ${name} is ${micros(Math.abs(node.clock_offset_us))} off this node's`,
        "Check NTP on both. Clocks decide when keys expire, and which sibling `GET` shows."),
  ];
}

/** @type {(cluster: Cluster) => Finding | false} */
function aboutBackups({ backup, nodes, time_ms: now, nameOf }) {
  const interval = Math.max(0, ...nodes.map((node) => node.figures?.backup_interval_s ?? 0));
  if (interval === 0) return false;
  if (backup?.error) {
    return finding("warn", `The last backup failed on ${nameOf(backup.tried_by)}: ${backup.error}`,
      "Check that the node can write to `backup-dir`. The cluster tries again by itself.");
  }
  const age = backup?.time_ms ? (now - backup.time_ms) / 1000 : 0;
  return age > 2 * interval + 60 && finding("warn", `The last backup is ${span(age)} old`,
    "Read the logs of the nodes that have `backup-interval`.");
}

/** @type {(cluster: Cluster) => Finding | false} */
function aboutVersions({ nodes }) {
  const versions = new Set(nodes.map((node) => node.figures?.version).filter(Boolean));
  const levels = new Set(nodes.map((node) => node.feature_level));
  return (versions.size > 1 || levels.size > 1) && finding("warn", "The nodes run different versions",
    "Upgrade the others, each when `RING SAFETOSTOP` says yes. New features wait for the last one.");
}

/** @type {(cluster: Cluster) => (Finding | false)[]} */
function aboutWork(cluster) {
  const takers = cluster.nodes.flatMap(({ figures }) => (figures?.taking.left ? [figures.taking] : []));
  const done = sum(takers, (taking) => taking.done);
  const left = sum(takers, (taking) => taking.left);
  const rate = sum(takers, (taking) => taking.bytes_per_s);
  const seconds = Math.max(0, ...takers.map((taking) => taking.seconds_left));
  const due = sum(cluster.nodes.filter((node) => node.is_alive), (node) => node.hintsWaiting);
  return [
    left > 0 && finding("busy", `Slots are moving: ${whole(done)} of ${whole(done + left)} copies`,
      `${seconds ? `About ${span(seconds)} left, at ${bytes(rate)} a second. ` : ""}Stop no node until this ends.`,
      done / (done + left)),
    due > 0 && finding("busy", `${plural(due, "missed write")} on the way to their homes`,
      "Stop no node until they have arrived."),
  ];
}

/**
 * The worst come first.
 * @type {(cluster: Cluster) => Finding[]}
 */
export function findingsOf(cluster) {
  return [...aboutService(cluster), ...cluster.nodes.map(aboutPresence), aboutLinks(cluster),
    ...cluster.nodes.flatMap((node) => aboutLimits(node, cluster)), aboutBackups(cluster), aboutVersions(cluster),
    ...aboutWork(cluster)].flatMap((each) => each || []);
}

export const ALL_IS_WELL = finding("good", "Nothing needs attention", "All nodes are up, and reach each other.");

/** @type {(finding: Finding) => Element} */
export function drawFinding({ tone, title, advice, progress }) {
  const parts = advice.split("`").map((part, i) => (i % 2 ? code(part) : part));
  return html(`li.${tone}`, sign(tone),
    html("div", html("strong", title), html("p", parts), progress !== undefined && meter(progress, tone)));
}
