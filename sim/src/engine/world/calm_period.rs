//! Lets a run go on after its cluster has recovered: for properties that must stay true, and for a system without clients,
//! whose recovery no answer shows.

use super::{Stop, World};
use crate::base::property::Violation;
use crate::engine::event::Event;
use crate::interface::custom_property::When;
use crate::interface::replica::Replica;

impl<R: Replica> World<'_, R> {
    /// Decides whether a run ends that waits for nothing else. If not, schedules the next decision.
    #[cold]
    pub(super) fn end_or_go_on(&mut self) -> Result<(), Stop> {
        if self.declaration.has_clients && self.calm_since.is_none() {
            if !self.custom.as_ref().is_some_and(|custom| custom.has(When::EventuallyAlways)) {
                return Err(Stop::Ended);
            }
            // The members have converged now. At any later moment, one may be a message behind.
            self.check_final_state()?;
        }
        let calm_since = *self.calm_since.get_or_insert(self.disturbed_at);
        self.check_lasting_properties()?;
        let hold_since = self.custom.as_ref().and_then(|custom| custom.hold_since);
        let within = self.scenario.liveness.within;
        let start = hold_since.filter(|_| calm_since + within <= self.now()).unwrap_or(calm_since);
        if self.now() < start + within {
            self.queue.schedule_last(start + within, Event::LivenessDeadline);
            return Ok(());
        }
        if !self.declaration.has_clients {
            // Values that were equal at the repair may have diverged since.
            self.check_convergence()?;
            self.check_final_state()?;
        }
        Err(Stop::Ended)
    }

    /// Checks the properties that must become true and stay true. Until the deadline they may change any number of times.
    pub(super) fn check_lasting_properties(&mut self) -> Result<(), Violation> {
        let (verdict, now) = (self.check_custom(When::EventuallyAlways), self.now());
        let Some(custom) = self.custom.as_mut().filter(|custom| custom.has(When::EventuallyAlways)) else {
            return Ok(());
        };
        let Err(violation) = verdict else {
            custom.hold_since.get_or_insert(now);
            return Ok(());
        };
        let held_since = custom.hold_since.take();
        let Some(calm_since) = self.calm_since.filter(|since| *since + self.scenario.liveness.within <= now)
        else {
            return Ok(());
        };
        let held = held_since
            .map_or_else(String::new, |since| format!(", and after it had held for {}", now - since));
        let detail = format!("{} after the last fault{held}: {}", now - calm_since, violation.detail);
        Err(Violation { detail, ..violation })
    }
}
