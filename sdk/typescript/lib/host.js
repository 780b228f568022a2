// What the SDK keeps for a node. It is apart from the node, so that it takes no names from the classes of users.
"use strict";

const { Random } = require("./random");
const { Timer, TimerQueue } = require("./timers");

/** @import * as api from "../types" */
/** @typedef {Record<string, any>} Line An input or an output of the protocol. */

class Host {
  /** @type {Host | undefined} The host whose node takes a step. */
  static current;

  /** @type {api.BaseNode<any> | undefined} Its constructor sets it. */
  node;
  timers = new TimerQueue();
  /** @type {Line} */
  output = {};
  /** @type {Line[]} The outputs of this step that are complete. */
  states = [];
  /** @type {(input: Line) => unknown} Handles the inputs that only one kind of node gets. */
  dispatch = () => undefined;
  /** @type {(output: Line) => void} Adds the fields that each output of one kind of node has. */
  addState = () => {};

  /** @param {Line} start */
  constructor(start) {
    this.input = start;
    this.random = new Random(start.seed);
  }

  /** @param {{ id: number }} node */
  static of(node) {
    if (Host.current && Host.current.node === node) return Host.current;
    throw new Error(`node ${node.id} acts outside its own step: it has waited for real I/O, or nodes share a variable`);
  }

  /** @returns {number} */
  get now() {
    return this.input.now;
  }

  /** @type {(field: string, item: unknown) => void} */
  add(field, item) {
    (this.output[field] ??= []).push(item);
  }

  /** @type {(delay: number, callback: () => unknown, repeats: boolean) => Timer} */
  setTimer(delay, callback, repeats) {
    return this.timers.add(this.now, new Timer(this.timers, callback, delay, repeats));
  }

  /** @param {api.BaseNode<any>} node */
  endState(node) {
    if (/** @type {unknown} */ (node.observe()) instanceof Promise) throw new TypeError("observe cannot be async");
    const deadline = Math.min(this.timers.deadline(), Math.ceil(node.deadline ?? Infinity));
    if (Number.isNaN(deadline)) throw new TypeError("the deadline is not a number");
    this.output.deadline = deadline === Infinity ? null : deadline;
    this.addState(this.output);
    this.states.push(this.output);
    this.output = {};
  }
}

exports.Host = Host;
