// Only tsc reads this file: the types accept right programs, and refuse wrong ones.

import { Node, RaftNode, payloadOf, serve, type Tagged } from "seaworthy-sim";
import { sweep } from "seaworthy-sim/testing";

interface Ping {
  type: "Ping";
  round: number;
}

class Typed extends RaftNode<Ping> {
  override async onMessage(sender: number, message: Ping & { term: number }) {
    this.sendPayload(sender, { type: "Ping", round: message.term, text: "a ping" }, payloadOf(message));
    // @ts-expect-error A field is missing.
    this.send(sender, { type: "Ping" });
  }
}

class Untyped extends Node {
  override onMessage(sender: number, message: Tagged) {
    this.send(sender, { type: "Any", value: message.value });
  }
}

serve(Typed, { name: "a" });
serve((start) => new Untyped(start), { name: "a", clients: false });
// @ts-expect-error The fields of hello have the names of the protocol.
serve(Typed, { name: "a", faultPoints: [] });
sweep(new URL("node.js", import.meta.url), { scenarios: ["swarm"] });
