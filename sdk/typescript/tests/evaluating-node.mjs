// A node that calls the function whose source is in a message, and states its result as a fact. The imports are those
// that the functions of node.test.mjs use. That of node:process makes stdin non-blocking.

import "seaworthy-sim/register";
import * as crypto from "node:crypto";
import process from "node:process";
import * as promises from "node:timers/promises";
import { Node, serve } from "seaworthy-sim";

console.log("before serve");
const scope = { crypto, process, promises, kept: { now: Date.now, setTimeout } };

class Evaluating extends Node {
  async onMessage(sender, message) {
    this.fact("result", await eval(message.source)(this, { ...scope, message }));
  }
}

serve(Evaluating, { name: "evaluating", clients: false });
