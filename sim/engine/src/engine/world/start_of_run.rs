//! What a world keeps so that it can repeat its run.

use crate::base::declaration::Declaration;
use crate::base::randomness::Randomness;
use crate::checking::Visibility;
use crate::engine::specification::Specification;
use crate::engine::trace::RecordingLimit;
use crate::scenarios::model::{Expectation, Scenario};
use seaworthy_core::Application;

/// What a run is repeated from.
pub(super) struct StartOfRun<A: Application> {
    pub(super) declaration: Declaration,
    pub(super) specification: Specification<A>,
    pub(super) random: Randomness,
    /// `None` if the checkers see all that the system shows.
    pub(super) visibility: Option<Visibility>,
    pub(super) limit: Option<RecordingLimit>,
}

impl<A: Application> StartOfRun<A> {
    /// `None` if the scenario expects no violation.
    pub(super) fn of(
        scenario: &Scenario,
        declaration: &Declaration,
        specification: &Specification<A>,
        random: &Randomness,
    ) -> Option<Self> {
        scenario.expect.iter().any(Expectation::is_violation).then(|| Self {
            declaration: declaration.clone(),
            specification: specification.clone(),
            random: random.clone(),
            visibility: None,
            limit: None,
        })
    }
}
