//! Rewrites a timeline with the results of its waits in one run: how long each took, and which node it named.

use super::{Action, Scenario, TimelineEvent, Wait};
use crate::base::collections::shared_sort::SharedSort;
use crate::base::time::Span;
use crate::scenarios::scalar::Target;
use seaworthy_core::types::NodeId;

/// How one wait ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EndedWait {
    pub(crate) length: Span,
    /// `None` if the situation never arose.
    pub(crate) node: Option<NodeId>,
}

#[doc(hidden)]
impl Scenario {
    pub fn waits(&self) -> impl Iterator<Item = &Wait> {
        self.timeline.iter().filter_map(|event| match &event.action {
            Action::WaitUntil(wait) => Some(&**wait),
            _ => None,
        })
    }

    /// Returns a scenario for the same run, with fixed times and node numbers instead of waits and names. If the run stopped
    /// during a wait, the timeline stops there too.
    #[must_use]
    pub fn with_waits_resolved(&self, ended: &[EndedWait]) -> Self {
        if self.waits().next().is_none() {
            return self.clone();
        }
        let mut events = self.timeline.clone();
        events.sort_shared_by_key(|event| event.at);
        let mut resolved = Self { timeline: Vec::new(), ..self.clone() };
        let mut ended = ended.iter();
        let mut names = NodeNames::default();
        let mut delay = Span::ZERO;
        for mut event in events {
            event.at += delay;
            let Action::WaitUntil(wait) = &event.action else {
                for action in event.action.map_targets(&mut |target| Vec::from_iter(names.resolve(target))) {
                    resolved.timeline.push(TimelineEvent { at: event.at, action });
                }
                continue;
            };
            // The wait postpones the later events and expectations. One that never ended counts with its full limit.
            let end = ended.next();
            let length = end.map_or(wait.within, |end| end.length);
            let check_times = resolved.expect.iter_mut().filter_map(|expectation| expectation.at.as_mut());
            for at in check_times.filter(|at| event.at <= **at) {
                *at += length;
            }
            delay += length;
            let Some(end) = end else { break };
            if wait.or_end_faults && end.node.is_none() {
                return Self { duration: event.at + length, ..resolved };
            }
            names.note(wait, end.node);
        }
        resolved.duration += delay;
        resolved
    }
}

/// The node that each name stands for.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodeNames(Vec<(Target, NodeId)>);

impl NodeNames {
    pub(crate) fn note(&mut self, wait: &Wait, chosen: Option<NodeId>) {
        if let Some(name) = wait.named()
            && let Some(node) = chosen
        {
            self.0.push((name, node));
        }
    }

    /// Replaces a name with its node, and leaves other targets alone. Returns `None` for a name without a node.
    pub(crate) fn resolve(&self, target: Target) -> Option<Target> {
        if !matches!(target, Target::Named(_)) {
            return Some(target);
        }
        self.0.iter().rfind(|(name, _)| *name == target).map(|(_, node)| Target::from(*node))
    }
}
