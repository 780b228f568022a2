//! The checks that need a server's processes, files or logs. The engine's judge makes all other checks.

mod assertions;
mod failure_context;
mod exits;
mod failed_stops;
mod slow_loops;
mod logged_mistakes;
mod first_starts;
mod start_times;
mod services;
mod test_commands;
mod suite_controls;
mod deviations;
mod repeated_work;
mod livelocks;
mod lagging_nodes;
mod early_answers;

pub(crate) use exits::Exit;
pub(crate) use lagging_nodes::DoubtedLoss;
pub(crate) use livelocks::AtLimit;
pub(crate) use logged_mistakes::Moment;
pub(crate) use services::ServiceChecks;
pub use suite_controls::{judge_with_controls, judge_with_longer_wait};
pub(crate) use test_commands::{FailedAttempts, Shortfall, TestChecks, TestFailure};

use crate::counts::ServerCounts;
use crate::machine::Machine;
use early_answers::EarlyAnswers;
use exits::Exits;
use logged_mistakes::LoggedMistakes;
use repeated_work::WorkLog;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::engine::host::{Host, position};
use seaworthy_engine::engine::judging::{FurtherChecks, Judge, WorldView};
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_shared_types::HostId;
use slow_loops::Failures;
use std::collections::BTreeSet;
use std::ops::Deref;

/// What these checks remember during a run.
#[derive(Default)]
pub(crate) struct Checks {
    /// The names of the assertions that were reached.
    pub(crate) assertions: BTreeSet<String>,
    /// Whether a node has written words to a file that isn't searched for `forbidden_lines`.
    pub(crate) has_text_in_other_file: bool,
    exits: Exits,
    logged_mistakes: LoggedMistakes,
    failures: SortedMap<NodeId, Failures>,
    /// The services that exited with code 0 after a fault, and were still down at the end.
    pub(crate) doubted_ends: Vec<NodeId>,
    pub(crate) early_answers: EarlyAnswers,
    pub(crate) work: WorkLog,
}

/// The engine's judge, together with the checks for servers.
pub(crate) struct ServerJudge<'a, R: Replica> {
    pub(crate) common: &'a mut Judge<R>,
    pub(crate) checks: &'a mut Checks,
}

/// What the engine's judge may read, together with the machines.
pub(crate) struct ServerWorldView<'a, R: Replica> {
    pub(crate) common: WorldView<'a, R>,
    pub(crate) machines: &'a [Machine],
    pub(crate) server_counts: &'a ServerCounts,
}

impl<'a, R: Replica> Deref for ServerWorldView<'a, R> {
    type Target = WorldView<'a, R>;

    fn deref(&self) -> &Self::Target {
        &self.common
    }
}

impl<R: Replica> ServerWorldView<'_, R> {
    pub(crate) fn machine(&self, host: &Host<R>) -> &Machine {
        &self.machines[position(host.id)]
    }

    /// The name of a host in the text of a violation. A service goes by its own name, such as `worker-1`.
    pub(crate) fn name_of(&self, host: HostId) -> String {
        host.node().map_or_else(|| host.to_string(), |node| self.declaration.name_of(node, self.hosts.len()))
    }
}

impl<R: Replica> ServerJudge<'_, R> {
    /// Says which of these checks were really exercised in a run that ended with `stop`. `made` describes the run's
    /// last checks.
    pub(crate) fn further_checks(
        &self,
        run: &ServerWorldView<'_, R>,
        stop: &Stop,
        made: ServiceChecks,
    ) -> FurtherChecks {
        FurtherChecks {
            excuse_of_ends: self.checks.exits.excuse,
            liveness_rules: self.rules_of_application(run, stop, made),
            properties: self.judged_assertions(run, stop),
        }
    }
}
