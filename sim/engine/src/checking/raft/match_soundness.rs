//! Match index (Raft Figure 2): the leader's match index for a follower covers only entries that are on the follower's
//! disk. The leader commits by these indices, so a match index that is too high loses committed entries.

use crate::base::observation::View;
use crate::base::property::{About, Violation, rule};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::types::{EntryId, LogIndex, Term};

/// A leader has taken a step. Followers whose durable term is higher than the leader's are skipped: a newer leader may
/// have replaced the entries after they were acknowledged. Entries on a lost disk count, as they may have been
/// acknowledged before.
pub(crate) fn on_step(observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
    let leader = observed.node(view.node);
    let is_new_leader = observed.becomes_leader(view);
    for follower in &view.followers {
        let known = if is_new_leader { LogIndex::ZERO } else { leader.matched(follower.node) };
        if follower.matched <= known {
            continue;
        }
        let node = observed.node(follower.node);
        if node.durable_term() > view.term {
            continue;
        }
        let matched = follower.matched;
        let expected = leader.log.get(matched).or_else(|| observed.committed_log.get(matched));
        let is_on_disk = match expected {
            Some(link) => node.has_held(matched, link.hash),
            // The entry has been forgotten, so only the length can be checked.
            None => matched <= node.disk_log.end() || node.lost_disk_as_voter,
        };
        if !is_on_disk {
            let me = NodeAtTerm(view.node, view.term);
            let entry = EntryId { term: expected.map_or(Term::ZERO, |link| link.term), index: matched };
            let disk = match node.disk_log.id(matched) {
                Some(held) if held != entry => format!("has {held} there").about(&[&held]),
                Some(_) => "has other entries before it".into(),
                None => format!("ends at {}", node.disk_log.last()).about(&[&node.disk_log.last()]),
            };
            let peer = node.id;
            let detail =
                format!("{me} believes that {peer} has {entry}, but the log on the disk of {peer} {disk}")
                    .about(&[&me, &peer, &entry, &disk]);
            return Err(rule::MATCH_IS_DURABLE.violation(view.node, detail));
        }
    }
    Ok(())
}
