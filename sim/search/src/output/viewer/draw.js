// Drawing of the timeline: colours, layout, axis. `state.hits` has the drawn shapes, to find the one under the
// pointer.

// ---- Colours ------------------------------------------------------------------------------------------------

let ink = {};
let isDark = false;
function readColours() {
  const probe = document.createElement("i");
  document.body.append(probe);
  ink = {};
  for (const name of [
    "background",
    "panel",
    "lane",
    "line",
    "ink",
    "faint",
    "accent",
    "select",
    "bad",
    "good",
    "unsure",
    "append",
    "reply",
    "vote",
    "cut",
  ]) {
    probe.style.color = `var(--${name})`;
    ink[name] = getComputedStyle(probe).color;
  }
  probe.remove();
  const theme = document.documentElement.dataset.theme;
  isDark = theme ? theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
}

function termColour(term, role) {
  const hue = HUES[term % HUES.length];
  const strength = { follower: 0.5, "pre-candidate": 0.4, candidate: 0.75, leader: 1 }[role];
  return `hsl(${hue} ${isDark ? 45 : 58}% ${isDark ? 44 : 40}% / ${strength})`;
}

const MESSAGE_INK = new Map([
  ["AppendEntries", "append"],
  ["AppendReply", "reply"],
  ["Stale", "reply"],
]);
const messageInk = (said) => ink[MESSAGE_INK.get(said) ?? "vote"];

// ---- Geometry -----------------------------------------------------------------------------------------------

function size(target, width = target.clientWidth, height = target.clientHeight) {
  const scale = window.devicePixelRatio || 1;
  if (target.width !== Math.round(width * scale) || target.height !== Math.round(height * scale)) {
    target.width = Math.round(width * scale);
    target.height = Math.round(height * scale);
  }
  const context = target.getContext("2d");
  context.setTransform(scale, 0, 0, scale, 0, 0);
  context.clearRect(0, 0, width, height);
  context.font = "11px system-ui, sans-serif";
  context.textBaseline = "middle";
  return { context, width, height };
}

// The position of each visible lane. A node's lane is twice as high as a client's.
function layout(height) {
  const isNeeded = (lane) => !state.why || lane < run.nodes || run.why.steps.some((step) => laneOfStep(step) === lane);
  const lanes = model.lanes.filter((lane) => state.lanes.has(lane) && isNeeded(lane));
  const weight = (lane) => (lane < run.nodes ? 2 : 1);
  const total = lanes.reduce((sum, lane) => sum + weight(lane), 0) || 1;
  const unit = Math.min(70, Math.max(10, (height - AXIS - NETWORK - 6) / total));
  const places = new Map();
  let y = AXIS + NETWORK;
  for (const lane of lanes) {
    const tall = weight(lane) * unit;
    places.set(lane, { top: y, height: tall, middle: y + tall / 2 });
    y += tall;
  }
  return { places, bottom: y };
}

const view = { width: 1, x: () => 0, places: new Map(), bottom: 0, captions: [] };
// How far to the right `x` is in the timeline, from 0 to 1.
const shareAt = (x) => (x - GUTTER) / Math.max(1, view.width - GUTTER);

// ---- Drawing ------------------------------------------------------------------------------------------------

let pending = false;
function redraw() {
  if (pending || run === null) return;
  pending = true;
  requestAnimationFrame(() => {
    pending = false;
    drawStates(byId("logs"), describedStates(cursor()));
    draw();
    drawLogs();
    drawOverview();
    document.dispatchEvent(new Event("draw"));
  });
}

function draw() {
  const { context: c, width, height } = size(canvas);
  const { places, bottom } = layout(height);
  const left = toAxis(state.start),
    scale = (width - GUTTER) / (toAxis(state.end) - left);
  // A canvas draws shapes wrongly that reach millions of pixels beyond it.
  const x = (at) => Math.min(Math.max(GUTTER + (toAxis(at) - left) * scale, -1e5), 1e5);
  Object.assign(view, { width, places, bottom, x, captions: [] });
  state.hits = [];
  const steps = state.why ? placeSteps() : [];
  for (const [lane, place] of places) {
    if (lane % 2 === 0) {
      c.fillStyle = ink.lane;
      c.fillRect(0, place.top, width, place.height);
    }
  }
  c.save();
  c.beginPath();
  c.rect(GUTTER, 0, width - GUTTER, height);
  c.clip();
  drawAxis(c, bottom);
  c.beginPath();
  c.rect(0, 0, x(state.present) + 5, height);
  c.clip();
  drawCuts(c, bottom);
  drawBands(c);
  if (shows("message")) drawArrows(c);
  if (shows("client")) drawCalls(c);
  drawMarks(c);
  drawCursor(c, bottom);
  if (shows("client")) drawOperations(c);
  for (const { step, number, x, y } of steps) {
    drawStepNumber(c, number, step.is_fact, x, y);
    state.hits.unshift({ line: step.line, text: step.text, x1: x, y1: y, x2: x, y2: y });
  }
  c.restore();
  drawGutter(c, height);
}

// A round time step with at least 80 pixels between two labels.
function tickStep() {
  const least = ((state.end - state.start) / Math.max(1, view.width - GUTTER)) * 80;
  const power = 10 ** Math.floor(Math.log10(Math.max(least, 1)));
  return [1, 2, 5, 10].map((factor) => factor * power).find((step) => step >= least);
}

// The time in seconds, with enough digits to distinguish multiples of `step`.
function clock(at, step) {
  if (isHistory()) {
    const event = Math.min(Math.round(at / 1e6), run.lines.length - 1);
    return run.sources[event]?.time ?? run.sources[event]?.place ?? "event " + event;
  }
  const digits = Math.min(9, Math.max(0, Math.ceil(9 - Math.log10(Math.max(step, 1)))));
  return (at / 1e9).toFixed(digits) + "s";
}

function drawAxis(c, bottom) {
  const step = state.why ? 1e5 : Math.max(tickStep(), isHistory() ? 1e6 : 1);
  const first = Math.max(0, Math.ceil(state.start / step)),
    count = Math.floor(state.end / step) - first + 1;
  const ticks = state.why ? model.whyTimes : Array.from({ length: count }, (_, i) => (first + i) * step);
  let free = 0;
  for (const at of ticks) {
    const x = Math.round(view.x(at));
    if (x < free) continue;
    c.fillStyle = ink.line;
    c.fillRect(x, AXIS - 4, 1, bottom - AXIS + 4);
    c.fillStyle = ink.faint;
    c.fillText(clock(at, step), x + 3, AXIS / 2);
    free = x + c.measureText(clock(at, step)).width + 12;
  }
}

// Draws text, shortened to fit, or nothing if there is too little room.
function label(c, text, x, y, room) {
  const left = Math.max(x, GUTTER + 2);
  room -= left - x;
  if (room < 12) return;
  let shown = text.slice(0, 400);
  if (c.measureText(shown).width > room) {
    while (shown.length > 1 && c.measureText(shown + "…").width > room)
      shown = shown.slice(0, -1 - (shown.length >> 3));
    if (shown.length < 2) return;
    shown += "…";
  }
  c.fillText(shown, left, y);
}

function hit(line, text, shape) {
  if (atLine(line) <= state.present) state.hits.push({ line, text, ...shape });
}

// Draws text on a patch of background, unless that would cover another such text. Returns whether it did.
function caption(c, text, middleX, y, colour) {
  const w = c.measureText(text).width + 6;
  const box = { x: Math.max(GUTTER + 1, Math.min(middleX - w / 2, view.width - w - 1)), y: y - 7, w, h: 14 };
  const overlaps = (other) =>
    box.x < other.x + other.w && other.x < box.x + w && box.y < other.y + other.h && other.y < box.y + box.h;
  if (view.captions.some(overlaps)) return false;
  view.captions.push(box);
  c.fillStyle = ink.background;
  c.globalAlpha = 0.85;
  c.fillRect(box.x, box.y, w, box.h);
  c.globalAlpha = 1;
  c.fillStyle = colour;
  c.fillText(text, box.x + 3, y);
  return true;
}

// The places of the numbers that the steps of the explanation have in the list.
function placeSteps() {
  const placed = [];
  run.why.steps.forEach((step, index) => {
    const lane = laneOfStep(step),
      y = lane === undefined ? AXIS + NETWORK : view.places.get(lane)?.middle;
    if (y === undefined || !showsStep(step)) return;
    const x = view.x(step.at) + 13 * placed.filter((other) => other.y === y && other.step.at === step.at).length;
    placed.push({ step, number: index + 1, x, y });
    view.captions.push({ x: x - 8, y: y - 8, w: 16, h: 16 });
  });
  return placed;
}

// Undefined for a step of the whole network.
function laneOfStep(step) {
  if (step.node !== null) return nodeLane(step.node);
  return model.lanesOf[step.lines[0]]?.find((lane) => lane >= run.nodes);
}

function drawStepNumber(c, number, isFact, x, y) {
  c.save();
  c.fillStyle = isFact ? ink.bad : ink.ink;
  c.strokeStyle = ink.background;
  c.lineWidth = 2;
  c.beginPath();
  c.arc(x, y, 8, 0, 2 * Math.PI);
  c.stroke();
  c.fill();
  c.fillStyle = ink.background;
  c.font = "600 9px system-ui, sans-serif";
  c.textAlign = "center";
  c.fillText(number, x, y + 0.5);
  c.restore();
}

function drawCursor(c, bottom) {
  const vertical = (at, colour, dash) => {
    const x = Math.round(view.x(at)) + 0.5;
    c.strokeStyle = colour;
    c.lineWidth = 1.5;
    c.setLineDash(dash);
    c.beginPath();
    c.moveTo(x, AXIS - 6);
    c.lineTo(x, bottom);
    c.stroke();
    c.setLineDash([]);
    return x;
  };
  if (run.focus !== null && failureAt() <= Math.min(state.end, state.present)) {
    const x = vertical(failureAt(), ink.bad, []);
    const word = failureWord();
    const wide = c.measureText(word).width + 10;
    const left = Math.min(x, view.width - wide);
    // It must not cover a time of a recorded history, whose row for the network is empty.
    const top = isHistory() ? AXIS : 0;
    c.fillStyle = ink.bad;
    c.fillRect(left, top + 1, wide, AXIS - 5);
    c.fillStyle = ink.background;
    c.fillText(word, left + 5, top + AXIS / 2 - 1);
  }
  if (state.present < run.end) vertical(state.present, ink.accent, []);
  if (state.selected !== null && state.selected !== run.focus) vertical(atLine(state.selected), ink.accent, [5, 3]);
}

// The names of the lanes, and the state of each node at the selected time.
function drawGutter(c, height) {
  c.fillStyle = ink.panel;
  c.globalAlpha = 0.9;
  c.fillRect(0, 0, GUTTER, height);
  c.globalAlpha = 1;
  c.strokeStyle = ink.line;
  c.beginPath();
  c.moveTo(GUTTER - 0.5, 0);
  c.lineTo(GUTTER - 0.5, height);
  c.stroke();
  c.fillStyle = ink.faint;
  c.fillText("at " + clock(cursorTime(), 1000), 8, AXIS / 2, GUTTER - 12);
  if (!isHistory()) c.fillText("network", 8, AXIS + NETWORK / 2);
  for (const [lane, place] of view.places) {
    c.font = "600 12px system-ui, sans-serif";
    c.fillStyle = ink.ink;
    const isService = run.services !== undefined && lane < run.nodes;
    c.fillText(laneName(lane), 8, place.middle, isService ? GUTTER - 60 : GUTTER - 12);
    c.font = "11px system-ui, sans-serif";
    if (lane >= run.nodes) continue;
    const [role, commit] = stateOf(lane + 1, cursor());
    c.fillStyle = ink.faint;
    if (isService) {
      c.fillText(role, GUTTER - 46, place.middle, 42);
    } else if (place.height >= 28) {
      c.fillText(role, 32, place.middle - 7, GUTTER - 36);
      c.fillText(commit, 32, place.middle + 7);
    } else {
      c.fillText(role, 32, place.middle, GUTTER - 36);
    }
  }
}

function stateOf(node, line) {
  const [absence, band, progress] = ["absences", "bands", "progress"].map((name) =>
    latest(model.byNode[name][node], line),
  );
  // Only a new band ends a crash.
  const away = absence?.line > band?.line && (!absence.paused || absence.is_open || atLine(line) < absence.until);
  if (away && !absence.paused) return ["down", ""];
  if (band === undefined) return ["", ""];
  if (!model.hasTerms) return [away ? "paused" : "up", progress?.applied ? `applied ${progress.applied}` : ""];
  return [`${band.role} @${band.term}`, away ? "paused" : `commit ${progress?.commit ?? 0}`];
}

// The overview: the whole run, with the visible part marked.
function drawOverview() {
  const { context: c, width, height } = size(overview);
  const x = (at) => ((at - runStart()) / runLength()) * width;
  const tall = (height - 8) / run.nodes;
  for (const band of run.bands) {
    const lead = band.role === "leader";
    c.fillStyle = termColour(band.term, band.role);
    const h = lead ? tall * 0.9 : tall * 0.3;
    c.fillRect(x(band.from), 4 + tall * (band.node - 0.5) - h / 2, Math.max(0.5, x(band.until) - x(band.from)), h);
  }
  for (const absence of run.absences) {
    c.fillStyle = absence.paused ? ink.unsure : ink.bad;
    c.fillRect(
      x(absence.from),
      4 + tall * (absence.node - 0.5) - 1,
      Math.max(1, x(absence.until) - x(absence.from)),
      2,
    );
  }
  c.fillStyle = ink.cut;
  for (const cut of run.cuts) c.fillRect(x(cut.from), 0, Math.max(1, x(cut.until) - x(cut.from)), height);
  if (run.focus !== null) {
    c.fillStyle = ink.bad;
    c.fillRect(x(failureAt()) - 1, 0, 2, height);
  }
  if (state.present < run.end) c.clearRect(x(state.present), 0, width, height);
  const left = x(state.start),
    wide = Math.max(3, x(state.end) - left);
  c.fillStyle = ink.accent;
  c.globalAlpha = 0.14;
  c.fillRect(left, 0, wide, height);
  c.globalAlpha = 1;
  c.strokeStyle = ink.accent;
  c.lineWidth = 1.5;
  c.strokeRect(left + 0.75, 0.75, wide - 1.5, height - 1.5);
}

// What each node and its disk hold after `line`, in the words of its system; nothing if the system has none.
function describedStates(line) {
  return Array.from({ length: run.states?.length ? run.nodes : 0 }, (_, lane) => {
    const [own, disk] = [model.byNode.states, model.byNode.disks].map((all) => latest(all[lane + 1], line)?.text);
    const parts = [stateOf(lane + 1, line)[0] === "down" ? "down" : own, disk && `disk ${disk}`].filter(Boolean);
    return { name: laneName(lane), parts };
  });
}
