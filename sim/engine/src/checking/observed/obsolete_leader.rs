//! Names a leader that should have stepped down, for the report of a stalled cluster.

use super::node_and_membership_text::NodeAtTerm;
use super::observed_cluster::{ObservedCluster, ObservedNode};
use crate::base::cluster::node_sets::{is_quorum, only};
use crate::base::cluster::quorums::Quorum;
use crate::base::health::{HostGrade, LinkGrade};
use crate::base::property::{About, Sentence};

/// A clause to append to the detail of a violation; empty if there is no such leader.
pub(crate) fn remark(observed: &ObservedCluster) -> Sentence {
    let mut leaders = observed.nodes().filter(|node| node.leads());
    let remark = leaders.find_map(|leader| {
        let me = NodeAtTerm(leader.id, leader.last_view.term);
        reason(observed, leader).map(|reason| {
            format!("; {me} still leads, and should have stepped down: {reason}").about(&[&me, &reason])
        })
    });
    remark.unwrap_or_default()
}

fn reason(observed: &ObservedCluster, leader: &ObservedNode) -> Option<Sentence> {
    let health = &observed.environment.health;
    if health.host(leader.id) == HostGrade::Stopped {
        return None;
    }
    let (index, committed) = observed.committed_log.configurations.latest();
    if !committed.voters.contains(leader.id) && index <= leader.last_view.commit {
        return Some(
            format!("it has committed the configuration at index {index}, in which it has no vote")
                .about(&[&index]),
        );
    }
    let answers = |node| {
        health.host(node) != HostGrade::Stopped && health.between(leader.id, node) != LinkGrade::Blocked
    };
    let heard: Vec<&ObservedNode> =
        observed.nodes().filter(|node| node.id == leader.id || answers(node.id)).collect();
    let heard_set = heard.iter().map(|node| only(node.id)).sum();
    if !is_quorum(&observed.design.quorums, Quorum::Either, &leader.membership, heard_set) {
        return Some("no quorum can answer it (thesis §6.2)".into());
    }
    let later = heard
        .iter()
        .find(|node| leader.membership.contains(node.id) && leader.last_view.term < node.last_view.term)?;
    let later = NodeAtTerm(later.id, later.last_view.term);
    Some(format!("it reaches {later}, which is in a later term").about(&[&later]))
}
