// The pages of an application whose suite fails.

import assert from "node:assert/strict";
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fingerprintIn, pageTest, scratch, seaworthy, shell, shownFingerprint, shows, writeScenario } from "../browser.js";
import { PHONE, openFile, scrollsSideways, texts } from "./samples.js";

cpSync(new URL("application", import.meta.url), scratch, { recursive: true });
// Python lists its folder, so a page beside its files would change the run.
const html = ["--html", "seaworthy.out/sweep.html"];
const sweep = seaworthy("sweep", "restart.json", "--seeds", "1", "--jobs", "1", "--all-rows", ...html);
assert.equal(sweep.status, 1, sweep.stdout + sweep.stderr);

pageTest("the output of the suite keeps its lines", async (page) => {
  await openFile(page, "seaworthy.out/sweep-causes/1.html");
  const output = await page.locator("samp:visible", { hasText: "Traceback" }).first().innerText();
  assert.match(output, /^[> ]*Traceback \(most recent call last\):$/m);
});

pageTest("the copied command repeats the run of an application", async (page) => {
  await openFile(page, "seaworthy.out/sweep-causes/1.html");
  const [command] = await texts(page, "#origin code");
  assert.equal(fingerprintIn(shell(command).stdout), await shownFingerprint(page));
});

pageTest("a search finds a header that only the whole packet has", async (page) => {
  await openFile(page, "seaworthy.out/sweep-causes/1.html");
  await page.keyboard.type("/User-Agent");
  await page.locator(".row", { hasText: "GET /?long" }).first().click();
  await shows(page, "#detail", "User-Agent");
});

pageTest("the page opens at the decisive fault, even if others follow it", async (page) => {
  const scenario = JSON.parse(readFileSync(join(scratch, "restart.json"), "utf8"));
  scenario.timeline.push({ at: "8s", do: { kill: [1] } }, { at: "9s", do: { restart: [1] } });
  writeScenario(JSON.stringify(scenario));
  assert.equal(seaworthy("run", "scenario.json", "--seed", "0", "--html", "seaworthy.out/run.html").status, 1);
  await openFile(page, "seaworthy.out/run.html");
  await shows(page, "#sequence", "without the faults from 5.000s on");
  assert.match(await page.textContent(".hop.chosen"), /^5\.000/);
});

pageTest(
  "the sweep's page has the figures of the suite and the CPU time, and fits on a phone",
  async (page) => {
    await openFile(page, "seaworthy.out/sweep.html");
    await shows(page, "#tests", "passed after the faults in 0 of 1 run");
    await shows(page, "#cost", /^CPU time [\d.]+s: /m.exec(sweep.stdout)[0]);
    await page.$$eval("details", (all) => all.forEach((details) => (details.open = true)));
    assert.equal(await scrollsSideways(page, "html, section, pre"), false);
  },
  PHONE,
);
