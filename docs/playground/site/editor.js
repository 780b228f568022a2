// The mode "Editor": runs a scenario, searches for a seed that fails, and shrinks. Shared links open here.

import { hide, show } from "./picture.js";
import { Cancelled, catalogue, simulator } from "./simulator.js";
import { listen, showStatus } from "./status.js";
import { check, getText, setSchema, setText } from "./text-area.js";

let loaded = null,
  openJobs = 0;

export const currentRun = () => ({ scenario: getText(), seed: byId("seed").value.trim() });

export function setRun({ scenario, seed }) {
  setText(scenario);
  byId("seed").value = seed;
}

export async function enter(fields, signal) {
  hide();
  const firstScenario = await (loaded ??= load());
  if (signal.aborted) throw new Cancelled();
  if (fields.has("run")) return openLink(location.hash);
  if (getText() !== "") return job(() => draw(currentRun()));
  setText(firstScenario);
  await job(async () => {
    await draw(currentRun());
    showStatus("This scenario has an injected bug, which only some seeds show. Find one, and then shrink its run.");
  });
}

// Prepares completion, and returns the text with which the editor starts.
async function load() {
  const [{ schema, bugs }, first] = await Promise.all([catalogue(), fetch("first-scenario.json")]);
  // The schema serves every system, so it cannot name the bugs of this one.
  const names = Object.entries(bugs).map(([name, description]) => ({ const: name, description }));
  setSchema({ ...JSON.parse(schema), allOf: [{ properties: { injected: { items: { anyOf: names } } } }] });
  return first.text();
}

async function openLink(address) {
  const shared = await simulator.ask("read_link", { address });
  setRun(shared);
  await job(async () => {
    await show(currentRun(), address.slice(1));
    if (shared.fingerprint === null) showStatus("");
    else if (shared.fingerprint === run.fingerprint) showStatus("This is the shared run: the fingerprints are equal.");
    else showStatus(`The shared run came from a different version. Its fingerprint was ${shared.fingerprint}.`, "error");
  });
}

// Does `work` in place of any earlier work, if the scenario is valid.
async function job(work) {
  simulator.cancel();
  showStatus("Running…");
  byId("cancel").disabled = ++openJobs === 0;
  try {
    if (!(await check(simulator))) throw new Error("The scenario has errors.");
    await work();
  } finally {
    byId("cancel").disabled = --openJobs === 0;
  }
}

// Each run is an entry in the history of the browser, so that "back" restores a text that was replaced.
async function draw(wanted, place) {
  hide();
  await show(wanted, place);
  const address = await simulator.ask("write_link", { ...wanted, fingerprint: run.fingerprint });
  if (location.hash === "#editor") history.replaceState(null, "", address);
  else if (location.hash !== address) history.pushState(null, "", address);
  showStatus("");
}

async function findFailure() {
  const { scenario, seed: start } = currentRun();
  if (!/^\d+$/.test(start)) throw new Error("a seed is a whole number");
  for (let tried = 1n; ; tried++) {
    const seed = (byId("seed").value = String(BigInt.asUintN(64, BigInt(start) + tried)));
    if ((await simulator.ask("judge", { scenario, seed })).fails) {
      await draw({ scenario, seed });
      return showStatus(`Seed ${seed} fails. Seeds tried: ${tried}.`);
    }
    showStatus(`No failure yet. Seeds tried: ${tried}.`);
  }
}

async function shrink() {
  const { size, ...shrunk } = await simulator.ask("shrink", currentRun(), showStatus);
  setRun(shrunk);
  await draw(shrunk, "why");
  showStatus(`Shrunk to ${size}.`);
}

listen("run-scenario", "click", () => job(() => draw(currentRun())));
listen("find-failure", "click", () => job(findFailure));
listen("shrink", "click", () => job(shrink));
listen("cancel", "click", () => {
  simulator.cancel();
  showStatus("Cancelled.");
});
listen("random", "click", async () => {
  simulator.cancel();
  // A text that was not run yet is not in the history.
  history.pushState(null, "", await simulator.ask("write_link", currentRun()));
  const seed = String(Math.floor(Math.random() * 1e6));
  setRun({ scenario: await simulator.ask("swarm", { seed }), seed });
  await job(() => draw(currentRun()));
  showStatus("The browser's Back button restores the previous text.");
});
