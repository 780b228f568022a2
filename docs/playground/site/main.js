// Chooses the mode by the address, and shares or saves its run.
//
// Names that no module imports, such as `run`, `state` and `byId`, are those of the viewer (sim/search/src/output/viewer).
// Texts of scenarios and links are not trusted: they are shown as text, never as markup.

import * as editor from "./editor.js";
import * as live from "./live.js";
import { isShown, stopAnimation } from "./picture.js";
import { parser, simulator } from "./simulator.js";
import { listen, showError, showStatus } from "./status.js";
import * as story from "./tour.js";

// Each has `currentRun()`, and `enter(fields, signal)`, whose signal is aborted when the address changes.
const MODES = { story, live, editor };

let visit = new AbortController();
const currentRun = () => MODES[document.body.dataset.mode].currentRun();

async function followAddress() {
  visit.abort();
  visit = new AbortController();
  simulator.cancel();
  stopAnimation();
  showStatus("");
  const fields = new URLSearchParams(location.hash.slice(1));
  const mode = fields.has("run") || fields.has("editor") ? "editor" : fields.has("live") ? "live" : "story";
  document.body.dataset.mode = mode;
  for (const name in MODES) byId(`to-${name}`).setAttribute("aria-current", name === mode);
  for (const part of document.querySelectorAll("[data-modes]"))
    part.toggleAttribute("hidden", !part.dataset.modes.includes(mode));
  await MODES[mode].enter(fields, visit.signal).catch(showError);
}

async function share() {
  const wanted = await currentRun();
  const [fingerprint, place] = isShown(wanted) ? [run.fingerprint, fragment()] : [wanted.fingerprint, ""];
  const link = new URL(location);
  link.search = "";
  link.hash = (await parser.ask("write_link", { ...wanted, fingerprint })) + (place && `&${place}`);
  byId("link").value = link;
  // A quote in the path would end the quoted word of the shell.
  byId("replay").value = `seaworthy replay '${link.href.replaceAll("'", "%27")}'`;
  byId("sharing").showModal();
}

async function copy({ target: button }) {
  if (!button.dataset.copies) return;
  const field = byId(button.dataset.copies);
  field.select();
  await navigator.clipboard.writeText(field.value);
  button.textContent = "Copied";
  setTimeout(() => (button.textContent = "Copy"), 1500);
}

async function save() {
  const { scenario, seed } = await currentRun();
  const href = URL.createObjectURL(new Blob([scenario], { type: "application/json" }));
  Object.assign(element("a", ""), { href, download: "scenario.json" }).click();
  showStatus(`To repeat this run: seaworthy run scenario.json --seed ${seed}`);
}

listen("share", "click", share);
listen("sharing", "click", copy);
listen("save", "click", save);
listen("edit", "click", async () => {
  editor.setRun(await currentRun());
  location.assign("#editor");
});
addEventListener("hashchange", followAddress);
await followAddress();
// After the first picture, so that the copy does not delay it. Without a copy, the page still works online.
navigator.serviceWorker?.register("service-worker.js").catch(console.warn);
