//! Lets a run go on after it has broken a rule that is switched off, but without the checkers that rely on that rule.
//!
//! For example, the record of terms, votes and logs is useless after a log with a gap. From then on, the system is judged like one
//! that shows less: by the entries that its nodes apply, or by its answers alone.

use super::general::without_raft_state::WithoutRaftState;
use super::{Checkers, Visibility};
use crate::base::declarations::capabilities::{Capabilities, Shows};
use crate::base::declarations::declaration::Declaration;
use crate::base::property::rule::Trusted;
use crate::base::property::{Property, PropertyRule, TABLE, Violation};
use crate::checking::Observation;
use std::mem::take;

impl Checkers {
    /// Returns the violation, unless its rule is switched off. In that case, it stops the checkers that rely on the rule.
    #[cold]
    pub(crate) fn go_on_after(&mut self, violation: Violation) -> Result<(), Violation> {
        let Some(rule) = violation.rule.filter(|rule| self.observed.unchecked.excuses(rule)) else {
            return Err(violation);
        };
        let Some(still_trusted) = rule.leaves else { return Err(violation) };
        self.observed.unchecked.note_excused(&violation);
        self.abandoned_after.get_or_insert(rule);
        self.visibility = Visibility::Clients;
        let remaining = self.without_raft_state.get_or_insert_with(|| {
            WithoutRaftState::take_over(
                &self.observed,
                take(&mut self.replicas_agree),
                take(&mut self.exactly_once),
            )
        });
        if still_trusted == Trusted::Answers {
            remaining.ignore_applied_entries();
            // If a node shows only answers, nothing tells when it has caught up.
            if let Some(checkers) = &mut self.progress.while_faults_last {
                checkers.node_availability = None;
            }
        }
        Ok(())
    }

    /// Like `go_on_after`, for a violation that `fact` caused. The remaining checkers haven't seen that fact yet, so it
    /// is passed on to them.
    #[cold]
    #[inline(never)]
    pub(super) fn go_on_with(
        &mut self,
        fact: &Observation<'_>,
        violation: Violation,
    ) -> Result<(), Violation> {
        self.go_on_after(violation)?;
        let remaining = self.without_raft_state.as_mut().expect("they have taken over");
        remaining.observe(fact, &self.limits, &self.observed.unchecked).or_else(|next| self.go_on_after(next))
    }

    /// The first switched-off rule whose violation has stopped checkers, and the properties that were not judged from then on.
    pub(crate) fn abandoned(&self) -> Option<(&'static PropertyRule, Vec<Property>)> {
        let rule = self.abandoned_after?;
        let remaining = self.without_raft_state.as_ref()?;
        let system_that_shows = |shows| Declaration {
            unchecked: self.observed.unchecked.clone(),
            ..Declaration::new(Capabilities { shows, ..self.system })
        };
        let before = system_that_shows(self.system.shows);
        let after = system_that_shows(remaining.shows());
        let has_stopped = |property: &Property| match *property {
            // The engine checks this one itself.
            Property::ProcessProtocol => false,
            Property::BoundedResources => self.system.shows == Shows::RaftState,
            _ => !after.checks(*property),
        };
        let checked = TABLE.iter().map(|row| row.property).filter(|property| before.checks(*property));
        Some((rule, checked.filter(has_stopped).collect()))
    }
}
