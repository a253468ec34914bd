// A chart of lines over time, with both axes.
import { clock, svg } from "./show.js";

const [WIDTH, HEIGHT] = [360, 132];
const [LEFT, RIGHT, TOP, BOTTOM] = [58, 354, 14, 112];
const GAP_MS = 12000;  // samples come every five seconds, so a longer pause is a gap in the line

// Returns a round number of at least `most`, whose half is round too.
function roundAbove(most, isBinary) {
  if (isBinary) return 2 ** Math.ceil(Math.log2(most));
  const power = 10 ** Math.floor(Math.log10(most));
  return power * [1, 2, 4, 6, 8, 10].find((step) => step * power >= most);
}

function timeAxis(from, to, x) {
  const step = (to - from) / (to - from > 900000 ? 4 : 5);
  const ticks = [];
  for (let time = Math.ceil(from / step) * step; time <= to; time += step) {
    ticks.push(svg("path", { class: "grid", d: `M${x(time)},${BOTTOM}v4` }),
      svg("text", { x: Math.min(x(time), WIDTH - 17), y: HEIGHT - 3, "text-anchor": "middle" }, clock(time, false)));
  }
  return ticks;
}

function pathOf(points, x, y) {
  return points.map(([time, value], i) => {
    const place = `${x(time)},${y(value)}`;
    return i > 0 && time - points[i - 1][0] < GAP_MS ? `L${place}` : `M${place}h.8`;
  }).join("");
}

// lines: [{ look, points: [[Unix ms, value]] }]. limit: a value that is drawn across, or 0.
export function chart({ lines, from, to, format, label, limit = 0, isBinary = false }) {
  const most = lines.reduce((all, { points }) => points.reduce((top, [, value]) => Math.max(top, value), all), 0);
  const top = limit > 0 && most <= limit ? limit : roundAbove(Math.max(most, 1), isBinary);
  const x = (time) => Number((LEFT + (RIGHT - LEFT) * (time - from) / (to - from)).toFixed(1));
  const y = (value) => Number((BOTTOM - (BOTTOM - TOP) * value / top).toFixed(1));
  const across = (value, look) => svg("path", { class: look, d: `M${LEFT},${y(value)}H${RIGHT}` });
  return svg("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, role: "img", "aria-label": `${label}; the peak is ${format(most)}` },
    ...[0, top / 2, top].flatMap((value) =>
      [across(value, "grid"), svg("text", { x: LEFT - 6, y: y(value) + 4, "text-anchor": "end" }, format(value))]),
    ...timeAxis(from, to, x),
    ...(limit > 0 ? [across(limit, "limit"), svg("text", { class: "limit", x: RIGHT, y: y(limit) - 4, "text-anchor": "end" }, "limit")] : []),
    ...lines.map(({ look, points }) => svg("path", { class: `line ${look}`, d: pathOf(points, x, y) })));
}
