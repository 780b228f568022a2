// The protocol in the simulator. A failure shows its report, and the commands that replay, shrink and keep it. They run
// the compiled node, so run `npm run build` after an edit.

import { existsSync } from "node:fs";
import { test } from "node:test";
import { sweep } from "seaworthy-sim/testing";

const node = new URL("node.js", import.meta.url);
const regressions = new URL("../scenarios/regressions", import.meta.url);

test("survives faults", () => sweep(node));

test("kept failures are fixed", (context) => {
  if (existsSync(regressions)) sweep(node, { scenarios: [regressions] });
  else context.skip("`seaworthy keep` has not written a scenario yet");
});
