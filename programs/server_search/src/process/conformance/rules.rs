//! The rules that all outputs of a Raft must follow. A normal run would report a broken rule as a bug of the Raft, far
//! from its cause.
//!
//! Each rule reads the steps of one check or of one simulated run, and returns its first finding.

use super::CheckResult::{self, Failed, Warning};
use super::step::Step;
use crate::process::ProcessSystem;
use crate::process::hello::ProcessFeature;
use crate::process::output::Record;
use crate::process::shared_fields::Number;
use seaworthy_core::role::Role;
use seaworthy_engine::base::collections::sorted_map::{SortedMap, SortedSet};
use serde_json::json;
use std::collections::BTreeSet;

pub(super) type Rule = fn(&ProcessSystem, &[Step]) -> Option<CheckResult>;

pub(super) const RULES: [(&str, Rule); 6] = [
    ("campaign at boot", campaign_at_boot),
    ("deadline", deadline),
    ("vote", vote),
    ("records", records),
    ("data", data),
    ("late proposals", late_proposals),
];

/// The steps of each node from one `start` to the next.
fn incarnations(steps: &[Step]) -> impl Iterator<Item = Vec<&Step>> {
    steps.iter().enumerate().filter(|(_, step)| step.is("start")).map(|(position, start)| {
        let later = steps[position + 1..].iter().filter(|step| step.node == start.node);
        [start].into_iter().chain(later.take_while(|step| !step.is("start"))).collect()
    })
}

fn campaign_at_boot(system: &ProcessSystem, steps: &[Step]) -> Option<CheckResult> {
    /// A time in microseconds that is shorter than any system's election timeout.
    const AT_ONCE: u64 = 1_000;
    if system.description.declaration.design.campaigns_at_boot {
        return None;
    }
    let step = incarnations(steps).find_map(|own| {
        let end = own[0].now + AT_ONCE;
        let is_unprompted = |step: &&Step| step.now <= end && !step.is("campaign") && !step.is("message");
        own.into_iter().take_while(is_unprompted).find(|step| step.vote_request().is_some())
    })?;
    Some(Warning(step.with_lines(
        r#"a node campaigns as soon as it starts, which some scenarios do not expect. Declare "campaigns_at_boot":true in `hello`"#,
    )))
}

/// A voter needs a timer, unless it leads or waits for its disk. A leader needs none if its followers pull.
fn deadline(system: &ProcessSystem, steps: &[Step]) -> Option<CheckResult> {
    const ADVICE: &str = "Repeat it in every output: leaving it out cancels the timer";
    // After a change of membership, a node may no longer be a voter.
    let end = steps.iter().position(|step| step.is("change_membership")).unwrap_or(steps.len());
    incarnations(&steps[..end]).find_map(|own| {
        let mut written = 0;
        let mut durable = 0;
        let mut has_had_timer = false;
        for step in own {
            written += step.records().count() as u64;
            durable = step.input["count"].as_u64().unwrap_or(durable);
            let waits_for_disk = durable < written && system.hello.has(ProcessFeature::Persisted);
            let waits_for_own_message = step.sent.iter().any(|message| message.to == message.from);
            let state = step.state();
            let needs_timer = state.role != Role::Leader && !waits_for_disk && !waits_for_own_message;
            if has_had_timer && needs_timer && state.deadline.is_none() {
                return Some(Failed(
                    step.with_lines(&format!("a voter has no `deadline`, so it cannot campaign. {ADVICE}")),
                ));
            }
            has_had_timer |= state.deadline.is_some();
        }
        None
    })
}

/// A stored vote must stay the same within its term, and must be reported in every output or in none.
fn vote(system: &ProcessSystem, steps: &[Step]) -> Option<CheckResult> {
    const REPLACED: &str = r#"a node drops or replaces its vote once the term has a leader. If this is by design, declare "leader_replaces_vote":true in `hello`"#;
    const ERASED: &str = "a `term` record without `vote` erases the stored vote. Include the vote again";
    const HINT: &str =
        r#". If it drops its vote for a known leader, declare "leader_replaces_vote":true in `hello`"#;
    const OMITTED: &str =
        "a node has voted in this term, but its output has no `vote`. Report it in every output or in none";
    let node = |vote: Option<Number>| vote.map(|vote| vote.0).filter(|vote| *vote != 0);
    let outputs = || steps.iter().flat_map(|step| step.outputs.iter().map(|output| (step.node, output)));
    let reports_votes = outputs().any(|(_, output)| node(output.vote).is_some());
    let leaders = outputs().filter(|(_, output)| output.role == Role::Leader);
    let leaders = SortedMap::from_iter(leaders.map(|(leader, output)| (output.term.0, leader)));
    let may_replace = system.description.declaration.design.leader_replaces_vote;
    incarnations(steps).find_map(|own| {
        let mut stored_term = own[0].input["term"].as_u64()?;
        let mut stored_vote = own[0].input["vote"].as_u64();
        for (step, output) in
            own.iter().flat_map(|step| step.outputs.iter().map(move |output| (step, output)))
        {
            let leader = leaders.get(&output.term.0).copied();
            for record in &output.writes {
                let Record::Term { term, vote, .. } = record else { continue };
                let before = if stored_term == term.0 { stored_vote } else { None };
                let vote = node(*vote);
                let is_replaced = before.is_some() && vote != before && (vote.is_none() || vote == leader);
                let still_reports_vote = term.0 == output.term.0 && node(output.vote) == before;
                if is_replaced && vote.is_none() && still_reports_vote {
                    return Some(Failed(step.with_lines(ERASED)));
                } else if is_replaced && leader.is_some() && !may_replace {
                    return Some(Warning(step.with_lines(REPLACED)));
                }
                stored_term = term.0;
                stored_vote = vote;
            }
            let has_voted = stored_term == output.term.0 && stored_vote.is_some();
            let may_drop_vote = may_replace && leader.is_some();
            if reports_votes && has_voted && node(output.vote).is_none() && !may_drop_vote {
                let hint = if node(output.leader).is_some() { HINT } else { "" };
                return Some(Failed(step.with_lines(&format!("{OMITTED}{hint}"))));
            }
        }
        None
    })
}

/// An `append` must leave no gap in the log, and a snapshot should include the membership.
fn records(system: &ProcessSystem, steps: &[Step]) -> Option<CheckResult> {
    incarnations(steps).find_map(|own| {
        let start = &own[0].input;
        let mut end = start["base"]["index"].as_u64()? + start["log"].as_array()?.len() as u64 + 1;
        for (step, record) in own.iter().flat_map(|step| step.records().map(move |record| (step, record))) {
            match record {
                Record::Append { index, .. } if !(1..=end).contains(&index.0) => {
                    return Some(Failed(step.with_lines(&format!(
                        "an `append` record has the `index` {}, but entries count from 1, and the next one is {end}",
                        index.0
                    ))));
                }
                Record::Append { index, entries } => end = index.0 + entries.len() as u64,
                Record::Snapshot { membership: None, .. } if system.hello.has(ProcessFeature::MembershipChanges) => {
                    return Some(Warning(step.with_lines(
                        "a `snapshot` record has no `membership`, so a restart undoes the changes that it covers",
                    )));
                }
                Record::Snapshot { index, .. } => end = end.max(index.0 + 1),
                Record::Term { .. } | Record::Other { .. } => {}
            }
        }
        None
    })
}

/// The data of an entry must be what was proposed, on every node.
fn data(_: &ProcessSystem, steps: &[Step]) -> Option<CheckResult> {
    let mut given = BTreeSet::from([json!("").to_string()]);
    let mut written = SortedMap::new();
    let mut warning = None;
    for step in steps {
        let log = step.input["log"].as_array().into_iter().flatten();
        given.extend(log.chain([&step.input]).map(|holder| holder["data"].to_string()));
        let has_proposal = step.appended().any(|(_, entry)| json!(entry.data) == step.input["data"]);
        for (id, entry) in step.appended().filter(|(_, entry)| entry.membership.is_none()) {
            let data = json!(entry.data).to_string();
            let first = written.get_or_insert_with(id, || data.clone());
            let is_unknown = !given.contains(&data);
            let is_changed_by_follower = *first != data && step.state().role != Role::Leader;
            let is_changed_proposal = is_unknown && step.is("propose") && !has_proposal;
            if is_changed_by_follower || is_changed_proposal {
                return Some(Failed(
                    step.with_lines(&format!("the `data` of entry {id} has changed. Pass it on unchanged")),
                ));
            } else if is_unknown && warning.is_none() {
                warning = Some(Warning(step.with_lines(&format!(
                    r#"entry {id} contains `data` that was never proposed, and it is applied as a request. The `data` of a no-op entry must be """#
                ))));
            }
        }
    }
    warning
}

/// A proposal must be appended at once, unless the system declares otherwise.
fn late_proposals(system: &ProcessSystem, steps: &[Step]) -> Option<CheckResult> {
    if system.description.declaration.design.late_proposals {
        return None;
    }
    let mut dropped = Vec::<&Step>::new();
    let mut written = SortedSet::new();
    for step in steps.iter().filter(|step| step.is("propose") || step.state().role == Role::Leader) {
        let mut unappended_proposal = step.is("propose").then_some(step);
        for (id, entry) in step.appended() {
            let is_new_entry = written.insert(id);
            if !is_new_entry {
                continue;
            }
            let has_data = |step: &Step| step.input["data"] == json!(entry.data);
            if unappended_proposal.is_some_and(has_data) {
                unappended_proposal = None;
            } else if let Some(asked) = dropped.iter().find(|asked| has_data(asked)) {
                return Some(Failed(step.with_lines(&asked.with_lines(
                    r#"a proposal is appended in a later output. Append it at once, or declare "late_proposals":true in `hello`"#,
                ))));
            }
        }
        dropped.extend(unappended_proposal);
    }
    None
}
