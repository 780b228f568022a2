// The rate and the latency of the answers over the whole run, with the faults shaded.

/* global byId, ink, size */
/** @typedef {import("./shared").Run} PlottedRun */
/** @typedef {{ c: CanvasRenderingContext2D, x: (at: number) => number, top: number, bottom: number }} Frame */

// The room around a plot, in pixels.
const PLOT_LEFT = 52,
  PLOT_RIGHT = 14,
  PLOT_TOP = 20,
  PLOT_BOTTOM = 16;
// The outcomes of operations, each with its word and its colour.
const OUTCOMES = [
  ["ok", "ok", "good"],
  ["fail", "failed", "faint"],
  ["info", "unknown", "unsure"],
];

/**
 * A length of time with at most three digits, such as `1.5 ms`.
 * @param {number} nanoseconds
 */
function lengthText(nanoseconds) {
  const power = [9, 6, 3].find((power) => 10 ** power <= nanoseconds) ?? 0;
  return `${Number((nanoseconds / 10 ** power).toPrecision(3))} ${["ns", "µs", "ms", "s"][power / 3]}`;
}

/**
 * The time at a point of a plot.
 * @param {PlottedRun} run
 * @param {number} x
 * @param {number} width
 */
// eslint-disable-next-line no-unused-vars -- the page has all its scripts in one scope
function plottedTime({ start = 0, end }, x, width) {
  return start + (end - start) * Math.min(Math.max((x - PLOT_LEFT) / (width - PLOT_LEFT - PLOT_RIGHT), 0), 1);
}

/** @param {PlottedRun} run */
// eslint-disable-next-line no-unused-vars -- the page has all its scripts in one scope
function drawPlots(run) {
  const ended = run.operations.filter(({ outcome, until }) => outcome !== null && (run.start ?? 0) <= until);
  const faults = [
    ["shaded:", "faint"],
    ...(run.absences.some(({ paused }) => !paused) ? [["down", "bad"]] : []),
    ...(run.absences.some(({ paused }) => paused) ? [["paused", "unsure"]] : []),
    ...(run.cuts.length > 0 ? [["links cut", "accent"]] : []),
  ];
  const outcomes = OUTCOMES.map(([, word, colour]) => [word, colour]);
  drawRate(plotFrame(run, "rate", [["answers per second:", "ink"], ...outcomes]), run, ended);
  const latencies = ended.filter(({ outcome }) => outcome === "ok").map(({ from, until }) => until - from);
  const quantiles = latencies.length === 0 ? [] : [50, 99].map((n) => `p${n} ${lengthText(quantile(latencies, n / 100))}`);
  const title = [["latency", "ink"], [quantiles.join(", "), "good"], ...(faults.length > 1 ? faults : [])];
  drawLatency(plotFrame(run, "latency", title), run, ended);
}

/**
 * Draws the title, the axis of time and the faults.
 * @param {PlottedRun} run
 * @param {string} id
 * @param {string[][]} title Words with their colours.
 * @returns {Frame}
 */
function plotFrame(run, id, title) {
  const { context: c, width, height } = size(/** @type {import("./shared").Canvas} */ (byId(id)));
  const start = run.start ?? 0,
    length = Math.max(run.end - start, 1),
    [top, bottom] = [PLOT_TOP, height - PLOT_BOTTOM];
  const x = (/** @type {number} */ at) =>
    PLOT_LEFT + (Math.max(at - start, 0) / length) * (width - PLOT_LEFT - PLOT_RIGHT);
  let left = PLOT_LEFT;
  c.textAlign = "start";
  for (const [words, colour] of title) {
    c.fillStyle = ink[colour];
    c.fillText(words, left, top / 2);
    left += c.measureText(words).width + 10;
  }
  const shade = (/** @type {import("./shared").Period} */ { from, until }, /** @type {string} */ colour) => {
    c.fillStyle = colour;
    c.fillRect(x(from), top, Math.max(1, x(until) - x(from)), bottom - top);
  };
  c.globalAlpha = 0.14;
  for (const absence of run.absences) shade(absence, absence.paused ? ink.unsure : ink.bad);
  for (const cut of run.cuts) shade(cut, ink.accent);
  c.globalAlpha = 1;
  // Any fault has a tick, also one without a length.
  c.fillStyle = ink.bad;
  for (const [at, , , kind] of run.lines) if (kind === "fault" && start <= at) c.fillRect(x(at), top, 1, 4);
  c.fillStyle = ink.faint;
  c.fillRect(PLOT_LEFT, bottom, x(run.end) - PLOT_LEFT, 1);
  const power = 10 ** Math.floor(Math.log10(length / 3)),
    step = power * ([1, 2, 5].find((factor) => length / (factor * power) < width / 70) ?? 10);
  c.textAlign = "center";
  for (let i = Math.ceil(start / step); i * step <= run.end; i++)
    c.fillText(`${Number(((i * step) / 1e9).toFixed(9))}s`, x(i * step), bottom + PLOT_BOTTOM / 2 + 1);
  c.textAlign = "end";
  return { c, x, top, bottom };
}

/**
 * @param {Frame} frame
 * @param {PlottedRun} run
 * @param {import("./shared").Operation[]} ended
 */
function drawRate({ c, x, top, bottom }, { start = 0, end }, ended) {
  const bars = Math.min(Math.max(Math.ceil(ended.length / 4), 10), 80),
    length = Math.max(end - start, 1) / bars,
    counts = Array.from({ length: bars }, () => OUTCOMES.map(() => 0));
  for (const { until, outcome } of ended)
    counts[Math.min(Math.floor((until - start) / length), bars - 1)][OUTCOMES.findIndex(([own]) => own === outcome)]++;
  const sums = counts.map((bar) => bar.reduce((sum, count) => sum + count)),
    rateText = (/** @type {number} */ count) => Number(((count * 1e9) / length).toPrecision(3)).toLocaleString("en");
  // A burst, such as the read-back, would flatten all other bars. It is cut off, and has its rate as a number.
  const usual = quantile(sums.filter(Boolean), 0.75),
    most = Math.max(1, ...sums.filter((sum) => sum <= 3 * usual));
  for (const part of [0, 0.5, 1]) gridLine(c, rateText(part * most), bottom - part * (bottom - top - 4), x(end));
  // The shading stays visible behind the bars.
  c.globalAlpha = 0.6;
  counts.forEach((bar, i) => {
    const left = x(start + i * length);
    let y = bottom;
    bar.forEach((count, outcome) => {
      const height = (count / Math.max(most, sums[i])) * (bottom - top - 4);
      c.fillStyle = ink[OUTCOMES[outcome][2]];
      c.fillRect(left + 1, (y -= height), Math.max(1, x(start + (i + 1) * length) - left - 2), height);
    });
  });
  c.globalAlpha = 1;
  c.fillStyle = ink.ink;
  let free = 0;
  sums.forEach((sum, i) => {
    const [right, text] = [x(start + (i + 1) * length), `${rateText(sum)}↑`];
    if (sum <= most) return;
    c.fillText(free < right - c.measureText(text).width ? text : "↑", right, top + 12);
    free = right;
  });
}

/**
 * @param {number[]} numbers
 * @param {number} part
 */
const quantile = (numbers, part) => [...numbers].sort((a, b) => a - b)[Math.ceil(part * numbers.length) - 1];

/**
 * @param {CanvasRenderingContext2D} c
 * @param {string} label
 * @param {number} y
 * @param {number} right
 */
function gridLine(c, label, y, right) {
  c.fillStyle = ink.line;
  c.fillRect(PLOT_LEFT, Math.round(y) - 1, right - PLOT_LEFT, 1);
  c.fillStyle = ink.faint;
  c.fillText(label, PLOT_LEFT - 5, y);
}

/**
 * The scale is logarithmic, from one power of ten to another.
 * @param {Frame} frame
 * @param {PlottedRun} run
 * @param {import("./shared").Operation[]} ended
 */
function drawLatency({ c, x, top, bottom }, run, ended) {
  if (ended.length === 0) return;
  const powers = ended.map(({ from, until }) => Math.log10(Math.max(until - from, 1e3)));
  const low = Math.floor(powers.reduce((a, b) => Math.min(a, b))),
    high = Math.floor(powers.reduce((a, b) => Math.max(a, b))) + 1;
  const y = (/** @type {number} */ power) => bottom - 3 - ((power - low) / (high - low)) * (bottom - top - 7);
  for (let power = high; low <= power; power -= Math.ceil((16 * (high - low)) / Math.max(bottom - top, 16)))
    gridLine(c, lengthText(10 ** power), y(power), x(run.end));
  ended.forEach((operation, i) => {
    const isWrong = operation === run.operations[run.wrong ?? -1],
      radius = isWrong ? 3.5 : 1.5;
    c.fillStyle = isWrong ? ink.bad : ink[OUTCOMES.find(([own]) => own === operation.outcome)?.[2] ?? "faint"];
    c.fillRect(x(operation.until) - radius, y(powers[i]) - radius, 2 * radius, 2 * radius);
  });
}
