// The page that `--html` writes.

import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { drawn, pageTest, scratch, seaworthy, shows, writeScenario } from "../browser.js";

const STALE_READ = fileURLToPath(new URL("../../../stale-read.json", import.meta.url));

// Returns the report of the command line.
async function open(page, scenario, fragment = "") {
  // With all rules, the run would end before a client gets a wrong answer.
  const options = scenario === STALE_READ ? ["--harms-only"] : [];
  const { stdout } = seaworthy("run", scenario, "--html", "run.html", ...options);
  await page.goto(pathToFileURL(join(scratch, "run.html")) + fragment);
  return stdout;
}

pageTest("the wrong answer is red and readable, other keys are faded, and the orders are listed", async (page) => {
  const [, command, answer] = /: (GET \S+) answered (\S+),/.exec(await open(page, STALE_READ));
  const calls = await drawn(page, "canvas");
  assert.ok(calls.some(({ text, colour }) => text === `${command} ⇨ ${answer}` && colour === "#c2182b"));
  const green = calls.filter(({ colour }) => colour === "#17753a");
  assert.ok(green.some(({ alpha }) => alpha === 0.25));
  await shows(page, "#order-list", "would be");
  for (const word of ["wrong answer", "other key", "links cut", "commit index"]) await shows(page, "#legend", word);
});

pageTest("Why leaves the steps that the report lists", async (page) => {
  const report = await open(page, STALE_READ);
  await page.click("#show-why");
  const times = [...report.matchAll(/^[* ] +(\d+\.\d{6})s +(\d+) /gm)].map(([, at, n]) => `${at} · step ${n}`);
  assert.ok(times.length > 3);
  assert.deepEqual(await page.locator(".step time").allTextContents(), times);
});

pageTest("the footer has the step of the headline, also for a line that is only an input", async (page) => {
  const [, last] = /\(step (\d+)\)/.exec(await open(page, STALE_READ));
  await shows(page, "#detail", `step ${last} `);
  await page.click("#show-why");
  const row = page.locator(".step", { hasText: /read ⇨ answers/ }).last();
  await row.click();
  await shows(page, "#detail", `${/step \d+/.exec(await row.locator("time").textContent())[0]} `);
});

pageTest("the logs follow the moment in the address", async (page) => {
  const cells = async () => (await drawn(page, "logs")).map(({ text }) => text).join("");
  await open(page, "replication/figure-8", "#t=0.044");
  assert.ok((await cells()).endsWith(["124", "124", "12", "1", "13"].join("")));
  await page.press("#trace", "End");
  await page.waitForURL(/#t=[34]\./);
  assert.ok((await cells()).endsWith("135".repeat(5)));
});

pageTest("a snapshot is one block of a log", async (page) => {
  await open(page, "snapshots/restart-of-all");
  await page.keyboard.press("End");
  assert.ok((await drawn(page, "logs")).some(({ text }) => /^snapshot \d+@\d+$/.test(text)));
});

pageTest("arrows have numbers when zoomed in, and shift-click shows one lane alone", async (page) => {
  const texts = async (pattern) => (await drawn(page, "canvas")).flatMap(({ text }) => text.match(pattern) ?? []);
  await open(page, "injected/figure-8-commits");
  assert.ok((await texts(/prev \d+@\d+/)).length > 0);
  const y = await page.evaluate(() => view.places.get(1).middle);
  await page.click("#canvas", { position: { x: 20, y }, modifiers: ["Shift"] });
  assert.deepEqual(await texts(/^n\d$/), ["n2"]);
});

pageTest("a frame of the longest page draws only what can be told apart", async (page) => {
  writeScenario('{ "name": "long", "claim": "It is long.", "duration": "200s", "workload": {} }');
  await open(page, "scenario.json");
  await page.click("#to-all");
  assert.ok((await page.evaluate(() => run.lines.length)) >= 45_000);
  assert.ok((await drawn(page, "canvas")).length < 20_000);
  assert.ok((await page.locator(".row").count()) < 100);
});
