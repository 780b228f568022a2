"use strict";

// The data of the page: the run, the lanes of each line of the trace, and the current filters.
// mod.rs joins all scripts to one, and has their order.

// The run, as page_data.rs writes it. Its texts are never used as markup, only as textContent and on the canvas.
let run = null;
// What is derived from the run, and what the reader has chosen. `loadRun` sets all three.
let model = null,
  state = null;

const byId = (id) => document.getElementById(id);
const canvas = byId("canvas"),
  overview = byId("overview"),
  list = byId("trace"),
  rows = byId("rows");

// Lines are [at, step, node, kind, text]; arrows are [from, to, sent, arrival, line, end line, outcome, message kind,
// start of the caption in the line].
const AT = 0,
  STEP = 1,
  NODE = 2,
  KIND = 3,
  TEXT = 4;
const FROM = 0,
  TO = 1,
  SENT = 2,
  ARRIVAL = 3,
  LINE = 4,
  END = 5,
  OUTCOME = 6,
  MESSAGE_KIND = 7,
  CAPTION = 8;
const KINDS = ["message", "role", "timer", "log", "disk", "client", "fault", "repair"];
const KIND_WORDS = ["messages", "roles", "timers", "log", "disk", "clients", "faults", "repairs"];
// The kinds of lines that share the filter of another kind.
const FILTER_OF = { write: "disk", sync: "disk", loss: "fault", print: "log", end: "log", statement: "client" };
const ROLE_HEIGHTS = { follower: 0.16, "pre-candidate": 0.32, candidate: 0.4, leader: 0.5 };
const HUES = [212, 152, 36, 282, 186, 322, 92, 252];
const GUTTER = 140,
  AXIS = 22,
  NETWORK = 26,
  ROW = 20;
// With more arrows than this in view, single arrows could not be distinguished.
const MOST_ARROWS = 1500,
  MOST_CALLS = 300;

// Lanes are numbered from 0: first the nodes, then the clients.
const nodeLane = (node) => node - 1;
const clientLane = (client) => run.nodes + client - 1;
// A recorded history names its clients, and its times are numbers of events.
const isHistory = () => run.processes !== null;
const clientName = (client) => (client === 0 ? "the operator" : laneName(clientLane(client)));
const atLine = (index) => run.lines[index][AT];
// Unless it is a wrong answer, the failure ends the run, and need not have a line of its own.
const failureAt = () => (isHistory() || run.focus === model.wrong?.end ? atLine(run.focus) : run.end);

function laneName(lane) {
  if (lane < run.nodes) return run.services?.[lane] ?? "n" + (lane + 1);
  return isHistory() ? run.processes[lane] : "c" + (lane - run.nodes + 1);
}

function element(tag, className, ...children) {
  const made = document.createElement(tag);
  made.className = className;
  made.append(...children);
  return made;
}

// What the timeline calls the moment at which the run has failed.
function failureWord() {
  if (run.is_of_suspect) return "suspect";
  if (run.conclusion === "undecided") return "undecided";
  return run.verdict === "expectation" ? "missed" : "violation";
}

// A sentence, and the lines below it, such as a traceback. It may quote any value, so it keeps its backticks.
function statement(text) {
  const [first, ...rest] = text.split("\n");
  return rest.length === 0 ? [first] : [first + "\n", element("samp", "", rest.join("\n"))];
}

const paragraphs = (texts) => texts.map((text) => element("p", "", ...statement(text)));

function loadRun(data) {
  run = data;
  const spans = (items) =>
    indexed(
      items,
      (item) => item.from,
      (item) => item.until,
    );
  // The operator has no lane.
  const clientOf = new Map(run.client_lines?.filter(([, client]) => client !== 0));
  const clients = new Set([...run.operations.map(({ client }) => client), ...clientOf.values()].map(clientLane));
  model = {
    ...linkLines(clientOf),
    clientOf,
    packets: new Map(run.packets),
    lanes: [...Array(run.nodes).keys(), ...clients].sort((a, b) => a - b),
    // Lines that are drawn as a mark at their time. Messages and operations have their own shapes.
    marks: [...run.lines.keys()].filter((index) => Object.hasOwn(MARK_OFFSETS, run.lines[index][KIND])),
    bands: spans(run.bands),
    absences: spans(run.absences),
    cuts: spans(run.cuts),
    operations: spans(run.operations),
    arrows: indexed(
      run.arrows,
      (arrow) => arrow[SENT],
      (arrow) => arrow[ARRIVAL],
    ),
    byNode: {
      bands: byNode(run.bands),
      absences: byNode(run.absences),
      progress: byNode(run.progress),
      logs: byNode(run.logs),
      states: byNode((run.states ?? []).filter((change) => !change.is_disk)),
      disks: byNode((run.states ?? []).filter((change) => change.is_disk)),
    },
    hasTerms: run.bands.some((band) => band.term > 0),
    wrong: run.operations[run.wrong] ?? null,
  };
  state = {
    start: 0,
    end: Math.max(run.end, 1),
    selected: null,
    // Nothing later is shown. A page that plays the run moves it.
    present: Infinity,
    why: false,
    kinds: new Set(KINDS),
    lanes: new Set(model.lanes),
    search: "",
    // A hidden list forgets how far it was scrolled.
    scrollTop: 0,
    shown: [],
    hits: [],
  };
  // A step of a recorded history is an operation, and has an end too.
  if (isHistory()) run.why = conflictOf(run);
  const steps = run.why?.steps ?? [];
  model.whyLines = new Set(steps.flatMap((step) => step.lines));
  model.whyTimes = [...new Set(steps.flatMap((step) => [step.at, step.until ?? step.at]))].sort((a, b) => a - b);
}

// The lanes of each line, and the other end of each message and operation.
function linkLines(clientOf) {
  const lanesOf = run.lines.map((line) => (line[NODE] === null ? [] : [nodeLane(line[NODE])]));
  const otherEnd = new Map();
  const link = (line, end, lanes) => {
    lanesOf[line] = lanes;
    if (end === null) return;
    lanesOf[end] = lanes;
    otherEnd.set(line, end).set(end, line);
  };
  for (const arrow of run.arrows) link(arrow[LINE], arrow[END], [nodeLane(arrow[FROM]), nodeLane(arrow[TO])]);
  for (const [line, client] of clientOf) lanesOf[line].unshift(clientLane(client));
  for (const call of run.calls) link(call.line, null, [clientLane(call.client), nodeLane(call.node)]);
  for (const operation of run.operations) link(operation.line, operation.end, [clientLane(operation.client)]);
  return { lanesOf, otherEnd };
}

function byNode(items) {
  const nodes = Array.from({ length: run.nodes + 1 }, () => []);
  for (const item of items) nodes[item.node].push(item);
  return nodes;
}

// The last of `items` that began at `line` or before it.
const latest = (items, line) => items[firstAt(items.length, (i) => items[i].line > line) - 1];
const lineAt = (at) => Math.max(0, firstAt(run.lines.length, (i) => atLine(i) > at) - 1);
// The line after which states and logs are shown.
const cursor = () => state.selected ?? lineAt(cursorTime());
const cursorTime = () =>
  state.selected === null ? Math.min(state.end, state.present, run.end) : atLine(state.selected);

// An index of items with a start and an end, sorted by start. `reach[i]` is the latest end of all items up to `i`. It
// only grows, so that a binary search finds the first item that may be visible.
function indexed(items, from, until) {
  const order = items.map((_, index) => index).sort((a, b) => from(items[a]) - from(items[b]) || a - b);
  let last = 0;
  const reach = order.map((index) => (last = Math.max(last, until(items[index]))));
  return {
    each(start, end, visit) {
      for (let i = firstAt(reach.length, (i) => reach[i] >= start); i < order.length; i++) {
        const item = items[order[i]];
        if (from(item) > end) break;
        if (until(item) >= start) visit(item);
      }
    },
  };
}

// The first position in 0..length for which `holds` is true. It must be true for all later ones, too.
function firstAt(length, holds) {
  let low = 0,
    high = length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (holds(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

// ---- The time axis ------------------------------------------------------------------------------------------

// The steps of an explanation are microseconds or seconds apart. With `why` the axis puts them at equal distances: the
// position of each is its number. Otherwise the position of a time is that time.
function toAxis(at) {
  if (!state.why) return at;
  const times = model.whyTimes,
    next = firstAt(times.length, (i) => times[i] > at);
  if (next === 0) return at - times[0];
  return next - 1 + (at - times[next - 1]) / (next === times.length ? 1 : times[next] - times[next - 1]);
}

function fromAxis(position) {
  if (!state.why) return position;
  const times = model.whyTimes,
    before = Math.min(Math.floor(position), times.length - 1);
  if (before < 0) return times[0] + position;
  return times[before] + (position - before) * (before === times.length - 1 ? 1 : times[before + 1] - times[before]);
}

// ---- Filters ------------------------------------------------------------------------------------------------

const shows = (kind) => state.kinds.has(FILTER_OF[kind] ?? kind);
const passesWhy = (line) => !state.why || model.whyLines.has(line);
const matchesSearch = (text) => state.search === "" || (text ?? "").toLowerCase().includes(state.search);
// The whole text of the packet that a line sends or delivers, if the line lacks some.
const packetOf = (line) => model.packets.get(line) ?? model.packets.get(model.otherEnd.get(line));
const lineMatches = (line) => matchesSearch(run.lines[line][TEXT]) || matchesSearch(packetOf(line));

function passesFilters(line) {
  const lanes = model.lanesOf[line];
  return shows(run.lines[line][KIND]) && (lanes.length === 0 || lanes.some((lane) => state.lanes.has(lane)));
}

const stepMatches = (step) => matchesSearch(step.text) || matchesSearch(step.message) || step.lines.some(lineMatches);
const showsStep = (step) => stepMatches(step) && (step.lines.length === 0 || step.lines.some(passesFilters));

function refilter() {
  state.shown = state.why
    ? [...new Set(run.why.steps.filter(showsStep).map((step) => step.line))]
    : [...run.lines.keys()].filter((line) => passesFilters(line) && lineMatches(line));
  drawRows();
  redraw();
}

// The page of a long run shows only its end.
const runStart = () => run.start ?? 0;
const runLength = () => Math.max(run.end - runStart(), 1);
