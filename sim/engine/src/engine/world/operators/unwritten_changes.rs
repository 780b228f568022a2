//! Tracks the membership changes that a leader has accepted but not yet written. Some leaders first talk to the new member, so
//! the nodes that survive the faults must also form a quorum in the configurations that these changes will produce.

use crate::base::observation::View;
use seaworthy_core::membership::{Change, Membership};
use seaworthy_core::role::Role;
use seaworthy_core::types::{NodeId, Term, Token};

#[derive(Default)]
pub(crate) struct UnwrittenChanges(Vec<UnwrittenChange>);

struct UnwrittenChange {
    leader: (NodeId, Term),
    token: Token,
    changes: Vec<Change>,
}

impl UnwrittenChanges {
    pub(crate) fn on_request(&mut self, view: &View, token: Token, changes: &[Change]) {
        if view.role == Role::Leader {
            self.0.push(UnwrittenChange { leader: (view.node, view.term), token, changes: changes.to_vec() });
        }
    }

    pub(crate) fn on_refusal(&mut self, token: Token) {
        self.0.retain(|change| change.token != token);
    }

    /// Notes that a node has written a configuration, which is assumed to belong to its oldest request.
    pub(crate) fn on_write(&mut self, view: &View) {
        if let Some(oldest) = self.0.iter().position(|change| change.leader == (view.node, view.term)) {
            self.0.remove(oldest);
        }
    }

    /// The configurations that a running node may still write, whichever of its requests succeed.
    pub(crate) fn results(&self, view: &View) -> Vec<Membership> {
        let mut results = vec![Membership::clone(&view.membership)];
        let is_own =
            |change: &&UnwrittenChange| view.role == Role::Leader && change.leader == (view.node, view.term);
        for change in self.0.iter().filter(is_own) {
            let successors =
                Vec::from_iter(results.iter().filter_map(|known| known.change(&change.changes).ok()));
            for next in successors {
                if !results.contains(&next) {
                    results.push(next);
                }
            }
        }
        results
    }
}
