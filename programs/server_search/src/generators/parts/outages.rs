//! The table of outages. An outage is a fault that lasts for some time, together with its repair.

use super::ScenarioBuilder;
use super::survey_results::IoTrigger;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::fault::FaultKind as Kind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Distribution, FaultPointRule, FileFault, StartFault};
use seaworthy_engine::scenarios::scalar::{Ppm, Target};
use seaworthy_search::generators::language::draw::whole_micros;
use seaworthy_search::generators::language::schedule::{Impairment, Messages, millis};
use seaworthy_shared_types::{SHORT_STALL, STALL};
use {Needs::*, Process::*};

// An event with odds of N happens one time in N. Among choices, a value that is listed twice is twice as likely.

/// The odds that `CUT_CLIENTS` cuts off any given client.
const CUT_CLIENT_ODDS: u64 = 2;
/// The odds that `RESET` hits a single connection, and that it names a number as `nth`.
const SINGLE_RESET_ODDS: u64 = 2;
const NTH_RESET_ODDS: u64 = 2;
/// On slow links, the shortest latency is the longest divided by one of these.
const MIN_LATENCY_DIVISORS: [u64; 3] = [2, 2, 20];
/// The odds that slow links also deliver a few packets very late, and how many times later those can be.
const HEAVY_TAIL_ODDS: u64 = 3;
const TAIL_FACTORS: [u64; 2] = [4, 16];
/// The longest sync of a slow disk takes the time of four updates, multiplied by one of these.
const SLOW_SYNC_FACTORS: [u64; 3] = [1, 1, 4];
/// The probability of a stall at each opportunity, in parts per million.
const STALL_PPM_CHOICES: [u32; 3] = [30_000, 100_000, 300_000];
const SHORT_STALL_PPM: u32 = 500_000;
/// The odds that the far end of a faulty link is fixed as the leader, whose links carry the most traffic.
const LINK_TO_LEADER_ODDS: u64 = 2;
/// The odds that an impairment affects only one link of a node, and that it affects outgoing packets.
const ONE_LINK_ODDS: u64 = 2;
const OUTGOING_ODDS: u64 = 2;
/// The odds that a fault at a file aims at any trigger, instead of at the next updates.
const ANY_TRIGGER_ODDS: u64 = 3;

/// On links with a heavy tail, the share of packets that are very late.
const TAIL_PPM: u32 = 100_000;
/// The highest rates of lost and duplicated packets, in percent. Nodes that use only TCP get the lower rate of losses.
const LOSS_PERCENT_MAX: u64 = 35;
const TCP_LOSS_PERCENT_MAX: u64 = 5;
const DUPLICATE_PERCENT_MAX: u64 = 90;
/// The highest `nth` of a single reset.
const RESET_NTH_MAX: u64 = 12;
/// The `nth` of an interrupted start is at most 2 to the power of this.
const START_NTH_BITS: u64 = 7;
/// The bandwidth of narrow links is chosen as if a node had missed this many values, and stays within these bounds.
const MISSED_VALUES: u64 = 6;
const BYTES_PER_SECOND_MIN: u64 = 2_000;
const BYTES_PER_SECOND_MAX: u64 = 1_000_000_000;

/// One row of the table: what the outage requires, and how to begin and end it.
pub(crate) struct Outage {
    /// The kind of fault by which a system or a role can rule the outage out. It is `None` for a fault point.
    kind: Option<Kind>,
    needs: Needs,
    pub(crate) process: Process,
    /// Returns the actions that begin the outage at these nodes, for this length. An outage without a repair may add a
    /// rule instead.
    pub(super) fault: fn(&mut ScenarioBuilder<'_>, &[Target], Span) -> Vec<Action>,
    /// Returns the action that ends the outage at one node, apart from a restart, or `None` if it ends by itself.
    pub(super) repair: Repair,
}

type Repair = fn(&ScenarioBuilder<'_>, Target) -> Option<Action>;

/// What a system must do to notice an outage.
#[derive(Clone, Copy)]
enum Needs {
    Nothing,
    Peers,
    /// The nodes must exchange datagrams, because TCP would hide the fault.
    Datagrams,
    Syncs,
    Files,
    FaultPoint(&'static str),
}

/// What an outage does to the process of a node.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Process {
    GoesOn,
    /// The fault waits for a file operation, or the program may exit because of it.
    MayEnd,
    Ends,
}

const NO_REPAIR: Repair = |_, _| None;
const HEAL: Repair = |_, _| Some(Action::Heal {});

/// Builds a row. Each call below lists its kind, what it needs and what it does to the process, then its repair, and
/// last the function that begins it.
const fn row(
    (kind, needs, process): (Kind, Needs, Process),
    repair: Repair,
    fault: fn(&mut ScenarioBuilder<'_>, &[Target], Span) -> Vec<Action>,
) -> Outage {
    Outage { kind: Some(kind), needs, process, fault, repair }
}

pub(crate) static POWER_LOSS: Outage =
    row((Kind::Crash, Nothing, Ends), NO_REPAIR, |_, nodes, _| vec![Action::Crash(nodes.to_vec())]);
pub(crate) static KILL: Outage =
    row((Kind::Kill, Nothing, Ends), NO_REPAIR, |_, nodes, _| vec![Action::Kill(nodes.to_vec())]);
pub(crate) static STOP: Outage =
    row((Kind::Stop, Nothing, Ends), NO_REPAIR, |_, nodes, _| action_for_each(nodes, Action::Stop));
/// A target such as "the leader" may mean another node by the end of the pause, so its pause ends by itself.
pub(crate) static PAUSE: Outage = row(
    (Kind::Pause, Nothing, GoesOn),
    |_, node| node.is_fixed().then_some(Action::Resume(node)),
    |_, nodes, duration| {
        action_for_each(nodes, |node| {
            if node.is_fixed() { Action::Pause(node) } else { Action::PauseFor { node, duration } }
        })
    },
);

pub(crate) static ISOLATION: Outage =
    row((Kind::Isolate, Peers, GoesOn), HEAL, |_, nodes, _| action_for_each(nodes, Action::Isolate));
/// The nodes reach only each other.
pub(crate) static PARTITION: Outage = row((Kind::Partition, Peers, GoesOn), HEAL, |_, nodes, _| {
    vec![Action::Partition { groups: vec![nodes.to_vec()] }]
});
pub(crate) static CLOG: Outage = row(
    (Kind::Clog, Peers, GoesOn),
    |_, _| Some(Action::Unclog {}),
    |_, nodes, _| action_for_each(nodes, Action::Clog),
);
/// What the nodes send is lost.
pub(crate) static MUTE: Outage = row((Kind::Cut, Peers, GoesOn), HEAL, |builder, nodes, _| {
    action_for_each(nodes, |node| Action::Cut { from: vec![node], to: builder.nodes_but(&[node]) })
});
/// What is sent to the nodes is lost.
pub(crate) static DEAF: Outage = row((Kind::Cut, Peers, GoesOn), HEAL, |builder, nodes, _| {
    action_for_each(nodes, |node| Action::Cut { from: builder.nodes_but(&[node]), to: vec![node] })
});
/// Each of the nodes loses its link to one other node.
pub(crate) static CUT_LINK: Outage = row((Kind::Sever, Peers, GoesOn), HEAL, |builder, nodes, _| {
    action_for_each(nodes, |node| Action::Sever { between: vec![node], and: vec![other_node(builder, node)] })
});
/// Two halves of the cluster reach each other only through the first node. With two nodes, nothing happens.
pub(crate) static BRIDGE: Outage = row((Kind::Sever, Peers, GoesOn), HEAL, |builder, nodes, _| {
    let mut between = builder.shuffled(builder.nodes_but(&nodes[..1]));
    let and = between.split_off(between.len() / 2);
    if between.is_empty() { Vec::new() } else { vec![Action::Sever { between, and }] }
});
/// About half of the clients can't reach the nodes.
pub(crate) static CUT_CLIENTS: Outage = row((Kind::CutClient, Nothing, GoesOn), HEAL, |builder, nodes, _| {
    let mut clients = builder.schedule.clients();
    clients.extend(builder.scenario.workload.iter().flat_map(|workload| 1..=workload.clients));
    clients.retain(|_| builder.draw.one_in(CUT_CLIENT_ODDS));
    clients.into_iter().map(|client| Action::CutClient { client, from: nodes.to_vec() }).collect()
});
/// Each of the nodes loses all of its connections, or one to another node.
pub(crate) static RESET: Outage =
    row((Kind::ResetConnections, Nothing, GoesOn), NO_REPAIR, |builder, nodes, _| {
        let is_single = builder.has_peers()
            && builder.system.supports(Kind::ResetConnection)
            && builder.draw.one_in(SINGLE_RESET_ODDS);
        let has_nth = builder.draw.one_in(NTH_RESET_ODDS);
        let nth = if has_nth { Some(builder.draw.between(1, RESET_NTH_MAX) as u32) } else { None };
        let single = |node| Action::ResetConnection { node, peers: vec![Target::All], nth };
        action_for_each(nodes, |node| if is_single { single(node) } else { Action::ResetConnections(node) })
    });

/// All packets between nodes are slow, or a few are very late.
pub(crate) static SLOW_LINKS: Outage = row(
    (Kind::Latency, Peers, GoesOn),
    |builder, _| Some(Action::Latency(builder.scenario.network.latency.clone())),
    |builder, _, _| {
        let max = builder.slow_packet_time();
        let min = whole_micros(max / builder.draw.any_of(&MIN_LATENCY_DIVISORS));
        let tail = max * builder.draw.any_of(&TAIL_FACTORS);
        let has_tail = builder.draw.one_in(HEAVY_TAIL_ODDS) && !builder.scenario.network.fifo;
        let latency = if has_tail {
            Distribution::HeavyTail { min, max, tail, probability: Ppm::new(TAIL_PPM) }
        } else {
            Distribution::Uniform { min, max }
        };
        vec![Action::Latency(latency)]
    },
);
/// The bandwidth is so low that the data which the nodes have missed takes about the length of the outage to arrive.
pub(crate) static NARROW_LINKS: Outage =
    row((Kind::LimitBandwidth, Peers, GoesOn), NO_REPAIR, |builder, nodes, duration| {
        let missed_bytes = MISSED_VALUES * builder.scenario.operations.value_size;
        let bytes_per_second = (missed_bytes * 1_000 / millis(duration).max(1))
            .clamp(BYTES_PER_SECOND_MIN, BYTES_PER_SECOND_MAX);
        action_for_each(nodes, |node| Action::LimitBandwidth { node, bytes_per_second, duration })
    });
pub(crate) static LOST_PACKETS: Outage = row(
    (Kind::Drop, Peers, GoesOn),
    |_, _| Some(Action::Loss(Ppm::ZERO)),
    |builder, _, _| {
        let percent_max =
            if builder.survey.start.lacks_datagrams { TCP_LOSS_PERCENT_MAX } else { LOSS_PERCENT_MAX };
        vec![Action::Loss(builder.draw.percent(percent_max))]
    },
);
/// What each of the nodes sends, or what it gets, arrives later by the length of the outage.
pub(crate) static LATE_PACKETS: Outage =
    row((Kind::Rule, Peers, GoesOn), NO_REPAIR, |builder, nodes, length| {
        impair(builder, nodes, length, Impairment::Hold)
    });
/// Each packet that the nodes send or receive arrives on time, and then again later.
pub(crate) static REPEATED_PACKETS: Outage =
    row((Kind::Duplicate, Datagrams, GoesOn), NO_REPAIR, |builder, nodes, length| {
        impair(builder, nodes, length, Impairment::Repeat)
    });
/// Any packet may arrive twice in a row.
pub(crate) static DUPLICATES: Outage = row(
    (Kind::Duplicate, Datagrams, GoesOn),
    |_, _| Some(Action::Duplicate(Ppm::ZERO)),
    |builder, _, _| vec![Action::Duplicate(builder.draw.percent(DUPLICATE_PERCENT_MAX))],
);

pub(crate) static SLOW_DISK: Outage = row(
    (Kind::SlowDisk, Syncs, GoesOn),
    |builder, node| Some(Action::SlowDisk { node, sync: builder.scenario.disk.sync.clone() }),
    |builder, nodes, _| {
        let max = builder.time_for_updates(4) * builder.draw.any_of(&SLOW_SYNC_FACTORS);
        action_for_each(nodes, |node| Action::SlowDisk {
            node,
            sync: Distribution::Uniform { min: max / 4, max },
        })
    },
);
pub(crate) static HUNG_SYNC: Outage =
    row((Kind::HangSync, Syncs, GoesOn), NO_REPAIR, |_, nodes, duration| {
        action_for_each(nodes, |node| Action::HangSync { node, duration })
    });
pub(crate) static FAILED_SYNC: Outage =
    row((Kind::FailSync, Syncs, MayEnd), NO_REPAIR, |_, nodes, _| action_for_each(nodes, Action::FailSync));
/// Most servers read their files only when they start, so the fault also waits for a later start.
pub(crate) static FAILED_READ: Outage =
    row((Kind::FailRead, Files, MayEnd), NO_REPAIR, |builder, nodes, _| {
        let fault = FileFault::FailRead;
        let nth = builder.any_file_operation(FileFault::FailRead, IoTrigger::Start);
        action_for_each(nodes, |node| Action::FileFault {
            node,
            fault,
            nth,
            counts_all: true,
            after_growth: false,
        })
    });
pub(crate) static FULL_DISK: Outage = row(
    (Kind::FillDisk, Files, MayEnd),
    |_, node| Some(Action::FreeDisk(node)),
    |_, nodes, _| action_for_each(nodes, Action::FillDisk),
);
pub(crate) static POWER_LOSS_AT_FILE: Outage =
    row((Kind::CrashAt, Files, MayEnd), NO_REPAIR, |builder, nodes, _| {
        at_file_operation(builder, nodes, FileFault::Crash)
    });
pub(crate) static KILL_AT_FILE: Outage =
    row((Kind::KillAt, Files, MayEnd), NO_REPAIR, |builder, nodes, _| {
        at_file_operation(builder, nodes, FileFault::Kill)
    });
pub(crate) static TORN_WRITE: Outage =
    row((Kind::TearWrite, Files, MayEnd), NO_REPAIR, |builder, nodes, _| {
        let nth = builder.draw.between(1, 2) as u32;
        action_for_each(nodes, |node| Action::TearWrite { node, nth, counts_all: true })
    });
/// The next start of the nodes is interrupted for the length of the outage.
pub(crate) static INTERRUPTED_START: Outage =
    row((Kind::InterruptStart, Files, GoesOn), NO_REPAIR, |builder, nodes, duration| {
        let fault =
            builder.draw.any_of(&[StartFault::Stop, StartFault::Kill, StartFault::Crash, StartFault::Pause]);
        let nth = builder.draw.any_magnitude(START_NTH_BITS) as u32;
        action_for_each(nodes, |node| Action::InterruptStart {
            node,
            fault,
            nth,
            counts_all: false,
            duration,
        })
    });

/// Threads stall for a part of an election timeout.
pub(crate) static STALLS: Outage = Outage {
    kind: None,
    needs: FaultPoint(STALL),
    process: GoesOn,
    repair: NO_REPAIR,
    fault: |builder, nodes, length| {
        let ppm = builder.draw.any_of(&STALL_PPM_CHOICES);
        stall(builder, nodes, length, STALL, ppm)
    },
};
/// Threads stall briefly, for times that match the program's own speed.
pub(crate) static SHORT_STALLS: Outage = Outage {
    needs: FaultPoint(SHORT_STALL),
    fault: |builder, nodes, length| stall(builder, nodes, length, SHORT_STALL, SHORT_STALL_PPM),
    ..STALLS
};

/// The outages that end a process. Those that are listed twice are twice as likely.
pub(crate) static ENDINGS: [&Outage; 5] = [&POWER_LOSS, &KILL, &POWER_LOSS, &STOP, &KILL];

/// The outages during which a node takes no part at all.
pub(crate) static ABSENCES: [&Outage; 5] = [&POWER_LOSS, &KILL, &STOP, &PAUSE, &ISOLATION];

/// The outages that the `situations` generator aims at a node, with their labels in reports. Those that are listed twice get twice
/// as many turns. Outages that are written as rules are missing, because a rule can't follow a named node or a wait.
pub(crate) static OUTAGES: &[(&str, &Outage)] = &[
    ("kill", &KILL),
    ("hung sync", &HUNG_SYNC),
    ("isolation", &ISOLATION),
    ("power loss at a file", &POWER_LOSS_AT_FILE),
    ("stop", &STOP),
    ("reset", &RESET),
    ("power loss", &POWER_LOSS),
    ("pause", &PAUSE),
    ("kill at a file", &KILL_AT_FILE),
    ("failed sync", &FAILED_SYNC),
    ("outgoing cut", &MUTE),
    ("kill", &KILL),
    ("torn write", &TORN_WRITE),
    ("held packets", &CLOG),
    ("power loss", &POWER_LOSS),
    ("full disk", &FULL_DISK),
    ("incoming cut", &DEAF),
    ("kill at a file", &KILL_AT_FILE),
    ("power loss at a file", &POWER_LOSS_AT_FILE),
];

impl PartialEq for Outage {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

impl ScenarioBuilder<'_> {
    /// Whether the system supports an outage, and can notice it.
    pub(crate) fn allows(&self, outage: &Outage) -> bool {
        let is_noticed = match outage.needs {
            Nothing => true,
            Peers => self.has_peers(),
            Datagrams => self.has_peers() && !self.survey.start.lacks_datagrams,
            Syncs => !self.survey.start.lacks_syncs && self.scenario.disk.files,
            Files => self.works_on_files(),
            FaultPoint(name) => self.system.fault_points.contains(&name),
        };
        is_noticed
            && outage.kind.is_none_or(|kind| self.system.supports(kind))
            && !self.nodes_for(outage).is_empty()
    }

    pub(crate) fn allowed(&self, outages: &[&'static Outage]) -> Vec<&'static Outage> {
        outages.iter().copied().filter(|outage| self.allows(outage)).collect()
    }

    /// Draws one of the `outages` that the system allows.
    pub(crate) fn any_allowed(&mut self, outages: &[&'static Outage]) -> Option<&'static Outage> {
        let allowed = self.allowed(outages);
        (!allowed.is_empty()).then(|| self.draw.any_of(&allowed))
    }

    /// The nodes that are not exempt from an outage. Test commands keep their state on their node, so its process never ends.
    pub(crate) fn nodes_for(&self, outage: &Outage) -> Vec<Target> {
        let is_eligible = |number: &u64| {
            let node = Target::Node(*number);
            let is_job = self.system.declaration.roles.deployment_of(NodeId::new(*number)).is_job;
            let is_exempt = outage.kind.is_some_and(|kind| self.is_exempt(node, kind));
            let may_end_tests = outage.process != GoesOn && self.has_test_commands_at(node);
            !is_job && !is_exempt && !may_end_tests
        };
        (1..=self.scenario.cluster.nodes).filter(is_eligible).map(Target::Node).collect()
    }

    /// Whether the role of a node rules out this kind of fault.
    pub(crate) fn is_exempt(&self, node: Target, kind: Kind) -> bool {
        let roles = self.system.declaration.roles;
        number_of(node).is_some_and(|number| roles.deployment_of(NodeId::new(number)).rules_out(kind))
    }

    /// Whether the system supports this kind of fault, and the role of `node` doesn't rule it out.
    pub(crate) fn allows_at(&self, node: Target, kind: Kind) -> bool {
        self.system.supports(kind) && !self.is_exempt(node, kind)
    }
}

/// The number of a node, or `None` for a target that is a role or a name.
pub(crate) fn number_of(node: Target) -> Option<u64> {
    if let Target::Node(number) = node { Some(number) } else { None }
}

fn action_for_each(nodes: &[Target], action: impl FnMut(Target) -> Action) -> Vec<Action> {
    nodes.iter().copied().map(action).collect()
}

/// Draws the far end of one of `node`'s links.
fn other_node(builder: &mut ScenarioBuilder<'_>, node: Target) -> Target {
    let others = builder.nodes_but(&[node]);
    if node != builder.leader && builder.draw.one_in(LINK_TO_LEADER_ODDS) {
        builder.leader
    } else {
        builder.draw.any_of(&others)
    }
}

/// Adds a rule for each node, which impairs one direction of all its links or of a single link.
fn impair(
    builder: &mut ScenarioBuilder<'_>,
    nodes: &[Target],
    length: Span,
    how: fn(Messages) -> Impairment,
) -> Vec<Action> {
    for node in nodes {
        let own = number_of(*node);
        // `None` stands for all other nodes.
        let other = match number_of(other_node(builder, *node)) {
            Some(number) if builder.draw.one_in(ONE_LINK_ODDS) => Some(number),
            _ => None,
        };
        let (from, to) = if builder.draw.one_in(OUTGOING_ODDS) { (own, other) } else { (other, own) };
        builder.schedule.impair_for(&[how(Messages { from, to, kind: None, within: None })], length);
    }
    Vec::new()
}

/// Aims a fault at a file operation. That is usually one of the next few, which belong to an update.
fn at_file_operation(builder: &mut ScenarioBuilder<'_>, nodes: &[Target], fault: FileFault) -> Vec<Action> {
    let counts_all = !builder.draw.one_in(ANY_TRIGGER_ODDS);
    let trigger = builder.draw.of(&builder.io_triggers(FileFault::Crash));
    let nth = builder.any_file_operation(fault, if counts_all { IoTrigger::Writes } else { trigger });
    action_for_each(nodes, |node| Action::FileFault { node, fault, nth, counts_all, after_growth: false })
}

/// Adds a rule for each node that fires the fault point `name` with a probability of `ppm`. It needs no actions.
fn stall(
    builder: &mut ScenarioBuilder<'_>,
    nodes: &[Target],
    length: Span,
    name: &str,
    ppm: u32,
) -> Vec<Action> {
    for node in nodes {
        let mut rule = FaultPointRule::named(name);
        let now = builder.schedule.now;
        rule.node = number_of(*node);
        rule.after = Some(now);
        rule.before = Some(now + length);
        rule.probability = Some(Ppm::new(ppm));
        builder.scenario.fault_points.push(rule);
    }
    Vec::new()
}
