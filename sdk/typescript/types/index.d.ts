// Runs the nodes of a replicated system in the simulator Seaworthy. Derive a class from `Node`, or from `RaftNode` for
// a Raft, and pass it to `serve`. All times are microseconds.

import type {
  BaseStart,
  Change,
  Entry,
  Hello,
  Membership,
  RaftStart,
  Request,
  Role,
  Settings,
  Snapshot,
  Start,
  Tagged,
  Versions,
} from "./lines";

export type * from "./lines";
export type { BaseNode };

/**
 * Answers the simulator, and ends the process when stdin closes. `newNode` is called for each start of a node.
 *
 * What the program prints goes to the trace. An exception or an unhandled rejection fails the run. During a step,
 * `Date`, `Math.random`, `setTimeout` and the like are those of the simulated node.
 */
export function serve<S extends BaseStart = Start & RaftStart>(
  newNode: (new (start: S) => BaseNode<{ type: string }>) | ((start: S) => BaseNode<{ type: string }>),
  hello: Hello,
): void;

/** The bytes that the sender has passed to `sendPayload`. */
export function payloadOf(message: { type: string }): Uint8Array;

/** A call in the future. A crash cancels it. */
export interface Timer {
  /** Prevents all further calls. It may be called at any time, also from the callback. */
  cancel(): void;
}

/** Random numbers that repeat with the run. */
export interface Random {
  /** At least 0, and less than 1. */
  float(): number;
  /** A whole number that is at least `min` and less than `max`; or `min`, if the two are equal. */
  int(min: number, max: number): number;
}

export interface SendOptions {
  /** It leaves at once, and does not wait for the disk. */
  early?: boolean;
}

/**
 * A node from a start to its crash. Its constructor may already write, send and set timers.
 *
 * Handlers and the callbacks of timers may be `async`: a step ends when no promise can go on. Values are copied when
 * they are passed, and one that would not come back from JSON throws a `TypeError`.
 */
declare class BaseNode<Message extends { type: string } = Tagged> {
  readonly id: number;
  /** The time of this step, on the node's own clock. */
  readonly now: number;
  readonly settings: Settings;
  readonly random: Random;
  /** When `onTimeout` is called. For code that computes its next timeout; other code uses `after` and `every`. */
  deadline: number | null;

  /** A message arrives. Messages can be lost, delayed, reordered and duplicated. */
  onMessage(sender: number, message: Message): void | Promise<void>;
  /** `deadline` has passed, and is `null` until it is set again. */
  onTimeout(): void | Promise<void>;
  /** With the feature `persisted`: the first `count` records since the start are durable. */
  onPersisted(count: number): void | Promise<void>;
  /** Is called at the end of each step: the place to show the state, and to call `unmet`. It cannot be `async`. */
  observe(): void;
  /** Releases what the garbage collector cannot, some time after the crash or the end of the run. */
  close(): void | Promise<void>;

  /** The message leaves when all writes so far and of this step are durable. It has no field `to` or `early`. */
  send(to: number, message: Message, options?: SendOptions): void;
  /** Sends a message with bytes, which the receiver gets from `payloadOf`. Traces show `text` instead. */
  sendPayload(to: number, message: Message & { text?: string }, payload: Uint8Array, options?: SendOptions): void;
  /** A crash keeps all writes of this step or none. */
  atomic(): void;

  /** Calls the function once, in a later step. */
  after(microseconds: number, callback: () => unknown): Timer;
  /** Calls the function after each interval. Calls that a pause has missed are not made up for. */
  every(microseconds: number, callback: () => unknown): Timer;

  /** Counts that something has happened. A sweep lists the declared `marks` that no run has reached. */
  mark(name: string): void;
  /** Whether to take a rare, legal path. The answer holds for the step. Declare the name in `fault_points`. */
  faultPoint(name: string): boolean;
  /** States a value on which all nodes must agree, for the whole run. */
  fact(key: string, value: unknown): void;
  /**
   * Says that one of the declared `properties` is false until the next step. With `ifHealthyFor`, that counts only if
   * no fault has been in force for so long.
   */
  unmet(name: string, text?: string, options?: { ifHealthyFor?: number }): void;
  /** Adds a line to the trace. */
  note(text: string): void;
  /** Describes the node in a line, for traces and reports. */
  showState(text: string): void;
}

/** A node that answers its clients itself, and has a disk of keys and values. */
export class Node<Message extends { type: string } = Tagged, Command = Tagged> extends BaseNode<Message> {
  constructor(start: Start<unknown>);

  /** All other nodes. */
  readonly peers: readonly number[];
  /** Whether faults that aim at the leader should hit this node. */
  leads: boolean;

  /** A client's command arrives. Pass its token to `reply` or `refuse`, in this step or a later one. */
  onRequest(request: Request<Command>): void | Promise<void>;

  /** Answers a request when all writes so far and of this step are durable. `undefined` becomes `null`. */
  reply(token: number, answer: unknown, options?: SendOptions & { versions?: Versions }): void;
  /** Promises that the request never takes effect. The client asks `leader` next. */
  refuse(token: number, options?: { leader?: number | null }): void;
  /** Stores a value; `null` removes the key. Writes become durable later, in order. Traces show `text`, if given. */
  write(key: string, value: unknown, options?: { text?: string }): void;
  /** Sets the node's term until it restarts. With `one_leader_per_term`, no two nodes may lead in one term. */
  showTerm(term: number): void;
  /** With convergence: what must become equal on all nodes. The order of an array counts. */
  showValue(value: unknown): void;
  /** With convergence: which updates the node has. */
  showVersions(versions: Versions): void;
}

/**
 * A node that does consensus only. The simulator applies committed entries, and answers the clients.
 *
 * The checkers see the five fields below after each step. An adapter of a library sets them in `observe`. A message
 * without a `term` is sent with that of the node.
 */
export class RaftNode<Message extends { type: string } = Tagged> extends BaseNode<Message & { term?: number }> {
  constructor(start: RaftStart);

  role: Role;
  term: number;
  vote: number | null;
  leader: number | null;
  commit: number;

  onMessage(sender: number, message: Message & { term: number }): void | Promise<void>;
  /** The leader gets a client's request. It appends it in this step, or drops it. */
  onPropose(data: string): void | Promise<void>;
  /** The node acts as if its election timeout had passed. */
  onCampaign(): void | Promise<void>;
  /** With the feature `reads`: call `confirmRead`, in this step or a later one. */
  onRead(readId: string): void | Promise<void>;
  /** With the feature `snapshots`: the state after all applied entries, for `writeSnapshot`. */
  onSnapshot(snapshot: Snapshot): void | Promise<void>;
  /** With the feature `transfers`: an operator asks for another leader. */
  onTransfer(to: number): void | Promise<void>;
  /** With the feature `step_down`: an operator asks the leader to become a follower. */
  onStepDown(): void | Promise<void>;
  /** With the feature `membership_changes`: an operator asks until `showMembership` has the result. */
  onChangeMembership(changes: Change[]): void | Promise<void>;

  /** Stores term and vote. Writes become durable later, in order. */
  writeTerm(term: number, vote: number | null, options?: { commit?: number }): void;
  /** Removes all stored entries from `index` on, which counts from 1, and appends these. */
  writeEntries(index: number, entries: readonly Entry[]): void;
  /** Stores a snapshot. The whole log is removed if it lacks the snapshot's last entry. */
  writeSnapshot(snapshot: Snapshot): void;
  /** Stores any JSON, which the next start has as `other`. */
  writeOther(value: unknown): void;

  /** The read may be answered when `index` is applied. */
  confirmRead(readId: string, index: number): void;
  /** Asks for `onSnapshot`. Call it in `observe`, for as long as one is needed. */
  requestSnapshot(): void;
  /** In `observe` of a leader: with it, a wrong match index is found at once. */
  showFollower(node: number, matchIndex: number, nextIndex: number): void;
  /** In `observe`: how far the log may be applied, if that is less than `commit`. */
  showApplied(index: number): void;
  /** Names the configuration in use from now on. */
  showMembership(membership: Membership): void;
  /** Shows the checkers a state in the middle of a step, such as that of a leader that is about to step down. */
  endState(): void;
}
