// The lines that Seaworthy and a Raft exchange (docs/process-protocol.md), and the loop that reads and prints them.
import { readSync, writeFileSync } from "node:fs";

export type Entry = { term: number; data: string };

export type RequestVote = { type: "RequestVote"; last_index: number; last_term: number };
export type VoteReply = { type: "VoteReply"; granted: boolean };
export type AppendEntries = { type: "AppendEntries"; prev_index: number; prev_term: number; entries: Entry[]; commit: number };
export type AppendReply = { type: "AppendReply"; success: boolean; match_index: number };
export type Body = RequestVote | VoteReply | AppendEntries | AppendReply;
export type Message<B = Body> = B & { to: number; term: number; early?: boolean };

/** Times are microseconds. */
export type Settings = Record<"heartbeat_interval" | "election_timeout_min" | "election_timeout_max" | "max_batch_entries", number>;

export type Start = {
  type: "start"; node: number; seed: number; bugs: string[]; settings: Settings; membership: { voters: number[] };
  term: number; vote: number | null; log: Entry[];
};

export type Input = { node: number; now: number } & (
  | Start
  | { type: "timeout" | "campaign" }
  | { type: "propose"; data: string }
  | { type: "message"; from: number; message: Message }
);

export type Write = { type: "term"; term: number; vote: number | null } | { type: "append"; index: number; entries: Entry[] };

export type Output = {
  role: "follower" | "candidate" | "leader"; term: number; vote: number | null; leader: number | null;
  commit: number; deadline: number; writes: Write[]; sends: Message[];
};

type Node = { step(input: Input): Output };

/** Answers each line of stdin, until it closes. */
export function serve(hello: { name: string; bugs?: string[] }, newNode: (start: Start) => Node) {
  let nodes: Node[] = [];
  for (const line of lines()) {
    const input: Input | { type: "hello" } | { type: "reset" } = JSON.parse(line);
    let output = {};
    if (input.type === "hello") output = { protocol: 1, ...hello };
    else if (input.type === "reset") nodes = [];
    else {
      if (input.type === "start") nodes[input.node] = newNode(input);
      output = nodes[input.node].step(input);
    }
    writeFileSync(1, JSON.stringify(output) + "\n", "utf8");
  }
}

/** Reads without the event loop, which would cost time for each line. */
function* lines() {
  const buffer = Buffer.alloc(65536);
  let rest = "";
  for (let length; (length = readSync(0, buffer)) > 0; ) {
    const parts = (rest + buffer.toString("utf8", 0, length)).split("\n");
    rest = parts.pop()!;
    yield* parts;
  }
}
