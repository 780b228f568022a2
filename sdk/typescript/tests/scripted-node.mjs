// The scripted node that sdk/conformance/README.md describes. The argument is `raft` or `other`.

import { Node, RaftNode, payloadOf, serve } from "seaworthy-sim";

const shared = {
  name: "scripted",
  bugs: ["fails at start"],
  marks: ["a mark"],
  fault_points: ["a point"],
  properties: [{ name: "a property", holds: "always" }],
  min_voters: 1,
  assumes: ["ordered_links"],
  unsupported_faults: ["clock_jump"],
  unchecked: ["liveness"],
  blocking_sync: true,
  timeouts: { heartbeat_interval: 1000, election_timeout_min: 5000, election_timeout_max: 9000 },
  cluster_sizes: [1, 3],
  features: ["persisted"],
};

const actions = (node, sender, { text, number, value }) => ({
  send: () => node.send(sender, { type: text, value }),
  send_early: () => node.send(sender, { type: text, value }, { early: true }),
  send_and_change() {
    const numbers = [1];
    node.send(sender, { type: text, value: numbers });
    node.fact(text, numbers);
    numbers[0] = 2;
  },
  after: () => (node.timers[text] = node.after(number, () => node.note(text))),
  every: () => (node.timers[text] = node.every(number, () => node.note(text))),
  cancel: () => node.timers[text].cancel(),
  cancel_after: () => node.after(number, () => node.timers[text].cancel()),
  deadline: () => (node.deadline = number),
  random: () => node.fact("random", node.random.int(0, 1e9)),
  mark: () => node.mark(text),
  fault_point: () => node.fact(text, node.faultPoint(text)),
  fact: () => node.fact(text, value),
  unmet: () => (node.isUnmet = number === 1),
  show_state: () => node.showState(text),
  atomic: () => node.atomic(),
  print: () => console.log(text),
  fail() {
    throw new Error(text);
  },
  write: () => node.write(text, value),
  write_with_text: () => node.write(text, value, { text: "a text" }),
  reply: () => node.reply(number, value),
  reply_early_with_versions: () => node.reply(number, value, { versions: { a: 1, b: [2, 3] }, early: true }),
  refuse() {
    node.refuse(number);
    node.refuse(number + 1, { leader: 3 });
  },
  leads: () => (node.leads = number === 1),
  show_term: () => node.showTerm(number),
  show_value() {
    node.showValue(value);
    node.showVersions(text ? { [text]: number } : {});
  },
});

const scripted = (Base) =>
  class extends Base {
    timers = {};
    isUnmet = false;

    constructor(start) {
      super(start);
      if (start.bugs.includes("fails at start")) throw new Error("no start");
      if (start.bugs.includes("shows start")) {
        this.fact("node", [this.id, this.now, this.settings.heartbeat_interval, this.faultPoint("a point")]);
        this.showStart(start);
      }
    }

    onMessage(sender, message) {
      if (message.type === "Opaque") {
        this.sendPayload(sender, { type: "Opaque", text: "reversed" }, payloadOf(message).reverse());
      }
      for (const action of message.script ?? []) actions(this, sender, action)[action.do]();
    }

    onTimeout() {
      this.note("deadline");
    }

    onPersisted(count) {
      this.fact("persisted", count);
    }

    observe() {
      if (this.isUnmet) this.unmet("a property", "it is false", { ifHealthyFor: 900 });
    }

    close() {
      console.log(`closed ${this.id}`);
    }
  };

class Other extends scripted(Node) {
  showStart(start) {
    this.fact("start", [this.peers, start.role, start.roles, start.disk]);
  }

  onRequest({ token, client, sequence, command }) {
    this.reply(token, [client, sequence, command]);
  }
}

class Raft extends scripted(RaftNode) {
  showStart(start) {
    this.writeSnapshot({ ...start.snapshot, compacted: start.base.index });
    this.writeEntries(start.base.index + 1, start.log);
    this.writeOther(start.other);
    this.showMembership(start.membership);
  }

  onCampaign() {
    [this.role, this.term, this.vote] = ["candidate", this.term + 1, this.id];
    this.writeTerm(this.term, this.vote);
    this.sendPayload(2, { type: "RequestVote", text: "vote for me", last_index: 0, last_term: 0 }, Uint8Array.of(1));
  }

  onPropose(data) {
    [this.role, this.leader, this.commit] = ["leader", this.id, 1];
    this.writeEntries(1, [
      { term: this.term, data: "" },
      { term: this.term, data },
    ]);
    const message = { type: "AppendEntries", text: "two", prev_index: 0, prev_term: 0, entries: 2 };
    this.sendPayload(2, message, Uint8Array.of(2), { early: true });
    this.showFollower(2, 0, 3);
    this.showApplied(0);
    this.requestSnapshot();
  }

  onRead(readId) {
    this.confirmRead(readId, this.commit);
  }

  onSnapshot(snapshot) {
    this.writeSnapshot(snapshot);
  }

  onTransfer(to) {
    this.send(to, { type: "VoteReply", granted: false, term: 9 });
    this.send(to, { type: "AppendReply", success: false, match_index: 0 });
  }

  onStepDown() {
    this.writeEntries(2, []);
    this.endState();
    [this.role, this.term, this.vote, this.leader] = ["follower", this.term + 1, null, null];
    this.writeTerm(this.term, null, { commit: this.commit });
  }

  onChangeMembership(changes) {
    for (const change of changes) this.fact(change.becomes, change.node);
  }
}

if (process.argv[2] === "raft") {
  serve(Raft, {
    ...shared,
    activation: "when_applied",
    quorums: [{ voters: 4, election: 3, commit: 2 }],
    always_on: ["pre_vote"],
    campaigns_at_boot: true,
    late_proposals: true,
    no_early_reads: true,
    leader_replaces_vote: true,
    removal_is_final: true,
    initial_logs: false,
  });
} else {
  serve(Other, {
    ...shared,
    guarantee: "convergence",
    commands: [{ type: "add", value: "$random" }, { type: "read" }],
    requests: "retried",
    session_guarantees: ["read_your_writes"],
    unique_versions: true,
    roles: [
      { name: "proxy", count: 1, disk: false, state: false },
      { name: "server", clients: false },
    ],
  });
}
