// Builds and updates elements. Strings only ever become text nodes or attributes, never markup.

/**
 * html("td.number", "12") makes <td class="number">12</td>. Attributes may come before the children.
 * @type {(create: (tag: string) => Element) => (selector: string, ...parts: (Attributes | Child)[]) => Element}
 */
function maker(create) {
  return (selector, ...parts) => {
    const [tag, ...classes] = selector.split(".");
    const element = create(tag);
    element.classList.add(...classes);
    for (const part of parts) add(element, part);
    return element;
  };
}

/** @type {(element: Element, part: Attributes | Child) => void} */
function add(element, part) {
  if (Array.isArray(part)) part.forEach((each) => add(element, each));
  else if (part instanceof Node) element.append(part);
  else if (part instanceof Object) Object.entries(part).forEach(([name, value]) => element.setAttribute(name, `${value}`));
  else if (part || part === 0) element.append(`${part}`);
}

export const html = maker((tag) => document.createElement(tag));
export const svg = maker((tag) => document.createElementNS("http://www.w3.org/2000/svg", tag));

/** @type {(parent: Element, wanted: ChildNode[]) => void} */
function patchChildren(parent, wanted) {
  while (parent.childNodes.length > wanted.length) parent.lastChild?.remove();
  wanted.forEach((next, i) => (i < parent.childNodes.length ? patch(parent.childNodes[i], next) : parent.append(next)));
}

/** @type {(old: ChildNode, next: ChildNode) => void} */
function patch(old, next) {
  if (old.isEqualNode(next)) return;
  if (!(old instanceof Element && next instanceof Element) || old.tagName !== next.tagName) return old.replaceWith(next);
  for (const name of old.getAttributeNames()) if (!next.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of next.attributes) old.setAttribute(name, value);
  patchChildren(old, [...next.childNodes]);
}

/**
 * Changes only what differs, so that selections, tooltips and animations survive an update.
 * @type {(id: string, ...children: Child[]) => void}
 */
export function show(id, ...children) {
  const parent = document.getElementById(id);
  if (parent) patchChildren(parent, [...html("div", children).childNodes]);
}

/** @type {(...text: Child[]) => Element} */
export const note = (...text) => html("p.note", ...text);
/** @type {(text: string) => Element} */
export const code = (text) => html("code", text);

/**
 * A bar that is filled to this fraction.
 * @type {(fraction: number, tone?: Tone) => Element}
 */
export const meter = (fraction, tone = "plain") =>
  svg(`svg.meter.${tone}`, { "aria-hidden": true },
    svg("rect.track", { width: "100%", height: "100%" }),
    svg("rect", { width: `${(100 * Math.min(1, fraction || 0)).toFixed(1)}%`, height: "100%" }));

/** Each tone has a shape of its own, so nothing depends on colour. */
export const SIGNS = { good: "M-3.6 0l2.6 2.7l4.6-5.2", bad: "M-3-3l6 6m0-6l-6 6", warn: "M0-3.8v4.3m0 3.1v.1",
  busy: "M-3.6 0h7m-3-3l3 3l-3 3", plain: "M0 0v.1" };

/** @type {(tone: Tone) => Element} */
export const sign = (tone) =>
  svg(`svg.sign.${tone}`, { viewBox: "-8 -8 16 16", "aria-hidden": true },
    svg("circle", { r: 8 }), svg("path", { d: SIGNS[tone] }));

/** @type {(tone: Tone, text: string) => Element} */
export const badge = (tone, text) => html(`span.badge.${tone}`, sign(tone), text);
