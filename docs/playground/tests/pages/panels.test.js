// The pages of servers and of recorded histories.

/* global clientLane, run, state, view */
import assert from "node:assert/strict";
import { drawn, pageTest, shows } from "../browser.js";
import { HOSTILE, KEY, READ, WRITE, invoke, openHistory, openServer, powerLoss, texts } from "./samples.js";

const SCREEN = { viewport: { width: 1400, height: 1000 } };

const needsScrolling = (page) => page.$eval("#diagram", (diagram) => diagram.scrollHeight > diagram.clientHeight);

// The lane on which a shape is drawn. For an arrow, those of its left and its right end.
const lanesOf = (page, selector) =>
  page.$eval(selector, (shape) => {
    const distance = (lane, x) => Math.abs(lane.getBoundingClientRect().x + lane.offsetWidth / 2 - x);
    const nearest = (x) => [...document.querySelectorAll(".host")].sort((a, b) => distance(a, x) - distance(b, x))[0];
    const { left, right } = shape.getBoundingClientRect();
    const points = shape.classList.contains("arrow") ? [left, right] : [(left + right) / 2];
    return points.map((x) => nearest(x).textContent).join(" to ");
  });

const screenTest = (name, body) => pageTest(name, body, SCREEN);

screenTest("a server's page opens on the path of the lost value", async (page) => {
  await openServer(page, "none", [WRITE, ...powerLoss(1, 1), READ]);
  await shows(page, "#lead", "123456789");
  assert.deepEqual(await texts(page, ".host"), ["c1", "c2", "n1", "n1 disk", "n2", "n2 disk"]);
  for (const [selector, lanes] of [
    [".is-packet .arrow.right", "c1 to n1"],
    [".is-write .arrow.right", "n1 to n1 disk"],
    [".is-sync .tag", "n2 disk"],
    [".is-answer .arrow.left", "c1 to n1"],
    [".is-answer .unsynced", "n1 disk"],
    [".is-loss .tag", "n1 disk"],
    [".is-wrong .arrow.left", "c2 to n1"],
  ])
    assert.equal(await lanesOf(page, selector), lanes, selector);
  assert.equal(await page.locator(".is-wrong .unsynced").count(), 0);
  for (const [shape, text] of [
    ["packet", HOSTILE],
    ["print", HOSTILE],
    ["write", HOSTILE.replaceAll("/", "")],
    ["wrong", KEY],
  ])
    assert.ok((await texts(page, `.is-${shape} p`))[0].includes(text), shape);
  assert.equal(await needsScrolling(page), false);

  await page.dblclick(".is-loss");
  await shows(page, "#claim", HOSTILE);
  await shows(page, "#detail", "n1 crashed");
  for (const words of ["write", "synced", "data lost"]) assert.ok((await texts(page, "#legend li")).includes(words));
});

screenTest("rows that matter less are left out until the path fits on the screen", async (page) => {
  const others = Array.from({ length: 11 }, (_, i) => powerLoss(i + 2, 2)).flat();
  await openServer(page, "none", [WRITE, ...powerLoss(1, 1), ...others, READ]);
  await page.setViewportSize({ width: 1400, height: 700 });
  await shows(page, "#more-rows", /show \d+ more/);
  assert.equal(await needsScrolling(page), false);
  for (const shape of ["packet", "write", "loss", "wrong"]) assert.ok(await page.locator(`.is-${shape}`).count());
  await page.click("#more-rows");
  assert.equal(await needsScrolling(page), true);
});

screenTest("the plots have the answers over the shaded faults", async (page) => {
  await openServer(page, "none", [WRITE, ...powerLoss(1, 1), READ]);
  const calls = await drawn(page, "latency");
  const rectangles = (colour, isShade) =>
    calls.filter((it) => !it.text && it.colour === colour && it.alpha < 1 === isShade);
  assert.equal(rectangles("#c2182b", true).length, 1);
  // The write, and the later read that finds its value at the other node.
  assert.equal(rectangles("#17753a", false).length, 2);
  assert.ok(calls.some(({ text }) => text === "down"));
  // The highest bar has both reads in a tenth of the run.
  const rate = (2e10 / (await page.evaluate(() => run.end))).toPrecision(3);
  assert.ok((await drawn(page, "rate")).some(({ text }) => Number(text) === Number(rate)));
});

screenTest("a panic is explained by the restart and the log", async (page) => {
  await openServer(page, "panic", powerLoss(1, 1));
  await shows(page, "#verdict", HOSTILE);
  await shows(page, ".is-print p", `${HOSTILE} cannot be read`);
  assert.equal(await lanesOf(page, ".is-fault .tag"), "n1");
  assert.equal(await page.isVisible("#plots"), false);
  await page.click("#show-output");
  await shows(page, "#output", `${HOSTILE} cannot be read`);
  await page.fill("#search", "no line has this");
  await shows(page, "#output h2", /^n1\s*0 of/);
});

screenTest("the facts of clients are on their lanes", async (page) => {
  await openServer(page, "fact", [WRITE, READ]);
  assert.equal(await lanesOf(page, ".is-fact .dot"), "c1");
  assert.equal(await lanesOf(page, ".is-fact:last-child .dot"), "c2");
  await page.click("#to-timeline");
  await drawn(page, "canvas");
  const isOnLane = () =>
    state.hits.some(({ text, y1 }) => /states: \(c2\)/.test(text) && view.places.get(clientLane(2)).top < y1);
  assert.ok(await page.evaluate(isOnLane));
});

screenTest("a server's cycle of transactions has an arrow for each dependency", async (page) => {
  const transaction = (client, read, key) => {
    const accesses = [
      { type: "read", key: read },
      { type: "append", key, value: client },
    ];
    return invoke("10ms", client, { type: "transaction", accesses });
  };
  await openServer(page, "none", [transaction(1, KEY, "b"), transaction(2, "b", KEY)]);
  assert.deepEqual((await texts(page, ".member small")).sort(), [" c1", " c2"]);
  const edges = await texts(page, ".edge");
  assert.ok(edges.length === 2 && edges.some((edge) => edge.includes(KEY)), String(edges));
  assert.equal(await page.isVisible("#sequence"), true);
});

screenTest("a history's page opens on the conflict, with the lines and times of its file", async (page) => {
  const row = (process, f, value, second) => `${process},${f},${KEY},${value},${second}.25,${second}.75`;
  const reads = Array.from({ length: 80 }, (_, i) => row("reader", "read", "old", i + 2));
  const last = [row("writer", "write", "new", 90), row(HOSTILE, "read", "old", 91)];
  await openHistory(page, ["client,op,key,value,start,end", row("writer", "write", "old", 1), ...reads, ...last]);
  assert.deepEqual((await texts(page, ".step small")).slice(-2), [`line 83: ${last[0]}`, `line 84: ${last[1]}`]);
  assert.ok((await drawn(page, "canvas")).some(({ text }) => text === "91.25"));
  const widths = () => state.hits.flatMap(({ w }) => w ?? []);
  const conflict = await page.evaluate(widths);
  assert.ok(conflict.length === 3 && conflict.every((width) => width > 80), String(conflict));
  await page.click("#show-why");
  await page.click("#to-all");
  await drawn(page, "canvas");
  assert.equal((await page.evaluate(widths)).length, 83);
});

screenTest("a history's cycle names the line of each transaction", async (page) => {
  const lines = [KEY, "b", "c"].map((key, process, keys) => {
    const value = [
      ["r", key, []],
      ["append", keys[(process + 1) % 3], 1],
    ];
    return JSON.stringify({ process, f: "txn", value, start: process, end: 10 + process });
  });
  for (const flags of [[], ["--workload", "transactions"]]) {
    await openHistory(page, lines, ...flags);
    const places = [" process 2, line 3", " process 1, line 2", " process 0, line 1"];
    assert.deepEqual(await texts(page, ".member small"), places);
    assert.match((await texts(page, ".edge.back"))[0], /^T3 read the list "?<img src=x>"? without/);
  }
});
