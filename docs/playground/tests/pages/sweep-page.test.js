// The pages that `sweep --html` and `merge --html` write.

import assert from "node:assert/strict";
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pageTest, scratch, seaworthy, shows } from "../browser.js";
import { PHONE, openFile as open, scrollsSideways, texts } from "./samples.js";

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
  await shows(page, "#gaps li:nth-child(2)", /no answer was checked: no client sent a request\s*Add a workload/);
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
  await page.click("#to-sweep");
  await shows(page, "article:target", HOSTILE);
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
  await page.getByRole("link", { name: "Back to the sweep" }).click();
  await shows(page, "article:target", HOSTILE);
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
    await page.$$eval("details", (all) => all.forEach((details) => (details.open = true)));
    assert.equal(await scrollsSideways(page, "html, section, pre"), false);
    const { x, width } = await page.locator("#plot rect").last().boundingBox();
    assert.ok(x + width < 400);
    assert.ok((await page.locator("#cause-1 .violation").boundingBox()).width > 320);
    assert.doesNotMatch(readFileSync(join(scratch, "sweep.html"), "utf8"), /https?:|<script/);
  },
  PHONE,
);

pageTest("a sweep that stopped at its first failure lists its gaps, and blames --max-failures", async (page) => {
  const expect = [{ that: { elections_at_least: 99 } }];
  writeFileSync(join(scratch, "failing.json"), JSON.stringify({ name: "failing", claim: "No.", duration: "1s", expect }));
  const limits = ["--max-failures", "1", "--jobs", "1"];
  seaworthy("sweep", "failing.json", "replication/figure-8", ...limits, "--html", "stopped.html");
  await open(page, "stopped.html");
  await shows(page, "#verdict", "1 run, 0 ok");
  assert.match(await shows(page, "#gaps li", "before any run of replication/figure-8"), /raise --max-failures/);
  assert.ok((await texts(page, "#gaps code")).includes("explain NAME"));
  assert.doesNotMatch(await page.textContent("body"), /`|Raise --runs/);
});

pageTest("the page has the gaps and the figures of --all-rows", async (page) => {
  const sweep = ["sweep", "elections", "--seeds", "1", "--coverage", "--all-rows", "--html", "all.html"];
  const { stdout } = seaworthy(...sweep);
  await open(page, "all.html");
  const plain = (text) => text.replaceAll(/[`\s]/g, "");
  const content = plain(await page.textContent("body"));
  const gaps = stdout.match(/(?<=^ {2}- ).*(\n {4}.*)*/gm).flatMap((gap) => gap.split("\n"));
  const names = stdout.match(/(?<=^ ?)\S+(?= +[\d,]+ +[\d,]+ )/gm);
  assert.ok(gaps.length > 3 && names.length > 10 && names.includes("AppendEntries"), stdout);
  for (const text of [...gaps, ...names, /^simulated (.*)/m.exec(stdout)[1]]) assert.ok(content.includes(plain(text)), text);
  for (const heading of ["steps", "time", "elections"]) assert.ok((await texts(page, "#scenarios th")).includes(heading));
});
