// raft.ts with ten classic mistakes, which docs/tutorial.md explains. Each class replaces one rule.
// Find them with: seaworthy --system 'node dist/mistakes.js' bugs
import { serve, type Entry, type RaftStart } from "seaworthy-sim";
import { Node, type Body, type Message, type RequestVote } from "./raft";

const mistakes: Record<string, typeof Node> = {
  votes_twice: class extends Node {
    override mayVoteFor() {
      return true;
    }
  },
  vote_not_saved: class extends Node {
    override saveTerm(term: number, vote: number | null) {
      super.saveTerm(term, null);
      this.vote = vote;
    }
  },
  counts_old_votes: class extends Node {
    override onMessage(from: number, message: Message) {
      super.onMessage(from, message);
      if (message.type === "VoteReply" && this.role === "candidate") this.onVoteReply(from, message.granted);
    }
  },
  half_is_a_majority: class extends Node {
    override majority() {
      return Math.floor(this.peers.length / 2) + 1;
    }
  },
  longest_log_wins: class extends Node {
    override isUpToDate({ last_index }: RequestVote) {
      return last_index >= this.lastIndex;
    }
  },
  ignores_entry_terms: class extends Node {
    override hasEntry(index: number) {
      return index <= this.lastIndex;
    }
  },
  always_truncates: class extends Node {
    override mergeEntries(first: number, entries: Entry[]) {
      if (entries.length > 0) this.saveEntries(first, entries);
    }
  },
  acknowledges_early: class extends Node {
    override send(to: number, body: Body) {
      super.send(to, body, { early: body.type === "AppendReply" });
    }
  },
  commits_unmatched_entries: class extends Node {
    override followCommit(leaderCommit: number) {
      this.commit = Math.max(this.commit, Math.min(leaderCommit, this.lastIndex));
    }
  },
  commits_earlier_term: class extends Node {
    override onMajorityStored(index: number) {
      this.commit = Math.max(this.commit, index);
    }
  },
};

function newNode(start: RaftStart) {
  if (start.bugs.length > 1) throw new Error("inject one mistake at a time");
  return new (mistakes[start.bugs[0]] ?? Node)(start);
}

serve(newNode, { name: "raft.ts with mistakes", bugs: Object.keys(mistakes) });
