//! Moves that begin in the middle of a run, and aim at the leader and at one other node of that moment.

use crate::base::capabilities::Feature;
use crate::base::time::Span;
use crate::generators::language::amendments::AT_ONCE;
use crate::generators::language::draw::Draw;
use crate::generators::language::moves::Act;
use crate::generators::language::schedule::{Impairment, Messages};
use crate::generators::language::script::{ROUNDS, Script};
use crate::generators::leader_changes::BY_CAMPAIGN;
use crate::scenarios::model::{Action, CRASH_POINTS};
use crate::scenarios::scalar::Target;
use crate::scenarios::{Scenario, SystemDescription};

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

/// A cluster that elects a leader and takes a write, without any fault.
pub(crate) fn calm(seed: u64, system: &SystemDescription) -> Scenario {
    let mut script = Script::new(seed, system);
    let (nodes, timeout) =
        (script.draw.of(&[(2, 1), (3, 6), (4, 1), (5, 2)]), script.draw.any_of(&[100, 600]));
    script.cluster_of(nodes, timeout);
    script.prepare_moves();
    script.start();
    script.settle();
    script.finish("calm")
}

/// A command of the key-value store, for one of so many `keys` of its type.
pub(super) fn any_command(draw: &mut Draw, keys: u64) -> String {
    let (beginning, arguments) = draw.any_of(&COMMANDS);
    let mut command = format!("{beginning}{}", draw.below(keys));
    for _ in 0..arguments {
        let length = if draw.one_in(3) { draw.any_magnitude(10) } else { 1 };
        command = format!("{command} {}", draw.any_of(&["x", "y"]).repeat(length as usize));
    }
    command
}

impl Script<'_> {
    /// Mostly `node`; else the leader, or any node.
    fn mostly(&mut self, node: u64) -> u64 {
        let any = self.any_node();
        self.draw.of(&[(node, 4), (self.leader, 1), (any, 1)])
    }

    /// Lets `node` take its step. If its disk `stalls`, no write becomes durable until the next release.
    fn pass_step_of(&mut self, node: u64, stalls: bool) {
        if stalls {
            self.schedule.impair(&[Impairment::LoseWrites(node)]);
        }
        self.schedule.wait(AT_ONCE);
    }

    /// The `node` may restart, unless its disk `stalls`.
    /// The earlier faults mostly end, so that the next moves have their effect.
    pub(super) fn begin_after(&mut self, node: u64, stalls: bool) {
        self.pass_step_of(node, stalls);
        match self.draw.below(8) {
            0 | 1 if !stalls => self.restart(Target::Node(node)),
            2 if !stalls => self.restart(Target::All),
            _ => {}
        }
        if !self.draw.one_in(8) {
            self.repair_earlier_faults(stalls.then_some(node));
        }
    }

    /// A plot, or a few moves that mostly aim at `node`.
    pub(super) fn plot_or_moves(&mut self, node: u64, has_files: bool) {
        if self.draw.one_in(4) {
            self.plot();
        } else {
            for _ in 0..self.draw.of(&[(1, 4), (2, 2), (3, 1)]) {
                self.single_move(node, has_files);
            }
        }
    }

    fn plot(&mut self) {
        let next = self.bystander();
        match self.draw.below(7) {
            0 => self.deposed_leader(),
            1 => self.lagging_follower(),
            2 => self.minority_write(),
            3 => {
                let first = self.draw.any_of(&[self.leader, next]);
                self.forgotten_write(first);
            }
            4 if self.system.has(Feature::LeadershipTransfer) => self.transfer_under_faults(),
            4 | 5 => {
                let count = self.draw.between(1, 3);
                self.rounds(next, count, BY_CAMPAIGN);
            }
            _ => self.free_stages(),
        }
    }

    /// One move, mostly at `node`, and a wait.
    fn single_move(&mut self, node: u64, has_files: bool) {
        let node = self.mostly(node);
        match self.draw.below(16) {
            0 | 1 => self.impair(),
            2 => {
                let messages = self.draw.any_of(&[Messages::to(node), Messages::from(node)]);
                self.impair_messages(messages, node);
            }
            3 => self.impair_disk(node),
            4 | 5 => self.restart(Target::Node(node)),
            6 => self.interrupt(node, has_files),
            7 => {
                self.schedule.impair(&[self.draw.any_of(&[Impairment::Down(node), Impairment::Pause(node)])])
            }
            8 | 9 => {
                let (old, bystander) = (self.leader, self.bystander());
                let next = self.draw.any_of(&[self.victim, bystander]);
                self.change_leader(next);
                self.probe(old);
            }
            10 | 11 => self.many_writes(),
            12 => self.ask_anything(),
            13 => self.act(Act::Read),
            _ => self.acts(1, 2),
        }
        match self.draw.below(8) {
            0..3 => self.wait_up_to(2),
            3..7 => self.wait_one_of(&[ROUNDS, self.heartbeat()]),
            _ => {
                let timeouts = self.draw.between(1, 3);
                self.schedule.wait(self.timeouts(timeouts));
            }
        }
    }

    /// A node crashes inside its next step or operation on a file, and restarts.
    fn interrupt(&mut self, node: u64, has_files: bool) {
        let (node, point) = (Target::Node(node), self.draw.any_of(&CRASH_POINTS));
        let crashes =
            [Action::CrashMidStep(node), Action::CrashAt { node, point }, Action::KillAt { node, point }];
        self.schedule.act(crashes[self.draw.below(if has_files { 3 } else { 1 }) as usize].clone());
        self.wait_one_of(&[Span::millis(1), ROUNDS]);
        self.schedule.act(Action::Restart(vec![node]));
    }

    /// Up to 64 writes at the leader: all at once, one per millisecond or two, or each after the answer to the last.
    fn many_writes(&mut self) {
        let (count, leader) = (self.draw.any_magnitude(6), Target::Node(self.leader));
        let pause = self.draw.any_of(&[Some(0), Some(0), Some(1), Some(2), None]);
        for number in 0..count {
            match pause {
                Some(pause) => {
                    // The search for an order of the writes to one key takes time that is exponential in their number.
                    self.schedule.ask(format!("SET a{} w{number}", number / 4), leader);
                    self.schedule.wait(Span::millis(pause));
                }
                None => {
                    self.schedule.write_as(0, leader);
                    self.schedule.wait(Span(ROUNDS.0 / 2));
                }
            }
        }
    }

    fn ask_anything(&mut self) {
        let command = any_command(&mut self.draw, 2);
        let any = self.any_node();
        let node = self.draw.any_of(&[self.leader, any]);
        self.schedule.ask(command, Target::Node(node));
    }
}
