// Makes the pages of failures. Each has hostile text wherever a user or a server can put it.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { scratch, seaworthy, shows, writeScenario } from "../browser.js";

export const HOSTILE = "</script><img src=x onerror=alert(1)><!--{data}&amp;";
export const KEY = "<img src=x>";
// With this seed, the power loss destroys the write that is not synced.
const SEED = "0";
const pathOf = (name) => fileURLToPath(new URL(name, import.meta.url));

export const invoke = (at, client, command) => ({ at, do: { invoke: { client, node: 1, command } } });
export const WRITE = invoke("10ms", 1, { type: "write", key: KEY, value: 123456789 });
export const READ = invoke("40s", 2, { type: "read", key: KEY });
export const powerLoss = (second, node) => [
  { at: `${second}s`, do: { crash: [node] } },
  { at: `${second}.5s`, do: { restart: [node] } },
];

// Loads the file anew, also if only the fragment of the address would change.
export async function openFile(page, ...path) {
  await page.goto("about:blank");
  await page.goto(pathToFileURL(join(scratch, ...path)).href);
}

export async function openPage(page, ...words) {
  const { status, stdout, stderr } = seaworthy(...words, "--html", "page.html");
  assert.equal(status, 1, stdout + stderr);
  await openFile(page, "page.html");
  assert.equal(await page.locator("img").count(), 0);
  assert.equal(await page.locator("script").count(), 2);
}

export async function openServer(page, mistake, timeline) {
  writeScenario(JSON.stringify({ name: "hostile", claim: HOSTILE, duration: "41s", cluster: { nodes: 2 }, timeline }));
  const system = `env 'PYTHONPATH=${pathOf("../../../../sdk/python")}' python3 '${pathOf("hostile_server.py")}' ${mistake} '${HOSTILE}'`;
  await openPage(page, "--system", system, "run", "scenario.json", "--seed", SEED);
}

export async function openHistory(page, lines, ...flags) {
  const name = `${HOSTILE.replaceAll("/", "")}.txt`;
  writeFileSync(join(scratch, name), lines.join("\n") + "\n");
  await openPage(page, "check", name, ...flags);
  await shows(page, "#name", name);
}

export const texts = (page, selector) => page.locator(selector).allTextContents();

export const PHONE = { viewport: { width: 400, height: 800 } };

// Waits until the page has reacted to its new size, and has drawn itself.
export const settled = (page) =>
  page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));

// Whether nothing covers or cuts off the beginning of an element.
export const isInView = (page, selector) =>
  page.$eval(selector, (found) => {
    const { left, top, bottom } = found.getBoundingClientRect();
    return [top + 2, bottom - 2].every((y) => found.contains(document.elementFromPoint(left + 8, y)));
  });

export const scrollsSideways = (page, selector = "html") =>
  page.$$eval(selector, (all) => all.some((found) => found.scrollWidth > found.clientWidth));
