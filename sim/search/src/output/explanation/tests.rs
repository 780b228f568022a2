//! Tests that explanations show the steps which matter for each kind of violation.

use super::causal_past::CausalPast;
use super::steps::{Effect, Fate};
use super::*;
use crate::built_in::run_recorded;
use crate::scenarios::{bundled, parse};
use crate::simulator::Simulator;
use seaworthy_core::types::{EntryId, LogIndex, Term};
use seaworthy_engine::base::execution::work_counter::work_of;
use seaworthy_engine::base::history::{Completion, HistoryEvent};
use seaworthy_engine::base::property::{Quoted, Subjects};
use seaworthy_engine::engine::report::{FoundViolation, MessageCounts};
use seaworthy_engine::engine::trace::{Detail, TraceLine};
use seaworthy_test_support::test_size::plain_or_gate;

/// A bundled scenario's run. It goes on past the rules of reads, so that a client receives the wrong answer.
fn recorded(path: &str) -> (RunReport, Recording) {
    let entry = bundled().iter().find(|entry| entry.path == path).expect("it is bundled");
    let scenario = parse(path, entry.text).expect("it is valid");
    match scenario.expects_violation_of(Property::Linearizability) {
        true => Simulator::default().harms_only().run_recorded(&scenario, 0),
        false => run_recorded(&scenario, 0),
    }
}

/// The verdict and the explanation of a bundled scenario's run, as they are printed.
fn explained(path: &str) -> String {
    let (report, recording) = recorded(path);
    let (word, rest) = seaworthy_engine::engine::report::headline(&report);
    let text = explain(&report, &recording).join("\n");
    let events = causal_depth(&report, &recording);
    format!("{word} {rest}\n{text}\n({events} events, {} lines of trace)", recording.trace.len())
}

/// There are two votes, one of which is of the previous term.
#[test]
fn a_vote_that_should_not_count_is_explained_by_the_votes() {
    insta::assert_snapshot!(explained("injected/stale-vote-counted.json"));
}

#[test]
fn figure_8_is_explained_by_the_entry_of_term_2() {
    insta::assert_snapshot!(explained("injected/figure-8-commits.json"));
}

#[test]
fn an_answer_that_is_not_linearizable_is_explained_by_the_clients() {
    let text = explained("injected/any-round-confirms.json");
    for line in ["c10 #1 asks SET a new", "c10 #1 ⇨ OK", "c11 #2 asks GET a", "c11 #2 ⇨ \"old\""] {
        assert!(text.contains(line), "{line} is missing\n{text}");
    }
}

#[test]
fn an_unconfirmed_read_is_explained_by_its_arrival_and_the_late_reply() {
    let path = "injected/any-round-confirms.json";
    let entry = bundled().iter().find(|entry| entry.path == path).expect("it is bundled");
    let (report, recording) = run_recorded(&parse(path, entry.text).expect("it is valid"), 0);
    let facts = Explanation::new(&report, &recording).steps.into_iter().filter(|step| step.is_fact);
    let facts = Vec::from_iter(facts.map(|step| step.text)).join("\n");
    for part in ["n1 ← c11 #2 read", "round 1 (sent 2s ago) ⇨ answers c11 #2"] {
        assert!(facts.contains(part), "{part} is missing\n{facts}");
    }
}

#[test]
fn a_second_vote_is_explained_by_both_votes() {
    insta::assert_snapshot!(explained("injected/votes-twice.json"));
}

#[test]
fn a_stale_read_names_the_node_its_partition_and_the_leader() {
    insta::assert_snapshot!(explained("injected/stale-read.json"));
}

#[test]
fn a_stuck_follower_is_explained_by_the_messages_that_repeat() {
    insta::assert_snapshot!(explained("injected/snapshots-mixed.json"));
}

#[test]
fn a_late_answer_is_explained_by_the_requests_of_its_operation() {
    let text = r#"{"name": "late", "claim": "It holds.", "duration": "3s", "workload": {},
        "expect": [{"that": {"answered_within": "20ms"}}]}"#;
    let (report, recording) = run_recorded(&parse("late.json", text).expect("it is valid"), 0);
    let operation = subjects_of(&report, &recording).operations[0].0;
    let text = explain(&report, &recording).join("\n");
    assert!(
        text.contains(&format!("#{operation} asks")) && text.contains(&format!("#{operation} (NotLeader")),
        "{text}"
    );
}

#[test]
fn a_deposed_leader_is_explained_by_the_heartbeats_that_a_follower_missed() {
    let mut scenario = crate::built_in::generate("message-orders", 516);
    scenario.injected = vec!["heartbeats_end_at_snapshot".into()];
    let (report, recording) = run_recorded(&scenario, 516);
    insta::assert_snapshot!(explain(&report, &recording).join("\n"));
}

#[test]
fn every_injected_bug_has_a_short_explanation_in_the_notation() {
    for entry in
        bundled().iter().filter(|entry| entry.path.starts_with("injected/")).step_by(plain_or_gate(3, 1))
    {
        let (report, recording) = recorded(entry.path);
        let explanation = Explanation::new(&report, &recording);
        let steps = &explanation.steps;
        let text = explanation.text_lines().join("\n");
        assert!(
            (1..=STEP_LINES_MAX).contains(&steps.iter().flat_map(ShownStep::text_lines).count()),
            "{text}"
        );
        assert!(steps.is_sorted_by_key(|step| (step.at, step.line)), "{text}");
        assert!(!text.contains("{\"") || report.missed.is_some(), "{text}");
        let no_step_is_wrong = [
            Property::Liveness,
            Property::Availability,
            Property::NODE_AVAILABILITY,
            Property::CATCH_UP,
            Property::ELECTION_PROGRESS,
        ];
        if report.violated().is_some_and(|property| !no_step_is_wrong.contains(&property)) {
            assert!(steps.last().unwrap().is_fact, "{text}");
        }
    }
}

/// With all kinds of faults: each message is linked to a step that sent it, and the writes give the logs of the nodes.
#[test]
fn steps_agree_with_the_run() {
    for seed in 0..8 {
        let (report, recording) = run_recorded(&crate::built_in::generate("swarm", seed), seed);
        let run = Steps::new(&recording, Time::ZERO + report.virtual_time);
        for step in &run.steps {
            assert!(step.after.is_none_or(|view| step.is_at(view.node)), "seed {seed}: {}", step.text);
            let Some(message) = step.received() else { continue };
            let sender = &run.steps[step.cause.unwrap_or_else(|| panic!("seed {seed}: {}", step.text))];
            assert!(
                sender.is_at(message.from) && sender.sends(|sent| *sent == message),
                "seed {seed}: {}",
                step.text
            );
        }
        for node in run.nodes.values() {
            assert!(node.view.is_none_or(|view| view.last == node.log.last()), "seed {seed}: {}", node.log);
        }
    }
}

/// Only the messages that have waited for the disk leave in a later step.
#[test]
fn a_step_has_the_same_number_in_the_trace() {
    for seed in 0..4 {
        let (report, recording) = run_recorded(&crate::built_in::generate("swarm", seed), seed);
        let run = Steps::new(&recording, Time::ZERO + report.virtual_time);
        assert!(recording.trace.is_sorted_by_key(|line| line.step), "seed {seed}");
        let mut previous = 0;
        for step in run.steps.iter().filter(|step| step.after.is_some()) {
            let input = step.lines.first().map(|line| &recording.trace[*line]);
            assert!(input.is_none_or(|input| input.step == step.number), "{}: {input:?}", step.number);
            assert!(std::mem::replace(&mut previous, step.number) < step.number, "{input:?}");
        }
    }
}

#[test]
fn without_states_and_writes_the_answering_step_and_the_messages_are_shown() {
    let (report, mut recording) = recorded("injected/stale-read.json");
    recording.details.retain(|placed| !matches!(placed.detail, Detail::State(_) | Detail::Wrote(..)));
    let Explanation { steps, .. } = Explanation::new(&report, &recording);
    assert!(steps.iter().any(|step| step.is_fact && step.text.contains("read ⇨ answers")), "{steps:#?}");
    assert!(steps.iter().any(|step| step.text.contains("AppendReply")), "{steps:#?}");
}

#[test]
fn a_line_of_text_at_a_node_is_shown_with_its_step() {
    let (report, mut recording) = recorded("injected/stale-vote-counted.json");
    let last = recording.trace.last().unwrap().clone();
    recording.trace.push(TraceLine { text: "n1 has 2 votes".into(), record: None, event: None, ..last });
    let step = Explanation::new(&report, &recording).steps.pop().unwrap();
    assert!(
        step.text.starts_with("n1 ← n2@1 VoteReply") && step.text.ends_with("; n1 has 2 votes"),
        "{step:?}"
    );
}

#[test]
fn events_without_a_message_to_a_node_are_not_in_its_causal_past() {
    let calm = seaworthy_engine::scenarios::Scenario::named("calm", "Nothing happens.");
    let (report, recording) = run_recorded(&calm, 1);
    let all = CausalPast::of(None, &[], &recording);
    assert!(all.inside.iter().all(|inside| *inside), "without a violation, every line is included");
    let first = recording.trace.iter().position(|line| line.is_role_change()).unwrap();
    let line = &recording.trace[first];
    let detail = String::new();
    let property = Property::VoteOnce;
    let at = line.at;
    let step = line.step;
    let mut found = FoundViolation { property, at, step, node: line.node, detail, evidence: Box::default() };
    found.restore_evidence(None);
    let mut beginning = recording.clone();
    beginning.trace.truncate(first + 1);
    let past = CausalPast::of(Some(&found), line.node.as_slice(), &beginning);
    let others = |number: &usize| recording.trace[*number].node != line.node;
    assert!(
        (0..=first).filter(others).all(|number| !past.inside[number]),
        "no other node has sent anything yet"
    );
    assert!(report.violation.is_none());
}

#[test]
fn every_property_has_a_definition_with_a_source() {
    assert_eq!(
        statement(Property::ElectionSafety),
        "At most one leader is ever elected in a term (Raft §5.2)."
    );
    assert!(statement(Property::MembershipSafety).ends_with("(thesis §4; Ongaro, raft-dev, 2015)."));
}

#[test]
fn subjects_are_read_from_the_notation() {
    let text = "n1@3 ran request 4 of session 2 at 17@2, but n12 at index 5, not an3 or 0@0; see operation 9 \
        with \"a=5#7\", 'b?#8', \"word\" and \"n1\"";
    let expected = Subjects {
        nodes: vec![NodeId::new(12), NodeId::new(1)],
        terms: vec![(NodeId::new(1), Term(3))],
        entries: vec![EntryId::new(2, 17)],
        indexes: vec![LogIndex(17), LogIndex(5)],
        request: Some((2, 4)),
        operations: vec![OperationId(9)],
        values: vec!["a=5#7".into(), "b?#8".into()],
    };
    assert_eq!(Subjects::of(&[&NodeId::new(12), &Quoted(text)]), expected);
}

#[test]
fn a_damaged_file_is_named_with_its_damage() {
    let text = r#"{"name": "damage", "claim": "It holds.", "duration": "2s", "workload": {},
        "injected": ["cuts_at_first_damage"], "timeline": [{"at": "1s", "do": {"corrupt_disk": 2}}]}"#;
    let scenario = parse("damage.json", text).expect("it is valid");
    let mut runs = (0..20).map(|seed| run_recorded(&scenario, seed));
    let (report, recording) = runs.find(|(report, _)| report.violation.is_some()).expect("the bug shows");
    let notes = Explanation::new(&report, &recording).notes.join("\n");
    assert!(notes.contains("\nAt 1.000000s, n2 disk data damaged: "), "{notes}");
    let kinds = [".segment flipped.", ".segment zeroed.", ".segment cut from ", ".segment deleted."];
    assert!(kinds.iter().any(|kind| notes.contains(kind)), "{notes}");
}

#[test]
fn a_failed_write_that_took_effect_is_named() {
    let (report, mut recording) = recorded("injected/any-round-confirms.json");
    let failed_writes = |recording: &Recording| {
        let notes = Explanation::new(&report, recording).notes;
        Vec::from_iter(notes.into_iter().filter(|note| note.contains("failed"))).join("\n")
    };
    assert_eq!(failed_writes(&recording), "");
    for event in &mut recording.history {
        if let HistoryEvent::Completed { operation: OperationId(0), completion, .. } = event {
            *completion = Completion::Failed;
        }
    }
    let write = "The write #0 of c10, SET a old, was reported as failed at 0.530000s, but took effect";
    assert_eq!(failed_writes(&recording), format!("{write}: n1 ran it at 0.528000s."));
    recording.details.retain(|placed| !matches!(placed.detail, Detail::AppliedRequest(..)));
    assert_eq!(failed_writes(&recording), format!("{write}: #2 read its value."));
}

/// Half of the messages on one link are in transit at a time, and those of one node wait for a disk that hangs.
#[test]
fn the_work_of_explaining_and_drawing_a_run_grows_linearly() {
    let work_per_line = |milliseconds: u64| {
        let text = format!(
            r#"{{"name": "crowded", "claim": "It holds.", "duration": "{milliseconds}ms",
            "cluster": {{"nodes": 5, "heartbeat_interval": "1ms", "max_inflight_messages": 100000}},
            "network": {{"latency": "500us", "client_latency": "500us",
                "links": [{{"from": 2, "to": 1, "latency": "{}ms"}}]}},
            "workload": {{"clients": 2, "think_time": "0s", "misdirected": 0, "commands": {{"SET": 1}}}},
            "liveness": {{"check": false}},
            "timeline": [{{"at": "0s", "do": {{"campaign": 1}}}},
                {{"at": "50ms", "do": {{"slow_disk": {{"node": 3, "sync": "1h"}}}}}}],
            "expect": [{{"that": {{"term_at_least": 99}}}}]}}"#,
            milliseconds / 2
        );
        let scenario = parse("crowded.json", &text).expect("it is valid");
        let (report, recording) = run_recorded(&scenario, 0);
        let end = Time::ZERO + report.virtual_time;
        let is_held = |effect: &&Effect| matches!(effect, Effect::Sent { fate: Fate::Held, .. });
        let steps = Steps::new(&recording, end).steps;
        let held = steps.iter().flat_map(|step| &step.effects).filter(is_held).count() as u64;
        let MessageCounts { sent, delivered, .. } = report.messages;
        assert!(milliseconds / 10 < held && milliseconds / 4 < sent - delivered, "{held}, {report:?}");
        let work = work_of(|| {
            causal_depth(&report, &recording);
            crate::output::viewer::data(&scenario, &report, &recording);
        });
        work / recording.trace.len() as u64
    };
    let short = work_per_line(250);
    let long = work_per_line(2000);
    assert!((1..=short + 1).contains(&long) && long < 20, "{short} and {long}");
}
