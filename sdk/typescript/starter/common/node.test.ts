// Simulates the protocol. A failure prints a report and the commands to replay, shrink and keep it.

import { existsSync } from "node:fs";
import { test } from "node:test";
import { sweep } from "seaworthy-sim/testing";

const node = new URL("node.ts", import.meta.url);
const regressions = new URL("scenarios/regressions", import.meta.url);

test("survives faults", () => sweep(node));

test("kept failures are fixed", (context) => {
  if (existsSync(regressions)) sweep(node, { scenarios: [regressions] });
  else context.skip("`seaworthy keep` has not written a scenario yet");
});
