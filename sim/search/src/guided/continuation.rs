//! Moves that begin in the middle of a run, and aim at the leader and at one other node of that moment.

use crate::base::capabilities::Feature;
use crate::base::time::Span;
use crate::generators::language::draw::Draw;
use crate::generators::language::episodes::Episode;
use crate::generators::language::late_arrivals::LateMessages;
use crate::generators::language::moves::Act;
use crate::generators::language::schedule::{Impairment, Messages, SYNC, Schedule};
use crate::generators::language::script::{LATENCY, ROUNDS, Script};
use crate::generators::leader_changes::BY_CAMPAIGN;
use crate::scenarios::model::{Action, CRASH_POINTS, Distribution, Rule, TimelineEvent};
use crate::scenarios::scalar::{Ppm, Target};
use crate::scenarios::{Scenario, SystemDescription};

/// An action comes before a step at the same time, so it follows a step only after this.
pub(super) const AT_ONCE: Span = Span::micros(1);

/// Where moves begin.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Aim {
    pub(crate) at: Span,
    pub(crate) leader: u64,
    /// The node that takes a step at this time.
    pub(crate) node: u64,
}

/// Actions and rules between [`Aim::at`] and `end`. Each fault among them has ended by then.
pub(crate) struct Moves {
    pub(crate) timeline: Vec<TimelineEvent>,
    pub(crate) rules: Vec<Rule>,
    pub(crate) end: Span,
}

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

/// One move, a few, or a whole plot, for a run of `scenario`. Its commands are those of the key-value store.
pub(crate) fn moves(seed: u64, system: &SystemDescription, scenario: &Scenario, aim: Aim) -> Moves {
    let mut script = script_at(seed, system, scenario, aim);
    script.plot_or_moves(aim.node, scenario.disk.files);
    script.into_moves()
}

/// A node, or all of them, crash once or twice soon after a step, and restart. Then a client writes.
pub(super) fn crashes(seed: u64, system: &SystemDescription, scenario: &Scenario, aim: Aim) -> Moves {
    let mut script = script_at(seed, system, scenario, aim);
    let node = script.mostly(aim.node);
    for _ in 0..script.draw.of(&[(1, 3), (2, 1)]) {
        script.crash_soon(node);
    }
    script.write();
    script.wait_one_of(&[ROUNDS, script.heartbeat()]);
    script.into_moves()
}

/// After a step, a minority fails for as long as it takes to notice that the cluster stands still.
pub(super) fn lasting_fault(seed: u64, system: &SystemDescription, scenario: &Scenario, aim: Aim) -> Moves {
    let mut script = script_at(seed, system, scenario, aim);
    script.variations = Some(Draw::seeded(!seed));
    script.begin_after(aim.node, false);
    script.lasting_fault_of_leader();
    script.write();
    script.schedule.wait(script.time_to_notice(4));
    script.into_moves()
}

/// After a step, the cluster changes, the `late` messages arrive, and clients look for their effect.
pub(super) fn late_across_change(
    seed: u64,
    system: &SystemDescription,
    scenario: &Scenario,
    aim: Aim,
    late: LateMessages,
) -> Moves {
    let mut script = script_at(seed, system, scenario, aim);
    script.begin_after(aim.node, false);
    let change = script.draw.any_of(&Episode::all_for(system));
    script.late_across(change, late, &[]);
    script.into_moves()
}

/// A script without moves, in the middle of a run of `scenario`.
pub(super) fn script_at<'a>(
    seed: u64,
    system: &'a SystemDescription,
    scenario: &Scenario,
    aim: Aim,
) -> Script<'a> {
    let mut script = Script::new(seed, system);
    let nodes = scenario.cluster.nodes;
    let other = (aim.leader + script.draw.below(nodes.max(2) - 1)) % nodes + 1;
    script.scenario.cluster = scenario.cluster.clone();
    script.schedule = Schedule::within(&system.declaration, &scenario.timeline, aim.at);
    script.leader = aim.leader;
    script.victim = if aim.node == aim.leader { other } else { aim.node };
    script.voters = voters_at(scenario, aim.at);
    script
}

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

/// The voters at a time, if all changes on the timeline have succeeded by then.
fn voters_at(Scenario { cluster, timeline, .. }: &Scenario, at: Span) -> Vec<u64> {
    let mut voters = Vec::from_iter((1..=cluster.nodes).filter(|node| !cluster.learners.contains(node)));
    for event in timeline.iter().filter(|event| event.at <= at) {
        if let Action::ChangeMembership { add, learn, remove, .. } = &event.action {
            voters.retain(|node| {
                ![add, learn, remove].iter().any(|nodes| nodes.contains(&Target::Node(*node)))
            });
            voters.extend((1..=cluster.servers()).filter(|node| add.contains(&Target::Node(*node))));
        }
    }
    voters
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
    pub(super) fn into_moves(self) -> Moves {
        let (timeline, rules, end) = self.schedule.finish();
        Moves { timeline, rules, end }
    }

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
        if self.draw.one_in(8) {
            return;
        }
        let repairs = [
            Action::Heal {},
            Action::Unclog {},
            Action::Resume(Target::All),
            Action::Restart(vec![Target::All]),
            Action::Loss(Ppm::ZERO),
            Action::Latency(Distribution::Constant(LATENCY)),
        ];
        repairs.into_iter().for_each(|repair| self.schedule.act(repair));
        for other in (1..=self.scenario.cluster.servers()).filter(|other| !stalls || *other != node) {
            self.schedule
                .act(Action::SlowDisk { node: Target::Node(other), sync: Distribution::Constant(SYNC) });
        }
    }

    /// The `node` crashes before or after its writes are durable, or all nodes do.
    fn crash_soon(&mut self, node: u64) {
        let stalls = self.draw.one_in(3);
        self.pass_step_of(node, stalls);
        match self.draw.below(4) {
            0 if !stalls => {}
            0..3 => self.wait_up_to(3),
            _ => self.wait_one_of(&[ROUNDS, self.heartbeat()]),
        }
        if stalls {
            self.release(100);
        }
        match self.draw.below(4) {
            0 => self.restart(Target::All),
            1 => {
                self.schedule.impair(&[Impairment::Down(node)]);
                self.wait_one_of(&[ROUNDS, self.timeouts(3)]);
                self.release(100);
            }
            _ if stalls => {}
            _ => self.restart(Target::Node(node)),
        }
        self.wait_one_of(&[Span::ZERO, ROUNDS]);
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
