// The last minutes, as lines over time.

import { html, svg } from "./dom.mjs";

/**
 * A scale has three marks, from the top down, and says how high a value is, from 0 to 1.
 * @type {(values: number[]) => Scale}
 */
export function linearScale(values) {
  const most = Math.max(10, ...values);
  const power = 10 ** Math.floor(Math.log10(most));
  const top = power * ([1, 2, 4, 6].find((step) => step * power >= most) ?? 10);
  return { marks: [top, top / 2, 0], heightOf: (value) => value / top };
}

/**
 * Keeps usual values readable beside a spike. Zero has no place on it.
 * @type {(values: number[]) => Scale}
 */
export function logScale(values) {
  const powers = values.filter(Boolean).map(Math.log10);
  const low = powers.length ? Math.floor(Math.min(...powers)) : 2;
  const half = Math.ceil((Math.max(low + 1, ...powers) - low) / 2);
  return { marks: [2, 1, 0].map((step) => 10 ** (low + step * half)),
    heightOf: (value) => (value ? (Math.log10(value) - low) / (2 * half) : NaN) };
}

/**
 * Seconds without a height are gaps in the line.
 * @type {(series: Series, seconds: (Second | null)[], scale: Scale) => Child}
 */
function drawSeries({ name, isFilled }, seconds, scale) {
  /** @type {number[][][]} */
  const runs = [[]];
  seconds.forEach((second, x) => {
    const height = scale.heightOf(second?.[name] ?? NaN);
    if (Number.isNaN(height)) runs.push([]);
    else runs[runs.length - 1].push([x, +(100 - 100 * height).toFixed(1)]);
  });
  const drawn = runs.filter((run) => run.length > 0);
  /** @type {(run: number[][]) => string} */
  const line = (run) => `M${run.join("L")}h0`;
  return svg(`g.${name}`,
    isFilled && svg("path.area", { d: drawn.map((run) => `${line(run)}V100H${run[0][0]}Z`).join("") }),
    svg("path.line", { d: drawn.map(line).join("") }));
}

/**
 * history: oldest first, with null for unknown seconds. series: which of their fields to draw.
 * @type {(history: (Second | null)[], series: Series[], makeScale: typeof logScale, format: (n: number) => string) => Child}
 */
export function drawChart(history, series, makeScale, format) {
  const minutes = Math.max(1, Math.ceil(history.filter(Boolean).length / 60));
  const seconds = history.slice(-60 * minutes);
  const scale = makeScale(seconds.flatMap((second) => series.map(({ name }) => second?.[name] ?? 0)));
  const width = seconds.length - 1;
  const last = seconds[width];
  const latest = series.map(({ name, label }) => html(`li.${name}`,
    svg("svg", { viewBox: "0 0 26 8" }, svg("path.line", { d: "M2 4h22" })),
    label, html("b", last?.[name] ? format(last[name]) : "–")));
  return [
    html("ul.legend", latest),
    html("div.plot",
      html("div.y-axis", scale.marks.map((value) => html("span", format(value)))),
      svg("svg", { viewBox: `0 0 ${width} 100`, preserveAspectRatio: "none", "aria-hidden": true },
        [0, 50, 100].map((y) => svg("path.grid", { d: `M0 ${y}H${width}` })),
        series.map((each) => drawSeries(each, seconds, scale))),
      html("div.x-axis", html("span", `${minutes} min ago`), html("span", "now"))),
  ];
}
