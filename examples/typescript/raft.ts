// Raft as in Figure 2 of the paper. Test it with: seaworthy --system 'node dist/raft.js' sweep
import { RaftNode, serve, type Entry, type RaftStart } from "seaworthy-sim";

export type RequestVote = { type: "RequestVote"; last_index: number; last_term: number };
type VoteReply = { type: "VoteReply"; granted: boolean };
type AppendEntries = { type: "AppendEntries"; prev_index: number; prev_term: number; entries: Entry[]; commit: number };
type AppendReply = { type: "AppendReply"; success: boolean; match_index: number };
export type Body = RequestVote | VoteReply | AppendEntries | AppendReply;
/** `send` adds the term of the sender. */
export type Message<B = Body> = B & { term: number };

/** RaftNode has `role`, `term`, `vote`, `leader` and `commit`. Only term, vote and log survive a crash. */
export class Node extends RaftNode<Body> {
  readonly peers: number[];
  seed: number;
  log: Entry[];
  votes = new Set<number>();
  nextIndex: number[] = [];
  matchIndex: number[] = [];

  constructor(start: RaftStart) {
    super(start);
    this.seed = start.seed;
    this.peers = start.membership.voters.filter((node) => node !== this.id);
    // A placeholder at index 0 lets the log count from 1.
    this.log = [{ term: 0, data: "" }, ...start.log];
    this.restartElectionTimer();
  }

  override onTimeout() {
    if (this.role === "leader") this.replicateToAll();
    else this.onCampaign();
  }

  override onMessage(from: number, message: Message) {
    if (message.term > this.term) {
      if (this.role === "leader") this.restartElectionTimer();
      [this.role, this.leader] = ["follower", null];
      this.saveTerm(message.term, null);
    }
    if (message.type === "RequestVote") this.onRequestVote(from, message);
    else if (message.type === "AppendEntries") this.onAppendEntries(from, message);
    else if (message.term < this.term) return; // A reply from an earlier term says nothing about this one.
    else if (message.type === "VoteReply" && this.role === "candidate") this.onVoteReply(from, message.granted);
    else if (message.type === "AppendReply" && this.role === "leader") this.onAppendReply(from, message);
  }

  // Elections (Raft §5.2)

  restartElectionTimer() {
    const { election_timeout_min: shortest, election_timeout_max: longest } = this.settings;
    // The recorded runs of the crash test depend on these numbers. Your node can use this.random.int(shortest, longest).
    this.seed = (Math.imul(this.seed, 1664525) + 1013904223) >>> 0;
    this.deadline = this.now + shortest + Math.floor((this.seed / 2 ** 32) * (longest - shortest));
  }

  override onCampaign() {
    [this.role, this.leader, this.votes] = ["candidate", null, new Set([this.id])];
    this.saveTerm(this.term + 1, this.id);
    this.restartElectionTimer();
    for (const peer of this.peers) this.send(peer, { type: "RequestVote", last_index: this.lastIndex, last_term: this.lastTerm });
  }

  onRequestVote(candidate: number, request: Message<RequestVote>) {
    const granted = request.term === this.term && this.mayVoteFor(candidate) && this.isUpToDate(request);
    if (granted) {
      this.saveTerm(this.term, candidate);
      this.restartElectionTimer();
    }
    this.send(candidate, { type: "VoteReply", granted });
  }

  mayVoteFor(candidate: number) {
    return this.vote === null || this.vote === candidate;
  }

  /** A later last term wins; the length only decides a tie (Raft §5.4.1). */
  isUpToDate({ last_index, last_term }: RequestVote) {
    return last_term > this.lastTerm || (last_term === this.lastTerm && last_index >= this.lastIndex);
  }

  onVoteReply(voter: number, granted: boolean) {
    if (granted) this.votes.add(voter);
    if (this.votes.size < this.majority()) return;
    [this.role, this.leader] = ["leader", this.id];
    for (const peer of this.peers) [this.nextIndex[peer], this.matchIndex[peer]] = [this.lastIndex + 1, 0];
    // Entries of earlier terms are committed only together with one of this term (Raft §8).
    this.onPropose("");
  }

  majority() {
    return Math.floor((this.peers.length + 1) / 2) + 1;
  }

  // Replication at the leader (Raft §5.3)

  override onPropose(data: string) {
    this.saveEntries(this.lastIndex + 1, [{ term: this.term, data }]);
    this.replicateToAll();
  }

  replicateToAll() {
    this.deadline = this.now + this.settings.heartbeat_interval;
    for (const peer of this.peers) this.replicateTo(peer);
  }

  replicateTo(peer: number) {
    const first = this.nextIndex[peer];
    const entries = this.log.slice(first, first + this.settings.max_batch_entries);
    this.nextIndex[peer] += entries.length;
    this.send(peer, { type: "AppendEntries", prev_index: first - 1, prev_term: this.log[first - 1].term, entries, commit: this.commit });
  }

  onAppendReply(peer: number, { success, match_index }: AppendReply) {
    if (!success) {
      this.nextIndex[peer] = Math.max(Math.min(match_index, this.lastIndex), this.matchIndex[peer]) + 1;
      this.replicateTo(peer);
    } else if (match_index > this.matchIndex[peer]) {
      this.matchIndex[peer] = match_index;
      this.nextIndex[peer] = Math.max(this.nextIndex[peer], match_index + 1);
      const stored = [this.lastIndex, ...this.peers.map((node) => this.matchIndex[node])].sort((a, b) => b - a);
      this.onMajorityStored(stored[this.majority() - 1]);
      if (this.nextIndex[peer] <= this.lastIndex) this.replicateTo(peer);
    }
  }

  /** An entry of an earlier term can still be replaced, even on a majority (Raft Figure 8). */
  onMajorityStored(index: number) {
    if (this.log[index].term === this.term) this.commit = Math.max(this.commit, index);
  }

  // Replication at a follower (Raft §5.3)

  onAppendEntries(leader: number, { term, prev_index, prev_term, entries, commit }: Message<AppendEntries>) {
    const reply = (success: boolean, match_index: number) => this.send(leader, { type: "AppendReply", success, match_index });
    if (term < this.term) return reply(false, this.commit);
    [this.role, this.leader] = ["follower", leader];
    this.restartElectionTimer();
    // A refusal says where to try next. Committed entries always match.
    if (!this.hasEntry(prev_index, prev_term)) return reply(false, prev_index > this.lastIndex ? this.lastIndex : this.commit);
    this.mergeEntries(prev_index + 1, entries);
    this.followCommit(commit, prev_index + entries.length);
    reply(true, prev_index + entries.length);
  }

  hasEntry(index: number, term: number) {
    return index <= this.lastIndex && this.log[index].term === term;
  }

  /** Only a conflict may remove entries: this message can be older than the end of the log. */
  mergeEntries(first: number, entries: Entry[]) {
    const known = entries.findIndex((entry, offset) => !this.hasEntry(first + offset, entry.term));
    if (known !== -1) this.saveEntries(first + known, entries.slice(known));
  }

  /** After `matched`, this log may differ from the leader's. */
  followCommit(leaderCommit: number, matched: number) {
    this.commit = Math.max(this.commit, Math.min(leaderCommit, matched));
  }

  // The disk. A message leaves only when all writes before it are durable.

  get lastIndex() { return this.log.length - 1; }
  get lastTerm() { return this.log[this.lastIndex].term; }

  saveTerm(term: number, vote: number | null) {
    [this.term, this.vote] = [term, vote];
    this.writeTerm(term, vote);
  }

  saveEntries(index: number, entries: Entry[]) {
    this.log.splice(index, Infinity, ...entries);
    this.writeEntries(index, entries);
  }
}

if (require.main === module) serve(Node, { name: "raft.ts" });
