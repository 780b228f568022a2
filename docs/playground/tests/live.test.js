import assert from "node:assert/strict";
import { join } from "node:path";
import { fingerprintIn, pageTest, scratch, seaworthy, shownFingerprint, shows } from "./browser.js";

const becomes = (page, id, state) => page.waitForSelector(`${id}[data-state=${state}]`, { state: "attached" });

async function play(page) {
  await page.fill("#speed", "0");
  await page.getByRole("button", { name: "Play" }).click();
}

async function send(page, command, receiver = "") {
  await page.selectOption("#receiver", receiver);
  await page.fill("#command", command);
  await page.keyboard.press("Enter");
}

async function leader(page, except = 0) {
  const node = page.locator(`.node[data-state=leader]:not(#node-${except})`).first();
  return (await node.getAttribute("id")).replace("node-", "");
}

async function assertSavedRunReplays(page, exitCode) {
  const [download] = await Promise.all([page.waitForEvent("download"), page.click("#save")]);
  await download.saveAs(join(scratch, "live.json"));
  const { status, stdout } = seaworthy("run", "live.json");
  assert.deepEqual([status, fingerprintIn(stdout)], [exitCode, await shownFingerprint(page)]);
}

pageTest("a click crashes the leader, another takes over, and the command line repeats the run", async (page) => {
  await page.goto("#live");
  await play(page);
  const first = await leader(page);
  await send(page, "SET x 1");
  await shows(page, "#answers", "SET x 1 ⇨ OK");
  await page.click(`#node-${first}`);
  await becomes(page, `#node-${first}`, "down");
  await send(page, "GET x", await leader(page, first));
  await shows(page, "#answers", 'GET x ⇨ "1"');
  await assertSavedRunReplays(page, 0);
});

pageTest("the keyboard freezes a node and cuts links, and each is repaired alone", async (page) => {
  await page.goto("#live");
  await page.check("#freeze");
  for (const [id, state] of [
    ["#node-2", "frozen"],
    ["#link-1-2", "cut"],
    ["#link-1-3", "cut"],
    ["#node-2", "follower"],
    ["#link-1-2", "up"],
  ]) {
    await page.press(id, "Enter");
    await becomes(page, id, state);
  }
  await becomes(page, "#link-1-3", "cut");
  await send(page, "SETT x 1");
  await shows(page, "#status.error", "SETT");
  await assertSavedRunReplays(page, 0);
});

pageTest("the past stays as it was when a live run goes on", async (page) => {
  await page.goto("#live");
  await page.check("#workload");
  await play(page);
  const first = await leader(page);
  const past = await page.evaluate(() => run.lines.slice(0, cursor()));
  await page.click(`#node-${first}`);
  await page.waitForFunction(() => cursorTime() > 4e9);
  assert.deepEqual(await page.evaluate((length) => run.lines.slice(0, length), past.length), past);
});

pageTest("a checker stops the live run at a stale read", async (page) => {
  await page.goto("#live");
  await page.selectOption("#bug", "read_unconfirmed");
  await page.check("#isolate");
  await play(page);
  const first = await leader(page);
  await send(page, "SET x old", first);
  await shows(page, "#answers", "old ⇨ OK");
  await page.click(`#node-${first}`);
  await send(page, "SET x new", await leader(page, first));
  await shows(page, "#answers", "new ⇨ OK");
  await send(page, "GET x", first);
  await shows(page, "#verdict", "VIOLATION linearizability");
  assert.ok(await page.isDisabled("#play"));
  await assertSavedRunReplays(page, 1);
});
