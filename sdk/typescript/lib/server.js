// The loop that answers the lines of the simulator. It is a generator: at each `yield`, the promises of the node run
// until none can go on.
"use strict";

const { isatty } = require("node:tty");
const { BaseNode } = require("./base-node");
const { realSetImmediate } = require("./builtins");
const { beforeStep } = require("./debugger");
const { errorText } = require("./error-text");
const { Host } = require("./host");
const { readLines, writeAll } = require("./pipes");

/** @import * as api from "../types" */
/** @import { Line } from "./host" */

/** A turn of the event loop costs a system call, so many steps share one. */
const YIELDS_PER_TURN = 64;

/** @type {typeof api.serve} */
function serve(newNode, hello) {
  if (typeof newNode !== "function" || typeof hello?.name !== "string") {
    throw new TypeError('serve needs a class and a name: serve(MyNode, { name: "my protocol" })');
  }
  if (isatty(0)) {
    console.error(`this program is for the simulator: seaworthy --system 'node ${process.argv[1]}' sweep`);
    process.exit(1);
  }
  require("./register");
  Error.stackTraceLimit = Math.max(Error.stackTraceLimit, 30);
  const server = new Server(newNode, hello);
  process.on("uncaughtException", (error) => server.fail(error));
  process.on("unhandledRejection", (error) => server.fail(error));
  drive(server.answerAll());
}

/**
 * Between two immediates, Node runs all that promises and `process.nextTick` have queued, and reports rejections.
 * @param {Generator<void>} loop
 */
function drive(loop) {
  function resume() {
    if (loop.next().done) process.exit();
    realSetImmediate(resume);
  }
  for (let count = 0; count < YIELDS_PER_TURN; count++) realSetImmediate(resume);
}

class Server {
  /** @type {Map<number, Map<number, Host>>} */
  #runs = new Map();
  /** @type {string | undefined} The first error since the last output. */
  #error;
  #newNode;
  #hello;

  /**
   * @param {any} newNode A class or a function.
   * @param {api.Hello} hello
   */
  constructor(newNode, hello) {
    const isClass = Object.getOwnPropertyDescriptor(newNode, "prototype")?.writable === false;
    this.#newNode = isClass ? (/** @type {Line} */ start) => new newNode(start) : newNode;
    this.#hello = { protocol: 1, batches: true, ...hello, ...(process.env.SEAWORTHY_BREAK && { has_debugger: true }) };
  }

  *answerAll() {
    let unflushed = "";
    for (const line of readLines()) {
      const input = JSON.parse(line);
      let output;
      try {
        output = JSON.stringify(yield* this.#answer(input));
      } catch (error) {
        this.fail(error);
        // What the failed step has queued must not run in the step of another node.
        yield;
      }
      unflushed += `${this.#error === undefined ? output : JSON.stringify({ error: this.#error })}\n`;
      Host.current = this.#error = undefined;
      if (!input.run) {
        writeAll("stdout", unflushed);
        unflushed = "";
      }
    }
    writeAll("stdout", unflushed);
  }

  /**
   * Fails the step; or the process, if no node takes a step.
   * @param {unknown} error
   */
  fail(error) {
    this.#error ??= errorText(error);
    if (Host.current) return;
    console.error(this.#error);
    process.exit(1);
  }

  /** @param {Line} input */
  *#answer(input) {
    if (input.type === "hello") return this.#hello;
    if (input.type === "flush") return { flushed: true };
    const run = input.run ?? 0;
    const hosts = this.#runs.get(run) ?? /** @type {Map<number, Host>} */ (new Map());
    if (input.type === "reset") {
      this.#runs.delete(run);
      for (const host of hosts.values()) yield* close(host);
      return {};
    }
    if (input.break) beforeStep(input.type === "start" ? undefined : hosts.get(input.node)?.node, input);
    if (input.type === "start") {
      const crashed = hosts.get(input.node);
      hosts.delete(input.node);
      if (crashed) yield* close(crashed);
      this.#runs.set(run, hosts.set(input.node, this.#start(input)));
    }
    const host = hosts.get(input.node);
    if (!host?.node) return { error: `node ${input.node} has not been started` };
    return yield* step(host, host.node, input);
  }

  /** @param {Line} input */
  #start(input) {
    const host = (Host.current = new Host(input));
    const node = this.#newNode(input);
    if (node instanceof BaseNode && node === host.node) return host;
    throw new TypeError("the first argument of serve must make a new Node or RaftNode, and cannot be async");
  }
}

/**
 * @param {Host} host
 * @param {api.BaseNode} node
 * @param {Line} input
 */
function* step(host, node, input) {
  Host.current = host;
  if (input.type !== "start") {
    host.input = input;
    host.output = {};
    host.states = [];
  }
  if (input.type === "message") {
    // `send` has added these. Without them, the node can pass the message on.
    delete input.message.early;
    delete input.message.to;
    node.onMessage(input.from, input.message);
  } else if (input.type === "timeout") {
    for (let timer; (timer = host.timers.takeDue(host.now));) {
      timer.callback.call(node);
      yield;
    }
    if ((node.deadline ?? Infinity) <= host.now) {
      node.deadline = null;
      node.onTimeout();
    }
  } else if (input.type === "persisted") {
    node.onPersisted(input.count);
  } else {
    host.dispatch(input);
  }
  yield;
  host.endState(node);
  return host.states.length === 1 ? host.states[0] : host.states;
}

/** @param {Host} host */
function* close(host) {
  Host.current = host;
  host.node?.close();
  yield;
}

module.exports = { serve };
