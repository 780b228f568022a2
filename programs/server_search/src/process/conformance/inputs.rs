//! Checks that a Raft acts on each kind of input. The checks allow any node to win an election, and a leader to ignore
//! a request at first.

use super::cluster::Cluster;
use super::step::Step;
use crate::process::hello::ProcessFeature;
use crate::process::output::Record;
use seaworthy_core::role::Role;
use seaworthy_core::types::EntryId;
use seaworthy_engine::interface::replica::MessageKind;
use serde_json::{Value, json};

/// How often a request is sent before the check gives up.
const ATTEMPTS: usize = 5;

/// The `data` of the first `propose` and the `id` of the first `read`. Later ones count up from these.
const FIRST_PROPOSAL: usize = 0x01a2;
const FIRST_READ_ID: usize = 0x9f;

/// The `data` in the example of `snapshot`.
const SNAPSHOT_DATA: [u8; 1] = [0x0b];

pub(super) fn start(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let term = cluster.start["term"].as_u64().unwrap_or_default();
    let expected = format!("the `term` {term} that is stored on its disk");
    cluster.steps.iter().try_for_each(|step| step.expect(term <= step.state().term.0, &expected))
}

pub(super) fn timeout(cluster: &mut Cluster<'_>) -> Result<(), String> {
    cluster.isolated = cluster.nodes().collect();
    cluster.start_nodes()?;
    cluster.run_until(|_, steps| steps.iter().any(|step| step.vote_request().is_some()))?;
    match cluster.steps.iter().rposition(|step| step.is("timeout") || step.vote_request().is_some()) {
        Some(position) => asks_for_votes(cluster, position),
        None => cluster.last(1).expect(false, "a `deadline`, at which the node starts an election"),
    }
}

pub(super) fn campaign(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let heartbeat = cluster.heartbeat_interval();
    // If a node has campaigned at its start, let that election finish first: a candidate need not begin again.
    if cluster.run_for(0, |_, steps| steps.iter().any(|step| step.vote_request().is_some()))? {
        elect(cluster)?;
        cluster.let_time_pass(2 * heartbeat)?;
    }
    let node = cluster.follower();
    cluster.isolated = cluster.nodes().collect();
    let first = cluster.send_example(node, "campaign", &json!({}))?;
    let request = |cluster: &Cluster<'_>| {
        cluster.steps[first..].iter().position(|step| step.node == node && step.vote_request().is_some())
    };
    cluster.run_for(heartbeat, |cluster, _| request(cluster).is_some())?;
    asks_for_votes(cluster, first + request(cluster).unwrap_or(0))
}

/// Checks that the step at `position` asks for votes, and names the last entry that its node has written or started
/// with.
fn asks_for_votes(cluster: &Cluster<'_>, position: usize) -> Result<(), String> {
    let step = &cluster.steps[position];
    let own = cluster.steps[..=position].iter().filter(|other| other.node == step.node);
    // The example of `start` has a log that ends with the entry 2@2.
    let initial = if cluster.start["log"] == json!([]) { EntryId::ZERO } else { EntryId::new(2, 2) };
    let last = own.flat_map(Step::appended).last().map_or(initial, |(id, _)| id);
    step.expect(
        step.vote_request().is_some_and(|request| request.about == last),
        &format!("a RequestVote or a PreVote with `last_index` {} and `last_term` {}", last.index, last.term),
    )
}

/// Waits for a leader, and returns it.
pub(super) fn elect(cluster: &mut Cluster<'_>) -> Result<u64, String> {
    let has_leader = |cluster: &Cluster<'_>, _: &[Step]| cluster.leader().is_some();
    if !cluster.run_until(has_leader)? && cluster.steps.iter().all(|step| step.vote_request().is_none()) {
        cluster.send_example(1, "campaign", &json!({}))?;
        cluster.run_for(cluster.election_timeouts(1), has_leader)?;
    }
    cluster.leader().ok_or_else(|| {
        // Report how far the election came: the latest type of message that arrived, and what should have followed it.
        let stages = [
            ("VoteReply", "a candidate to become leader after all nodes vote for it"),
            ("RequestVote", "a VoteReply that is `granted`"),
            ("PreVoteReply", "a RequestVote after the pre-votes of all nodes"),
            ("PreVote", "a PreVoteReply that is `granted`"),
        ];
        let furthest = stages.iter().find_map(|(kind, expected)| Some((received(cluster, kind)?, *expected)));
        let (step, expected) = furthest.unwrap_or((cluster.last(1), "a node to become leader"));
        step.with_lines(&format!("expected {expected}"))
    })
}

/// Finds the first instant at which messages of this type arrived, ignoring refusals. Returns the step of the last one
/// in that instant.
fn received<'a>(cluster: &'a Cluster<'_>, kind: &str) -> Option<&'a Step> {
    let fits =
        |step: &&Step| step.input["message"]["type"] == kind && step.input["message"]["granted"] != false;
    let first = cluster.steps.iter().find(fits)?;
    cluster.steps.iter().filter(fits).take_while(|step| step.now == first.now).last()
}

pub(super) fn message(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let leader = elect(cluster)?;
    let mut sent = cluster.steps.iter().flat_map(|step| &step.sent);
    let has_vote = sent.any(|message| message.kind == MessageKind::VoteReply && message.granted);
    let step = received(cluster, "RequestVote").unwrap_or(cluster.last(leader));
    step.expect(has_vote, "a VoteReply that is `granted`: the checkers count these messages")
}

/// Sends a request until a later step `answers` it, and returns the position of that step. `request` gives the receiver and the
/// fields for the current leader.
pub(super) fn ask(
    cluster: &mut Cluster<'_>,
    kind: &str,
    request: impl Fn(&Cluster<'_>, u64) -> (u64, Value),
    expected: &str,
    answers: impl Fn(&Step, &Step) -> bool,
) -> Result<usize, String> {
    let mut requests = Vec::new();
    for attempt in 1..=ATTEMPTS {
        let leader = elect(cluster)?;
        let (node, fields) = request(cluster, leader);
        requests.push(cluster.send_example(node, kind, &fields)?);
        let answer = |cluster: &Cluster<'_>, first: usize| {
            let steps = &cluster.steps;
            (first..steps.len()).find(|position| {
                requests.iter().any(|asked| asked <= position && answers(&steps[*asked], &steps[*position]))
            })
        };
        let done =
            |cluster: &Cluster<'_>, new: &[Step]| answer(cluster, cluster.steps.len() - new.len()).is_some();
        if attempt < ATTEMPTS {
            cluster.run_for(cluster.election_timeouts(2), done)?;
        } else {
            cluster.run_until(done)?;
        }
        if let Some(position) = answer(cluster, requests[0]) {
            return Ok(position);
        }
    }
    Err(cluster.steps[requests[0]].with_lines(&format!("expected {expected}, in this or a later output")))
}

/// The fields of a `propose` with data that no earlier one had.
pub(super) fn new_proposal(cluster: &Cluster<'_>) -> Value {
    json!({"data": format!("{:04x}", FIRST_PROPOSAL + cluster.steps.iter().filter(|step| step.is("propose")).count())})
}

/// Makes the leader append an entry. It may do so late, because `rules` checks separately whether that is allowed.
fn propose(cluster: &mut Cluster<'_>) -> Result<EntryId, String> {
    let position = ask(
        cluster,
        "propose",
        |cluster, leader| (leader, new_proposal(cluster)),
        "an `append` record with this `data` in the `writes` of the leader",
        |asked, step| {
            step.node == asked.node
                && step.appended().any(|(_, entry)| json!(entry.data) == asked.input["data"])
        },
    )?;
    Ok(cluster.steps[position].appended().last().expect("the step has answered the proposal").0)
}

/// Commits an entry on all nodes.
pub(super) fn commit(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let index = propose(cluster)?.index.0;
    cluster.isolated.clear();
    let lags = |cluster: &Cluster<'_>, node| cluster.state(node).commit.0 < index;
    cluster.run_until(|cluster, _| !cluster.nodes().any(|node| lags(cluster, node)))?;
    for node in cluster.leader().into_iter().chain(cluster.nodes()) {
        cluster
            .last(node)
            .expect(!lags(cluster, node), &format!("`commit` to reach {index} on all nodes"))?;
    }
    Ok(())
}

/// Checks that every node writes the committed entries in its records, from which the simulator applies them.
pub(super) fn entries_are_applied(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let index = cluster.nodes().map(|node| cluster.state(node).commit.0).min().unwrap_or(0);
    for node in cluster.nodes() {
        let writes = |step: &Step| step.node == node && step.appended().any(|(id, _)| index <= id.index.0);
        let has_written =
            cluster.steps.iter().any(writes) || cluster.run_until(|_, new| new.iter().any(writes))?;
        cluster
            .last(node)
            .expect(has_written, &format!("each node to write entry {index} in an `append` record"))?;
        wait_until_applied(cluster, node, index)?;
    }
    Ok(())
}

fn wait_until_applied(cluster: &mut Cluster<'_>, node: u64, index: u64) -> Result<(), String> {
    let is_done = cluster
        .run_until(|cluster, _| cluster.state(node).applied.is_none_or(|applied| index <= applied.0))?;
    cluster.last(node).expect(is_done, &format!("`applied` to reach {index}"))
}

/// A leader stays in contact with its followers while no client writes, whichever side sends first.
pub(super) fn heartbeat(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let leader = elect(cluster)?;
    let last = cluster.steps.iter().rposition(|step| step.node == leader).unwrap_or(0);
    let since = cluster.now;
    let sends = |step: &Step| {
        since < step.now && step.node == leader && step.state().role == Role::Leader && !step.sent.is_empty()
    };
    let is_deposed = |cluster: &Cluster<'_>| cluster.leader() != Some(leader);
    cluster.run_until(|cluster, new| is_deposed(cluster) || new.iter().any(sends))?;
    let mut own = cluster.steps[last..].iter().filter(|step| step.node == leader);
    let has_sent = own.clone().any(sends);
    let step = own.rfind(|step| step.state().role == Role::Leader).expect("it was the leader");
    let hint = if step.state().deadline.is_none() {
        ". An output without a `deadline` cancels the timer"
    } else {
        ""
    };
    step.expect(has_sent, &format!("an idle leader to send a message before another node is elected{hint}"))
}

pub(super) fn read(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let index = cluster.nodes().map(|node| cluster.state(node).commit.0).min().unwrap_or(0);
    let followers_read = cluster.system.hello.has(ProcessFeature::FollowerReads);
    for at_follower in [false, true] {
        if at_follower && !followers_read {
            continue;
        }
        let request = |cluster: &Cluster<'_>, leader| {
            let id = FIRST_READ_ID + cluster.steps.iter().filter(|step| step.is("read")).count();
            (if at_follower { cluster.follower() } else { leader }, json!({"id": format!("{id:02x}")}))
        };
        let expected = format!("this `id` in `reads` with an `index` of at least {index}");
        ask(cluster, "read", request, &expected, |asked, step| {
            let mut reads = step.outputs.iter().flat_map(|output| &output.reads);
            step.node == asked.node
                && reads.any(|read| json!(read.id) == asked.input["id"] && index <= read.index.0)
        })?;
    }
    Ok(())
}

pub(super) fn snapshot(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let leader = elect(cluster)?;
    let last = cluster.state(leader).commit.0;
    let term = cluster.state(leader).term;
    wait_until_applied(cluster, leader, last)?;
    let membership = &cluster.start["membership"];
    let fields = json!({"index": last, "term": term, "compacted": last.min(2), "membership": membership});
    let asked = cluster.send_example(leader, "snapshot", &fields)?;
    let stores = |record: &Record| match record {
        Record::Snapshot { index, data, .. } => index.0 == last && *data.0 == SNAPSHOT_DATA,
        _ => false,
    };
    let is_done = cluster.run_until(|_, new| new.iter().flat_map(Step::records).any(stores))?;
    cluster.steps[asked]
        .expect(is_done, "a `snapshot` record with this `index` and `data`, in this or a later output")
}

pub(super) fn transfer(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let request = |cluster: &Cluster<'_>, leader| (leader, json!({"to": cluster.follower()}));
    let leads =
        |asked: &Step, step: &Step| asked.input["to"] == step.node && step.state().role == Role::Leader;
    ask(cluster, "transfer", request, "the node in `to` to become leader", leads).map(drop)
}

pub(super) fn step_down(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let follows = |asked: &Step, step: &Step| {
        step.node == asked.node && step.outputs.iter().any(|output| output.role != Role::Leader)
    };
    ask(cluster, "step_down", |_, leader| (leader, json!({})), "a `role` other than leader", follows)
        .map(drop)
}

pub(super) fn change_membership(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let removed = cluster.follower();
    let shown = ask(
        cluster,
        "change_membership",
        |_, leader| (leader, json!({"changes": [{"node": removed, "becomes": "removed"}]})),
        &format!("a `membership` in which n{removed} is not a voter"),
        |asked, step| {
            let mut shown = step.outputs.iter().flat_map(|output| &output.membership);
            step.node == asked.node && shown.any(|membership| !membership.voters.contains(&removed))
        },
    )?;
    let writes =
        |steps: &[Step]| steps.iter().flat_map(Step::appended).any(|(_, entry)| entry.membership.is_some());
    let has_written = writes(&cluster.steps) || cluster.run_until(|_, new| writes(new))?;
    cluster.steps[shown].expect(has_written, "an entry with the new `membership` in an `append` record")
}
