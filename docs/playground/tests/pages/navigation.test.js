// What a reader finds on a run's page, and how they move around in it.

/* global endX, isDark, run, state, view */
import assert from "node:assert/strict";
import { drawn, pageTest, shows, writeScenario } from "../browser.js";
import { PHONE, READ, WRITE, invoke, isInView, openHistory, openPage, openServer } from "./samples.js";
import { powerLoss, scrollsSideways, settled, texts } from "./samples.js";

const selected = (page) => page.evaluate(() => state.selected);

function openRaft(page, nodes = 3) {
  const claim = "All properties hold with `1 client`.";
  const timeline = [{ at: "0s", do: { invoke: { client: 9, node: 1, command: "GET a" } } }];
  const workload = { clients: nodes === 3 ? 1 : 8 };
  writeScenario(JSON.stringify({ name: "raft", claim, duration: "3s", cluster: { nodes }, workload, timeline }));
  return openPage(page, "run", "scenario.json", "--inject", "vote_not_persisted");
}

// The nodes print more lines than fit on a screen.
const WRITES = Array.from({ length: 60 }, (_, i) => invoke(`${2000 + i * 50}ms`, 3, { type: "write", key: "b", value: i + 1 }));
const openLostWrite = (page, writes = []) => openServer(page, "none", [WRITE, ...powerLoss(1, 1), ...writes, READ]);

pageTest("the claim is labelled, keeps its backticks, and accounts for each client's lane", async (page) => {
  await openRaft(page);
  assert.match(await page.textContent("#claim"), /^The claim under test: All properties hold with `1 client`\. Clients from c9 on/);
  assert.deepEqual(await texts(page, "#claim code"), []);
});

pageTest("the failing line is in view at any size", async (page) => {
  for (const nodes of [3, 7]) {
    await openRaft(page, nodes);
    for (const [width, height] of [[1280, 720], [1366, 600], [1920, 1080]]) {
      await page.setViewportSize({ width, height });
      await page.reload();
      await settled(page);
      assert.ok(await isInView(page, ".row.focus"), `${nodes} nodes at ${width} by ${height}`);
    }
  }
});

pageTest("an address names one of the events of an instant, and a time alone names the last", async (page) => {
  await openRaft(page);
  const file = page.url().split("#")[0];
  const last = await page.evaluate(() => run.lines.findLastIndex(([at]) => at === 0));
  assert.ok(last > 1);
  await page.press("#trace", "Home");
  for (let line = 1; line <= last; line++) {
    await page.click("#next-step");
    await page.reload();
    assert.equal(await selected(page), line);
  }
  await page.click("#previous-step");
  assert.equal(await selected(page), last - 1);
  for (const fragment of ["#t=0.000000000", "#t=0&event=999", "#t=0&event=x"]) {
    await page.goto("about:blank");
    await page.goto(file + fragment);
    assert.equal(await selected(page), last, fragment);
  }
});

pageTest("the theme survives a reload", async (page) => {
  await openRaft(page);
  await page.click("#theme");
  await page.reload();
  assert.equal(await page.evaluate(() => isDark), true);
});

pageTest("a server's opening view searches, and hands its selected row to the timeline", async (page) => {
  await openLostWrite(page);
  await page.click(".hop.is-write");
  const line = await selected(page);
  await page.click("#to-timeline");
  await settled(page);
  assert.ok(await isInView(page, `#line-${line}[aria-selected=true]`));
  await page.click("#show-why");
  await shows(page, `.hop.chosen[data-line="${line}"]`);

  // Outside of the search, its first letter would switch the view.
  await page.keyboard.type("/writes");
  assert.equal(await page.inputValue("#search"), "writes");
  await settled(page);
  const found = await texts(page, ".row:visible");
  assert.ok(found.length > 1 && found.every((text) => text.includes("writes")), String(found));
});

pageTest("the node logs have their own keys, and lead back to the same place", async (page) => {
  await openLostWrite(page, WRITES);
  await page.click("#to-timeline");
  await page.keyboard.press("PageUp");
  await settled(page);
  const place = () => page.evaluate(() => [state.selected, state.start, document.getElementById("trace").scrollTop]);
  const before = await place();
  await page.click("#show-output");
  const all = await page.locator("#output p").count();
  await page.keyboard.type("/crashed");
  assert.ok((await page.locator("#output p").count()) < all);
  await page.keyboard.press("Escape");
  assert.equal(await page.locator("#output p").count(), all);
  const scrolled = () => page.$eval("#output > div", (column) => column.scrollTop);
  const bottom = await scrolled();
  await page.keyboard.press("PageUp");
  assert.ok((await scrolled()) < bottom);

  await page.click("#theme");
  await page.click("#to-timeline");
  await settled(page);
  assert.deepEqual((await place()).slice(0, 2), before.slice(0, 2));
  assert.ok(await isInView(page, `#line-${before[0]}`));
  const isPainted = (sample) => sample.getContext("2d").getImageData(0, 0, 24, 18).data.some(Boolean);
  for (const sample of await page.locator("#legend canvas").all()) assert.ok(await sample.evaluate(isPainted));

  // The first time, the logs cover the timeline, and the second time, the explanation.
  for (let time = 0; time < 2; time++) {
    await page.click("#show-output");
    await page.click("#show-why");
    await page.locator(".hop.is-wrong").waitFor();
  }
});

pageTest("a node's band ends at its last crash, even if that ends the run", async (page) => {
  await openServer(page, "panic", powerLoss(1, 1));
  await page.click("#to-timeline");
  await drawn(page, "canvas");
  const ends = await page.evaluate(() => run.bands.filter(({ node }) => node === 1).map((band) => [endX(band), view.x(band.until)]));
  assert.ok(ends.length > 0);
  for (const [drawnEnd, crash] of ends) assert.equal(drawnEnd, crash);
});

pageTest("a key does nothing if its filter is not shown", async (page) => {
  await openHistory(page, ["client,op,key,value,start,end", "a,write,x,1,1,2", "a,write,x,2,3,4", "b,read,x,1,5,6"]);
  const before = await texts(page, ".step");
  await page.keyboard.type("12345678");
  assert.ok(before.length > 1);
  assert.deepEqual(await texts(page, ".step"), before);
});

pageTest(
  "on a phone, the events of a server are readable, and nothing covers the title",
  async (page) => {
    await openLostWrite(page);
    await settled(page);
    assert.equal(await scrollsSideways(page, "html, #diagram"), false);
    const widths = await page.$$eval(".hop p", (all) => all.map((text) => text.clientWidth));
    assert.ok(widths.length > 3 && widths.every((width) => width > 280), String(widths));
    for (const button of ["#show-output", "#to-timeline"]) {
      await page.click(button);
      const [header, nav] = await Promise.all(["header", "nav"].map((part) => page.locator(part).boundingBox()));
      assert.ok(header.y + header.height <= nav.y);
      assert.equal(await scrollsSideways(page, "html, #output"), false);
    }
  },
  PHONE,
);
