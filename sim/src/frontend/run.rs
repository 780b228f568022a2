//! Run one scenario with one seed. For many runs, use a [`Sweep`](crate::Sweep).

use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::simulator;
use std::ops::Deref;

/// Runs scenarios against one system. It hides the system's types, so that sweeps, shrinking and the command line only
/// have to be compiled once.
///
/// Create one with [`System::simulator`](crate::System::simulator). The default runs `seaworthy-core` with the
/// key-value store.
// It wraps the search's simulator, because only the crate that defines a type can give it the method `main`.
#[derive(Clone)]
pub struct Simulator(pub(crate) simulator::Simulator);

impl Simulator {
    /// Returns the system's description, which you can use to parse and validate scenarios for it.
    pub fn system(&self) -> &SystemDescription {
        self.0.system()
    }

    /// Runs `scenario`, which must be [valid](SystemDescription::validate) for the system, with the random numbers of `seed`.
    pub fn run(&self, scenario: &Scenario, seed: u64) -> RunReport {
        self.0.run(scenario, seed)
    }
}

impl Default for Simulator {
    // Inlining means that a crate which tests another system doesn't compile a world for our Raft.
    #[inline]
    fn default() -> Self {
        Self(simulator::Simulator::default())
    }
}

#[doc(hidden)]
impl From<simulator::Simulator> for Simulator {
    fn from(simulator: simulator::Simulator) -> Self {
        Self(simulator)
    }
}

#[doc(hidden)]
impl Deref for Simulator {
    type Target = simulator::Simulator;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}
