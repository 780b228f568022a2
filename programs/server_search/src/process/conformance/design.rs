//! Checks that a Raft has the design that it declares, and obeys its settings. Other designs are legal too, so a
//! mismatch is only a warning, which names the declaration to change.

use super::cluster::{Cluster, TIMEOUTS};
use super::inputs::{ask, change_membership, commit, elect, new_proposal};
use super::step::Step;
use crate::process::hello::ProcessFeature;
use seaworthy_core::role::Role;
use seaworthy_engine::base::cluster::quorums::Quorum;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::interface::replica::MessageKind;
use serde_json::json;

/// A measured time may differ from its setting by this factor, because libraries count ticks, or add up several timers.
const TOLERANCE: u64 = 3;

/// The `max_batch_entries` in the example of `start`.
const BATCH_ENTRIES_MAX: u32 = 2;

const MEASURED_HEARTBEATS: usize = 3;

/// Lets a follower fall behind, so that the leader has more entries to send than fit into a message.
pub(super) fn batch_size(cluster: &mut Cluster<'_>) -> Result<(), String> {
    if cluster.system.description.supports(FaultKind::Drop) {
        cluster.isolated = vec![cluster.follower()];
    }
    for _ in 0..2 * BATCH_ENTRIES_MAX {
        let leader = elect(cluster)?;
        cluster.send_example(leader, "propose", &new_proposal(cluster))?;
    }
    commit(cluster)?;
    let largest = |step: &Step| step.sent.iter().map(|message| message.entries).max().unwrap_or(0);
    let Some(step) = cluster.steps.iter().find(|step| BATCH_ENTRIES_MAX < largest(step)) else {
        return Ok(());
    };
    Err(step.with_lines(&format!(
        "a message has {} entries, but the limit is 2: bugs that need small batches stay hidden",
        largest(step)
    )))
}

pub(super) fn no_op_entry(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let leader = elect(cluster)?;
    let appends = |steps: &[Step]| steps.iter().any(|step| step.appended().next().is_some());
    let has_appended = appends(&cluster.steps) || cluster.run_until(|_, new| appends(new))?;
    let elected = cluster.steps.iter().find(|step| step.state().role == Role::Leader);
    elected.unwrap_or(cluster.last(leader)).expect(
        has_appended || 0 < cluster.state(leader).commit.0,
        "a new leader to append an entry: otherwise, entries from earlier terms stay uncommitted until a client writes",
    )
}

pub(super) fn idle(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let is_idle = cluster.run_for(cluster.election_timeouts(2), |cluster, _| cluster.is_idle())?;
    let last = cluster.steps.iter().rfind(|step| step.is("message")).unwrap_or(cluster.last(1));
    last.expect(
        is_idle,
        "the nodes to stop answering each other after a commit: otherwise, a long run violates `liveness`",
    )
}

/// Multiplies the timeouts by `PERCENT`, unless the system has its own, and measures them.
pub(super) fn timeouts<const PERCENT: u64>(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let mut advice = "Correct the `timeouts` in `hello`";
    if cluster.declaration().design.timeouts.is_none() {
        advice = "Obey the `settings`, which are in microseconds, or declare fixed `timeouts` in `hello`";
        for (name, micros) in TIMEOUTS.into_iter().zip(cluster.timeouts()) {
            cluster.start["settings"][name] = (micros * PERCENT / 100).into();
        }
    }
    let [heartbeat, min, max] = cluster.timeouts();
    cluster.start_nodes()?;
    let leader = elect(cluster)?;
    for _ in 0..MEASURED_HEARTBEATS {
        let since = cluster.now;
        let sends = |step: &Step| since < step.now && step.node == leader && !step.sent.is_empty();
        if !cluster.run_for(TOLERANCE * heartbeat, |_, new| new.iter().any(sends))? {
            let [silent, told] = [TOLERANCE * heartbeat, heartbeat].map(Span::micros);
            let text =
                format!("the leader is silent for {silent}, but `heartbeat_interval` is {told}. {advice}");
            return Err(cluster.last(leader).with_lines(&text));
        }
    }
    let since = cluster.now;
    let step = lose_leader(cluster, leader)?;
    // The follower's timer may have run for up to one heartbeat interval before the leader was isolated.
    let plausible_waits = min.saturating_sub(heartbeat) / TOLERANCE..=max * TOLERANCE;
    if plausible_waits.contains(&(step.now - since)) {
        return Ok(());
    }
    let [waited, min, max] = [step.now - since, min, max].map(Span::micros);
    Err(step.with_lines(&format!(
        "a follower campaigns after {waited} without a leader, but the election timeout is {min} to {max}. {advice}"
    )))
}

/// Isolates the leader, and returns the step in which a follower campaigns.
fn lose_leader<'a>(cluster: &'a mut Cluster<'_>, leader: u64) -> Result<&'a Step, String> {
    let since = cluster.now;
    cluster.isolated = vec![leader];
    let campaigns = |step: &Step| since < step.now && step.node != leader && step.vote_request().is_some();
    cluster.run_until(|_, new| new.iter().any(campaigns))?;
    let step = cluster.steps.iter().find(|step| campaigns(step));
    step.ok_or_else(|| {
        cluster.last(cluster.follower()).with_lines("expected a follower to campaign when there is no leader")
    })
}

/// Starts the nodes with a `setting` that is on if `is_on` or if the system always has it on. Returns the value used,
/// and the leader.
fn elect_with(cluster: &mut Cluster<'_>, setting: &str, is_on: bool) -> Result<(bool, u64), String> {
    let is_on = is_on || cluster.start["settings"][setting] == true;
    cluster.start["settings"][setting] = is_on.into();
    cluster.start_nodes()?;
    elect(cluster)?;
    cluster.let_time_pass(2 * cluster.heartbeat_interval())?;
    Ok((is_on, elect(cluster)?))
}

/// Compares a setting with what the node `does` in this step.
fn obeys(step: &Step, setting: &str, is_on: bool, acts_as_if_on: bool, does: &str) -> Result<(), String> {
    let advice = match (is_on, acts_as_if_on) {
        (true, false) => "on. Obey the setting, or do not declare it in `hello`".to_owned(),
        (false, true) => {
            format!(r#"off. If it cannot be switched off, declare "always_on":["{setting}"] in `hello`"#)
        }
        _ => return Ok(()),
    };
    Err(step.with_lines(&format!("{does}, although `{setting}` is {advice}")))
}

pub(super) fn pre_vote<const ON: bool>(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let (is_on, leader) =
        elect_with(cluster, "pre_vote", ON && cluster.system.hello.has(ProcessFeature::PreVote))?;
    let step = lose_leader(cluster, leader)?;
    let asks = step.vote_request().is_some_and(|request| request.kind == MessageKind::PreVote);
    let does = if asks { "a node sends a PreVote" } else { "a node campaigns without a PreVote" };
    obeys(step, "pre_vote", is_on, asks, does)
}

pub(super) fn check_quorum<const ON: bool>(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let is_declared = cluster.system.hello.has(ProcessFeature::CheckQuorum);
    let (is_on, leader) = elect_with(cluster, "check_quorum", ON && is_declared)?;
    cluster.isolated = cluster.nodes().collect();
    let time = cluster.election_timeouts(2 * TOLERANCE);
    let steps_down = cluster.run_for(time, |cluster, _| cluster.leader().is_none())?;
    let does = if steps_down { "an isolated leader steps down" } else { "an isolated leader stays leader" };
    obeys(cluster.last(leader), "check_quorum", is_on, steps_down, does)
}

/// Checks the size of the commit quorum, by letting the leader reach exactly that many nodes, and then one fewer.
pub(super) fn commit_quorum(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let voters = *cluster.nodes().end();
    let quorum = cluster.declaration().design.quorums.size(Quorum::Commit, voters as usize) as u64;
    let leader = elect(cluster)?;
    for reached in [quorum, quorum - 1].into_iter().filter(|reached| 0 < *reached) {
        cluster.isolated =
            cluster.nodes().filter(|node| *node != leader).skip(reached as usize - 1).collect();
        let before = cluster.state(leader).commit.0;
        let asked = cluster.send_example(leader, "propose", &new_proposal(cluster))?;
        let commits = cluster
            .run_for(cluster.election_timeouts(2), |cluster, _| before < cluster.state(leader).commit.0)?;
        let has_appended = cluster.steps[asked..].iter().any(|step| step.appended().next().is_some());
        let should_commit = reached == quorum;
        if has_appended && commits != should_commit {
            let does = if commits { "commits" } else { "does not commit" };
            return Err(cluster.last(leader).with_lines(&format!(
                "the leader {does} an entry that {reached} of {voters} voters have, but the commit quorum is \
                 {quorum}. If this is by design, declare `quorums` in `hello`"
            )));
        }
        if cluster.leader() != Some(leader) {
            break;
        }
    }
    Ok(())
}

/// Removes a node, and adds it again, as the operators of random scenarios do.
pub(super) fn removed_node(cluster: &mut Cluster<'_>) -> Result<(), String> {
    const EXPECTED: &str =
        r#"to be able to add a removed node again, unless `hello` declares "removal_is_final":true"#;
    if cluster.declaration().design.removal_is_final {
        return Ok(());
    }
    let node = cluster.follower();
    change_membership(cluster)?;
    cluster.let_time_pass(cluster.heartbeat_interval())?;
    let becomes = if cluster.system.hello.has(ProcessFeature::Learners) { "learner" } else { "voter" };
    let request =
        |_: &Cluster<'_>, leader| (leader, json!({"changes": [{"node": node, "becomes": becomes}]}));
    let shows_node_as_member = |asked: &Step, step: &Step| {
        let mut shown =
            step.outputs.iter().map(|output| json!(output.membership)[format!("{becomes}s")].take());
        step.node == asked.node
            && shown.any(|nodes| nodes.as_array().is_some_and(|nodes| nodes.contains(&node.into())))
    };
    let works = ask(cluster, "change_membership", request, EXPECTED, shows_node_as_member).is_ok()
        && commit(cluster).is_ok();
    cluster.last(node).expect(works, EXPECTED)
}
