//! Replaces random events by those that happened in a run, at fixed times, and removes those that the failure does not
//! need.

use super::drop_events::{drop_rules, drop_timeline_events};
use super::environment::{constant_at_most, make_constant, sync_of};
use super::firings::name_firings;
use super::recording_to_scenario::{
    campaigns, healing, message_rules, operations, renumber, timeline_of, without_cuts_of_absent_clients,
    write_instructions,
};
use super::search::Search;
use super::simplify_scenario::{CLIENT_LATENCY, drop_clients, drop_nodes, drop_slow_disks, reset_settings};
use super::versions::drop_versions;
use crate::scenarios::validation::MAX_TIMELINE_EVENTS;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::model::{
    Action, Disk, Distribution, Liveness, Rule, Scenario, TimelineEvent, Workload,
};
use seaworthy_engine::scenarios::scalar::Ppm;
use std::cell::OnceCell;

/// An election timeout that never elapses in a run that is short enough to read.
const ENDLESS_TIMEOUT: Span = Span::seconds(60);

/// Constant durations for all messages and all syncs. Links and disks that are already faster stay so.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Delays {
    latency: Span,
    sync: Span,
}

const USUAL_DELAYS: Delays = Delays { latency: Span::millis(5), sync: Span::millis(1) };

/// The delays to try, with fast and with slow disks.
const DELAYS: [Delays; 5] = [
    USUAL_DELAYS,
    Delays { latency: Span::millis(5), sync: Span::millis(20) },
    Delays { latency: Span::millis(1), sync: Span::micros(10) },
    Delays { latency: Span::millis(20), sync: Span::millis(1) },
    Delays { latency: Span::millis(5), sync: Span::millis(100) },
];

/// How often the events are written out and then removed.
const WRITING_ROUNDS: usize = 2;

/// The duration of a sync on a slow disk.
const SLOW_SYNC: Span = Span::millis(200);

/// The most rules of a candidate. More would be too many to read.
const MAX_RULES: usize = 900;

/// Which events of a run are written on the timeline. Faults and other actions always are.
#[derive(Clone, Copy, Debug)]
struct TimelineOptions {
    /// Whether to write the operations of the workload's clients.
    clients: bool,
    campaigns: Campaigns,
    /// Whether to write the single requests of operators instead of the membership change that they aim at.
    instructions: bool,
    /// Whether to write the repairs before the liveness phase and the requests of the recovery check. The phase itself
    /// is then left out.
    end: bool,
    messages: Messages,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Campaigns {
    /// All campaigns are on the timeline, and PreVote and CheckQuorum are off.
    Plain,
    /// All campaigns are on the timeline.
    Written,
    /// Nodes campaign when their election timeouts elapse.
    ByTimeout,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Messages {
    /// All messages take the same time, and so do all syncs.
    Alike(Delays),
    /// All messages take the same time, but each disk has a different speed, and the disk of this node is slow.
    Uneven(NodeId),
    /// All messages take the same time, except those with a rule.
    ByRule,
    /// The settings of the scenario stay.
    Unchanged,
}

/// A candidate without its operations. They may be most of it, so they are added only when it is tried.
#[derive(PartialEq)]
struct Draft {
    scenario: Scenario,
    needs_operations: bool,
}

/// Writes as many events on the timeline as the failure allows, and removes those that it does not need.
pub(super) fn write_out(search: &mut Search<'_>) {
    for _ in 0..WRITING_ROUNDS {
        search.enter("writing events to the timeline");
        write(search);
        search.enter("removing events");
        drop_kinds(search);
        drop_versions(search);
        drop_timeline_events(search);
        drop_rules(search);
        drop_slow_disks(search);
        drop_clients(search);
        drop_nodes(search);
        reset_settings(search);
    }
    name_firings(search);
}

fn write(search: &mut Search<'_>) {
    let Some((report, recording)) = search.recorded() else { return };
    let run = RecordedRun::new(&search.best, &recording, &report);
    let operations = run.operations();
    let mut drafts: Vec<Draft> = Vec::new();
    for writing in ways_to_write(search, &report) {
        if search.is_over() {
            return;
        }
        let needs_operations = writing.clients && !operations.is_empty();
        if needs_operations && MAX_TIMELINE_EVENTS < operations.len() {
            continue;
        }
        let Some(scenario) = run.draft(writing) else { continue };
        let draft = Draft { scenario, needs_operations };
        if !drafts.contains(&draft) {
            drafts.push(draft);
        }
    }
    let build = |_: &Scenario, number: usize| {
        let Draft { scenario, needs_operations } = &drafts[number];
        Some(completed(scenario.clone(), if *needs_operations { &operations } else { &[] }))
    };
    if search.take_for_any_seed(drafts.len(), &build).is_none() {
        search.take(drafts.len(), &build);
    }
}

/// All ways to write the run on the timeline. Those that leave the least to chance come first.
fn ways_to_write(search: &Search<'_>, report: &RunReport) -> Vec<TimelineOptions> {
    let violating_node = report.violation.as_ref().and_then(|found| found.node);
    let may_write_end = search.best.liveness.check
        && report.violated().is_some_and(|property| property != Property::Liveness);
    let ends: &[bool] = if may_write_end { &[true, false] } else { &[false] };
    // Written campaigns replace the election timeouts. These must stay if progress is judged, because a cluster without them may
    // stall without any bug. They also stay if the system has them built in, because a scenario cannot change those.
    let system = search.system();
    let has_built_in_timeouts = system.declaration.design.timeouts.is_some() && !system.shows_raft_state();
    let keeps_timeouts = !search.can_judge_liveness() || has_built_in_timeouts;
    let mut ways = Vec::new();
    for (end, clients) in ends.iter().flat_map(|end| [(*end, true), (*end, false)]) {
        for campaigns in [Campaigns::Plain, Campaigns::Written, Campaigns::ByTimeout] {
            if campaigns != Campaigns::ByTimeout && keeps_timeouts {
                continue;
            }
            let alike = DELAYS.into_iter().map(Messages::Alike);
            let slow = violating_node.map(Messages::Uneven);
            for messages in alike.chain(slow).chain([Messages::ByRule, Messages::Unchanged]) {
                for instructions in [true, false] {
                    ways.push(TimelineOptions { clients, campaigns, instructions, end, messages });
                }
            }
        }
    }
    ways
}

/// Removes all events of one kind at a time: the operations of one client, all operations with one command, or all
/// faults of one kind.
fn drop_kinds(search: &mut Search<'_>) {
    let kinds = |scenario: &Scenario| {
        let mut kinds: Vec<String> =
            scenario.timeline.iter().flat_map(|event| kinds_of(&event.action)).collect();
        kinds.sort_shared();
        kinds.dedup();
        kinds
    };
    search.minimize(&|scenario| kinds(scenario).len(), &|scenario, range| {
        let removed = &kinds(scenario)[range];
        let mut fewer = scenario.clone();
        fewer.timeline.retain(|event| !kinds_of(&event.action).iter().any(|kind| removed.contains(kind)));
        Some(fewer)
    });
}

/// The kinds to which an action belongs.
fn kinds_of(action: &Action) -> Vec<String> {
    match action {
        Action::Invoke { client, command, .. } => {
            let name = command.split([' ', ':']).next().unwrap_or_default();
            vec![format!("client {client}"), format!("command {name}")]
        }
        Action::CutClient { client, .. } => vec![format!("client {client}"), "cut_client".into()],
        Action::Operate { command, .. } => vec![format!("operate {command}")],
        other => other.fault_kind().into_iter().map(|kind| kind.name().to_owned()).collect(),
    }
}

/// Returns `scenario` with the faults of its run on the timeline, and with the same network and disks. [`TimelineOptions`] explains
/// `clients` and `end`.
pub fn written_unchanged(
    scenario: &Scenario,
    recording: &Recording,
    report: &RunReport,
    [clients, end]: [bool; 2],
) -> Scenario {
    let writing = TimelineOptions {
        clients,
        campaigns: Campaigns::ByTimeout,
        instructions: false,
        end,
        messages: Messages::Unchanged,
    };
    let run = RecordedRun::new(scenario, recording, report);
    let operations = if clients { run.operations() } else { Vec::new() };
    completed(run.draft(writing).expect("unchanged messages need no new rules"), &operations)
}

/// A recorded run, from which drafts are made. Each list of events takes a pass over the recording, so the drafts share them.
struct RecordedRun<'a> {
    scenario: &'a Scenario,
    recording: &'a Recording,
    report: &'a RunReport,
    /// The cached actions, indexed by [`TimelineOptions::end`] and then by [`TimelineOptions::instructions`].
    actions: [[OnceCell<Vec<TimelineEvent>>; 2]; 2],
    /// The cached campaigns, indexed by whether they are [plain](Campaigns::Plain).
    campaigns: [OnceCell<Vec<TimelineEvent>>; 2],
    rules: OnceCell<Vec<Rule>>,
}

impl<'a> RecordedRun<'a> {
    fn new(scenario: &'a Scenario, recording: &'a Recording, report: &'a RunReport) -> Self {
        Self {
            scenario,
            recording,
            report,
            actions: Default::default(),
            campaigns: Default::default(),
            rules: OnceCell::new(),
        }
    }

    /// The scenario with the chosen events on the timeline, except for the operations. `None` if it would have more than
    /// [`MAX_RULES`] rules.
    fn draft(&self, writing: TimelineOptions) -> Option<Scenario> {
        let Self { scenario, recording, report, .. } = *self;
        let mut written =
            Scenario { nemesis: Vec::new(), timeline: self.actions(writing), ..scenario.clone() };
        if writing.end {
            written.duration = report.virtual_time;
            written.liveness = Liveness { check: false, ..Liveness::default() };
        }
        if writing.clients {
            written.workload = self.last_clients();
            self.make_room_for_last_clients(&mut written.timeline);
        }
        if writing.campaigns != Campaigns::ByTimeout {
            self.write_campaigns(&mut written, writing.campaigns == Campaigns::Plain);
        }
        match writing.messages {
            Messages::Alike(delays) => make_delays_constant(&mut written, delays),
            Messages::ByRule | Messages::Uneven(_) => make_delays_constant(&mut written, USUAL_DELAYS),
            Messages::Unchanged => {}
        }
        if let Messages::Uneven(slow) = writing.messages {
            let sync = |node| if node == slow.get() { SLOW_SYNC } else { Span::millis(10 * node) };
            let disk = |node| Disk {
                node,
                sync: Distribution::Constant(constant_at_most(sync(node), sync_of(scenario, node))),
            };
            written.disk.nodes = (1..=written.cluster.servers()).map(disk).collect();
        }
        if writing.messages == Messages::ByRule
            && let Distribution::Constant(usual) = written.network.latency
        {
            let rules = self.rules.get_or_init(|| message_rules(recording, usual));
            if MAX_RULES < rules.len() {
                return None;
            }
            written.rules = rules.clone();
        }
        order_timeline(&mut written);
        Some(written)
    }

    /// The faults and the requests of operators.
    fn actions(&self, writing: TimelineOptions) -> Vec<TimelineEvent> {
        let TimelineOptions { end, instructions, .. } = writing;
        let read = || {
            let mut events = timeline_of(&self.recording.applied, end);
            if end {
                events.extend(healing(self.recording));
            }
            if instructions {
                write_instructions(&mut events, self.recording);
            }
            events
        };
        self.actions[usize::from(end)][usize::from(instructions)].get_or_init(read).clone()
    }

    /// The operations of the workload's clients.
    fn operations(&self) -> Vec<TimelineEvent> {
        let Some(workload) = &self.scenario.workload else { return Vec::new() };
        let mut events = operations(self.recording, workload.clients);
        self.make_room_for_last_clients(&mut events);
        events
    }

    /// The workload that starts when the faults end, and that stays beside the written operations. A violation of liveness needs
    /// it, because its unanswered operations show that the cluster makes no progress.
    fn last_clients(&self) -> Option<Workload> {
        let clients = self.scenario.workload.as_ref()?.clients;
        let last = || Workload { clients, start: self.scenario.duration, ..Workload::default() };
        (self.report.violated() == Some(Property::Liveness)).then(last)
    }

    /// Renumbers the clients of `events`, because the workload's clients have the lowest numbers.
    fn make_room_for_last_clients(&self, events: &mut [TimelineEvent]) {
        if let Some(last) = self.last_clients() {
            for event in events {
                renumber(&mut event.action, |client| client + last.clients);
            }
        }
    }

    fn write_campaigns(&self, written: &mut Scenario, plain: bool) {
        let cluster = &mut written.cluster;
        cluster.election_timeout_min = ENDLESS_TIMEOUT;
        cluster.election_timeout_max = ENDLESS_TIMEOUT * 2;
        if plain {
            cluster.pre_vote = false;
            cluster.check_quorum = false;
            cluster.lease_drift = None;
            // `campaigns` adds only those campaigns that went beyond PreVote.
            written.timeline.retain(|event| !matches!(event.action, Action::Campaign(_)));
        }
        let events = self.campaigns[usize::from(plain)].get_or_init(|| campaigns(self.recording, plain));
        written.timeline.extend_from_slice(events);
        // The first campaign comes before any answer.
        written.faults_after_first_answer = false;
    }
}

fn make_delays_constant(written: &mut Scenario, delays: Delays) {
    let Delays { mut latency, mut sync } = delays;
    let network = &mut written.network;
    network.loss = Ppm::ZERO;
    network.duplicate = Ppm::ZERO;
    network.client_loss = Ppm::ZERO;
    make_constant(&mut network.client_latency, CLIENT_LATENCY);
    // No link or disk may get slower, so the fastest exception limits the common speed.
    for link_latency in network.links.drain(..).filter_map(|link| link.latency) {
        latency = constant_at_most(latency, &link_latency);
    }
    make_constant(&mut network.latency, latency);
    network.capacity = None;
    for disk in written.disk.nodes.drain(..) {
        sync = constant_at_most(sync, &disk.sync);
    }
    make_constant(&mut written.disk.sync, sync);
    written
        .timeline
        .retain(|event| !matches!(event.action, Action::Loss(_) | Action::Duplicate(_) | Action::Latency(_)));
}

/// A [draft](RecordedRun::draft) with its operations.
fn completed(mut draft: Scenario, operations: &[TimelineEvent]) -> Scenario {
    draft.timeline.extend_from_slice(operations);
    order_timeline(&mut draft);
    without_cuts_of_absent_clients(draft)
}

/// Sorts the timeline, and drops the events after the scenario's end. At equal times, other actions come before operations.
fn order_timeline(written: &mut Scenario) {
    written.timeline.sort_shared_by_key(|event| (event.at, matches!(event.action, Action::Invoke { .. })));
    written.timeline.retain(|event| event.at <= written.duration);
}
