// The node of a Raft.
"use strict";

const { BaseNode, missingHandler } = require("./base-node");
const { Host } = require("./host");
const { jsonCopy } = require("./json-copy");

/** @import * as api from "../types" */
/** @import { Line } from "./host" */

/** @implements {api.RaftNode} */
class RaftNode extends BaseNode {
  /** @type {api.Role} */
  role = "follower";
  /** @type {number | null} */
  leader = null;

  /** @param {api.RaftStart} start */
  constructor(start) {
    super(start);
    if (!start.log) throw new TypeError("a RaftNode has clients and no `guarantee`: derive other systems from Node");
    this.term = start.term;
    this.vote = start.vote;
    this.commit = start.commit;
    const host = Host.of(this);
    host.dispatch = (input) => dispatch(this, input);
    host.addState = (output) => {
      output.role = this.role;
      output.term = this.term;
      output.vote = this.vote;
      output.leader = this.leader;
      output.commit = this.commit;
    };
  }

  onPropose() {
    throw missingHandler(this, "onPropose");
  }

  onCampaign() {
    throw missingHandler(this, "onCampaign");
  }

  onRead() {
    throw missingHandler(this, "onRead");
  }

  onSnapshot() {
    throw missingHandler(this, "onSnapshot");
  }

  onTransfer() {
    throw missingHandler(this, "onTransfer");
  }

  onStepDown() {
    throw missingHandler(this, "onStepDown");
  }

  onChangeMembership() {
    throw missingHandler(this, "onChangeMembership");
  }

  /** @type {api.RaftNode["send"]} */
  send(to, message, options) {
    super.send(to, message, options);
    Host.of(this).output.sends.at(-1).term ??= this.term;
  }

  /** @type {api.RaftNode["writeTerm"]} */
  writeTerm(term, vote, options) {
    Host.of(this).add("writes", { type: "term", term, vote, commit: options?.commit });
  }

  /** @type {api.RaftNode["writeEntries"]} */
  writeEntries(index, entries) {
    Host.of(this).add("writes", { type: "append", index, entries: jsonCopy(entries) });
  }

  /** @type {api.RaftNode["writeSnapshot"]} */
  writeSnapshot(snapshot) {
    Host.of(this).add("writes", { ...jsonCopy(snapshot), type: "snapshot" });
  }

  /** @type {api.RaftNode["writeOther"]} */
  writeOther(value) {
    Host.of(this).add("writes", { type: "other", value: jsonCopy(value) });
  }

  /** @type {api.RaftNode["confirmRead"]} */
  confirmRead(readId, index) {
    Host.of(this).add("reads", { id: readId, index });
  }

  requestSnapshot() {
    Host.of(this).output.wants_snapshot = true;
  }

  /** @type {api.RaftNode["showFollower"]} */
  showFollower(node, matchIndex, nextIndex) {
    Host.of(this).add("followers", { node, match_index: matchIndex, next_index: nextIndex });
  }

  /** @type {api.RaftNode["showApplied"]} */
  showApplied(index) {
    Host.of(this).output.applied = index;
  }

  /** @type {api.RaftNode["showMembership"]} */
  showMembership(membership) {
    Host.of(this).output.membership = jsonCopy(membership);
  }

  endState() {
    Host.of(this).endState(this);
  }
}

/** @type {(node: api.RaftNode, input: Line) => unknown} */
function dispatch(node, input) {
  switch (input.type) {
    case "propose":
      return node.onPropose(input.data);
    case "campaign":
      return node.onCampaign();
    case "read":
      return node.onRead(input.id);
    case "snapshot": {
      const { index, term, data, compacted, membership } = input;
      return node.onSnapshot({ index, term, data, compacted, membership });
    }
    case "transfer":
      return node.onTransfer(input.to);
    case "step_down":
      return node.onStepDown();
    case "change_membership":
      return node.onChangeMembership(input.changes);
  }
}

module.exports = { RaftNode };
