//! Rules, expectations and searches see the kinds of messages that traces print.

use crate::prelude::*;
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::engine::trace::Record;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::generators::{LATE_MESSAGES, late_messages};
use seaworthy_search::scenarios::warnings_about;
use seaworthy_search::shrink::{Options, shrink};
use seaworthy_search::simulator::{RunRequest, Simulator};
use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::time::Duration;

/// Node 1 sends node 2 a message of each kind, again and again.
struct Sender {
    is_first: bool,
    round: u64,
    next: Instant,
    needs_each_append: bool,
}

#[derive(Clone, Debug)]
struct Message {
    round: u64,
    body: Body,
}

#[derive(Clone, Debug)]
enum Body {
    Vote,
    Append,
    InstallSnapshotChunkRequestFirst,
    InstallSnapshotChunkRequestLast,
}

impl Replica for Sender {
    const SYSTEM: &'static str = "sender";
    const BUGS: &'static [&'static str] = &["needs_each_append"];

    type Application = NoClients;
    type Message = Message;
    type Write = ();
    type DurableState = ();

    fn boot(boot: &Boot<'_>, now: Instant, _: &(), effects: &mut Effects<Self>) -> Self {
        effects.fact("a node has started", true);
        let (is_first, needs_each_append) = (boot.config.id.get() == 1, boot.has_bug("needs_each_append"));
        Self { is_first, round: 0, next: now, needs_each_append }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        use Body::*;
        match input {
            Input::Timeout => {
                self.next = now + Duration::from_millis(100);
                let bodies =
                    [Vote, Append, InstallSnapshotChunkRequestFirst, InstallSnapshotChunkRequestLast];
                for body in bodies.into_iter().filter(|_| self.is_first) {
                    effects.send(NodeId::new(2), Message { round: self.round, body });
                }
                self.round += u64::from(self.is_first);
            }
            Input::Message(Message { round, body: Append }) => {
                // The first ones may be lost, so that a failure needs the loss of a certain later one.
                assert!(
                    !self.needs_each_append || self.round < 2 || round == self.round,
                    "an append is missing"
                );
                self.round = round + 1;
            }
            _ => {}
        }
    }

    fn deadline(&self) -> Instant {
        self.next
    }

    fn persist(_: &mut (), _: ()) {}
}

struct Run {
    simulator: Simulator,
    scenario: Scenario,
    report: RunReport,
    warnings: String,
}

fn run(fields: &str) -> Run {
    let simulator = System::<Sender>::new().simulator();
    let text = format!(
        r#"{{ "name": "a", "claim": "It holds.", "duration": "1s", "cluster": {{ "nodes": 2 }},
            "liveness": {{ "check": false }}, {fields} }}"#
    );
    let (scenario, file) = simulator.system().parse("a.json", &text).unwrap();
    let report = simulator.run(&scenario, 0);
    let warnings = warnings_about(&report.reached.unused, &scenario, &file);
    Run {
        simulator: simulator.0,
        scenario,
        report,
        warnings: warnings.map(|all| all.to_string()).unwrap_or_default(),
    }
}

fn dropping(kind: &str) -> Run {
    run(&format!(r#""rules": [{{ "kind": {{ "other": "{kind}" }}, "verdict": "drop" }}]"#))
}

impl Run {
    /// The kinds in the trace's lines of lost messages.
    fn lost(&self) -> Vec<String> {
        let (report, recording) = self.simulator.run_recorded(&self.scenario, 0);
        assert_eq!(report.fingerprint, self.report.fingerprint);
        let lost = recording.trace.iter().filter(|line| matches!(line.record, Some(Record::Lost { .. })));
        let kinds = BTreeSet::from_iter(lost.map(|line| line.text.split(' ').nth(3).unwrap().to_owned()));
        Vec::from_iter(kinds)
    }
}

#[test]
fn a_rule_for_the_kind_in_the_trace_matches_only_those_messages() {
    for kind in ["Message(Append)", "Message(Vote)", "Message(InstallSnapshotChunkRequestLast)"] {
        let run = dropping(kind);
        assert_eq!((run.lost(), run.warnings.as_str()), (vec![kind.to_owned()], ""));
        assert!(run.scenario.to_json().contains(kind));
    }
}

#[test]
fn a_rule_for_a_wrapper_matches_all_that_it_wraps() {
    let (named, all) = (dropping("Message"), run(r#""rules": [{ "verdict": "drop" }]"#));
    assert_eq!((named.lost().len(), named.warnings.as_str()), (4, ""));
    assert_eq!(named.report.fingerprint, all.report.fingerprint);
}

#[test]
fn a_kind_that_is_never_sent_gets_a_warning_with_the_right_ones() {
    for (kind, help) in [
        (
            "Message(Nonsense)",
            "no `Message(Nonsense)` was sent; the run has sent `Message(Vote)`, `Message(Append)`,",
        ),
        ("Message(Apend)", "did you mean `Message(Append)`?"),
        ("Append", "no `Append` was sent; write `Message(Append)`, as the trace does"),
    ] {
        let run = dropping(kind);
        assert!(run.lost().is_empty(), "{kind}");
        assert!(run.warnings.contains("W0002") && run.warnings.contains(help), "{}", run.warnings);
    }
}

#[test]
fn a_rule_for_an_inner_kind_must_come_before_that_for_its_wrapper() {
    let rule = |kind, verdict| format!(r#"{{ "kind": {{ "other": "{kind}" }}, "verdict": "{verdict}" }}"#);
    let (inner, outer) = (rule("Message(Append)", "deliver"), rule("Message", "drop"));
    let run = run(&format!(r#""rules": [{inner}, {outer}]"#));
    assert_eq!(run.lost().len(), 3);
    let text = format!(r#"{{ "name": "a", "claim": "It holds.", "rules": [{outer}, {inner}] }}"#);
    let error = run.simulator.system().parse("a.json", &text).unwrap_err().to_string();
    assert!(error.contains("this rule never applies"), "{error}");
}

#[test]
fn an_expectation_names_a_kind_as_a_rule_does() {
    let rules = r#""rules": [{ "kind": { "other": "Message(Vote)" }, "verdict": "drop" }]"#;
    for (kind, missed) in [
        ("Message", None),
        ("Message(Append)", None),
        ("Message(Vote)", Some("one was sent, but none arrived")),
        ("Append", Some("none was sent; write `Message(Append)`")),
    ] {
        let report = run(&format!(r#"{rules}, "expect": {{ "delivered": {{ "other": "{kind}" }} }}"#)).report;
        assert_eq!(report.verdict == Verdict::Ok, missed.is_none(), "{kind}");
        assert!(
            report.missed.map(|it| it.text).unwrap_or_default().contains(missed.unwrap_or_default()),
            "{kind}"
        );
    }
}

#[test]
fn the_fuzzer_gets_the_inner_kinds_and_a_recording_has_that_of_the_system() {
    fn kinds(records: impl Iterator<Item = Record>) -> BTreeSet<String> {
        let kind = |record| match record {
            Record::Sent { message, .. } | Record::Delivered { message } => Some(message.kind.to_string()),
            _ => None,
        };
        records.filter_map(kind).collect()
    }
    for run in [run(r#""rules": []"#), dropping("Message(Vote)")] {
        let (report, recording) =
            run.simulator.execute(RunRequest::new(&run.scenario, 0).with_records(10_000, None));
        assert_eq!(report.fingerprint, run.report.fingerprint);
        let seen = kinds(recording.records.iter().map(|(_, record)| *record));
        assert!(seen.contains("Message(Append)") && !seen.contains("Message"), "{seen:?}");
        let trace = run.simulator.run_recorded(&run.scenario, 0).1.trace;
        assert_eq!(Vec::from_iter(kinds(trace.iter().filter_map(|line| line.record))), ["Message"]);
    }
}

#[test]
fn late_messages_learns_the_kinds_inside_an_envelope() {
    let simulator = System::<Sender>::new().simulator();
    let rules = (0..40).flat_map(|seed| LATE_MESSAGES.scenario(seed, simulator.system()).rules);
    let kinds = BTreeSet::from_iter(rules.filter_map(|rule| Some(rule.kind?.to_string())));
    assert!(kinds.contains("Message(Vote)") && kinds.contains("Message(Append)"), "{kinds:?}");
    assert!(!late_messages::may_miss_kinds(simulator.system()));
}

#[test]
fn shrinking_writes_the_rule_for_a_lost_message_with_its_inner_kind() {
    let Run { simulator, scenario, .. } =
        run(r#""injected": ["needs_each_append"], "network": { "loss": 0.2 }"#);
    let seed = (0..20).find(|seed| simulator.run(&scenario, *seed).verdict == Verdict::Violation).unwrap();
    let jobs = NonZeroUsize::MIN;
    let options =
        Options { simulator: &simulator, jobs, candidates: 2_000, stop: &|| false, progress: &|_| {} };
    let shrunk = shrink(&scenario, seed, &options).unwrap().scenario;
    let kinds = Vec::from_iter(shrunk.rules.iter().filter_map(|rule| Some(rule.kind?.to_string())));
    assert_eq!(kinds, ["Message(Append)"], "{shrunk}");
}
