// A primary with backups. It has a bug, which the test finds.
//
// Node 1 is always the primary. It appends each command to its log, and copies the log to all other nodes. An entry is
// committed when all backups have it on their disks.

import "seaworthy-sim/register";
import { Node, serve, type Request, type Start } from "seaworthy-sim";

type Command = { type: "read"; key: string } | { type: "write"; key: string; value: number };
type Message =
  { type: "Append"; first: number; commit: number; entries: Command[] } | { type: "Stored"; length: number };

const PRIMARY = 1;

class PrimaryBackup extends Node<Message, Command> {
  log: Command[];
  applied = 0;
  registers = new Map<string, number>();
  /** The length of each backup's log, as far as the primary knows. */
  stored = new Map(this.peers.map((backup) => [backup, 0]));
  /** The tokens of the unanswered requests, by their index in the log. */
  waiting = new Map<number, number>();

  /** Runs at startup and after every crash. Only the disk survives a crash. */
  constructor(start: Start<Record<number, Command>>) {
    super(start);
    // Integer keys are iterated in ascending order.
    this.log = Object.values(start.disk);
    this.leads = this.id === PRIMARY;
    if (this.leads) this.every(this.settings.heartbeat_interval, () => this.heartbeat());
  }

  override onRequest({ token, command }: Request<Command>): void {
    if (!this.leads) return this.refuse(token, { leader: PRIMARY });
    this.waiting.set(this.log.length, token);
    this.append(command);
    for (const backup of this.peers) this.sendEntries(backup, this.log.length - 1);
  }

  override onMessage(sender: number, message: Message): void {
    if (message.type === "Append") {
      // Entries after a gap are ignored. The next heartbeat resends them.
      for (const [offset, command] of message.entries.entries()) {
        if (message.first + offset === this.log.length) this.append(command);
      }
      this.apply(message.commit);
      this.send(sender, { type: "Stored", length: this.log.length });
    } else {
      this.stored.set(sender, Math.max(this.stored.get(sender) ?? 0, message.length));
      this.apply(Math.min(...this.stored.values()));
    }
  }

  heartbeat(): void {
    for (const [backup, length] of this.stored) this.sendEntries(backup, length);
  }

  sendEntries(backup: number, first: number): void {
    const entries = this.log.slice(first, first + 64);
    // The bug: an early message does not wait for the disk. To fix it, remove the last argument.
    this.send(backup, { type: "Append", first, commit: this.applied, entries }, { early: true });
  }

  append(command: Command): void {
    this.write(String(this.log.length), command);
    this.log.push(command);
  }

  apply(commit: number): void {
    for (const command of this.log.slice(this.applied, commit)) {
      // The simulator checks that all nodes agree.
      this.fact(`entry ${this.applied}`, command);
      if (command.type === "write") this.registers.set(command.key, command.value);
      const token = this.waiting.get(this.applied);
      if (token !== undefined) this.reply(token, this.registers.get(command.key));
      this.waiting.delete(this.applied);
      this.applied += 1;
    }
  }

  override observe(): void {
    this.showState(`${this.log.length} entries, ${this.applied} applied`);
  }
}

serve(PrimaryBackup, { name: "my-protocol", guarantee: "linearizability" });
