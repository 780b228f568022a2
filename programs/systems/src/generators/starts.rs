//! Decides how a run begins if its server supports checkpoints. Most runs share their start with neighbouring seeds,
//! which saves time. The others get a fault while they start.

use super::drivers::add_test_commands;
use super::parts::ServerRun;
use super::parts::outages::{ABSENCES, Process};
use super::survey::start::{ready_time, start_until};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::Workload;
use seaworthy_engine::scenarios::scalar::Target;

/// The odds that an early kill, stop or power loss hits all nodes: one in this many.
const ALL_NODES_ODDS: u64 = 3;

/// Whether runs can resume from a checkpoint of the start. Without clients or a suite, the start may be all that a
/// program does.
pub(super) fn can_share_start(run: &ServerRun<'_>) -> bool {
    let system = &run.system.declaration;
    (system.has_clients || run.survey.start.suite.is_some())
        && system.server.as_ref().is_some_and(|server| server.has_checkpoints)
}

/// Lets `faults` continue the run `start`, which supplies everything that a host can notice before the first fault. If
/// the start could be shared but is not, it gets a fault of its own.
pub(super) fn after_start(
    run: &mut ServerRun<'_>,
    start: &ServerRun<'_>,
    is_shared: bool,
    faults: impl FnOnce(&mut ServerRun<'_>),
) {
    let started = start_until(start, ready_time(start));
    run.survey.start = start.survey.start.clone();
    let own = &mut run.scenario;
    own.cluster = started.cluster;
    own.network = started.network;
    own.disk = started.disk;
    own.workload.clone_from(&started.workload);
    own.setup = started.setup;
    own.settings = started.settings;
    // A setup must run without faults, so a start that has one is always shared.
    let is_shared = is_shared || own.setup.is_some();
    run.scenario.shared_start = started.shared_start.filter(|_| is_shared && can_share_start(run));
    faults(run);
    if run.scenario.shared_start.is_some() {
        let own = &mut run.scenario;
        let stop = own.workload.as_ref().and_then(|workload| workload.stop);
        own.workload = started.workload.map(|workload| Workload { stop, ..workload });
        own.timeline = started.timeline;
        own.clocks = started.clocks;
        own.host_faults.retain(|fault| !fault.can_reach_a_running_host());
        own.host_faults
            .extend(started.host_faults.into_iter().filter(|fault| fault.can_reach_a_running_host()));
        own.host_faults.sort_shared();
    } else if can_share_start(run) {
        add_outage_in_first_start(run);
    }
    run.write_outages();
    add_test_commands(run);
}

/// Adds one outage during the first start. It ends before the other faults begin, and is not postponed with them.
fn add_outage_in_first_start(run: &mut ServerRun<'_>) {
    // A deployment whose first start fails is not rolled out.
    if run.system.declaration.roles.any_deployment(|it| !it.after.is_empty()) {
        return;
    }
    let Some(outage) = run.any_allowed(&ABSENCES) else { return };
    run.scenario.faults_after_first_answer = false;
    // A start takes from milliseconds to many election timeouts.
    let half = run.election_timeouts(1) / 2;
    let latest = run.survey.start.delay + half;
    let at = run.span_of_any_magnitude((latest / 256).max(Span::millis(1)), latest);
    let node = if outage.process == Process::Ends && run.draw.one_in(ALL_NODES_ODDS) {
        Target::All
    } else {
        run.any_node()
    };
    let mut early = ServerRun::new(run.seed, run.system);
    early.scenario = run.scenario.clone();
    early.survey = run.survey.clone();
    early.end_at(latest + half * 2);
    early.wait(at);
    early.during(outage, &[node], |early| early.wait_between(Span::ZERO, half));
    early.write_outages();
    run.scenario.timeline = early.schedule.finish().0;
}
