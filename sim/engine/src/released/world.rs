//! The released functions that make a world, or a part of it.

use crate::base::fault::frozen::FaultKind;
use crate::base::randomness::Randomness;
use crate::base::time::Time;
use crate::engine::host::storage::DiskFailure;
use crate::engine::nemesis::Nemeses;
use crate::engine::nemesis::target::ClusterStatus;
use crate::engine::network::Network;
use crate::engine::specification::TestedApplication;
use crate::engine::world::{Options, World, WorldExt};
use crate::interface::replica::Replica;
use crate::scenarios::model::frozen::{Action, Scenario, ScenarioExt};
use std::borrow::Cow;

impl<'a, R: Replica> World<'a, R> {
    /// The world of `scenario`, which must be valid, before its first event.
    pub fn new(scenario: &'a Scenario, random: &'a mut Randomness, options: Options) -> Self
    where
        R::Application: TestedApplication,
    {
        Self::of(Cow::Owned(scenario.current()), random, options)
    }
}

impl Network {
    /// The network of `scenario`.
    pub fn new(scenario: &Scenario) -> Self {
        Self::of(&scenario.current())
    }

    /// Ends all faults of the network.
    pub fn end_faults(&mut self, scenario: &Scenario) {
        self.end_faults_of(&scenario.current());
    }
}

impl Nemeses {
    /// The nemeses of `scenario`.
    pub fn new(scenario: &Scenario) -> Self {
        Self::of(&scenario.current())
    }

    /// Begins, continues or ends a fault: adds the actions for the world to `actions`, in order. Returns the time of
    /// the next wake.
    ///
    /// # Panics
    /// If there is no nemesis at `position`.
    pub fn wake(
        &mut self,
        position: usize,
        now: Time,
        status: &ClusterStatus,
        random: &mut Randomness,
        actions: &mut Vec<Action>,
    ) -> Option<Time> {
        let mut added = Vec::new();
        let next = self.advance(position, now, status, random, &mut added);
        actions.extend(
            added.iter().map(|action| action.frozen().expect("a released fault has released actions")),
        );
        next
    }
}

impl From<DiskFailure> for FaultKind {
    fn from(failure: DiskFailure) -> Self {
        crate::base::fault::FaultKind::from(failure).frozen().expect("the faults of disks are released")
    }
}
