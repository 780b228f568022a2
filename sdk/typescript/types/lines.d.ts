// The data in the lines of the process protocol, under the names that `seaworthy explain process-protocol.md` describes.

/** What a system declares. Without `guarantee` and with clients, it is a Raft. */
export interface Hello {
  name: string;
  features?: readonly string[];
  bugs?: readonly string[];
  min_voters?: number;
  assumes?: readonly ("ordered_links" | "no_duplicates")[];
  unsupported_faults?: readonly string[];
  unchecked?: readonly string[];
  /** The default is `true`. */
  batches?: boolean;
  marks?: readonly string[];
  fault_points?: readonly string[];
  properties?: readonly { name: string; holds: "always" | "eventually" | "eventually_always" | "at_end" }[];
  blocking_sync?: boolean;
  timeouts?: Timeouts;
  cluster_sizes?: readonly number[];

  // For a Raft.
  activation?: "when_appended" | "when_applied";
  quorums?: readonly { voters: number; election: number; commit: number }[];
  always_on?: readonly ("pre_vote" | "check_quorum")[];
  campaigns_at_boot?: boolean;
  late_proposals?: boolean;
  no_early_reads?: boolean;
  leader_replaces_vote?: boolean;
  early_vote_requests?: boolean;
  names_current_leader?: boolean;
  removal_is_final?: boolean;
  learners_campaign?: boolean;
  one_leader_per_term?: boolean;
  answers_every_request?: boolean;
  recovers_answer_rate?: boolean;
  downgrades?: boolean;
  initial_logs?: boolean;

  // For other systems.
  guarantee?: "linearizability" | "convergence";
  clients?: boolean;
  commands?: readonly Tagged[];
  requests?: "at_most_once" | "retried";
  session_guarantees?: readonly ("read_your_writes" | "monotonic_reads")[];
  unique_versions?: boolean;
  roles?: readonly { name: string; count?: number; disk?: boolean; state?: boolean; clients?: boolean }[];
}

/** Any message or command. A node can name narrower types. */
export interface Tagged {
  type: string;
  [field: string]: unknown;
}

/** In microseconds. */
export interface Timeouts {
  heartbeat_interval: number;
  election_timeout_min: number;
  election_timeout_max: number;
}

/** The settings of the scenario. Only a Raft needs more than the timeouts. */
export interface Settings extends Timeouts {
  max_batch_entries: number;
  max_inflight_messages: number;
  max_chunk_bytes: number;
  pre_vote: boolean;
  check_quorum: boolean;
}

/** What a node starts from, at first and after each crash. */
export interface BaseStart {
  node: number;
  now: number;
  seed: number;
  bugs: string[];
  settings: Settings;
}

/** The start of a `Node`. `disk` has the durable values by their keys. */
export interface Start<Disk = Record<string, unknown>> extends BaseStart {
  nodes: number[];
  role: string;
  roles: Record<string, number[]>;
  disk: Disk;
}

/** A client's command. A repeated request has a new `token`, and the same `client` and `sequence`. */
export interface Request<Command = Tagged> {
  token: number;
  client: number;
  sequence: number;
  command: Command;
}

/** Which updates a node of a convergent system has. Arrays are compared from the left. */
export type Versions = Readonly<Record<string, number | readonly number[]>>;

/** The start of a `RaftNode`. `log` begins after the entry `base`. */
export interface RaftStart<Other = unknown> extends BaseStart {
  membership: Membership;
  term: number;
  vote: number | null;
  commit: number;
  snapshot: Snapshot;
  base: { index: number; term: number };
  log: Entry[];
  other: Other | null;
}

/** A learner is a follower. */
export type Role = "follower" | "pre_candidate" | "candidate" | "leader";

/** An entry of the log. `data` is hexadecimal, and empty in a no-op entry. */
export interface Entry {
  term: number;
  data: string;
  membership?: Membership;
}

/** The state after an entry. Storing it removes the log up to `compacted`, by default up to `index`. */
export interface Snapshot {
  index: number;
  term: number;
  data: string;
  compacted?: number;
  membership?: Membership;
}

/** A configuration. Only a joint one has the last three fields. */
export interface Membership {
  voters: number[];
  learners?: number[];
  outgoing?: number[];
  learners_next?: number[];
  auto_leave?: boolean;
}

/** An operator's request for one node. */
export interface Change {
  node: number;
  becomes: "voter" | "learner" | "removed";
}
