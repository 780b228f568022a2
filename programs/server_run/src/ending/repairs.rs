//! Gives an application time to repair the work that faults disturbed, and reports whatever it leaves unrepaired.
//!
//! A relay, a reaper or an expiring lease makes a correct application look broken for a while, so a run with such work goes on.

use crate::ServerRun;
use crate::checking::ServerJudge;
use crate::requests::REPAIR_TIME;
use seaworthy_engine::base::control_runs::suite_control::SuiteControl;
use seaworthy_engine::base::property::rule;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::world::StepResult;
use seaworthy_engine::interface::replica::Replica;

/// An application that polls all the time is costly to wait for. Once the wait has taken `BUSY_STEPS`, it is limited to
/// `BUSY_REPAIR_TIME`.
const BUSY_STEPS: u64 = 20_000;
const BUSY_REPAIR_TIME: Span = Span::seconds(130);

#[derive(Clone, Copy, Debug)]
pub(super) struct RepairWait {
    began_at: Time,
    first_step: u64,
    /// When to check the repairs next. Each check compares the whole run, so they become rarer.
    next_look: Time,
}

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Whether the run must go on, although all its other checks are over.
    pub(super) fn awaits_repairs(&mut self) -> bool {
        // Control runs only ask how the suite fares.
        let is_control = self.world.declaration.suite_control.is_some_and(|it| it != SuiteControl::NoExcuse);
        if is_control || !self.judges_work() || !self.can_repair() || !self.has_had_fault() {
            return false;
        }
        let now = self.world.now;
        let steps = self.world.observers.steps;
        let servers = self.servers();
        let wait = servers.last_checks.repairs.get_or_insert(RepairWait {
            began_at: now,
            first_step: steps,
            next_look: now,
        });
        let waited = now - wait.began_at;
        let limit = if steps - wait.first_step < BUSY_STEPS { REPAIR_TIME } else { BUSY_REPAIR_TIME };
        if limit <= waited || now < wait.next_look {
            return waited < limit;
        }
        wait.next_look = now + waited / 4;
        let findings = servers.requests.compare(now, Some(wait.began_at));
        !findings.deviations.is_empty() || findings.has_doubtful_repair
    }

    fn judges_work(&self) -> bool {
        let declaration = &self.world.declaration;
        declaration.has_services() && !declaration.unchecked.excuses(rule::HALF_DONE_REQUEST)
    }

    /// An application that cannot recover cannot repair anything either.
    fn can_repair(&mut self) -> bool {
        let (judge, run) = self.judge();
        judge.excuse_of_services(&run).is_none()
    }

    /// Reports each piece of work that is still unrepaired as a suspect. Call it at the end of a run.
    pub(super) fn suspect_deviations(&mut self) -> StepResult {
        if !self.judges_work() {
            return Ok(());
        }
        if !self.can_repair() {
            self.servers().requests.counts.note_run_without_recovery();
            return Ok(());
        }
        let now = self.world.now;
        let servers = self.servers();
        let wait_began_at = servers.last_checks.repairs.map(|wait| wait.began_at);
        let waited = wait_began_at.map(|at| now - at);
        let findings = servers.requests.compare(now, wait_began_at);
        servers.requests.counts = findings.counts;
        for deviation in findings.deviations {
            let (judge, run) = self.judge();
            judge.common.suspect(&run, ServerJudge::deviation(&run, &deviation, waited))?;
        }
        Ok(())
    }
}
