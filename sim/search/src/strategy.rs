//! Lets a kind of system replace parts of the search.
//!
//! A state machine's runs are cheap and show every step, while a server's are slow and show only packets, files and logs. So the two
//! need different scenarios, and their failures are shrunk and explained in different ways. Everything else is the same for both.

use seaworthy_engine::engine::trace::Recording;
use std::any::Any;
use std::sync::Arc;

/// The parts of the search that a kind of system replaces. Each module defines the type of its own part and looks it up here, so
/// no module has to import those that build on it. Without a replacement, a module does what suits a state machine.
///
/// | part | what it does |
/// |---|---|
/// | [`Executor`](crate::simulator::Executor) | makes a run, and any further ones that its verdict needs |
/// | [`ScenarioWriter`](crate::generators::ScenarioWriter) | makes the moves of each generator, and sets its share of the mix |
/// | [`Explainer`](crate::output::explanation::Explainer) | selects the steps that led to a failure |
/// | [`Controls`](crate::sweep::Controls) | repeats a failure to learn what it depends on |
/// | [`Shrinker`](crate::shrink::Shrinker) | makes a failing run smaller |
///
/// `seaworthy_server_search` replaces all five for servers.
#[derive(Clone, Copy)]
pub struct SearchStrategy(&'static [&'static (dyn Any + Sync)]);

impl SearchStrategy {
    /// The strategy for systems whose nodes take one input at a time, whether they are written in Rust or run in another process.
    pub const STATE_MACHINES: Self = Self(&[]);

    /// `parts` has at most one value of each type in the table above.
    pub const fn replacing(parts: &'static [&'static (dyn Any + Sync)]) -> Self {
        Self(parts)
    }

    /// Returns the part of type `T`, if this strategy replaces it.
    pub(crate) fn part<T: Any>(self) -> Option<&'static T> {
        self.0.iter().find_map(|&part| (part as &dyn Any).downcast_ref())
    }

    /// Stores the strategy in a recording, so that the run can be explained and saved without its system.
    pub fn attach_to(self, recording: &mut Recording) {
        recording.strategy = Some(Arc::new(self));
    }

    /// Returns the strategy that is attached to a recording. One that no simulator has made counts as a state machine's.
    pub(crate) fn of_recording(recording: &Recording) -> Self {
        let attached = recording.strategy.as_ref().and_then(|strategy| strategy.downcast_ref::<Self>());
        attached.copied().unwrap_or(Self::STATE_MACHINES)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recording_keeps_the_parts_of_its_strategy() {
        let mut recording = Recording::default();
        assert_eq!(SearchStrategy::of_recording(&recording).part::<u8>(), None);

        SearchStrategy::replacing(&[&true, &7_u8]).attach_to(&mut recording);
        let strategy = SearchStrategy::of_recording(&recording);
        assert_eq!(strategy.part::<u8>(), Some(&7));
        assert_eq!(strategy.part::<u16>(), None);
    }
}
