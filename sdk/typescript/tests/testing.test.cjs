// The test helper, in a project whose path needs quotes. The variable SEAWORTHY names the program.

const assert = require("node:assert/strict");
const { spawn, spawnSync } = require("node:child_process");
const { once } = require("node:events");
const fs = require("node:fs");
const { tmpdir } = require("node:os");
const { after, afterEach, test } = require("node:test");
const { pathToFileURL } = require("node:url");
const { sweep, sweepAsync } = require("seaworthy-sim/testing");

const { SEAWORTHY, PATH } = process.env;
const folder = fs.mkdtempSync(`${tmpdir()}/it's a project `);
process.chdir(folder);
after(() => fs.rmSync(folder, { recursive: true }));
afterEach(() => Object.assign(process.env, { SEAWORTHY, PATH }));

fs.writeFileSync("idle.json", JSON.stringify({ name: "idle", claim: "Nothing fails.", duration: "1s" }));
const idle = { scenarios: ["idle.json"], seeds: 1, options: ["--jobs=1"] };

function nodeThatStates(value) {
  const source = `const { Node, serve } = require(${JSON.stringify(require.resolve("seaworthy-sim"))});
    serve(class extends Node { observe() { this.fact("a", ${value}); } }, { name: "test", clients: false });`;
  fs.writeFileSync("it's a node.js", source);
  return pathToFileURL("it's a node.js");
}

test("a correct node passes", () => assert.doesNotThrow(() => sweep(nodeThatStates("Math.random() < 1"), idle)));

test("a violation fails with the report, whose command replays it", () => {
  assert.throws(
    () => sweep(nodeThatStates("this.id"), idle),
    (error) => {
      const replay = spawnSync(error.message.match(/^Replay: +(.*)/m)[1], { shell: true, encoding: "utf8" });
      assert.ok(replay.stdout.includes(error.message.match(/^VIOLATION \w+/m)[0]), replay.stderr);
      return error instanceof assert.AssertionError && error.message.startsWith("VIOLATION ");
    },
  );
});

test("a node that is not deterministic fails", () => {
  assert.throws(() => sweep(nodeThatStates("process.pid"), idle), { name: "AssertionError", message: /determinis/ });
});

test("a sweep without a verdict is an error", () => {
  assert.throws(() => sweep(nodeThatStates("1"), { scenarios: ["missing.json"] }), /exit code 2:\n.*missing/);
  assert.throws(() => sweep("missing.js"), /there is no file missing.js/);
  assert.throws(() => sweep(["node"], { swarm_seeds: 1 }), TypeError);
  process.env.SEAWORTHY = folder;
  assert.throws(() => sweep(["node"]), /SEAWORTHY names .* no program/);
  Object.assign(process.env, { SEAWORTHY: "", PATH: folder });
  assert.throws(() => sweep(["node"]), /not on the path/);
});

test("sweepAsync has the same results", async () => {
  await sweepAsync(nodeThatStates("1"), idle);
  await assert.rejects(sweepAsync(nodeThatStates("this.id"), idle), { name: "AssertionError", message: /Replay:/ });
});

/** Makes the program one that never ends by itself. It holds a pipe open, whose reader is returned once it has started. */
async function endlessProgram(start) {
  const pipe = `${fs.mkdtempSync("endless")}/pipe`;
  spawnSync("mkfifo", [pipe]);
  fs.writeFileSync(`${pipe}.sh`, `#!/bin/sh\nexec tail -f /dev/null >${pipe}\n`, { mode: 0o755 });
  process.env.SEAWORTHY = `${pipe}.sh`;
  const [reader, started] = [fs.createReadStream(pipe), start()];
  await once(reader, "open");
  return { started, ended: once(reader.resume(), "end") };
}

test("the signal of a test ends its sweep", async () => {
  const controller = new AbortController();
  const { started, ended } = await endlessProgram(() => sweepAsync(["node"], { signal: controller.signal }));
  controller.abort();
  await Promise.all([assert.rejects(started, { name: "AbortError" }), ended]);
});

const helper = `require(${JSON.stringify(require.resolve("seaworthy-sim/testing"))})`;

test("a sweep ends with the process of its test", async () => {
  const { started, ended } = await endlessProgram(() => spawn(process.execPath, ["-e", `${helper}.sweep(["node"])`]));
  started.kill("SIGKILL");
  assert.deepEqual(await ended, []);
});

test("a test fails if its sweep has taken longer than its timeout", () => {
  fs.writeFileSync("slow", "#!/bin/sh\nsleep 0.1\n", { mode: 0o755 });
  const source = `require("node:test")("slow", { timeout: 1 }, () => ${helper}.sweep(["node"]))`;
  const env = { PATH, SEAWORTHY: "./slow" };
  assert.match(spawnSync(process.execPath, ["-e", source], { env, encoding: "utf8" }).stdout, /timed out after 1ms/);
});

test("the starter's test command prints the report once, and begins with the violation", () => {
  const report = "echo 1/200 runs in 10s >&2; echo VIOLATION of a rule; echo Replay: it";
  fs.writeFileSync("failing", `#!/bin/sh\n${report}\nexit 1\n`, { mode: 0o755 });
  fs.writeFileSync("node.test.ts", `require("node:test")("faults", () => ${helper}.sweep(["node"]))`);
  const command = require("../starter/common/package.json").scripts.test.replace("tsc && ", "");
  const env = { PATH, SEAWORTHY: "./failing" };
  const { status, stdout, stderr } = spawnSync(command, { shell: true, env, encoding: "utf8" });
  assert.equal(status, 1);
  assert.deepEqual((stdout + stderr).match(/Replay: it/g), ["Replay: it"]);
  assert.match(stdout, /AssertionError.*: VIOLATION of a rule\n/);
});

test("options replace the defaults, and a program that only npm has on the path is named by its file", () => {
  fs.mkdirSync("node_modules/.bin", { recursive: true });
  fs.writeFileSync("node_modules/.bin/seaworthy", '#!/bin/sh\necho "$SEAWORTHY_COMMAND $*" >call', { mode: 0o755 });
  Object.assign(process.env, { SEAWORTHY: "", PATH: `${folder}/node_modules/.bin` });
  for (const [options, words] of [
    [undefined, "--test-defaults"],
    [{ scenarios: ["a"] }, "a --test-defaults"],
    [{ seeds: 3, swarmSeeds: 0 }, "--test-defaults --seeds=3 --swarm-seeds=0"],
    [{ seeds: 3, options: ["--seeds", "5"] }, "--seeds 5 --test-defaults"],
  ]) {
    sweep(["my", "a b"], options);
    assert.equal(fs.readFileSync("call", "utf8"), `node_modules/.bin/seaworthy --system my 'a b' sweep ${words}\n`);
  }
});
