import assert from "node:assert/strict";
import { pageTest, seaworthy } from "./browser.js";

const SEEDS = 500;

pageTest(`${SEEDS} seeds of the swarm have the same fingerprints natively and in the browser`, async (page) => {
  const { stdout } = seaworthy("sweep", "swarm", "--seeds", SEEDS, "--format", "jsonl", "--jobs", 1);
  const records = stdout.trim().split("\n").map(JSON.parse);
  const native = records.filter(({ type }) => type === "run").map(({ fingerprint }) => fingerprint);
  await page.goto("");
  await page.waitForSelector("#verdict");
  const inBrowser = await page.evaluate(async (count) => {
    const { simulator } = await import("./simulator.js");
    const judge = async (seed) => simulator.ask("judge", { seed, scenario: await simulator.ask("swarm", { seed }) });
    const runs = await Promise.all(Array.from({ length: count }, (_, seed) => judge(String(seed))));
    return runs.map(({ fingerprint }) => fingerprint);
  }, SEEDS);
  assert.deepEqual(inBrowser, native);
});
