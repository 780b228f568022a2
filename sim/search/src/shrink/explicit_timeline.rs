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
use crate::base::property::Property;
use crate::base::shared_sort::SharedSort;
use crate::base::time::Span;
use crate::engine::report::RunReport;
use crate::engine::trace::Recording;
use crate::scenarios::model::{
    Action, Disk, Distribution, Liveness, Rule, Scenario, TimelineEvent, Workload,
};
use crate::scenarios::scalar::Ppm;
use crate::scenarios::validation::MAX_TIMELINE_EVENTS;
use seaworthy_core::types::NodeId;
use std::cell::OnceCell;

/// Election timeouts that never elapse in a run that is short enough to read.
const NEVER: (Span, Span) = (Span::seconds(60), Span::seconds(120));

/// Pairs of constant durations for messages and syncs, with fast and with slow disks. Links and disks that are faster stay so.
const DELAYS: [(Span, Span); 5] = [
    (Span::millis(5), Span::millis(1)),
    (Span::millis(5), Span::millis(20)),
    (Span::millis(1), Span::micros(10)),
    (Span::millis(20), Span::millis(1)),
    (Span::millis(5), Span::millis(100)),
];

/// The duration of a sync on a slow disk.
const SLOW: Span = Span::millis(200);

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
    /// Each is on the timeline; PreVote and CheckQuorum are off.
    Plain,
    /// Each is on the timeline.
    Written,
    /// Nodes campaign when their election timeouts elapse.
    ByTimeout,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Messages {
    /// All messages take the same time, and all syncs do, too: the entry of [`DELAYS`] with this index.
    Alike(usize),
    /// As `Alike`, but each disk has another speed, and the disk of this node is slow.
    Uneven(NodeId),
    /// All messages take the same time, except those with a rule.
    ByRule,
    /// The settings of the scenario stay.
    Unchanged,
}

/// Writes as many events on the timeline as the failure allows, and removes those that it does not need.
pub(super) fn write_out(search: &mut Search<'_>) {
    for _ in 0..2 {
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
    let run = ReadRun::new(&search.best, &recording, &report);
    let operations = run.operations();
    // Most of a candidate may be its operations, so it only gets them for its trial.
    let mut drafts: Vec<(Scenario, bool)> = Vec::new();
    for writing in ways_to_write(search, &report) {
        let has_operations = writing.clients && !operations.is_empty();
        if search.is_over() {
            return;
        } else if has_operations && MAX_TIMELINE_EVENTS < operations.len() {
            continue;
        }
        let draft = run.draft(writing).map(|draft| (draft, has_operations));
        drafts.extend(draft.filter(|draft| !drafts.contains(draft)));
    }
    let build = |_: &Scenario, number: usize| {
        let (draft, has_operations) = &drafts[number];
        Some(completed(draft.clone(), if *has_operations { &operations } else { &[] }))
    };
    if search.take_for_any_seed(drafts.len(), &build).is_none() {
        search.take(drafts.len(), &build);
    }
}

/// Those that leave the least to chance come first.
fn ways_to_write(search: &Search<'_>, report: &RunReport) -> Vec<TimelineOptions> {
    let violating_node = report.violation.as_ref().and_then(|found| found.node);
    let healed = search.best.liveness.check
        && report.violated().is_some_and(|property| property != Property::Liveness);
    let ends: &[bool] = if healed { &[true, false] } else { &[false] };
    // If election timeouts never elapse, a cluster may make no progress without any bug. And a scenario cannot change
    // those that a system has built in.
    let system = search.system();
    let keeps_timeouts = !search.can_judge_liveness()
        || system.declaration.design.timeouts.is_some() && !system.shows_raft_state();
    let mut ways = Vec::new();
    for (end, clients) in ends.iter().flat_map(|end| [(*end, true), (*end, false)]) {
        for campaigns in [Campaigns::Plain, Campaigns::Written, Campaigns::ByTimeout] {
            if campaigns != Campaigns::ByTimeout && keeps_timeouts {
                continue;
            }
            let alike = (0..DELAYS.len()).map(Messages::Alike);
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
        let out = &kinds(scenario)[range];
        let mut fewer = scenario.clone();
        fewer.timeline.retain(|event| !kinds_of(&event.action).iter().any(|kind| out.contains(kind)));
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

/// `scenario` with the faults of its run on the timeline, and with the same network and disks. The flags are those of
/// [`TimelineOptions`].
pub fn written_unchanged(
    scenario: &Scenario,
    recording: &Recording,
    report: &RunReport,
    [clients, end]: [bool; 2],
) -> Scenario {
    let (campaigns, messages) = (Campaigns::ByTimeout, Messages::Unchanged);
    let writing = TimelineOptions { clients, campaigns, instructions: false, end, messages };
    let run = ReadRun::new(scenario, recording, report);
    let operations = if clients { run.operations() } else { Vec::new() };
    completed(run.draft(writing).expect("it gets no rules"), &operations)
}

/// The run of a scenario. Each list of events takes a pass over the recording, so the ways to write the run share them.
struct ReadRun<'a> {
    scenario: &'a Scenario,
    recording: &'a Recording,
    report: &'a RunReport,
    /// By `end`, and then by `instructions`.
    actions: [[OnceCell<Vec<TimelineEvent>>; 2]; 2],
    /// By whether they are plain.
    campaigns: [OnceCell<Vec<TimelineEvent>>; 2],
    rules: OnceCell<Vec<Rule>>,
}

impl<'a> ReadRun<'a> {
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
            Messages::Alike(timing) => make_delays_constant(&mut written, DELAYS[timing]),
            Messages::ByRule | Messages::Uneven(_) => make_delays_constant(&mut written, DELAYS[0]),
            Messages::Unchanged => {}
        }
        if let Messages::Uneven(slow) = writing.messages {
            let sync = |node| if node == slow.get() { SLOW } else { Span::millis(10 * node) };
            let disk = |node| Disk {
                node,
                sync: Distribution::Constant(constant_at_most(sync(node), sync_of(scenario, node))),
            };
            written.disk.nodes = (1..=written.cluster.servers()).map(disk).collect();
        }
        if let (Messages::ByRule, &Distribution::Constant(usual)) =
            (writing.messages, &written.network.latency)
        {
            let rules = self.rules.get_or_init(|| message_rules(recording, usual));
            written.rules = (rules.len() <= MAX_RULES).then(|| rules.clone())?;
        }
        order_timeline(&mut written);
        Some(written)
    }

    /// The faults and the requests of operators.
    fn actions(&self, TimelineOptions { end, instructions, .. }: TimelineOptions) -> Vec<TimelineEvent> {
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

    /// The workload that stays beside those operations. Operations at the end that are never answered show that the cluster
    /// makes no progress.
    fn last_clients(&self) -> Option<Workload> {
        let clients = self.scenario.workload.as_ref()?.clients;
        let last = || Workload { clients, start: self.scenario.duration, ..Workload::default() };
        (self.report.violated() == Some(Property::Liveness)).then(last)
    }

    fn make_room_for_last_clients(&self, events: &mut [TimelineEvent]) {
        if let Some(last) = self.last_clients() {
            events.iter_mut().for_each(|event| renumber(&mut event.action, |client| client + last.clients));
        }
    }

    fn write_campaigns(&self, written: &mut Scenario, plain: bool) {
        let cluster = &mut written.cluster;
        (cluster.election_timeout_min, cluster.election_timeout_max) = NEVER;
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

fn make_delays_constant(written: &mut Scenario, (latency, sync): (Span, Span)) {
    let network = &mut written.network;
    network.loss = Ppm::ZERO;
    network.duplicate = Ppm::ZERO;
    network.client_loss = Ppm::ZERO;
    make_constant(&mut network.client_latency, CLIENT_LATENCY);
    let exceptions = network.links.drain(..).filter_map(|link| link.latency);
    make_constant(&mut network.latency, exceptions.fold(latency, |least, own| constant_at_most(least, &own)));
    network.capacity = None;
    let sync = written.disk.nodes.drain(..).fold(sync, |least, own| constant_at_most(least, &own.sync));
    make_constant(&mut written.disk.sync, sync);
    written
        .timeline
        .retain(|event| !matches!(event.action, Action::Loss(_) | Action::Duplicate(_) | Action::Latency(_)));
}

/// A [draft](ReadRun::draft) with its operations.
fn completed(mut draft: Scenario, operations: &[TimelineEvent]) -> Scenario {
    draft.timeline.extend_from_slice(operations);
    order_timeline(&mut draft);
    without_cuts_of_absent_clients(draft)
}

/// At the same time, actions come before operations.
fn order_timeline(written: &mut Scenario) {
    written.timeline.sort_shared_by_key(|event| (event.at, matches!(event.action, Action::Invoke { .. })));
    written.timeline.retain(|event| event.at <= written.duration);
}
