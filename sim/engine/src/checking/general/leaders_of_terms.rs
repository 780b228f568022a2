//! One leader per term (Raft §5.2), for a system that shows only roles and terms.
//!
//! Some correct systems have several leaders with one number, such as one per shard. So two leaders are a violation only if
//! the system declares `one_leader_per_term`. Otherwise they are noted for a warning.

use crate::base::collections::sorted_map::SortedMap;
use crate::base::observation::View;
use crate::base::property::{About, Violation, rule};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::role::Role;
use seaworthy_core::types::{NodeId, Term};

/// The first leader of each term. It is kept across restarts, because the second one may come after the first has crashed.
#[derive(Debug, Default)]
pub(crate) struct LeadersOfTerms {
    leaders: SortedMap<Term, NodeId>,
    /// The first term with two leaders, if that is no violation only because the declaration is missing.
    pub(crate) undeclared: Option<(Term, [NodeId; 2])>,
}

impl LeadersOfTerms {
    /// A node has taken a step.
    pub(crate) fn on_step(&mut self, observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
        if view.role != Role::Leader {
            return Ok(());
        }
        let Some(&first) = self.leaders.get(&view.term) else {
            self.leaders.insert(view.term, view.node);
            return Ok(());
        };
        if first == view.node {
            return Ok(());
        }
        if !observed.design.one_leader_per_term {
            // A system that shows no terms stays in term 0.
            if Term::ZERO < view.term && !observed.unchecked.excuses(rule::ONE_LEADER) {
                self.undeclared.get_or_insert((view.term, [first, view.node]));
            }
            return Ok(());
        }
        let me = NodeAtTerm(view.node, view.term);
        let term = view.term;
        let hint = if term == Term::ZERO { "; a node that shows no term is in term 0" } else { "" };
        let detail = format!(
            "{me} became leader, but {first} was elected leader of term {term} at an earlier step{hint}"
        );
        observed.unchecked.report(rule::ONE_LEADER, view.node, detail.about(&[&me, &first]))
    }
}
