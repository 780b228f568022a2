// The mode "Live". No cluster is kept running: each click becomes an event on the timeline of a scenario, which is run
// again from its start to a little beyond the present, and played from there. Runs are deterministic, so the past stays
// as it was, and the saved scenario is the run that was seen.

import { allLinks, isCut, nodeState, setClickHandlers } from "./cluster.js";
import { MILLISECOND, animate, moveTo, prefersStill, show, stopAnimation } from "./picture.js";
import { Cancelled, catalogue, parser, simulator } from "./simulator.js";
import { listen, showError, showStatus } from "./status.js";

// Times are in milliseconds of the run. The work per click grows with its length, so that is limited.
const AHEAD = 3_000,
  LONGEST = 120_000;
const SEED = "0",
  RANDOM_CLIENTS = 2;

let settings = null,
  timeline = [],
  now = 1,
  scenario = "",
  isPlaying = false;
// Changes are made one after the other, and time stands still meanwhile.
let changes = Promise.resolve(),
  openChanges = 0,
  leaving = null;

const speed = () => 10 ** byId("speed").valueAsNumber;
const end = () => run.end / MILLISECOND;
const hasFailed = () => run.verdict !== "ok" && end() <= now;
const isOver = () => hasFailed() || LONGEST <= now;

export async function enter(_, signal) {
  leaving = signal;
  setClickHandlers({ node: (node) => act(() => nodeActions(node)), link: (ends) => act(() => toggleLinks([ends])) });
  signal.addEventListener("abort", () => setClickHandlers(null));
  if (settings !== null) return change(() => simulate(isPlaying));
  await change(startOver);
  byId("bug").append(...Object.keys((await catalogue()).bugs).map((name) => new Option(name)));
}

// Pauses, so that the run in the picture is the one that is saved.
export async function currentRun() {
  await change(async () => {
    if (isPlaying) await simulate(false);
  });
  return { scenario: await parser.ask("format", { scenario }), seed: SEED, fingerprint: run.fingerprint };
}

function change(work) {
  const signal = leaving;
  openChanges++;
  changes = changes
    .then(() => (signal.aborted ? Promise.reject(new Cancelled()) : work()))
    .catch(showError)
    .finally(() => openChanges--);
  return changes;
}

function startOver() {
  const nodes = Number(byId("size").value),
    uniform = (min, max) => ({ uniform: { min, max } });
  const workload = { clients: RANDOM_CLIENTS, think_time: uniform("50ms", "250ms"), commands: { SET: 1, GET: 1 } };
  settings = {
    name: "live",
    claim: "All properties hold under the faults and commands of a live run in the playground.",
    cluster: { nodes, pre_vote: byId("pre-vote").checked, check_quorum: byId("check-quorum").checked },
    network: { latency: uniform("10ms", "18ms") },
    workload: byId("workload").checked ? workload : undefined,
    liveness: { check: false },
    injected: byId("bug").value ? [byId("bug").value] : [],
  };
  const receivers = Array.from({ length: nodes }, (_, i) => new Option(`to n${i + 1}`, i + 1));
  byId("receiver").replaceChildren(new Option("to the leader", ""), ...receivers);
  showStatus("");
  return simulate(!prefersStill(), [], 1);
}

// Runs `events`, and shows the time `at`. If that fails, the cluster pauses without them.
async function simulate(plays, events = timeline, at = now) {
  const text = scenarioText(events, Math.ceil(at) + (plays ? AHEAD : 0));
  await show({ scenario: text, seed: SEED }).catch((error) => {
    if (!(error instanceof Cancelled)) setPlaying(false);
    throw error;
  });
  [scenario, timeline, now] = [text, events, plays ? at : Math.ceil(at)];
  setPlaying(plays);
  showPresent();
}

const scenarioText = (events, length) => JSON.stringify({ ...settings, duration: `${length}ms`, timeline: events });

function setPlaying(plays) {
  isPlaying = plays;
  byId("play").textContent = plays ? "Pause" : "Play";
  if (plays) animate(advance);
  else stopAnimation();
}

function advance(elapsed) {
  if (openChanges > 0) return;
  now += elapsed * speed();
  if (LONGEST <= now) change(() => simulate(false, timeline, LONGEST));
  else if (run.verdict === "ok" && end() <= now) change(() => simulate(true));
  else showPresent();
}

function showPresent() {
  moveTo(Math.min(now * MILLISECOND, run.end), Math.max(0.3, 2.5 * Math.sqrt(speed())));
  const typed = run.operations.filter(({ client, from }) => client >= firstClient() && from <= state.present);
  const lines = typed.slice(-3).map((operation) => `c${operation.client} ${operationText(operation)}`);
  byId("answers").textContent = lines.join("\n");
  byId("play").disabled = isOver();
  if (!isOver()) return;
  setPlaying(false);
  if (hasFailed()) showStatus("A checker has stopped the run. “Why?” shows the steps that led there.", "error");
  else showStatus(`A live run ends after ${LONGEST / 1000} simulated seconds. Save it, or start over.`);
}

// Applies the actions that `choose` returns for the present state.
function act(choose) {
  return change(async () => {
    showPresent();
    if (isOver()) return;
    const at = Math.floor(now) + 1;
    const events = [...timeline, ...choose().map((action) => ({ at: `${at}ms`, do: action }))];
    const [error] = (await simulator.ask("check", { scenario: scenarioText(events, at + 1) })).errors;
    if (error) throw new Error(`${error.message}\n${error.help}`);
    showStatus("");
    await simulate(isPlaying, events, at + 1);
  });
}

function nodeActions(node) {
  if (nodeState(node) === "down") return [{ restart: [node] }];
  if (nodeState(node) === "frozen") return [{ resume: node }];
  if (byId("isolate").checked) return toggleLinks(allLinks().filter((ends) => ends.includes(node)));
  return [byId("freeze").checked ? { pause: node } : { crash: [node] }];
}

// A scenario can only heal all links, so the others are cut again at the same instant.
function toggleLinks(chosen) {
  const sever = ([one, other]) => ({ sever: { between: [one], and: [other] } });
  if (!chosen.every(isCut)) return chosen.map(sever);
  const others = allLinks().filter((ends) => isCut(ends) && !chosen.includes(ends));
  return [{ heal: {} }, ...others.map(sever)];
}

const firstClient = () => (settings.workload ? RANDOM_CLIENTS : 0) + 1;

// A client has one operation at a time, so a command goes to one that is not waiting.
function freeClient() {
  const open = run.operations.filter((operation) => operation.end === null || state.present < operation.until);
  let client = firstClient();
  while (open.some((operation) => operation.client === client)) client++;
  return client;
}

function showSpeed() {
  const text = speed() === 1 ? "real time" : `${Number((1 / speed()).toPrecision(2))}× slower`;
  byId("speed-text").value = byId("speed").ariaValueText = text;
}

showSpeed();
listen("speed", "input", showSpeed);
listen("play", "click", () => change(() => simulate(!isPlaying)));
listen("start-over", "click", () => change(startOver));
listen("settings", "change", async () => {
  change(startOver);
  const wrong = (await catalogue()).bugs[byId("bug").value];
  byId("bug-text").textContent = wrong ? `The bug: ${wrong}.` : "";
});
listen("prompt", "submit", (event) => {
  event.preventDefault();
  const command = byId("command").value,
    node = Number(byId("receiver").value);
  byId("command").select();
  act(() => [{ invoke: { client: freeClient(), command, ...(node ? { node, stay: true } : {}) } }]);
});
