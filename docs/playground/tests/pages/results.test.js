// A page says what the terminal says, and points at the event that is wrong.

/* global logAt, cursor, run, state */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { drawn, pageTest, scratch, seaworthy, shows, writeScenario } from "../browser.js";
import { PHONE, READ, WRITE, invoke, isInView, openFile, openHistory, openPage, openServer } from "./samples.js";
import { powerLoss, settled, texts } from "./samples.js";

const HEADER = "client,op,key,value,start,end,outcome";
const selectedText = (page) => page.evaluate(() => run.lines[state.selected][4]);
const WRITES = Array.from({ length: 60 }, (_, i) => invoke(`${2000 + i * 50}ms`, 3, { type: "write", key: "b", value: i + 1 }));
const openLostWrite = (page) => openServer(page, "none", [WRITE, ...powerLoss(1, 1), ...WRITES, READ]);

pageTest("an undecided history's page names the guess", async (page) => {
  writeFileSync(join(scratch, "h.csv"), `${HEADER}\n2,read,x,old,1,5,ok\n1,write,x,a,10,20,ok\n2,read,x,a,50,60,ok\n`);
  assert.equal(seaworthy("check", "h.csv", "--html", "page.html").status, 3);
  await openFile(page, "page.html");
  assert.match(await page.textContent("#verdict.undecided"), /^UNDECIDED h\.csv: .*`--initial old` would make it pass/s);
});

pageTest("a read of a failed write is shown with that write, and its value keeps its backticks", async (page) => {
  await openHistory(page, [HEADER, "1,write,x,a,1,2,ok", "1,write,x,b `c` d,3,4,fail", "2,read,x,b `c` d,5,6,ok"]);
  await shows(page, "#verdict", "b `c` d");
  assert.match((await texts(page, ".step"))[0], /write "b `c` d" \(failed\)line 3/);
});

pageTest("a lock's page selects the acquire that is wrong", async (page) => {
  const rows = ["1,acquire,x,,1,2,ok", "2,acquire,x,,3,8,ok", "3,acquire,x,,4,9,ok", "1,release,x,,5,6,ok"];
  await openHistory(page, [HEADER, ...rows]);
  assert.match(await selectedText(page), /^3 .*acquire/);
  await page.keyboard.press("w");
  await page.click("#to-focus");
  assert.match(await selectedText(page), /^3 .*acquire/);
});

pageTest("the logs show the entry that the failing step applied, and a search leaves the explanation", async (page) => {
  await openPage(page, "run", "late-messages#inject=no_prev_term_check", "--seed", "16");
  const [, node, index] = /n(\d) applied (\d+)@/.exec(await page.textContent("#verdict")).map(Number);
  assert.equal(await page.evaluate((node) => logAt(node, cursor()).applied, node), index);
  await page.click("#show-why");
  await page.keyboard.type("/durable");
  await page.locator(".row", { hasText: "durable" }).first().waitFor();
});

pageTest("the failure is the wrong answer, and the node logs open at the selected line", async (page) => {
  await openLostWrite(page);
  await page.click("#to-timeline");
  await page.click("#to-focus");
  assert.ok(await page.evaluate(() => state.selected === run.operations[run.wrong].end));
  await page.keyboard.type("/crashed");
  await page.locator(".row").first().click();
  await page.keyboard.press("Escape");
  await page.click("#show-output");
  assert.match(await page.locator("#output .reached").first().textContent(), /crashed/);
  assert.ok(await isInView(page, "#output .reached"));
});

pageTest(
  "on a phone, a linked row is never left out, and the buttons that step stay in view",
  async (page) => {
    await page.setViewportSize({ width: 400, height: 400 });
    await openLostWrite(page);
    const lines = () => page.$$eval(".hop", (rows) => rows.map((row) => row.dataset.line));
    const few = await lines();
    await page.click("#more-rows");
    const line = (await lines()).find((line) => !few.includes(line));
    await page.click(`.hop[data-line="${line}"]`);
    await page.reload();
    await settled(page);
    assert.ok(await isInView(page, `.hop.chosen[data-line="${line}"]`));
    assert.ok(await isInView(page, "#next-step"));
  },
  PHONE,
);

pageTest("a sweep's page counts what --runs left out, and names every failed run", async (page) => {
  seaworthy("sweep", "--runs", "20", "--html", "sweep.html");
  await openFile(page, "sweep.html");
  const [, leftOut] = /left out (\d+) of/.exec(await page.textContent("#gaps"));
  await shows(page, "#scenarios summary", `20 of ${20 + Number(leftOut)} were run`);

  const sweep = ["sweep", "elections", "--inject", "vote_not_persisted", "--seeds", "25", "--max-failures", "25"];
  const { failures } = JSON.parse(seaworthy(...sweep, "--format", "json", "--html", "sweep.html").stdout);
  await openFile(page, "sweep.html");
  const commands = await texts(page, "#causes .command");
  assert.ok(failures.length > 4);
  for (const { seed } of failures) assert.ok(commands.some((command) => command.endsWith(` --seed ${seed}`)), `${seed}`);
});

pageTest("a run's page names its suspect, and the timeline of a saved suspect does not call it a violation", async (page) => {
  const start = "trap 'exit 7' TERM; echo always true it runs >/proc/seaworthy; sleep 1000 & wait";
  writeFileSync(join(scratch, "stops.toml"), `name = "api"\nstart = "${start}"\n`);
  const timeline = [
    { at: "1s", do: { stop: 1 } },
    { at: "2s", do: { restart: 1 } },
  ];
  writeScenario(JSON.stringify({ name: "stop", claim: "It stops.", duration: "5s", cluster: { nodes: 1 }, timeline }));
  const system = ["--system", "stops.toml"];
  assert.equal(seaworthy(...system, "run", "scenario.json", "--seed", "0", "--html", "page.html").status, 3);
  await openFile(page, "page.html");
  assert.match(await page.textContent("#verdict"), /^UNDECIDED 1 suspect.*\nsuspect\.failed_stop-\w+: .* exit code 7/);

  const sweep = seaworthy(...system, "sweep", "scenario.json", "--seeds", "1", "--format", "json");
  await openPage(page, ...system, "replay", JSON.parse(sweep.stdout).suspects[0].artifact);
  await page.click("#to-timeline");
  await page.click("#to-focus");
  const words = (await drawn(page, "canvas")).map(({ text }) => text);
  assert.ok(words.includes("suspect") && !words.includes("violation"), words.join());
});
