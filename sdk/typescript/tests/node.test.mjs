// What the conformance transcripts leave out: promises, built-in functions, and mistakes that JavaScript allows.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { after, test } from "node:test";

function newProcess() {
  const child = spawn(process.execPath, ["evaluating-node.mjs"], { cwd: new URL(".", import.meta.url) });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  async function input(fields) {
    child.stdin.write(`${JSON.stringify({ node: 1, now: 2_500_000, ...fields })}\n`);
    return JSON.parse((await lines.next()).value);
  }
  /** The output of a new node that calls the function. */
  async function run(action, { seed = 7, node = 1 } = {}) {
    await input({ type: "start", node, seed, nodes: [1, 2] });
    return input({
      type: "message",
      node,
      from: 2,
      message: { type: "Call", source: `${action}`, to: 1, early: true },
    });
  }
  return { child, input, run, stderr: text(child.stderr) };
}

const { child, input, run } = newProcess();
after(() => child.stdin.end());

async function result(action, start) {
  const output = await run(action, start);
  assert.equal(output.error, undefined);
  return output.facts[0].value;
}

/** The notes of all steps until no timer is left, each with the microseconds since the first step. */
async function timeline(action) {
  const notes = [];
  for (let output = await run(action), now = 2_500_000; ; output = await input({ type: "timeout", now })) {
    assert.equal(output.error, undefined);
    notes.push(...(output.notes ?? []).map((note) => `${now - 2_500_000} ${note}`));
    now = output.deadline;
    if (now === null) return notes;
  }
}

test("clocks show the time of the node", async () => {
  const dates = () => [Date.now(), +new Date(), +new (class extends Date {})(), performance.timeOrigin + 2500];
  assert.deepEqual(await result(dates), Array(4).fill(Date.UTC(2030, 0, 1) + 2500));
  assert.deepEqual(await result((_, { kept }) => [kept.now() - Date.parse(Date()), +new Date(5)]), [500, 5]);
  const others = () => [performance.now(), process.uptime(), process.hrtime([1, 6e8]), `${process.hrtime.bigint()}`];
  assert.deepEqual(await result(others), [2500, 2.5, [0, 9e8], "2500000000"]);
});

test("built-in randomness depends on the seed alone", async () => {
  for (const draw of [
    () => Math.random(),
    () => crypto.randomUUID(),
    () => crypto.getRandomValues(new Uint32Array(2))[1],
    (_, { crypto }) => crypto.getRandomValues(new Uint32Array(2))[1],
    (_, { crypto }) => crypto.randomUUID(),
    (_, { crypto }) => crypto.randomInt(1e9),
    (_, { crypto }) => [...crypto.randomBytes(8)],
    (_, { crypto }) => [...crypto.randomFillSync(Buffer.alloc(8), 4)],
    (_, { crypto }) => new Promise((done) => crypto.randomFill(Buffer.alloc(8), (_, bytes) => done([...bytes]))),
  ]) {
    const first = await result(draw);
    assert.notDeepEqual(await result(draw, { seed: 8 }), first, `${draw}`);
    assert.deepEqual(await result(draw), first, `${draw}`);
  }
  assert.match(await result(() => crypto.randomUUID()), /^\w{8}-\w{4}-4\w{3}-[89ab]\w{3}-\w{12}$/);
});

test("random numbers fill their range, and a seed keeps its numbers", async () => {
  const drawn = await result((node) => Array.from({ length: 100 }, () => node.random.int(-1, 2)));
  assert.deepEqual(new Set(drawn), new Set([-1, 0, 1]));
  assert.deepEqual(await result((node) => [node.random.int(0, 1e9), node.random.int(4, 4)]), [480716787, 4]);
});

test("built-in timers run on the clock of the node", async () => {
  const notes = await timeline((node, { kept }) => {
    const note = (text) => node.note(text);
    const interval = setInterval(note, 4, "interval").unref();
    const refreshed = setTimeout(note, 10, "refreshed");
    setTimeout(() => [clearInterval(interval), refreshed.refresh()], 9);
    clearTimeout(+setTimeout(note, 1, "cleared"));
    clearImmediate(setImmediate(note, "cleared"));
    clearTimeout(undefined);
    kept.setTimeout(note, 0, "zero");
    setImmediate(note, "immediate");
  });
  assert.deepEqual(notes, ["1 immediate", "1000 zero", "4000 interval", "8000 interval", "19000 refreshed"]);
});

test("an async handler goes on in the step that it waits for", async () => {
  const notes = await timeline(async (node, { promises }) => {
    for (let count = 0; count < 200; count++) await new Promise((done) => process.nextTick(done));
    node.note("ticks");
    node.note(await promises.setTimeout(2, "slept"));
    await promises.scheduler.wait(60, { signal: AbortSignal.timeout(3) }).catch((error) => node.note(error.name));
    node.note((await promises.setInterval(1, "interval").next()).value);
    const first = new Promise((done) => node.after(5, done));
    node.after(5, () => node.note("second"));
    await first;
    node.note("first");
  });
  assert.deepEqual(notes, ["0 ticks", "2000 slept", "5000 AbortError", "6000 interval", "6005 first", "6005 second"]);
});

test("a mistake fails its own step, and not the next", async () => {
  for (const [action, error] of [
    [() => void Promise.reject(new Error("a", { cause: 5 })), /^Error: a\n[^]*\ncaused by thrown: 5$/],
    [() => process.nextTick(() => null.field), /^TypeError: Cannot read/],
    [(node) => node.write("a", { b: [new Map()] }), /JSON has no Map/],
    [(node) => node.reply(1, NaN), /JSON has no NaN/],
    [(node) => node.fact("a", 1n), /JSON has no BigInt/],
    [(node) => node.send(2, { type: "A", bytes: Buffer.of(1) }), /JSON has no Buffer/],
    [(node) => node.send(2, { type: "A", to: 3 }), /cannot be fields/],
    [(node) => node.send(2, "A"), /must be an object/],
    [(node) => node.after(undefined, () => {}), /finite number/],
    [(node) => node.random.int(5), /whole numbers/],
    [(node) => void (node.deadline = NaN), /not a number/],
    [(node) => void (node.observe = async () => {}), /cannot be async/],
    [(node) => node.onRequest(), /Evaluating needs the method onRequest/],
  ]) {
    assert.match((await run(action)).error ?? `no error: ${action}`, error);
    assert.equal(await result(() => 1), 1);
  }
});

test("a node cannot act in the step of another", async () => {
  await run((node) => void (globalThis.shared = node));
  assert.match((await run(() => globalThis.shared.mark("a"), { node: 2 })).error, /node 1 acts outside its own step/);
});

test("a stack has only the user's frames, with short paths", async () => {
  const { error } = await run(() => new Set());
  assert.match(error, /^TypeError: JSON has no Set.*\n {2}at Evaluating.onMessage \(evaluating-node.mjs:\d+:\d+\)$/);
});

test("a message that is passed on has a new receiver, and is not early", async () => {
  const { sends } = await run((node, { message }) => node.send(2, { ...message, source: undefined }));
  assert.deepEqual(sends, [{ type: "Call", to: 2 }]);
});

test("a copy keeps the key __proto__", async () => {
  assert.equal(JSON.stringify(await result(() => JSON.parse('{"__proto__":[1]}'))), '{"__proto__":[1]}');
});

test("all that is printed goes to stderr, also before serve and beyond the size of a pipe", async () => {
  const { child, run, stderr } = newProcess();
  await run(() => [process.stdout.write("é".repeat(500_000)), console.error("a"), console.info("b")]);
  child.stdin.end();
  assert.deepEqual(await once(child, "exit"), [0, null]);
  assert.equal(await stderr, `before serve\n${"é".repeat(500_000)}a\nb\n`);
});
