// The commands on the pages work when they are pasted into a shell.

import assert from "node:assert/strict";
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fingerprintIn, pageTest, scratch, seaworthy, shell, shownFingerprint } from "../browser.js";
import { READ, WRITE, openFile, openServer, powerLoss, texts } from "./samples.js";

const ODD = `-it's  "$HOME" \`a\` <b>&ü`;
const SCENARIO = JSON.stringify({ name: "plain", claim: "It holds.", duration: "2s", workload: {} });
const BUG = ["--inject", "vote_not_persisted"];

// Returns the commands.
async function assertCommandsRepeatTheRun(page, count, status = 1) {
  const commands = await texts(page, "#origin code");
  assert.equal(commands.length, count, commands.join("\n"));
  for (const command of commands) {
    const result = shell(command);
    assert.equal(result.status, status, command + result.stderr);
    assert.equal(fingerprintIn(result.stdout), await shownFingerprint(page), command);
  }
  return commands;
}

pageTest(
  "the copied command repeats a run with an injected bug and odd paths",
  async (page) => {
    writeFileSync(join(scratch, `${ODD}.json`), SCENARIO);
    seaworthy("run", `./${ODD}.json`, ...BUG, "--seed", "3", `--out=${ODD}`, "--html", "run.html");
    await openFile(page, "run.html");
    const commands = await assertCommandsRepeatTheRun(page, 2);
    for (const [position, command] of commands.entries()) {
      await page.locator("#origin button").nth(position).click();
      await page.locator("#origin button").nth(position).filter({ hasText: "copied" }).waitFor();
      assert.equal(await page.evaluate(() => navigator.clipboard.readText()), command);
    }
    rmSync(join(scratch, ODD), { recursive: true });
    assert.equal(fingerprintIn(shell(commands[1]).stdout), await shownFingerprint(page));
  },
  { permissions: ["clipboard-read", "clipboard-write"] },
);

pageTest("the commands of a server's page keep --system", async (page) => {
  await openServer(page, "none", [WRITE, ...powerLoss(1, 1), READ]);
  await assertCommandsRepeatTheRun(page, 2);
});

pageTest("a command starts the program as its user did, and repeats a scenario from a pipe", async (page) => {
  mkdirSync(join(scratch, "my tools"));
  symlinkSync(process.env.SEAWORTHY, join(scratch, "my tools/simulator"));
  for (const [start, env] of [
    ["'./my tools/simulator'", {}],
    ["env './my tools/simulator'", { SEAWORTHY_COMMAND: "env './my tools/simulator'" }],
  ]) {
    shell(`echo '${SCENARIO}' | ${start} run - --html run.html`, env);
    await openFile(page, "run.html");
    const [command] = await assertCommandsRepeatTheRun(page, 1, 0);
    assert.ok(command.startsWith(`${start} replay `), command);
  }
});

pageTest("the pages of a sweep, of its cause, and of the commands that it suggests all repeat their runs", async (page) => {
  writeFileSync(join(scratch, "plain.json"), SCENARIO);
  seaworthy("sweep", "plain.json", ...BUG, "--seeds", "2", "--html", "sweep.html");
  await openFile(page, "sweep.html");
  const suggested = await texts(page, "#cause-1 .command");
  await page.getByRole("link", { name: "Open its timeline" }).click();
  const [replay] = await assertCommandsRepeatTheRun(page, 2);
  assert.equal(suggested[0], replay);
  const shrink = `${suggested.find((command) => command.includes(" shrink "))} --candidates 5 --html run.html`;
  for (const command of [suggested.find((command) => command.includes("--html")), shrink]) {
    rmSync(join(scratch, "run.html"), { force: true });
    shell(command);
    await openFile(page, "run.html");
    // A shrunk scenario expects its violation.
    await assertCommandsRepeatTheRun(page, ...(command === shrink ? [1, 0] : [2, 1]));
  }
});
