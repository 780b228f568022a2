//! Decides how a run begins if its server supports checkpoints. Most runs share their start with neighbouring seeds,
//! which saves time. The others get a fault while they start.

use super::drivers::add_test_commands;
use super::parts::ScenarioBuilder;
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
pub(super) fn can_share_start(builder: &ScenarioBuilder<'_>) -> bool {
    let system = &builder.system.declaration;
    (system.has_clients || builder.survey.start.suite.is_some())
        && system.server.as_ref().is_some_and(|server| server.has_checkpoints)
}

/// Lets `faults` continue the run `start`, which supplies everything that a host can notice before the first fault. If
/// the start could be shared but is not, it gets a fault of its own.
pub(super) fn after_start(
    builder: &mut ScenarioBuilder<'_>,
    start: &ScenarioBuilder<'_>,
    is_shared: bool,
    faults: impl FnOnce(&mut ScenarioBuilder<'_>),
) {
    let started = start_until(start, ready_time(start));
    builder.survey.start = start.survey.start.clone();
    let own = &mut builder.scenario;
    own.cluster = started.cluster;
    own.network = started.network;
    own.disk = started.disk;
    own.workload.clone_from(&started.workload);
    own.setup = started.setup;
    own.settings = started.settings;
    // A setup must run without faults, so a start that has one is always shared.
    let is_shared = is_shared || own.setup.is_some();
    let resumes_checkpoint = is_shared && can_share_start(builder);
    builder.scenario.shared_start = if resumes_checkpoint { started.shared_start } else { None };
    faults(builder);
    if builder.scenario.shared_start.is_some() {
        // The run must begin exactly as its shared start did, so undo what `faults` has changed about that time.
        let own = &mut builder.scenario;
        let stop = own.workload.as_ref().and_then(|workload| workload.stop);
        own.workload = started.workload.map(|workload| Workload { stop, ..workload });
        own.timeline = started.timeline;
        own.clocks = started.clocks;
        own.host_faults.retain(|fault| !fault.can_reach_a_running_host());
        own.host_faults
            .extend(started.host_faults.into_iter().filter(|fault| fault.can_reach_a_running_host()));
        own.host_faults.sort_shared();
    } else if can_share_start(builder) {
        add_outage_in_first_start(builder);
    }
    builder.write_outages();
    add_test_commands(builder);
}

/// Adds one outage during the first start. It ends before the other faults begin, and is not postponed with them.
fn add_outage_in_first_start(builder: &mut ScenarioBuilder<'_>) {
    // Skip systems whose services wait for each other: a deployment whose first start fails is not rolled out.
    if builder.system.declaration.roles.any_deployment(|it| !it.after.is_empty()) {
        return;
    }
    let Some(outage) = builder.any_allowed(&ABSENCES) else { return };
    builder.scenario.faults_after_first_answer = false;
    // A start takes from milliseconds to many election timeouts.
    let half = builder.election_timeouts(1) / 2;
    let latest = builder.survey.start.delay + half;
    let at = builder.span_of_any_magnitude((latest / 256).max(Span::millis(1)), latest);
    let node = if outage.process == Process::Ends && builder.draw.one_in(ALL_NODES_ODDS) {
        Target::All
    } else {
        builder.any_node()
    };
    // A separate builder writes the outage, because the run's own schedule is postponed.
    let mut early = ScenarioBuilder::new(builder.seed, builder.system);
    early.scenario = builder.scenario.clone();
    early.survey = builder.survey.clone();
    early.end_at(latest + half * 2);
    early.wait(at);
    early.during(outage, &[node], |early| early.wait_between(Span::ZERO, half));
    early.write_outages();
    let (timeline, ..) = early.schedule.finish();
    builder.scenario.timeline = timeline;
}
