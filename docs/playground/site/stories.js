// The guided tours. The scenario of each is stories/NAME.json.
//
// A step is an event and a sentence. The run plays up to the next line of the trace that contains the event, so a tour
// fails if the run no longer does what it says. After `steps`, the tour goes on with `withoutBug`, or ends with the
// sentence `withBug` at the violation of `property`.

export const STORIES = [
  {
    name: "kill-the-leader",
    title: "Kill the leader",
    question: "Who may take over?",
    bug: "a node votes for any candidate, however old its log is (Raft §5.4.1).",
    property: "leader_completeness",
    steps: [
      [
        "n1@1 commit 1",
        "Node n1 asks the others for their votes and becomes leader of term 1; in the timeline, each node is a row and each message an arrow.",
      ],
      [
        "c1 #0 ⇨ OK",
        "While n3 is cut off, client c1 writes x = 1 and gets OK, because two of three nodes have the write in their logs: it is committed.",
      ],
      [
        "n3@2 ⇨ candidate",
        "The leader crashes, the network is repaired, and the first node that asks for votes is n3, which has never seen the write.",
      ],
    ],
    withoutBug: [
      [
        "n3 ← n2@2 VoteReply no",
        "n2 refuses, because its own log is newer: every majority contains a node that has the write, so n3 cannot win.",
      ],
      [
        'c2 #1 ⇨ "1"',
        "n2 wins the next election and copies its log to n3, and a client reads x = 1: nothing was lost.",
      ],
    ],
    withBug:
      "n2 votes for n3 without comparing their logs, and a checker stops the run: the new leader lacks committed entries, and would erase the write.",
  },
  {
    name: "split-brain",
    title: "Split brain that is none",
    question: "Can two nodes lead?",
    bug: "a leader answers a write as soon as it is in its own log (Raft §5.3).",
    property: "durability",
    steps: [
      [
        "link n1 → n3 cut",
        "n1 leads five nodes and completes a write, and then the network splits into n1, n2 and n3, n4, n5.",
      ],
      [
        "n3@2 ⇨ leader",
        "The larger side elects n3 for term 2, while n1 hears nothing of it and still leads term 1: there are two leaders.",
      ],
      ["c2 #1 ⇨ OK", "A write to n3 succeeds, because three of five nodes are a majority."],
    ],
    withoutBug: [
      [
        "n1 ← n2@1 AppendReply matched 4",
        "A write to n1 reaches only n2, so the entry is not committed (it stays pale in their logs), and the client waits.",
      ],
      [
        "c1 #2 ⇨ OK",
        "After the repair, n1 learns of term 2 and steps down, its entry is replaced, and the client repeats its write at n3.",
      ],
    ],
    withBug:
      "n1 answers OK to a write that only two of five nodes can store, and a checker stops the run: the log of n3 would replace it.",
  },
  {
    name: "figure-8",
    title: "Figure 8",
    question: "Is a majority enough?",
    bug: "a leader commits an entry of an earlier term by counting its copies (LogCabin#44).",
    property: "commit_justified",
    steps: [
      [
        "n1@4 ⇨ leader",
        "n1 wins term 4 with logs that disagree at index 2: n1 and n2 have an entry of term 2 there, and n5, which is down, has one of term 3.",
      ],
      [
        "n3@4 → n1 AppendReply matched 2",
        "n1 copies its old entry of term 2 to n3, so that three of five nodes have it: is it committed now?",
      ],
    ],
    withoutBug: [
      [
        "n1 crashed",
        "No: a leader counts copies only for entries of its own term, and n1 crashes before a majority has one.",
      ],
      [
        "n5@5 ⇨ leader",
        "n5 comes back and gets the votes of n3 and n4, because its last entry has a higher term than theirs.",
      ],
      [
        "n1@5 commit 3",
        "n5 replaces index 2 in every log, which does no harm, because no node had treated the old entry as committed.",
      ],
    ],
    withBug:
      "n1 counts three copies and commits, and a checker stops the run: n5 could still win an election and replace that entry.",
  },
  {
    name: "stale-read",
    title: "A stale read (etcd 0.4)",
    question: "Can a leader trust its data?",
    bug: "a leader answers reads without asking whether it still leads (Jepsen, 2014).",
    property: "linearizability",
    steps: [
      ["c1 #0 ⇨ OK", "n1 leads, and a client sets x to “old”."],
      ["n2@2 ⇨ leader", "n1 is cut off, and does not learn that the other two elect n2."],
      ["c1 #1 ⇨ OK", "The client sets x to “new” at n2 and gets OK, so every later read must return “new”."],
      ["c2 #2 asks", "Another client asks n1 for x, where it is still “old”."],
    ],
    withoutBug: [
      [
        "n1@2 ⇨ follower",
        "n1 waits for a majority to confirm that it still leads, and after the repair it learns that it does not.",
      ],
      ['c2 #2 ⇨ "new"', "The client turns to n2 and reads “new”: the answer is late, but right."],
    ],
    withBug:
      "n1 answers “old” at once, and a checker stops the run: n1 has not heard from a majority since the read began, so it cannot know that it still leads.",
  },
  {
    name: "membership",
    title: "The membership bug of 2015",
    question: "Is one node at a time safe?",
    bug: "a new leader changes the members before its first commit (Ongaro, 2015).",
    property: "membership_safety",
    steps: [
      ["n5@1 commit 2", "n1 leads the four voters n1 to n4, and copies its log to a new node, n5."],
      [
        "n1 ← n5@1 AppendReply matched 3",
        "n1 makes n5 a voter, but only n5 gets that entry: for these two, any three of five nodes are now a majority.",
      ],
      [
        "n2 ← n3@2 AppendReply matched 3",
        "The others elect n2, whose first entry reaches only n3, and an operator is about to ask n2 to remove n1.",
      ],
    ],
    withoutBug: [
      [
        "n2 told to change",
        "n2 refuses until it has committed an entry of its own term, because only that rules out an unfinished change of an earlier leader.",
      ],
      [
        "n2@3 commit 4",
        "After a restart, n1 wins with the votes of n4 and n5 and replaces the entry of n2, which was never committed: nothing is lost.",
      ],
    ],
    withBug:
      "n2 accepts, and a checker stops the run: n2, n3 are a majority of three, and n1, n4, n5 are one of five, so each group could decide without the other.",
  },
  {
    name: "forgotten-vote",
    title: "A vote forgotten in a crash",
    question: "Why write a vote to disk?",
    bug: "a node forgets its vote when it restarts (NATS#7038).",
    property: "monotonicity",
    steps: [
      ["n1@1 ⇨ leader", "n1 cannot reach n3, but its own vote and that of n2 make it leader of term 1."],
      ["(down)", "n2 crashes, and loses everything that is not on its disk."],
    ],
    withoutBug: [
      ["voted n1", "n2 restarts, and reads from its disk that it has voted for n1 in term 1."],
      [
        "n3 ← n2@1 VoteReply no",
        "n3 asks for a vote in the same term, and n2 refuses: one vote per node means at most one leader per term.",
      ],
    ],
    withBug:
      "n2 restarts in term 1 without its vote, and a checker stops the run: n2 could now vote for n3, which would give the term a second leader.",
  },
];
