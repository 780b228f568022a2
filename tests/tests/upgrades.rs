//! A system in Rust with two versions: the default sweep finds each mistake of its new version, and none in a compatible one.

use seaworthy_sim::prelude::*;
use seaworthy_test_support::test_size::{plain_or_gate, short_or_full};
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

const PRIMARY: NodeId = NodeId::new(1);

/// The new version puts this before each command in its log. It sends such a record only to a node that knows it.
const HEADER: &str = "2:";

#[derive(Clone, Debug)]
enum Message {
    Append { first: usize, records: Vec<String> },
    Stored { from: NodeId, length: usize, knows_header: bool },
}

/// A primary that answers a command when all backups have stored it.
struct Node {
    id: NodeId,
    is_new: bool,
    bug: Option<&'static str>,
    log: Vec<kv::Command>,
    applied: usize,
    store: Store,
    /// For each backup, the length of its log and whether it knows the header.
    backups: BTreeMap<NodeId, (usize, bool)>,
    waiting: BTreeMap<usize, Token>,
    deadline: Instant,
}

impl Replica for Node {
    const SYSTEM: &'static str = "two versions";
    const CAPABILITIES: Capabilities = Capabilities { shows: Shows::Answers, ..Capabilities::BASIC };
    const BUGS: &'static [&'static str] = &["stored_format", "message", "meaning", "in_both_versions"];

    type Application = Store;
    type Message = Message;
    type Write = String;
    type DurableState = Vec<String>;

    fn design() -> Design {
        Design::new().upgrades().cluster_sizes([3])
    }

    fn guarantees() -> Guarantees<Self> {
        Guarantees::linearizability().requests(Requests::AtMostOnce)
    }

    fn boot(boot: &Boot<'_>, now: Instant, disk: &Vec<String>, _: &mut Effects<Self>) -> Self {
        let id = boot.config.id;
        let is_new = !boot.is_old_version();
        let bug = Self::BUGS
            .iter()
            .copied()
            .find(|bug| boot.has_bug(bug) && (is_new || *bug == "in_both_versions"));
        let backups =
            boot.founders.nodes().filter(|node| *node != PRIMARY).map(|node| (node, (0, false))).collect();
        let (log, store, waiting) = Default::default();
        let deadline = if id == PRIMARY { now } else { Instant::NEVER };
        let mut node = Self { id, is_new, bug, log, applied: 0, store, backups, waiting, deadline };
        for record in disk {
            assert!(bug != Some("stored_format") || !record.starts_with("HDEL"), "a record without a header");
            node.log.push(node.decode(record));
        }
        node
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request {
                token, request: Request { operation: Operation::Command(command), .. }, ..
            } if self.id == PRIMARY => {
                self.waiting.insert(self.log.len(), token);
                self.append(command, effects);
                self.send_records(Some(self.log.len() - 1), effects);
            }
            Input::Request { token, .. } => {
                effects.reply(token, Err(Refusal::NotLeader { leader: Some(PRIMARY) }))
            }
            Input::Timeout => {
                self.deadline = now + Duration::from_millis(50);
                self.send_records(None, effects);
            }
            Input::Message(Message::Append { first, records }) => {
                for record in records.iter().skip(self.log.len().checked_sub(first).unwrap_or(usize::MAX)) {
                    self.append(self.decode(record), effects);
                }
                let from = self.id;
                let length = self.log.len();
                let knows_header = self.is_new;
                effects.send(PRIMARY, Message::Stored { from, length, knows_header });
            }
            Input::Message(Message::Stored { from, length, knows_header }) => {
                let backup = self.backups.entry(from).or_default();
                *backup = (length.max(backup.0), knows_header || backup.1);
                self.apply(effects);
            }
            _ => {}
        }
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn persist(disk: &mut Vec<String>, record: String) {
        disk.push(record);
    }
}

impl Node {
    fn decode(&self, record: &str) -> kv::Command {
        let text = match (record.strip_prefix(HEADER), self.bug) {
            (_, Some("in_both_versions")) => record.trim_start_matches(HEADER).replacen("APPEND", "SET", 1),
            (Some(text), _) if self.is_new => text.to_owned(),
            (None, Some("meaning")) => record.replacen("APPEND", "SET", 1),
            _ => record.to_owned(),
        };
        kv::Command::parse(&text).expect("a record is a command")
    }

    fn append(&mut self, command: kv::Command, effects: &mut Effects<Self>) {
        effects.write(format!("{}{command}", if self.is_new { HEADER } else { "" }));
        self.log.push(command);
    }

    /// Sends the records from `first` on, or else those that each backup lacks.
    fn send_records(&self, first: Option<usize>, effects: &mut Effects<Self>) {
        for (backup, (length, knows_header)) in &self.backups {
            let has_header = self.is_new && *knows_header || self.bug == Some("message") && first.is_none();
            let first = first.unwrap_or(*length).min(self.log.len());
            let record = |command| format!("{}{command}", if has_header { HEADER } else { "" });
            let message =
                Message::Append { first, records: self.log[first..].iter().take(64).map(record).collect() };
            effects.send(*backup, message);
        }
    }

    fn apply(&mut self, effects: &mut Effects<Self>) {
        while self.applied < self.log.len() && self.backups.values().all(|(length, _)| self.applied < *length)
        {
            let answer = self.store.apply(&self.log[self.applied]);
            if let Some(token) = self.waiting.remove(&self.applied) {
                effects.reply(token, Ok(Outcome::Answer(answer)));
            }
            self.applied += 1;
        }
    }
}

/// The report of the first failure of a sweep, in one line.
fn report_of(sweep: Sweep<Node>) -> String {
    let panic = catch_unwind(AssertUnwindSafe(|| sweep.assert_holds())).expect_err("the sweep fails");
    let report = panic.downcast_ref::<String>().expect("the report is text");
    Vec::from_iter(report.split_whitespace()).join(" ")
}

#[test]
fn a_compatible_version_passes() {
    Sweep::<Node>::random().seeds(0..short_or_full(1, 10)).assert_holds();
}

#[test]
fn each_mistake_of_the_new_version_is_found_and_needs_both_versions() {
    let mistakes = [
        ("stored_format", "starting as the new version, from a disk that the old version had used"),
        ("message", "failed as the old version, on a message that n1 had sent as the new version"),
        ("meaning", "VIOLATION linearizability"),
    ];
    for (bug, finding) in mistakes.into_iter().take(plain_or_gate(1, mistakes.len())) {
        let report = report_of(Sweep::random().inject(bug));
        assert!(report.contains(finding), "{report}");
        assert_eq!(
            report
                .matches("version alone and the same restarts, this seed and 19 others do not fail")
                .count(),
            2,
            "{report}"
        );
    }
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_bug_of_both_versions_is_reported_as_such() {
    let report = report_of(Sweep::generator("upgrades").seeds(0..200).inject("in_both_versions"));
    let alone = ["also violates linearizability", "the old version fails on its own"]
        .map(|it| report.matches(it).count());
    assert_eq!(alone.iter().sum::<usize>(), 2, "{report}");
}
