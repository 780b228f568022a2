//! Lets a kind of system replace parts of the search.
//!
//! A state machine's runs are cheap and show every step, while a server's are slow and show only packets, files and logs. So the two
//! need different scenarios, and their failures are shrunk and explained in different ways. Everything else is the same for both.

use seaworthy_engine::engine::trace::Recording;
use std::any::Any;
use std::sync::Arc;

/// How a kind of system is searched: as a state machine, or with all the [`StrategyParts`](crate::strategy_parts::StrategyParts)
/// replaced.
///
/// A system's description and its recordings carry the strategy, and the parts take them as arguments. Naming the parts' types here
/// would close that circle of imports, so each module looks up its own part by type.
#[derive(Clone, Copy)]
pub struct SearchStrategy(Option<ErasedParts>);

type ErasedParts = [&'static (dyn Any + Sync); 5];

impl SearchStrategy {
    /// The strategy for systems whose nodes take one input at a time, whether they are written in Rust or run in another process.
    pub const STATE_MACHINES: Self = Self(None);

    pub(crate) const fn replacing(parts: ErasedParts) -> Self {
        Self(Some(parts))
    }

    /// Returns the part of type `T`, or `None` for a state machine.
    pub(crate) fn part<T: Any>(self) -> Option<&'static T> {
        let part = self.0?.into_iter().find_map(|part| (part as &dyn Any).downcast_ref());
        Some(part.expect("`StrategyParts` has a field for each part"))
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

        SearchStrategy::replacing([&true, &7_u8, &'a', &1_i8, &()]).attach_to(&mut recording);
        let strategy = SearchStrategy::of_recording(&recording);
        assert_eq!(strategy.part::<u8>(), Some(&7));
        assert_eq!(strategy.part::<char>(), Some(&'a'));
    }
}
