// What the nodes of a Raft and of other systems have in common.
"use strict";

const { Host } = require("./host");
const { jsonCopy } = require("./json-copy");

/** @import * as api from "../types" */

/** @implements {api.BaseNode} */
class BaseNode {
  #host;
  /** @type {number | null} */
  deadline = null;

  /** @param {api.BaseStart} start */
  constructor(start) {
    if (!Host.current || Host.current.node) throw new Error("only serve makes nodes, one for each start");
    if (!start) throw new TypeError("the constructor of a node must call super(start)");
    this.#host = Host.current;
    this.id = start.node;
    this.settings = start.settings;
    this.random = this.#host.random;
    this.#host.node = this;
  }

  get now() {
    return this.#host.now;
  }

  onMessage() {
    throw missingHandler(this, "onMessage");
  }

  onTimeout() {
    throw missingHandler(this, "onTimeout");
  }

  onPersisted() {}

  observe() {}

  close() {}

  /** @type {api.BaseNode["send"]} */
  send(to, message, options) {
    if (typeof message?.type !== "string") throw new TypeError("a message must be an object with a string as `type`");
    if ("to" in message || "early" in message) {
      throw new TypeError("`to` and `early` cannot be fields of a message: use send(to, message, { early })");
    }
    const copy = jsonCopy(message);
    copy.to = to;
    if (options?.early) copy.early = true;
    Host.of(this).add("sends", copy);
  }

  /** @type {api.BaseNode["sendPayload"]} */
  sendPayload(to, message, payload, options) {
    this.send(to, { ...message, text: message.text ?? "", payload: Buffer.from(payload).toString("base64") }, options);
  }

  atomic() {
    Host.of(this).output.atomic = true;
  }

  /** @type {api.BaseNode["after"]} */
  after(microseconds, callback) {
    return Host.of(this).setTimer(microseconds, callback, false);
  }

  /** @type {api.BaseNode["every"]} */
  every(microseconds, callback) {
    return Host.of(this).setTimer(microseconds, callback, true);
  }

  /** @type {api.BaseNode["mark"]} */
  mark(name) {
    Host.of(this).add("marks", name);
  }

  /** @type {api.BaseNode["faultPoint"]} */
  faultPoint(name) {
    const host = Host.of(this);
    if (!host.output.asked?.includes(name)) host.add("asked", name);
    return host.input.fires?.includes(name) ?? false;
  }

  /** @type {api.BaseNode["fact"]} */
  fact(key, value) {
    Host.of(this).add("facts", { key, value: jsonCopy(value) });
  }

  /** @type {api.BaseNode["unmet"]} */
  unmet(name, text, options) {
    Host.of(this).add("unmet", { name, text, if_healthy_for: options?.ifHealthyFor });
  }

  /** @type {api.BaseNode["note"]} */
  note(text) {
    Host.of(this).add("notes", text);
  }

  /** @type {api.BaseNode["showState"]} */
  showState(text) {
    Host.of(this).output.state_text = text;
  }
}

/** @type {typeof api.payloadOf} */
function payloadOf(message) {
  if (!("payload" in message && typeof message.payload === "string")) {
    throw new TypeError(`the message ${message.type} was not sent with sendPayload`);
  }
  // A small Buffer is a part of a shared one, which would show through its field `buffer`.
  return new Uint8Array(Buffer.from(message.payload, "base64"));
}

/** @type {(node: object, name: string) => Error} */
function missingHandler(node, name) {
  return new Error(`${node.constructor.name || "the node"} needs the method ${name}`);
}

module.exports = { BaseNode, missingHandler, payloadOf };
