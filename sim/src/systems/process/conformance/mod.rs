//! The conformance test: sends a process the examples of the specification, and names what is missing.
//!
//! Rafts differ in their messages and their timing. So outputs are not compared with those of the specification: each
//! check demands only what every Raft does. Messages are those that the process itself has sent.

mod cluster;
mod short_runs;

use super::ProcessSystem;
use super::hello::ProcessFeature;
use super::output::Record;
use super::shared_fields::{Data, Number};
use crate::base::serialized_name::serialized_name;
use crate::interface::replica::MessageKind;
use cluster::Cluster;
use seaworthy_core::role::Role;
use seaworthy_core::types::{Bytes, EntryId};
use serde_json::json;

/// The result of one check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CheckResult {
    /// The process does what the specification says.
    Passed,
    /// It can be tested, but some bugs stay hidden; with the reason.
    Warning(String),
    /// It cannot be tested yet; with what is wrong.
    Failed(String),
    /// The check was not made; with the reason.
    Skipped(String),
}

struct Check {
    name: &'static str,
    /// The check that must have passed.
    after: Option<&'static str>,
    feature: Option<ProcessFeature>,
    run: fn(&mut Cluster) -> Result<(), String>,
}

const BATCH_SIZE: &str = "max_batch_entries";

const CHECKS: &[Check] = &[
    Check { name: "start", after: None, feature: None, run: start },
    Check { name: "unknown fields", after: Some("start"), feature: None, run: unknown_fields },
    Check { name: "timeout", after: Some("start"), feature: None, run: timeout },
    Check { name: "campaign", after: Some("start"), feature: None, run: campaign },
    Check { name: "message", after: Some("timeout"), feature: None, run: elect },
    Check {
        name: "propose",
        after: Some("message"),
        feature: None,
        run: |cluster| commit(cluster).map(drop),
    },
    Check { name: BATCH_SIZE, after: Some("propose"), feature: None, run: batch_size },
    Check { name: "heartbeat", after: Some("message"), feature: None, run: heartbeat },
    of_feature("persisted", ProcessFeature::Persisted, |cluster| commit(cluster).map(drop)),
    of_feature("read", ProcessFeature::Reads, read),
    of_feature("snapshot", ProcessFeature::Snapshots, snapshot),
    of_feature("transfer", ProcessFeature::Transfers, transfer),
    of_feature("step_down", ProcessFeature::StepDown, step_down),
    of_feature("change_membership", ProcessFeature::MembershipChanges, change_membership),
];

const fn of_feature(
    name: &'static str,
    feature: ProcessFeature,
    run: fn(&mut Cluster) -> Result<(), String>,
) -> Check {
    Check { name, after: Some("propose"), feature: Some(feature), run }
}

/// Makes all checks, and returns their names and results. `hello` and `reset` were checked when the system started.
pub fn check(system: &ProcessSystem) -> Vec<(&'static str, CheckResult)> {
    let mut results = vec![("hello", CheckResult::Passed), ("reset", CheckResult::Passed)];
    let missing = |results: &[_], after: Option<&'static str>| {
        let failed = after.filter(|name| !results.contains(&(*name, CheckResult::Passed)))?;
        Some(CheckResult::Skipped(format!("`{failed}` must pass first")))
    };
    if let Some(promises) = &system.hello.promises {
        results.extend(short_runs::of_any_system(system, promises));
    }
    for check in CHECKS.iter().filter(|_| system.hello.promises.is_none()) {
        let result = match check.feature.filter(|feature| !system.hello.has(*feature)) {
            Some(feature) => CheckResult::Skipped(format!(
                "optional: the feature `{}` is not declared",
                serialized_name(&feature)
            )),
            None => missing(&results, check.after).unwrap_or_else(|| check.result(system)),
        };
        results.push((check.name, result));
    }
    let marks = || short_runs::marks_and_fault_points(system);
    results.push(("marks, fault points", missing(&results, Some("start")).unwrap_or_else(marks)));
    let determinism =
        || system.check_determinism().map_or_else(CheckResult::Failed, |()| CheckResult::Passed);
    results.push(("determinism", missing(&results, Some("start")).unwrap_or_else(determinism)));
    results
}

impl Check {
    fn result(&self, system: &ProcessSystem) -> CheckResult {
        let mut cluster = Cluster::new(system);
        let result = (self.run)(&mut cluster);
        let largest_batch = cluster.sent.iter().map(|message| message.entries).max().unwrap_or(0);
        match cluster.finish().and(result) {
            Err(mistake) => CheckResult::Failed(mistake),
            Ok(()) if self.name == BATCH_SIZE && 2 < largest_batch => CheckResult::Warning(format!(
                "a message has {largest_batch} entries, but the limit is 2: bugs that need small batches stay hidden"
            )),
            Ok(()) => CheckResult::Passed,
        }
    }
}

fn start(cluster: &mut Cluster) -> Result<(), String> {
    for node in [3, 2, 1] {
        cluster.send_example("start", json!({"node": node, "seed": 6 + node}))?;
        let state = cluster.state(node);
        cluster.expect(
            "a follower with the term 2 of its disk",
            (state.role, state.term) == (Role::Follower, Number(2)),
        )?;
        cluster.expect("a `deadline`, at which it starts an election", state.deadline.is_some())?;
    }
    Ok(())
}

fn unknown_fields(cluster: &mut Cluster) -> Result<(), String> {
    cluster.send_example("start", json!({"added_in_a_later_version": {"list": [1]}}))
}

fn asks_for_votes(cluster: &Cluster) -> bool {
    let is_request = |kind| matches!(kind, MessageKind::RequestVote | MessageKind::PreVote);
    cluster.sent.iter().any(|message| is_request(message.kind) && message.about == EntryId::new(2, 2))
}

fn timeout(cluster: &mut Cluster) -> Result<(), String> {
    start(cluster)?;
    let before = cluster.state(1).deadline;
    cluster.run_until(
        1,
        "that after a `timeout` n1 sends a RequestVote with `last_index` 2 and `last_term` 2",
        asks_for_votes,
    )?;
    cluster.expect("that a `timeout` moves the `deadline` on", cluster.state(1).deadline != before)
}

fn campaign(cluster: &mut Cluster) -> Result<(), String> {
    start(cluster)?;
    cluster.send_example("campaign", json!({}))?;
    cluster.run_until(3, "an end of the messages", |cluster| {
        asks_for_votes(cluster) || cluster.pending.is_empty()
    })?;
    cluster
        .expect("that n3 sends a RequestVote with `last_index` 2 and `last_term` 2", asks_for_votes(cluster))
}

fn elect(cluster: &mut Cluster) -> Result<(), String> {
    timeout(cluster)?;
    let has_vote = |cluster: &Cluster| {
        cluster.sent.iter().any(|sent| sent.kind == MessageKind::VoteReply && sent.granted)
    };
    cluster.run_until(
        1,
        "that n2 or n3 answers the RequestVote of n1 with a VoteReply that is `granted`",
        has_vote,
    )?;
    cluster.run_until(1, "that n1 becomes leader with these votes", |cluster| {
        cluster.state(1).role == Role::Leader
    })?;
    cluster.run_until(1, "that the nodes stop answering each other after an election", |cluster| {
        cluster.pending.is_empty()
    })
}

fn heartbeat(cluster: &mut Cluster) -> Result<(), String> {
    elect(cluster)?;
    let (sent, deadline) = (cluster.sent.len(), cluster.state(1).deadline);
    cluster.run_until(
        1,
        "that after a `timeout` the leader sends a message, and moves its `deadline` on",
        |cluster| sent < cluster.sent.len() && cluster.state(1).deadline != deadline,
    )
}

/// Proposes an entry to n1.
fn propose(cluster: &mut Cluster) -> Result<EntryId, String> {
    let before = cluster.outputs(1).len();
    cluster.send_example("propose", json!({}))?;
    let id = cluster.outputs(1)[before..]
        .iter()
        .find_map(|output| output.appends(&Data(Bytes::new(&[0x01, 0xa2]))));
    cluster.expect("an `append` record with this data in the `writes` of the leader", id.is_some())?;
    Ok(id.unwrap_or_default())
}

fn wait_for_commit(cluster: &mut Cluster, entry: EntryId) -> Result<(), String> {
    let is_done = |cluster: &Cluster| (1..=3).all(|node| entry.index.0 <= cluster.state(node).commit.0);
    cluster.run_until(1, &format!("that `commit` reaches {} on all nodes", entry.index), is_done)?;
    cluster.run_until(1, "that the nodes stop answering each other after a commit", |cluster| {
        cluster.pending.is_empty()
    })
}

/// Elects n1, and commits an entry on all nodes.
fn commit(cluster: &mut Cluster) -> Result<EntryId, String> {
    elect(cluster)?;
    let entry = propose(cluster)?;
    wait_for_commit(cluster, entry).map(|()| entry)
}

/// Lets the followers fall behind, so that the leader has more entries to send than fit into a message.
fn batch_size(cluster: &mut Cluster) -> Result<(), String> {
    let mut last = commit(cluster)?;
    for _ in 0..5 {
        last = propose(cluster)?;
    }
    cluster.pending.retain(|input| input["type"] != "message" || input["node"] != 3);
    wait_for_commit(cluster, last)
}

fn read(cluster: &mut Cluster) -> Result<(), String> {
    let entry = commit(cluster)?;
    cluster.send_example("read", json!({}))?;
    cluster.run_until(
        1,
        &format!("this `id` in `reads`, with an `index` of at least {}", entry.index),
        |cluster| {
            let mut reads = cluster.outputs(1).iter().flat_map(|output| &output.reads);
            reads.any(|read| *read.id.0 == [0x9f] && entry.index.0 <= read.index.0)
        },
    )
}

fn snapshot(cluster: &mut Cluster) -> Result<(), String> {
    let entry = commit(cluster)?;
    cluster.send_example("snapshot", json!({"index": entry.index.0, "term": entry.term.0}))?;
    cluster.run_until(1, "a `snapshot` record with this index and data", |cluster| {
        let mut records = cluster.outputs(1).iter().flat_map(|output| &output.writes);
        records.any(|record| matches!(record, Record::Snapshot { index, data, .. } if index.0 == entry.index.0 && *data.0 == [0x0b]))
    })
}

fn transfer(cluster: &mut Cluster) -> Result<(), String> {
    commit(cluster)?;
    cluster.send_example("transfer", json!({}))?;
    cluster.run_until(1, "that n2 becomes leader", |cluster| cluster.state(2).role == Role::Leader)
}

fn step_down(cluster: &mut Cluster) -> Result<(), String> {
    commit(cluster)?;
    cluster.send_example("step_down", json!({}))?;
    cluster.run_until(1, "that n1 is no longer leader", |cluster| cluster.state(1).role != Role::Leader)
}

fn change_membership(cluster: &mut Cluster) -> Result<(), String> {
    commit(cluster)?;
    cluster.send_example("change_membership", json!({}))?;
    cluster.run_until(1, "a `membership` in the output of n1 in which n3 is no voter", |cluster| {
        cluster
            .outputs(1)
            .iter()
            .flat_map(|output| &output.membership)
            .any(|shown| !shown.voters.contains(&3))
    })
}

#[cfg(test)]
mod tests {
    use super::cluster::EXAMPLES;
    use crate::base::property::Property;
    use crate::systems::process::any_system::NodeOutput;
    use crate::systems::process::hello::Hello;
    use crate::systems::process::input::{HELLO, RESET};
    use crate::systems::process::line::parse;
    use crate::systems::process::output::{Output, Record};

    /// The parts of the specification for a Raft, and for other systems.
    fn parts() -> (&'static str, &'static str) {
        include_str!("../../../../included/process-protocol.md")
            .split_once("\n## Systems other than Raft")
            .unwrap()
    }

    fn lines(prefix: &str) -> Vec<&'static str> {
        parts().0.lines().filter_map(|line| line.strip_prefix(prefix)).collect()
    }

    #[test]
    fn the_outputs_for_other_systems_are_valid() {
        let outputs = Vec::from_iter(parts().1.lines().filter_map(|line| line.strip_prefix("< ")));
        assert!(4 < outputs.len());
        for line in outputs {
            if line.contains("protocol") {
                assert!(Hello::parse(line).unwrap().promises.is_some());
            } else {
                NodeOutput::parse("", line).unwrap();
            }
        }
    }

    #[test]
    fn the_examples_are_the_inputs_of_the_specification() {
        assert_eq!(lines("> "), Vec::from_iter(EXAMPLES.lines()));
        assert_eq!(lines("> ")[..2], [HELLO, RESET]);
    }

    #[test]
    fn the_outputs_and_records_of_the_specification_are_valid() {
        let outputs = lines("< ");
        Hello::parse(outputs[0]).unwrap();
        for line in &outputs[2..] {
            let violated = Output::parse_all("", line).err().map(|violation| violation.property);
            assert_eq!(violated, line.contains("error").then_some(Property::NoPanic), "{line}");
        }
        let records = lines("| `{");
        assert_eq!(records.len(), 4);
        for row in records {
            parse::<Record>(&format!("{{{}", row.split('`').next().unwrap())).unwrap();
        }
    }
}
