// The node of a system other than Raft.
"use strict";

const { BaseNode, missingHandler } = require("./base-node");
const { Host } = require("./host");
const { jsonCopy } = require("./json-copy");

/** @import * as api from "../types" */
/** @import { Line } from "./host" */

/** @implements {api.Node} */
class Node extends BaseNode {
  leads = false;

  /** @param {api.Start} start */
  constructor(start) {
    super(start);
    if (!start.nodes) throw new TypeError("declare `guarantee` or `clients: false`, or derive a Raft from RaftNode");
    this.peers = start.nodes.filter((node) => node !== this.id);
    const host = Host.of(this);
    host.dispatch = (input) => dispatch(this, input);
    host.addState = (output) => {
      if (this.leads) output.leads = true;
    };
  }

  onRequest() {
    throw missingHandler(this, "onRequest");
  }

  /** @type {api.Node["reply"]} */
  reply(token, answer, options) {
    const versions = options?.versions && jsonCopy(options.versions);
    Host.of(this).add("replies", { token, answer: jsonCopy(answer), versions, early: options?.early });
  }

  /** @type {api.Node["refuse"]} */
  refuse(token, options) {
    Host.of(this).add("replies", { token, refused: true, leader: options?.leader });
  }

  /** @type {api.Node["write"]} */
  write(key, value, options) {
    Host.of(this).add("writes", { key, value: jsonCopy(value), text: options?.text });
  }

  /** @type {api.Node["showTerm"]} */
  showTerm(term) {
    Host.of(this).output.shown_term = term;
  }

  /** @type {api.Node["showValue"]} */
  showValue(value) {
    Host.of(this).output.value = jsonCopy(value);
  }

  /** @type {api.Node["showVersions"]} */
  showVersions(versions) {
    Host.of(this).output.versions = jsonCopy(versions);
  }
}

/** @type {(node: api.Node, input: Line) => unknown} */
function dispatch(node, { type, token, client, sequence, command }) {
  if (type === "request") return node.onRequest({ token, client, sequence, command });
}

module.exports = { Node };
