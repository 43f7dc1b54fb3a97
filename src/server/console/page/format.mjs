// Numbers and times for people.

/** @type {(n: number) => string} */
export const whole = (n) => Math.round(n).toLocaleString("en-US");
/** @type {(fraction: number) => string} */
export const percent = (fraction) => `${Math.round(100 * fraction)}%`;
/** @type {(n: number, noun: string) => string} */
export const plural = (n, noun) => `${whole(n)} ${noun}${n === 1 ? "" : "s"}`;
/** @type {<T>(list: T[], of: (each: T) => number | undefined) => number} */
export const sum = (list, of) => list.reduce((total, each) => total + (of(each) ?? 0), 0);

/** @type {(n: number, step: number, units: string[]) => string} */
function scaled(n, step, units) {
  let unit = 0;
  for (; n >= 999.5 && unit < units.length - 1; unit++) n /= step;
  return `${Number(n.toPrecision(3))}${units[unit]}`;
}

/** @type {(n: number) => string} */
export const count = (n) => scaled(n, 1000, ["", "k", "M", "G"]);
/** @type {(n: number) => string} */
export const bytes = (n) => scaled(n, 1024, [" B", " KB", " MB", " GB", " TB"]);
/** @type {(us: number) => string} */
export const micros = (us) => scaled(us, 1000, [" µs", " ms", " s"]);

/** @type {(seconds: number) => string} */
export function span(seconds) {
  const [unit, size] = Object.entries({ d: 86400, h: 3600, min: 60 }).find(([, each]) => seconds >= 2 * each) ?? ["s", 1];
  return `${Math.max(0, Math.floor(seconds / size))} ${unit}`;
}

/**
 * The local time, with the date unless that is today.
 * @type {(unixMs: number) => string}
 */
export function clock(unixMs) {
  const date = new Date(unixMs);
  const time = date.toLocaleTimeString("en-GB");
  const day = date.toLocaleDateString("en-GB", { day: "numeric", month: "short" });
  return date.toDateString() === new Date().toDateString() ? time : `${day} ${time}`;
}
