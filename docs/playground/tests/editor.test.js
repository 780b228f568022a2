import assert from "node:assert/strict";
import { deflateSync } from "node:zlib";
import { fingerprintIn, pageTest, seaworthy, shownFingerprint, shows, writeScenario } from "./browser.js";

const scenario = (fields) => JSON.stringify({ name: "test", claim: "It holds.", duration: "1s", ...fields });
const linkTo = (text, seed = 0) => `#run=${seed}.${deflateSync(text).toString("base64url")}`;

async function openEditor(page) {
  await page.goto("#editor");
  await shows(page, "#status", "only some seeds");
}

async function share(page) {
  await page.click("#share");
  await page.waitForSelector("#link");
  return page.inputValue("#link");
}

async function assertStillRuns(page) {
  await page.fill("#source", scenario({ name: "afterwards" }));
  await page.keyboard.press("Control+Enter");
  await shows(page, "#name", "afterwards");
}

pageTest("the editor finds a seed that fails, and shrinks its run", async (page) => {
  await openEditor(page);
  await shows(page, "#verdict", "no violation");
  await page.click("#find-failure");
  await shows(page, "#verdict", "VIOLATION linearizability");
  await page.click("#shrink");
  await shows(page, "#status", "Shrunk to 3 nodes");
  writeScenario(await page.inputValue("#source"));
  const { stdout } = seaworthy("run", "scenario.json", "--seed", await page.inputValue("#seed"));
  assert.equal(fingerprintIn(stdout), await shownFingerprint(page));
});

pageTest("the editor shows the diagnostics of the command line", async (page) => {
  await openEditor(page);
  const text = scenario({ cluster: { nodse: 3 }, duration: "3 days" });
  await page.fill("#source", text);
  writeScenario(text);
  const [diagnostics] = seaworthy("run", "scenario.json").stderr.split("\nExplain:");
  assert.equal(await shows(page, "#diagnostics", "nodse"), diagnostics.trim());
});

pageTest("the editor completes fields, actions, roles and injected bugs", async (page) => {
  await openEditor(page);
  await page.fill("#source", "");
  await page.keyboard.type('{"timel\n[{"do": {"isol\n"lea\n}}], inj\n["read_unc\n]}');
  assert.deepEqual(JSON.parse(await page.inputValue("#source")), {
    timeline: [{ do: { isolate: "leader" } }],
    injected: ["read_unconfirmed"],
  });
});

pageTest("a search shows its progress, and can be cancelled", async (page) => {
  await openEditor(page);
  await page.fill("#source", scenario({}));
  await page.click("#find-failure");
  await shows(page, "#status", /Seeds tried: \d\d/);
  await page.click("#cancel");
  await shows(page, "#status", "Cancelled");
  await assertStillRuns(page);
});

pageTest("a panic is reported with its seed, and the worker is restarted", async (page) => {
  await openEditor(page);
  // No scenario is known to panic, but a buffer of 4 GiB does.
  const panicAtSeed3 = () => {
    const handle = self.handle;
    self.handle = (request) => (request.includes('"seed":"3"') ? wasm.request_buffer(-1) : handle(request));
  };
  for (const worker of page.workers()) await worker.evaluate(panicAtSeed3);
  await page.fill("#source", scenario({}));
  await page.click("#find-failure");
  await shows(page, "#status.error", /at seed 3.*panicked at.*capacity overflow/s);
  await assertStillRuns(page);
});

pageTest("a shared link gives the same run in the browser and on the command line", async (page, stopHost) => {
  await page.goto(linkTo(scenario({ workload: {} }), 2n ** 64n - 1n) + "&t=0.5");
  const view = async () => [await shownFingerprint(page), await page.evaluate(() => cursorTime())];
  const [before, link] = [await view(), await share(page)];
  await page.goto("about:blank");
  await page.goto(link);
  await shows(page, "#status", "fingerprints are equal");
  assert.deepEqual(await view(), before);
  stopHost();
  const { status, stdout, stderr } = seaworthy("replay", link);
  assert.deepEqual([status, fingerprintIn(stdout), stderr], [0, before[0], ""]);
});

pageTest("the browser and the command line say what is wrong with a link", async (page) => {
  for (const [link, message, exitCode] of [
    [linkTo(scenario({})).slice(0, -4), /damaged/, 2],
    [linkTo(" ".repeat(1e7)), /larger than/, 2],
    [linkTo("{}"), /error/, 2],
    [linkTo(scenario({})) + ".00c0ffee00c0ffee", /came from a different version/, 0],
  ]) {
    await page.goto(link);
    await shows(page, "#status.error", message);
    const { status, stderr } = seaworthy("replay", page.url());
    assert.match(stderr, message);
    assert.equal(status, exitCode);
  }
});

pageTest("hostile text stays text", async (page) => {
  const hostile = "</textarea></script><img/src=x/onerror=alert(1)><marquee>";
  const assertIsText = async (selector) => {
    await shows(page, selector, "</textarea>");
    assert.equal(await page.locator("marquee, [onerror]").count(), 0);
  };
  const timeline = [{ at: "500ms", do: { invoke: { client: 1, command: `SET ${hostile} ${hostile}` } } }];
  await page.goto(linkTo(scenario({ claim: hostile, timeline })) + "&t=0.5");
  await page.check("#details");
  await assertIsText("#rows");
  await page.fill("#source", scenario({ [hostile]: hostile }));
  await assertIsText("#diagnostics");
  await page.goto(`#live=${hostile}`);
  await page.fill("#command", `GET ${hostile}`);
  await page.keyboard.press("Enter");
  await assertIsText("#answers");
});
