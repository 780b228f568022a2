//! Fuzz target that runs a cluster. The input determines faults, faults of single messages, client requests, and all
//! random numbers.

use super::arbitrary_event::has_bit;
use super::state_coverage::abstract_state_hash;
use crate::frontend::fuzz::fuzz_target::program_of;
use crate::frontend::system::{Simulated, System};
use arbitrary::{Arbitrary, Unstructured};
use seaworthy_core::Raft;
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::{RunReport, Verdict, headline};
use seaworthy_engine::engine::world::{Options, ReplicaWorld, WorldConfig};
use seaworthy_engine::interface::replica::{MessageKind, ReplicaType};
use seaworthy_engine::scenarios::model::{
    Action, CRASH_POINTS, Cluster, Disks, Distribution, Liveness, Network, ReadModeName, Rule, Scenario,
    TimelineEvent, Verdict as MessageVerdict, Workload,
};
use seaworthy_engine::scenarios::scalar::{Ppm, Target};
use std::collections::BTreeMap;

/// Step limit of a run. Most bugs show early, and without a limit the fuzzer prefers runs with many messages, which are
/// slow and cover little.
const STEPS_MAX: u64 = 200;

/// Step limit of a run of [`long_schedule`].
const LONG_STEPS_MAX: u64 = 1_000;

/// Runs a cluster with all checkers. Any bytes are a valid schedule; empty input gives a run without faults. `reached`
/// is called with a hash of the abstract state of the cluster whenever it changes.
///
/// # Panics
/// If a property is violated.
pub fn schedule(bytes: &[u8], reached: &mut dyn FnMut(u64)) -> RunReport {
    let (scenario, randomness) = read(bytes);
    assert_holds(&System::<Raft>::new(), scenario, randomness, STEPS_MAX, reached)
}

/// Like [`schedule`], but with a higher step limit.
///
/// # Panics
/// If a property is violated.
pub fn long_schedule(bytes: &[u8], reached: &mut dyn FnMut(u64)) -> RunReport {
    let (scenario, randomness) = read(bytes);
    assert_holds(&System::<Raft>::new(), scenario, randomness, LONG_STEPS_MAX, reached)
}

impl<S: Simulated> System<S> {
    /// Runs one fuzzer input, whose bytes choose the faults, the message order and the commands of a short run. Call
    /// this from a fuzz target, and use `replay --fuzz-input` to explain an input that fails.
    ///
    /// # Panics
    /// Panics if the run violates a property.
    pub fn fuzz(&self, bytes: &[u8]) {
        let (scenario, randomness) = read(bytes);
        if let Some(scenario) = self.description().adapt(scenario, 0) {
            assert_holds(self, scenario, randomness, LONG_STEPS_MAX, &mut |_| {});
        }
    }
}

fn assert_holds<S: Simulated>(
    system: &System<S>,
    scenario: Scenario,
    randomness: &[u8],
    max_steps: u64,
    reached: &mut dyn FnMut(u64),
) -> RunReport {
    let options = Options { max_steps, ..Options::default() };
    let mut random = Randomness::from_bytes(randomness);
    let mut world = ReplicaWorld::from_config(WorldConfig {
        replica_type: ReplicaType::<S::Replica>::OWN,
        declaration: system.declaration(),
        context: &(),
        specification: &system.specification,
        scenario: std::borrow::Cow::Borrowed(&scenario),
        random: &mut random,
        options,
    });
    let mut steps = world.steps();
    let mut last_state = None;
    let stop = loop {
        if let Err(stop) = world.step() {
            break stop;
        }
        if world.steps() == steps {
            // No node has changed.
            continue;
        }
        steps = world.steps();
        let state = abstract_state_hash(world.nodes());
        if last_state != Some(state) {
            last_state = Some(state);
            reached(state);
        }
    };
    let (report, _) = world.into_report(stop);
    if report.verdict == Verdict::Violation {
        let (word, rest) = headline(&report);
        let program = program_of(&system.description());
        panic!("{word} {rest}\nReplay:  {program} replay FILE, with the path of the failing input");
    }
    report
}

/// Reads a scenario from the bytes. Returns it with the remaining bytes, which are the random numbers of the run.
pub(crate) fn read(bytes: &[u8]) -> (Scenario, &[u8]) {
    let mut input = Unstructured::new(bytes);
    let plan = Plan::read(&mut input).expect("missing bytes are read as zeros");
    (plan.scenario(), input.take_rest())
}

/// The scenario as the fuzzer encodes it. Numbers are reduced to their ranges, so that every input is valid. Each part
/// has a fixed position, so that the mutation of one byte changes one thing. A part of zeros has no effect, so that the
/// plan ends where the bytes end.
#[derive(Debug)]
struct Plan {
    header: Header,
    message_faults: Vec<MessageFault>,
    actions: Vec<PlannedAction>,
    settings: Settings,
}

#[derive(Arbitrary, Debug)]
struct Header {
    nodes: u8,
    /// Bit 0: no PreVote. Bit 1: no CheckQuorum.
    flags: u8,
    latency: u8,
    batch: u8,
    window: u8,
    apply: u8,
    clients: u8,
    message_faults: u8,
    actions: u8,
}

/// Further settings of the cluster. They are read last, so that saved inputs keep their meaning when a setting is
/// added.
#[derive(Arbitrary, Debug)]
struct Settings {
    spares: u8,
    learner: u8,
    lease: u8,
    reads: u8,
    snapshots: u8,
    trailing: u8,
    chunk: u8,
    batch_bytes: u8,
    window_bytes: u8,
    uncommitted_bytes: u8,
    pending_reads: u8,
    sessions: u8,
    disk: u8,
}

/// A fault of a single message.
#[derive(Arbitrary, Debug)]
struct MessageFault {
    verdict: u8,
    from: u8,
    to: u8,
    kind: u8,
    nth: u8,
    millis: u8,
}

/// An action, some time after the previous one.
#[derive(Arbitrary, Debug)]
struct PlannedAction {
    kind: u8,
    pause: u8,
    first: u8,
    second: u8,
}

/// Longer plans are slower and find nothing new: most runs take a few hundred steps.
const MAX_MESSAGE_FAULTS: usize = 24;
const MAX_ACTIONS: usize = 32;

/// The commands of scripted clients. They suffice to detect lost, repeated and stale effects.
const COMMANDS: [&str; 8] =
    ["SET a 1", "SET a 2", "GET a", "APPEND a x", "CAS a 1 3", "SSET s m", "SDEL s m", "HSET h f 1"];

/// The first id of scripted clients. Clients of the workload have smaller ids.
const FIRST_SCRIPTED_CLIENT: u32 = 4;

const SCRIPTED_CLIENTS: u32 = 4;

const TIME_AFTER_LAST_ACTION: Span = Span::millis(100);

impl Plan {
    fn read(input: &mut Unstructured<'_>) -> arbitrary::Result<Self> {
        let header = Header::arbitrary(input)?;
        let message_faults = (0..usize::from(header.message_faults) % (MAX_MESSAGE_FAULTS + 1))
            .map(|_| MessageFault::arbitrary(input));
        let message_faults = message_faults.collect::<Result<_, _>>()?;
        let actions =
            (0..usize::from(header.actions) % (MAX_ACTIONS + 1)).map(|_| PlannedAction::arbitrary(input));
        let actions = actions.collect::<Result<_, _>>()?;
        Ok(Self { header, message_faults, actions, settings: Settings::arbitrary(input)? })
    }

    fn scenario(&self) -> Scenario {
        let Self { header, message_faults, actions, settings } = self;
        let cluster = settings.apply(header.cluster());
        let nodes = cluster.servers();
        // Node 1 campaigns immediately, because nothing interesting would happen before the first election timeout.
        let mut at = Span::millis(1);
        let mut timeline = vec![TimelineEvent { at, action: Action::Campaign(Target::Node(1)) }];
        for planned in actions {
            at = Span(at.0 + planned.pause().0);
            let has_leases = cluster.lease_drift.is_some();
            if let Some(action) = planned.action(nodes, has_leases) {
                timeline.push(TimelineEvent { at, action });
            }
        }
        let latency = match header.latency % 3 {
            0 => Distribution::Constant(Span::millis(5)),
            1 => Distribution::Uniform { min: Span::millis(1), max: Span::millis(10) },
            _ => Distribution::Uniform { min: Span::millis(1), max: Span::millis(60) },
        };
        let clients = u32::from(header.clients) % FIRST_SCRIPTED_CLIENT;
        // The think time is constant, because a constant takes no random bytes, and does not become zero when they run out.
        let think_time = Distribution::Constant(Span::millis(20));
        let reads = settings.reads(&cluster);
        Scenario {
            duration: Span(at.0 + TIME_AFTER_LAST_ACTION.0),
            cluster,
            network: Network { latency, ..Network::default() },
            disk: settings.disks(),
            workload: (clients > 0).then(|| Workload { clients, think_time, reads, ..Workload::default() }),
            timeline,
            rules: message_faults.iter().filter_map(|fault| fault.rule(nodes)).collect(),
            liveness: Liveness { check: false, ..Liveness::default() },
            ..Scenario::named("fuzz", "Every property holds under any faults.")
        }
    }
}

impl Header {
    fn cluster(&self) -> Cluster {
        let limit = |byte: u8| one_of(byte, [64, 1, 2, 4]);
        Cluster {
            // Three is the default: the smallest cluster that survives a fault.
            nodes: one_of(self.nodes, [3, 5, 4, 2, 1]),
            pre_vote: !has_bit(self.flags, 0),
            check_quorum: !has_bit(self.flags, 1),
            max_batch_entries: limit(self.batch),
            max_inflight_messages: limit(self.window),
            max_apply_entries: limit(self.apply),
            ..Cluster::default()
        }
    }
}

impl Settings {
    /// Each limit is either generous, which a byte of zero selects, or small enough for a short run to reach it.
    fn apply(&self, cluster: Cluster) -> Cluster {
        let has_learner = 2 < cluster.nodes && self.learner % 4 == 1;
        let has_leases = cluster.check_quorum && self.lease % 2 == 1;
        let has_few_sessions = has_bit(self.sessions, 0);
        let has_short_sessions = has_bit(self.sessions, 1);
        Cluster {
            spares: u64::from(self.spares) % 3,
            learners: if has_learner { vec![cluster.nodes] } else { Vec::new() },
            // All clocks are exact, so that any allowed drift is safe.
            lease_drift: has_leases.then(|| Ppm::new(10_000)),
            snapshot_interval: one_of(self.snapshots, [1_000, 1, 2, 5]),
            trailing_entries: one_of(self.trailing, [200, 0, 1, 3]),
            max_chunk_bytes: one_of(self.chunk, [65_536, 64, 200]),
            max_batch_bytes: one_of(self.batch_bytes, [1 << 20, 1, 100]),
            max_inflight_bytes: one_of(self.window_bytes, [8 << 20, 1, 200]),
            max_uncommitted_bytes: one_of(self.uncommitted_bytes, [64 << 20, 1, 200]),
            max_pending_reads: one_of(self.pending_reads, [4_096, 1, 2]),
            // One session per client: with fewer, clients would evict each other's sessions without end.
            max_sessions: if has_few_sessions { FIRST_SCRIPTED_CLIENT + SCRIPTED_CLIENTS } else { 4_096 },
            session_lifetime: if has_short_sessions { 30 } else { 1_000_000 },
            ..cluster
        }
    }

    /// Log files of the usual size, very small ones, or a disk without files.
    fn disks(&self) -> Disks {
        let usual = Disks {
            files: true,
            segment_size: 64 << 20,
            torn_sectors: !has_top_bit(self.disk),
            ..Disks::default()
        };
        match self.disk % 3 {
            0 => usual,
            1 => Disks { segment_size: 300, ..usual },
            _ => Disks { files: false, ..usual },
        }
    }

    /// The weight of each read mode in the workload.
    fn reads(&self, cluster: &Cluster) -> BTreeMap<ReadModeName, u32> {
        let mut reads: BTreeMap<_, _> = tree_of([(ReadModeName::Leader, 1)]);
        if has_bit(self.reads, 0) {
            reads.insert(ReadModeName::Follower, 2);
        }
        if has_bit(self.reads, 1) {
            reads.insert(ReadModeName::Stale, 1);
        }
        if cluster.lease_drift.is_some() {
            reads.insert(ReadModeName::Lease, 2);
        }
        reads
    }
}

/// Selects a value by `byte`. Zero selects the first one.
fn one_of<T: Copy, const N: usize>(byte: u8, several: [T; N]) -> T {
    several[usize::from(byte) % N]
}

/// A flag in a byte whose lower bits already select something else.
fn has_top_bit(byte: u8) -> bool {
    has_bit(byte, 7)
}

impl MessageFault {
    fn rule(&self, nodes: u64) -> Option<Rule> {
        const KINDS: [MessageKind; 13] = [
            MessageKind::AppendEntries,
            MessageKind::AppendReply,
            MessageKind::RequestVote,
            MessageKind::VoteReply,
            MessageKind::PreVote,
            MessageKind::PreVoteReply,
            MessageKind::Stale,
            MessageKind::InstallSnapshot,
            MessageKind::SnapshotReply,
            MessageKind::TimeoutNow,
            MessageKind::ReadIndex,
            MessageKind::ReadIndexReply,
            MessageKind::Blank,
        ];
        let span = Span::millis(u64::from(self.millis) * 2);
        let verdict = match self.verdict % 4 {
            0 => return None,
            1 => MessageVerdict::Drop,
            2 => MessageVerdict::Delay(span),
            _ => MessageVerdict::Duplicate(span),
        };
        let from = u64::from(self.from) % nodes;
        // Choose the receiver among the other nodes, because a node does not send messages to itself.
        let other_nodes = (nodes - 1).max(1);
        let to = (from + 1 + u64::from(self.to) % other_nodes) % nodes;
        Some(Rule {
            from: Some(Target::Node(from + 1)),
            to: Some(Target::Node(to + 1)),
            kind: Some(one_of(self.kind, KINDS)),
            term: None,
            with_entries: None,
            nth: Some(u64::from(self.nth) + 1),
            after: None,
            before: None,
            verdict,
        })
    }
}

impl PlannedAction {
    /// The time since the previous action. It is usually a few message delays, and sometimes almost an election timeout.
    fn pause(&self) -> Span {
        let pause = u64::from(self.pause);
        Span::millis(pause * pause / 512)
    }

    fn action(&self, nodes: u64, has_leases: bool) -> Option<Action> {
        let node = |number: u8| Target::Node(u64::from(number) % nodes + 1);
        let first = node(self.first);
        let second = node(self.second);
        let share = Ppm::new(u32::from(self.first) * 1_000);
        let change = |add: &[Target], learn: &[Target], remove: &[Target], node| Action::ChangeMembership {
            add: add.into(),
            learn: learn.into(),
            remove: remove.into(),
            node,
        };
        let add_voter = |added| change(&[added], &[], &[], None);
        let add_learner = |added| change(&[], &[added], &[], None);
        let replace = |removed, added| change(&[added], &[], &[removed], None);
        let remove = |removed, asked_node| change(&[], &[], &[removed], asked_node);
        Some(match self.kind % 33 {
            0 => return None,
            1..=4 => Action::Invoke {
                client: FIRST_SCRIPTED_CLIENT + u32::from(self.first) % SCRIPTED_CLIENTS,
                command: one_of(self.second, COMMANDS).into(),
                node: Some(node(self.first / 4)),
                stay: has_top_bit(self.first),
                read: match self.second / 8 % 4 {
                    1 => Some(ReadModeName::Follower),
                    2 if has_leases => Some(ReadModeName::Lease),
                    3 => Some(ReadModeName::Stale),
                    _ => None,
                },
            },
            5 => Action::Crash(vec![first]),
            6 => Action::CrashMidStep(first),
            7 => Action::Crash(vec![Target::All]),
            8 | 9 => Action::Restart(vec![first]),
            10 => Action::Restart(vec![Target::All]),
            11 => Action::Pause(first),
            12 => Action::Resume(first),
            13 => Action::Campaign(first),
            14 => Action::Isolate(first),
            15 => Action::Cut { from: vec![first], to: vec![second] },
            16 => Action::Heal {},
            17 => Action::Loss(share),
            18 => Action::Duplicate(share),
            19 => Action::SlowDisk {
                node: first,
                sync: Distribution::Constant(Span::millis(u64::from(self.second))),
            },
            20 => add_voter(first),
            21 => add_learner(first),
            22 => remove(first, None),
            23 if first != second => replace(second, first),
            23 | 24 => remove(first, Some(second)),
            25 => Action::TransferLeadership(first),
            26 => Action::StepDown {},
            27 => Action::TakeSnapshot(first),
            28 if has_top_bit(self.first) => {
                Action::KillAt { node: first, point: one_of(self.second, CRASH_POINTS) }
            }
            28 => Action::CrashAt { node: first, point: one_of(self.second, CRASH_POINTS) },
            29 => Action::FailSync(first),
            30 if self.second.is_multiple_of(2) => Action::FillDisk(first),
            30 => Action::FreeDisk(first),
            31 => Action::Clog(first),
            _ => Action::Unclog {},
        })
    }
}
