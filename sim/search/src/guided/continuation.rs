//! Moves that begin in the middle of a run. They target the leader and one other node of that moment.

use crate::generators::language::amendments::JUST_AFTER;
use crate::generators::language::draw::Odds::{self, AllButOneIn, OneIn};
use crate::generators::language::draw::{Draw, Weighted};
use crate::generators::language::moves::Activity;
use crate::generators::language::schedule::{Impairment, Messages};
use crate::generators::language::script::{SETTLE_TIME, Script};
use crate::generators::leader_changes::BY_CAMPAIGN;
use crate::scenarios::SystemDescription;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Action, CRASH_POINTS};
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::RangeInclusive;

/// The commands of the key-value store, each with the number of arguments after its key.
const COMMANDS: [(&str, usize); 14] = [
    ("SET a", 1),
    ("GET a", 0),
    ("DEL a", 0),
    ("CAS a", 2),
    ("APPEND a", 1),
    ("EXISTS a", 0),
    ("HSET h", 2),
    ("HGET h", 1),
    ("HDEL h", 1),
    ("HGETALL h", 0),
    ("SSET s", 1),
    ("SHAS s", 1),
    ("SDEL s", 1),
    ("SMEMBERS s", 0),
];

// A scenario without faults.
const NODES: Weighted<u64> = &[(2, 1), (3, 6), (4, 1), (5, 2)];
const ELECTION_TIMEOUTS: [Span; 2] = [Span::millis(100), Span::millis(600)];

// Commands.
const LONG_ARGUMENT: Odds = OneIn(3);
/// A long argument has up to 2 to the power of this many bytes.
const LONG_ARGUMENT_LENGTH_BITS: u64 = 10;
const KEYS_PER_DATA_TYPE: u64 = 2;

// Many writes.
/// There are up to 2 to the power of this many writes.
const WRITE_COUNT_BITS: u64 = 6;
/// A key gets no more concurrent writes, because checking their order takes time that is exponential in their number.
const WRITES_PER_KEY: u64 = 4;
const PACES: [Pace; 5] = [
    Pace::EveryMillis(0),
    Pace::EveryMillis(0),
    Pace::EveryMillis(1),
    Pace::EveryMillis(2),
    Pace::AfterEachAnswer,
];

// The start of a continuation.
const RESTARTS: Weighted<Restart> = &[(Restart::OneNode, 2), (Restart::AllNodes, 1), (Restart::Nothing, 5)];
const REPAIR_EARLIER_FAULTS: Odds = AllButOneIn(8);

// Its moves.
const WHOLE_PLOT: Odds = OneIn(4);
const ROUND_COUNTS: RangeInclusive<u64> = 1..=3;
const MOVE_COUNTS: Weighted<u64> = &[(1, 4), (2, 2), (3, 1)];
const MOVES: Weighted<Move> = &[
    (Move::AnyImpairment, 2),
    (Move::ImpairedMessages, 1),
    (Move::ImpairedDisk, 1),
    (Move::Restart, 2),
    (Move::Interruption, 1),
    (Move::Outage, 1),
    (Move::LeaderChange, 2),
    (Move::ManyWrites, 2),
    (Move::AnyCommand, 1),
    (Move::Read, 1),
    (Move::Activities, 2),
];
const GAPS: Weighted<Gap> = &[(Gap::FewHops, 3), (Gap::UntilSettled, 4), (Gap::Timeouts, 1)];

#[derive(Clone, Copy)]
enum Restart {
    OneNode,
    AllNodes,
    Nothing,
}

#[derive(Clone, Copy)]
enum Plot {
    DeposedLeader,
    LaggingFollower,
    MinorityWrite,
    ForgottenWrite,
    TransferUnderFaults,
    Rounds,
    FreeStages,
}

#[derive(Clone, Copy)]
enum Move {
    AnyImpairment,
    ImpairedMessages,
    ImpairedDisk,
    Restart,
    Interruption,
    Outage,
    LeaderChange,
    ManyWrites,
    AnyCommand,
    Read,
    Activities,
}

/// How quickly writes follow each other.
#[derive(Clone, Copy)]
enum Pace {
    EveryMillis(u64),
    AfterEachAnswer,
}

/// How long to wait after a move.
#[derive(Clone, Copy)]
enum Gap {
    FewHops,
    UntilSettled,
    Timeouts,
}

/// A scenario in which a cluster elects a leader and commits a write, without any fault.
pub(crate) fn fault_free(seed: u64, system: &SystemDescription) -> Scenario {
    let mut script = Script::new(seed, system);
    let nodes = script.draw.of(NODES);
    let timeout = script.draw.any_of(&ELECTION_TIMEOUTS);
    script.cluster_of(nodes, timeout);
    script.choose_victim_and_speeds();
    script.start_first_election();
    script.wait_until_settled();
    script.finish("calm")
}

/// Draws a command of the key-value store. Each data type has this many `keys`.
pub(super) fn any_command(draw: &mut Draw, keys: u64) -> String {
    let (beginning, arguments) = draw.any_of(&COMMANDS);
    let mut command = format!("{beginning}{}", draw.below(keys));
    for _ in 0..arguments {
        let length =
            if draw.happens(LONG_ARGUMENT) { draw.any_magnitude(LONG_ARGUMENT_LENGTH_BITS) } else { 1 };
        command = format!("{command} {}", draw.any_of(&["x", "y"]).repeat(length as usize));
    }
    command
}

impl Script<'_> {
    /// Usually returns `node`, and otherwise the leader or any node.
    fn draw_node_favouring(&mut self, node: u64) -> u64 {
        let any = self.any_node();
        self.draw.of(&[(node, 4), (self.leader, 1), (any, 1)])
    }

    /// Lets `node` take its step, and may restart it afterwards. If its disk `stalls`, it is not restarted, and no write becomes
    /// durable until the next release. The earlier faults mostly end, so that they don't mask the next moves.
    pub(super) fn begin_after(&mut self, node: u64, stalls: bool) {
        if stalls {
            self.schedule.impair(Impairment::LoseWrites(node));
        }
        self.schedule.wait(JUST_AFTER);
        match self.draw.of(RESTARTS) {
            Restart::OneNode if !stalls => self.restart(Target::Node(node)),
            Restart::AllNodes if !stalls => self.restart(Target::All),
            _ => {}
        }
        if self.draw.happens(REPAIR_EARLIER_FAULTS) {
            self.repair_earlier_faults(stalls.then_some(node));
        }
    }

    /// Adds a plot, or a few single moves that mostly target `node`.
    pub(super) fn plot_or_moves(&mut self, node: u64, has_files: bool) {
        if self.draw.happens(WHOLE_PLOT) {
            self.any_plot();
        } else {
            for _ in 0..self.draw.of(MOVE_COUNTS) {
                self.single_move(node, has_files);
            }
        }
    }

    /// Plays one of the generators' plots from the present moment.
    fn any_plot(&mut self) {
        use Plot::*;
        let next = self.any_bystander();
        match self.draw.any_of(&[
            DeposedLeader,
            LaggingFollower,
            MinorityWrite,
            ForgottenWrite,
            TransferUnderFaults,
            Rounds,
            FreeStages,
        ]) {
            DeposedLeader => self.deposed_leader(),
            LaggingFollower => self.lagging_follower(),
            MinorityWrite => self.minority_write(),
            ForgottenWrite => {
                let first = self.draw.any_of(&[self.leader, next]);
                self.forgotten_write(first);
            }
            TransferUnderFaults if self.system.has(Feature::LeadershipTransfer) => {
                self.transfer_under_faults()
            }
            Rounds | TransferUnderFaults => {
                let count = self.draw.in_range(ROUND_COUNTS);
                self.rounds(next, count, BY_CAMPAIGN);
            }
            FreeStages => self.free_stages(),
        }
    }

    /// Makes one move that mostly targets `node`, and waits.
    fn single_move(&mut self, node: u64, has_files: bool) {
        let node = self.draw_node_favouring(node);
        match self.draw.of(MOVES) {
            Move::AnyImpairment => self.impair_at_random(),
            Move::ImpairedMessages => {
                let messages = self.draw.any_of(&[Messages::to(node), Messages::from(node)]);
                self.impair_messages(messages, node);
            }
            Move::ImpairedDisk => self.impair_disk(node),
            Move::Restart => self.restart(Target::Node(node)),
            Move::Interruption => self.interrupt(node, has_files),
            Move::Outage => {
                let outage = self.draw.any_of(&[Impairment::Down(node), Impairment::Pause(node)]);
                self.schedule.impair(outage);
            }
            Move::LeaderChange => {
                let old = self.leader;
                let bystander = self.any_bystander();
                let next = self.draw.any_of(&[self.victim, bystander]);
                self.change_leader(next);
                self.probe_for_stale_reads(old);
            }
            Move::ManyWrites => self.many_writes(),
            Move::AnyCommand => self.ask_anything(),
            Move::Read => self.perform(Activity::Read),
            Move::Activities => self.random_activities(1..=2),
        }
        match self.draw.of(GAPS) {
            Gap::FewHops => self.wait_up_to_hops(2),
            Gap::UntilSettled => self.wait_one_of(&[SETTLE_TIME, self.heartbeat_round()]),
            Gap::Timeouts => {
                let timeouts = self.draw.between(1, 3);
                self.schedule.wait(self.timeouts(timeouts));
            }
        }
    }

    /// A node crashes inside its next step or operation on a file, and restarts.
    fn interrupt(&mut self, node: u64, has_files: bool) {
        let node = Target::Node(node);
        let point = self.draw.any_of(&CRASH_POINTS);
        let mut crashes = vec![Action::CrashMidStep(node)];
        if has_files {
            crashes.extend([Action::CrashAt { node, point }, Action::KillAt { node, point }]);
        }
        let choice = self.draw.below(crashes.len() as u64) as usize;
        self.schedule.act(crashes.swap_remove(choice));
        self.wait_one_of(&[Span::millis(1), SETTLE_TIME]);
        self.schedule.act(Action::Restart(vec![node]));
    }

    /// Adds up to 64 writes at the leader. They come all at once, a millisecond or two apart, or each after the answer to the last.
    fn many_writes(&mut self) {
        let count = self.draw.any_magnitude(WRITE_COUNT_BITS);
        let leader = Target::Node(self.leader);
        let pace = self.draw.any_of(&PACES);
        for number in 0..count {
            match pace {
                Pace::EveryMillis(pause) => {
                    self.schedule.ask(format!("SET a{} w{number}", number / WRITES_PER_KEY), leader);
                    self.schedule.wait(Span::millis(pause));
                }
                Pace::AfterEachAnswer => {
                    self.schedule.write_as_regular_client(leader);
                    self.schedule.wait(SETTLE_TIME / 2);
                }
            }
        }
    }

    fn ask_anything(&mut self) {
        let command = any_command(&mut self.draw, KEYS_PER_DATA_TYPE);
        let any = self.any_node();
        let node = self.draw.any_of(&[self.leader, any]);
        self.schedule.ask(command, Target::Node(node));
    }
}
