// Elements and words for the console. Text from the server only ever becomes text nodes.
export const $ = (selector) => document.querySelector(selector);

const maker = (namespace) => (tag, attributes, ...children) => {
  const element = document.createElementNS(namespace, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
};
export const html = maker(document.body.namespaceURI);
export const svg = maker($("#ring").namespaceURI);

// Changes only what differs, so that focus, selection and a click under way survive an update.
export function show(parent, children) {
  children.forEach((child, i) => {
    const old = parent.childNodes[i];
    if (!old) parent.append(child);
    else if (old.cloneNode().isEqualNode(child.cloneNode())) show(old, [...child.childNodes]);
    else old.replaceWith(child);
  });
  while (parent.childNodes.length > children.length) parent.lastChild.remove();
}
export const say = (selector, text) => show($(selector), [new Text(text)]);

export function scaled(value, step, units) {
  if (value === null) return "–";
  let unit = 0;
  for (; value >= Math.min(step, 1000) && unit + 1 < units.length; ++unit) value /= step;
  return `${Number(Number(value).toPrecision(3))} ${units[unit]}`;
}
export const bytes = (value) => scaled(value, 1024, ["B", "KiB", "MiB", "GiB", "TiB"]);
export const micros = (value) => scaled(value, 1000, ["µs", "ms", "s"]);
export const count = (value) => (value === null ? "–" : Math.round(value).toLocaleString("en"));
export const seconds = (value) => micros(value * 1e6);
export const several = (number, one, many = `${one}s`) => `${count(number)} ${Number(number) === 1 ? one : many}`;
export const sum = (items, field) => items.reduce((total, item) => total + item[field], 0);
export const rate = (value) => scaled(value, 1000, ["", "k", "M"]).trim();
export const percent = (share) => (share === null ? "–" : `${Number((100 * share).toFixed(1))} %`);

// The time of day in the reader's zone, with the date unless it is today.
export function clock(ms, withSeconds = true) {
  const date = new Date(ms);
  const time = date.toTimeString().slice(0, withSeconds ? 8 : 5);
  const isToday = date.toDateString() === new Date().toDateString();
  return isToday || !withSeconds ? time : `${date.toLocaleDateString("en", { month: "short", day: "numeric" })}, ${time}`;
}
