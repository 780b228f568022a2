// The pages that `sweep --html` and `merge --html` write.

import assert from "node:assert/strict";
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { pageTest, scratch, seaworthy, shows } from "../browser.js";

const HOSTILE = `</title></pre>"'><img src=x onerror=alert(1)><script>alert(2)</script>&lt;<!--`;
const [BROKEN, KEPT, UNREACHED, MARK, MISSED] = ["a", "b", "c", "d", "e"].map((letter) => letter + HOSTILE);
const FILE = `"><img src=x onerror=alert(3)>&amp;.json`;

// A server that breaks an assertion at every other seed.
const SERVER = `
const [broken, kept, unreached, mark, missed] = ${JSON.stringify([BROKEN, KEPT, UNREACHED, MARK, MISSED])};
const server = { revision: 3, assertions: [broken, kept, unreached] };
const hello = { protocol: 1, name: kept, guarantee: "linearizability", cluster_sizes: [1], marks: [mark, missed], server };
require("node:readline").createInterface(process.stdin).on("line", (line) => {
  const { type, seed } = JSON.parse(line);
  const calls = [
    { type: "assert", name: kept, holds: true, text: "" },
    { type: "assert", name: broken, holds: seed % 2 === 0, text: ${JSON.stringify(HOSTILE)} },
  ];
  const outputs = { hello, reset: {}, start: { deadline: null, calls, marks: [mark] } };
  console.log(JSON.stringify(outputs[type] ?? { deadline: null }));
});`;

function sweepHostile(...options) {
  writeFileSync(join(scratch, "server.cjs"), SERVER);
  const scenario = { name: "hostile", claim: HOSTILE, duration: "1s", cluster: { nodes: 1 } };
  writeFileSync(join(scratch, FILE), JSON.stringify(scenario));
  return seaworthy("--system", "node server.cjs", "sweep", FILE, "--seeds", "6", "--jobs", "1", ...options);
}

const open = (page, ...path) => page.goto(pathToFileURL(join(scratch, ...path)).href);
const cells = (page, name) =>
  page.locator("#checks tr", { has: page.getByText(name, { exact: true }) }).locator("td").allTextContents();

async function assertHostileTextIsText(page) {
  assert.equal(await page.locator("img, script").count(), 0);
  assert.ok((await page.title()).endsWith(KEPT));
  await shows(page, "h1", KEPT);
  await shows(page, "#cause-1 .violation", `the assertion false: ${HOSTILE}`);
  await shows(page, "#cause-1 .first", `${FILE} seed `);
  assert.deepEqual(await page.locator("#scenarios small").allTextContents(), [FILE]);
  assert.deepEqual(await page.locator("#marks-missed .name").allTextContents(), [MISSED]);
  assert.deepEqual(await page.locator("#marks-reached .name").allTextContents(), [MARK]);
  await shows(page, "#gaps li:first-child", "no answer was checked: no client sent a request. Add a `workload`");
  const failed = parseInt(await shows(page, "#verdict b", "FAILED"));
  assert.deepEqual(await cells(page, BROKEN), ["violated", `${6 - failed}`, `${failed}`, "0", "cause 1"]);
  assert.deepEqual(await cells(page, KEPT), ["held", "6", "0", "0", ""]);
  assert.deepEqual(await cells(page, UNREACHED), ["not judged", "0", "0", "6", "nothing to judge (6)"]);
}

pageTest("hostile names stay text, and the link to a cause works after the folder has moved", async (page) => {
  mkdirSync(join(scratch, "here"));
  const name = "a #1?%20 ü.html";
  const { status, stderr } = sweepHostile("--html", join("here", name));
  assert.equal(status, 1, stderr);
  renameSync(join(scratch, "here"), join(scratch, "there"));
  await open(page, "there", name);
  await assertHostileTextIsText(page);
  await page.getByRole("link", { name: "Open its timeline" }).click();
  await shows(page, "#verdict", HOSTILE);
});

pageTest("a machine without the system and the saved failures merges to the same tables", async (page) => {
  for (const shard of [1, 2]) {
    const { stdout } = sweepHostile("--shard", `${shard}/2`, "--format", "json");
    writeFileSync(join(scratch, `${shard}.json`), stdout);
  }
  for (const file of ["seaworthy.out", "server.cjs", FILE]) rmSync(join(scratch, file), { recursive: true });
  assert.equal(seaworthy("merge", "1.json", "2.json", "--html", "merged.html").status, 1);
  await open(page, "merged.html");
  await assertHostileTextIsText(page);
  await page.getByRole("link", { name: "Open its report" }).click();
  await shows(page, ".violation", HOSTILE);
  await shows(page, ".commands", `--system 'node server.cjs' replay '${FILE}' --seed `);
  assert.equal(await page.locator("img, script").count(), 0);
});

pageTest(
  "the plot has each cause at its first run, and leads to it; a narrow page does not scroll sideways",
  async (page) => {
    const bugs = ["--inject", "votes_twice", "--inject", "commits_earlier_term"];
    const sweep = ["sweep", "message-orders", ...bugs, "--seeds", "80", "--max-failures", "80", "--format", "json"];
    const { causes, failures } = JSON.parse(seaworthy(...sweep, "--html", "sweep.html").stdout);
    assert.ok(causes.length > 1);
    await open(page, "sweep.html");
    assert.equal(await page.locator("#plot rect").count(), failures.length);
    for (const [position, cause] of causes.entries()) {
      const first = Math.min(...cause.failures.map((failure) => failures[failure].seed)) + 1;
      const dot = page.locator(`#plot a[href="#cause-${position + 1}"]`);
      assert.equal(await dot.locator("title").textContent(), `${position + 1}. ${cause.rule}, first in run ${first}`);
      await dot.click();
      await shows(page, "article:target", `run ${first} of the sweep`);
    }
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 400);
    assert.doesNotMatch(readFileSync(join(scratch, "sweep.html"), "utf8"), /https?:|<script/);
  },
  { viewport: { width: 400, height: 800 } },
);
