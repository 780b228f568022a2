// The visible part of the run, the selected line, and the fragment of the address that names them.

// Shows the part between two positions of the axis, moved and limited so that it stays within the run.
function look(start, end) {
  const span = state.why ? model.whyTimes.length - 1 : runLength(),
    least = state.why ? 1 : 2000;
  const low = (state.why ? 0 : runStart()) - span * 0.02 - least / 2,
    whole = span * 1.07 + least;
  const length = Math.min(Math.max(end - start, least), whole);
  const left = Math.max(low, Math.min((start + end - length) / 2, low + whole - length));
  state.start = fromAxis(left);
  state.end = fromAxis(left + length);
  redraw();
}

const visiblePart = () => [toAxis(state.start), toAxis(state.end)];
const lookAtAll = () => look(-run.end - 1e4, 2 * run.end + 1e4);

// The point at `share` of the width stays where it is.
function zoom(factor, share = 0.5) {
  const [start, end] = visiblePart(),
    fixed = start + (end - start) * share;
  look(fixed - (fixed - start) * factor, fixed + (end - fixed) * factor);
}

function pan(share, [start, end] = visiblePart()) {
  look(start + (end - start) * share, end + (end - start) * share);
}

function centre(at) {
  const [start, end] = visiblePart();
  look(toAxis(at) - (end - start) / 2, toAxis(at) + (end - start) / 2);
}

// Selects a line, and shows it in the list and in the timeline, which keeps its zoom.
function select(index) {
  state.selected = index;
  list.setAttribute("aria-activedescendant", index === null ? "" : "line-" + index);
  const line = run.lines[index];
  if (line) {
    if (state.present < line[AT]) state.present = Infinity;
    if (line[AT] <= state.start || state.end <= line[AT]) centre(line[AT]);
    scrollToLine(index);
  }
  byId("detail").textContent = line ? detailOf(index) : "";
  byId("detail").classList.toggle("of-packet", packetOf(index) !== undefined);
  drawRows();
  redraw();
  document.dispatchEvent(new Event("cursorchange"));
}

function detailOf(index) {
  const line = run.lines[index],
    source = run.sources?.[index];
  if (isHistory()) return source ? `${source.place} · ${source.text}` : line[TEXT];
  const packet = packetOf(index);
  const text = packet ? `${line[TEXT]}\n${packet}` : line[TEXT];
  return `line ${index + 1} of ${run.lines.length} · ${clock(line[AT], 1)} · step ${line[STEP]} · ${text}`;
}

// Shows the run as far as it has come at the time `at`, on an axis of `length` nanoseconds.
function playTo(at, length) {
  if (state.why) setWhy(false);
  state.present = at < run.end ? at : Infinity;
  state.start = Math.max(at - length * 0.88, -length * 0.02);
  state.end = state.start + length;
  scrollToLine(lineAt(at));
  select(null);
}

function step(by) {
  if (state.shown.length === 0) return;
  const from =
    state.selected === null
      ? by > 0
        ? -1
        : state.shown.length
      : firstAt(state.shown.length, (i) => state.shown[i] >= state.selected);
  // If the filters hide the selected line, `from` is the next visible line.
  const exact = state.shown[from] === state.selected || state.selected === null;
  const to = from + (by > 0 && !exact ? by - 1 : by);
  select(state.shown[Math.min(Math.max(to, 0), state.shown.length - 1)]);
}

// Shows the failure with the 160 lines before it, and with the last operation that contradicts a wrong answer.
function toFocus() {
  if (run.focus === null) return;
  if (state.why) {
    lookAtAll();
    const step = run.why.steps.find((step) => step.lines.includes(run.focus)) ?? run.why.steps.at(-1);
    return select(run.is_of_server ? null : step.line);
  }
  const at = failureAt(),
    involved = run.operations.filter((operation) => operation.is_involved).slice(-2);
  const before = Math.min(atLine(Math.max(0, run.focus - 160)), ...involved.map((operation) => operation.from));
  const length = Math.max(at - before, 1e6);
  look(at - length * 1.02, at + length * 0.05);
  select(run.focus);
}

// If there is no failure, shows the first election.
function toBeginning() {
  const leader = run.bands.find((band) => band.role === "leader");
  if (!leader) return look(0, run.end);
  const length = Math.min(run.end, 400e6);
  look(leader.from - length * 0.5, leader.from + length * 0.5);
  select(leader.line);
}

function setWhy(wanted) {
  state.why = wanted && model.whyTimes.length > 0;
  byId("show-why").setAttribute("aria-pressed", String(state.why));
  byId("notes").hidden = !state.why || isHistory();
  refilter();
  document.dispatchEvent(new Event("whychange"));
  drawLegend();
  if (run.focus === null) toBeginning();
  else if (run.fault === undefined) toFocus();
  else toFault();
}

// Like `setWhy`, but the selected line stays selected if the other view has it.
function switchView(isWhy) {
  if (isWhy === state.why) return;
  const selected = state.selected;
  setWhy(isWhy);
  if (selected !== null && (!state.why || state.shown.includes(selected))) showLine(selected);
}

// Selects a line, and zooms to the lines around it.
function showLine(line) {
  if (!state.why && line !== state.selected)
    look(atLine(Math.max(0, line - 80)), atLine(Math.min(run.lines.length - 1, line + 80)));
  select(line);
}

// Shows the fault that matters to an application, with the lines around it.
function toFault() {
  if (state.why) lookAtAll();
  else look(atLine(Math.max(0, run.fault - 40)), atLine(Math.min(run.lines.length - 1, run.fault + 10)));
  select(run.fault);
}

const firstLineAt = (at) => firstAt(run.lines.length, (i) => atLine(i) >= at);
const opensOnWhy = () => run.is_of_server === true || isHistory();

// The fragment for the current view, such as `why&t=3.52&event=2`. A time alone names the last event at that time.
function fragment() {
  if (state.selected === null) return state.why ? "why" : opensOnWhy() ? "timeline" : "";
  const at = atLine(state.selected),
    fields = state.why ? ["why"] : [];
  fields.push("t=" + (at / 1e9).toFixed(9));
  if (state.selected !== lineAt(at)) fields.push("event=" + (state.selected - firstLineAt(at) + 1));
  return fields.join("&");
}

function showFragment(text) {
  const fields = new URLSearchParams(text),
    written = /^\d+(?:\.(\d*))?/.exec(fields.get("t") ?? "");
  setWhy(fields.has("why") || (written === null && !fields.has("timeline") && opensOnWhy()));
  if (written === null || run.lines.length === 0) return;
  // Reports leave out the nanoseconds.
  const last = lineAt(Math.round(Number(written[0]) * 1e9) + (written[1]?.length > 6 ? 0 : 999)),
    event = Number.parseInt(fields.get("event"));
  showLine(event >= 1 ? Math.min(firstLineAt(atLine(last)) + event - 1, last) : last);
}
