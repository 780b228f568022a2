//! Keeps a run going without faults after its cluster has recovered.
//!
//! This period checks the properties that must stay true. It also gives a system without clients time to recover, because
//! no answer can show that it has.

use super::{Judge, Stop, WorldView};
use crate::base::property::Violation;
use crate::base::time::Time;
use crate::interface::custom_property::When;
use crate::interface::replica::Replica;

impl<R: Replica> Judge<R> {
    pub fn is_in_calm_period(&self) -> bool {
        self.calm_since.is_some()
    }

    /// Returns the time until which a run must continue once it waits for nothing else. `has_answers` says whether answers
    /// to clients have already shown the recovery.
    ///
    /// # Errors
    /// If the run ends now, with or without a violation.
    pub(crate) fn end_of_calm_period(
        &mut self,
        run: &WorldView<'_, R>,
        has_answers: bool,
    ) -> Result<Time, Stop> {
        if self.cannot_recover {
            return Err(Stop::Ended);
        }
        if has_answers && self.calm_since.is_none() {
            if !self.has_custom(When::EventuallyAlways) {
                return Err(Stop::Ended);
            }
            // The members have converged now. At any later moment, one may be a message behind.
            self.check_final_state(run)?;
        }
        let calm_since = *self.calm_since.get_or_insert(self.grading.touched_at);
        self.check_lasting_properties(run)?;
        let hold_since = self.custom.as_ref().and_then(|custom| custom.hold_since);
        let within = run.scenario.time_to_recover();
        // First wait for the deadline. Then wait until the lasting properties have held for the same length of time.
        let is_past_deadline = calm_since + within <= run.now;
        let start = if is_past_deadline { hold_since.unwrap_or(calm_since) } else { calm_since };
        if run.now < start + within {
            return Ok(start + within);
        }
        if !has_answers {
            // Values that were equal at the repair may have diverged since.
            self.check_convergence(run)?;
            self.check_final_state(run)?;
        }
        Err(Stop::Ended)
    }

    /// Checks the properties that must become true and stay true. Until the deadline they may change any number of times.
    pub(super) fn check_lasting_properties(&mut self, run: &WorldView<'_, R>) -> Result<(), Violation> {
        let verdict = self.check_custom(run, When::EventuallyAlways);
        let now = run.now;
        let Some(custom) = self.custom.as_mut().filter(|custom| custom.has(When::EventuallyAlways)) else {
            return Ok(());
        };
        let Err(violation) = verdict else {
            custom.hold_since.get_or_insert(now);
            return Ok(());
        };
        let held_since = custom.hold_since.take();
        let Some(calm_since) = self.calm_since else { return Ok(()) };
        let deadline = calm_since + run.scenario.time_to_recover();
        if now < deadline {
            return Ok(());
        }
        let held = held_since
            .map_or_else(String::new, |since| format!(", and after it had held for {}", now - since));
        let detail = format!("{} after the last fault{held}: {}", now - calm_since, violation.detail);
        Err(Violation { detail, ..violation })
    }
}
