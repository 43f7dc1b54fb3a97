// Asks the node that served the page for the cluster, twice a second while the page is visible.

import { drawChart, linearScale, logScale } from "./charts.mjs";
import { readCluster } from "./cluster.mjs";
import { badge, show } from "./dom.mjs";
import { ALL_IS_WELL, drawFinding, findingsOf } from "./findings.mjs";
import { clock, count, micros } from "./format.mjs";
import { drawKey } from "./key.mjs";
import { drawRing } from "./ring.mjs";
import { drawEvents, drawHotKeys, drawNodes, drawSlowCommands, drawTiles } from "./tables.mjs";

const POLL_MS = 500;
const PATIENCE_MS = { cluster: 3000, key: 10000 };
const VERDICTS = { good: "Healthy", busy: "Moving data", warn: "Needs attention", bad: "Degraded", plain: "" };

/** @type {Cluster | null} */
let latest = null;

/** @type {(page: "cluster" | "key", query?: string) => Promise<any>} */
async function ask(page, query = "") {
  // Unlike the document's own address, `location` has no password, which fetch would refuse.
  const url = new URL(`console/${page}?${query}`, location.origin + location.pathname);
  const patience = new AbortController();
  setTimeout(() => patience.abort(new Error("timed out")), PATIENCE_MS[page]);
  const response = await fetch(url, { signal: patience.signal });
  if (!response.ok) throw new Error((await response.text()).trim());
  return response.json();
}

/** @type {(cluster: Cluster) => void} */
function draw(cluster) {
  const findings = findingsOf(cluster);
  const { tone } = findings[0] ?? ALL_IS_WELL;
  const verdict = cluster.not_ready ? badge("bad", "This node is not ready") : badge(tone, VERDICTS[tone]);
  document.title = `${verdict.textContent} · ${cluster.name}`;
  show("subtitle", `${cluster.name} · N=${cluster.n} R=${cluster.r} W=${cluster.w} · seen from ${cluster.nameOf(cluster.self)}`);
  show("verdict", verdict);
  show("tiles", drawTiles(cluster));
  show("ring", drawRing(cluster));
  show("findings", (findings.length ? findings : [ALL_IS_WELL]).map(drawFinding));
  show("throughput", drawChart(cluster.traffic, [{ name: "commands", label: "now", isFilled: true }], linearScale, count));
  show("latency", drawChart(cluster.traffic,
    [{ name: "p50", label: "p50", isFilled: true }, { name: "p99", label: "p99" }], logScale, micros));
  show("nodes", drawNodes(cluster));
  show("events", drawEvents(cluster));
  show("slow", drawSlowCommands(cluster));
  show("hot", drawHotKeys(cluster));
}

/** @type {(error: Error) => void} */
function drawSilence(error) {
  document.title = "No answer · Orrery";
  show("verdict", badge("bad", "No answer"));
  const since = latest ? `The page shows the cluster as of ${clock(latest.time_ms)}. ` : "";
  show("findings", drawFinding({ tone: "bad", title: `This node does not answer: ${error.message}`,
    advice: `${since}Open the console of another node, or wait for this one.` }));
}

async function refresh() {
  const answer = await ask("cluster").catch(drawSilence);
  document.body.classList.toggle("stale", !answer);
  if (!answer) return;
  latest = readCluster(answer);
  draw(latest);
}

async function poll() {
  try {
    if (!document.hidden) await refresh();
  } finally {
    setTimeout(poll, POLL_MS);
  }
}

let lookups = 0;
const form = document.forms[0];
form.addEventListener("submit", async (event) => {
  event.preventDefault();
  const number = ++lookups;
  const query = new URLSearchParams([...new FormData(form)].map(([name, value]) => [name, `${value}`]));
  const result = await ask("key", `${query}`)
    .then((key) => latest && drawKey(key, latest)).catch((error) => badge("bad", error.message));
  if (number === lookups) show("key", result);
});

poll();
