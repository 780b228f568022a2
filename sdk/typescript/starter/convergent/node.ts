// A counter that converges by gossip. It has a bug, which the test finds.
//
// Each node counts what its own clients add, and sends the others every count it knows. The value is their sum.

import "seaworthy-sim/register";
import { Node, serve, type Request, type Start } from "seaworthy-sim";

type Counts = Record<string, number>;
type Command = { type: "add"; amount: number } | { type: "read" };
type Message = { type: "Gossip"; counts: Counts };

class Counter extends Node<Message, Command> {
  counts: Counts;

  /** Runs at startup and after every crash. Only the disk survives a crash. */
  constructor(start: Start<Counts>) {
    super(start);
    this.counts = start.disk;
    this.every(this.settings.election_timeout_min, () => this.gossip());
  }

  override onRequest({ token, command }: Request<Command>): void {
    if (command.type === "read") return this.reply(token, this.sum());
    const own = `n${this.id}`;
    this.raiseCount(own, (this.counts[own] ?? 0) + command.amount);
    // The bug: an early reply does not wait for the disk. To fix it, remove the option `early`.
    this.reply(token, "ok", { versions: { [own]: this.counts[own] }, early: true });
  }

  override onMessage(sender: number, message: Message): void {
    for (const [node, count] of Object.entries(message.counts)) this.raiseCount(node, count);
  }

  gossip(): void {
    for (const peer of this.peers) this.send(peer, { type: "Gossip", counts: this.counts });
  }

  raiseCount(node: string, count: number): void {
    if ((this.counts[node] ?? 0) < count) {
      this.counts[node] = count;
      this.write(node, count);
    }
  }

  sum(): number {
    return Object.values(this.counts).reduce((sum, count) => sum + count, 0);
  }

  override observe(): void {
    // The values must converge, and every node must reach the versions of every acknowledged update.
    this.showValue(this.sum());
    this.showVersions(this.counts);
  }
}

serve(Counter, {
  name: "my-protocol",
  guarantee: "convergence",
  commands: [{ type: "add", amount: "$small" }, { type: "read" }],
  unique_versions: true,
});
