//! One bare quorum after the other. Two in a row share a single node, so that all depends on what that one remembers.

use super::episodes::Strike;
use crate::base::time::Span;
use crate::scenarios::model::{Action, Distribution, FileFault};
use crate::scenarios::scalar::{Target, targets};
use crate::search::generators::language::script::Script;
use crate::search::generators::language::survey::Occasion;

/// What happens to the disk of the shared node while its first quorum commits.
#[derive(Clone, Copy)]
enum FaultDuringCommit {
    None,
    SlowSync,
    FailedSync,
    TornWrite,
    FullDisk,
    /// It is killed during a write, so that its next process may read what is not durable.
    UnsyncedData,
    /// The operator gives a command, such as a compaction.
    Command,
    /// It ends at a file operation of such a command.
    InterruptedCommand,
    /// It loses power, and ends again at a file operation of its recovery.
    InterruptedStart,
}

/// A long run has only the first four.
const TROUBLES: [FaultDuringCommit; 10] = {
    use FaultDuringCommit::*;
    [
        SlowSync,
        FailedSync,
        SlowSync,
        TornWrite,
        Command,
        FullDisk,
        InterruptedCommand,
        UnsyncedData,
        InterruptedStart,
        Command,
    ]
};

impl Script<'_> {
    /// The shared node gets the `ending`, if any, between its two quorums.
    pub(super) fn bare_quorums(&mut self, ending: Option<Strike>) {
        let trouble = match ending.filter(|_| !self.survey.start.lacks_syncs) {
            Some(Strike::PowerLoss) if self.is_short() && self.scenario.disk.files => {
                self.draw.in_turn(&TROUBLES)
            }
            Some(Strike::PowerLoss) => self.draw.in_turn(&TROUBLES[..4]),
            _ => FaultDuringCommit::None,
        };
        let most = if self.is_leaderless() { 6 } else { 3 };
        let changes = if self.survey.calibration.starts_slowly() { 1 } else { self.draw.between(1, most) };
        self.change_quorums(ending, &vec![trouble; changes as usize + usize::from(ending.is_none())]);
    }

    /// Without elections, a change of the quorum takes so little time that one run has room for many troubles.
    pub(super) fn series_of_disk_troubles(&mut self) {
        let count = if self.survey.calibration.starts_slowly() { 2 } else { 10 };
        let kinds = [self.draw.in_turn(&TROUBLES), self.draw.any_of(&TROUBLES)];
        let troubles = Vec::from_iter((0..count).map(|_| self.draw.any_of(&kinds)));
        self.use_one_key();
        self.change_quorums(self.allowed_strikes(&Strike::ENDINGS).first().copied(), &troubles);
    }

    /// Makes one change for each of the troubles.
    fn change_quorums(&mut self, ending: Option<Strike>, troubles: &[FaultDuringCommit]) {
        let all = self.all_nodes();
        let (resets, leaves_writes) = (!self.draw.one_in(4), ending.is_none() || self.draw.one_in(3));
        let leader = if self.is_short() { self.leader } else { self.any_node() };
        let mut quorum = self.nodes_but(&[leader]);
        quorum.rotate_left(self.draw.below(all.len() as u64 - 1) as usize);
        quorum.truncate(all.len() / 2);
        quorum.push(leader);
        self.writes(&[leader], self.beats(1), 2);
        self.schedule.act(Action::Partition { groups: vec![targets(&quorum)] });
        for (change, &trouble) in troubles.iter().enumerate() {
            // Only the first leader is known. Mostly it is left behind.
            let shared =
                if change == 0 && !self.draw.one_in(5) { quorum[0] } else { self.draw.any_of(&quorum) };
            let left = Vec::from_iter(quorum.iter().copied().filter(|node| *node != shared));
            self.commit_with(trouble, shared, &quorum);
            if leaves_writes && !self.draw.one_in(4) {
                self.leave_writes_unfinished(shared, &left);
            }
            if let Some(ending) = ending {
                self.schedule.act(ending.action(Target::Node(shared), Span::ZERO));
                if matches!(trouble, FaultDuringCommit::SlowSync) {
                    self.schedule.act(Action::SlowDisk {
                        node: Target::Node(shared),
                        sync: self.scenario.disk.sync.clone(),
                    });
                }
                if matches!(trouble, FaultDuringCommit::FullDisk) {
                    self.schedule.act(Action::FreeDisk(Target::Node(shared)));
                }
                self.schedule.act(Action::Restart(targets(&[shared])));
            }
            quorum = self.nodes_but(&left[..(all.len() - 1) / 2]);
            self.schedule.act(Action::Heal {});
            self.schedule.act(Action::Partition { groups: vec![targets(&quorum)] });
            // TCP would wait for about as long as the link was cut.
            if resets && self.survey.start.lacks_datagrams {
                self.schedule.act(Action::ResetConnections(Target::Node(shared)));
            }
            self.schedule.wait(if ending.is_some() { self.time_to_return() } else { self.time_to_elect() });
            self.read_at(&quorum);
            self.schedule.wait(self.beats(1));
        }
        self.traffic(&all, self.beats(2), 8);
        self.schedule.act(Action::Heal {});
    }

    fn commit_with(&mut self, trouble: FaultDuringCommit, shared: u64, quorum: &[u64]) {
        let node = Target::Node(shared);
        match trouble {
            FaultDuringCommit::None
            | FaultDuringCommit::InterruptedCommand
            | FaultDuringCommit::InterruptedStart => {}
            FaultDuringCommit::Command => {
                self.give_any_command(node);
                let delay = self.moment_within(self.beats(2));
                self.schedule.wait(delay);
            }
            FaultDuringCommit::FullDisk => {
                self.schedule.act(Action::FillDisk(node));
                if self.draw.one_in(2) {
                    // Whole records then follow one that was cut short.
                    self.writes(quorum, self.beats(2), 4);
                    self.schedule.act(Action::FreeDisk(node));
                    self.restart_and_wait(node);
                }
            }
            FaultDuringCommit::UnsyncedData => {
                let nth = self.draw.between(1, 8) as u32;
                self.schedule.act(Action::FileFault {
                    node,
                    fault: FileFault::Kill,
                    nth,
                    counts_all: true,
                    after_growth: false,
                });
                let others = Vec::from_iter(quorum.iter().copied().filter(|it| *it != shared));
                self.writes(&others, self.beats(1), 1);
                self.restart_and_wait(node);
                // The others send again what it has not acknowledged. A further write would make it sync.
                return self.schedule.wait(self.heartbeat());
            }
            FaultDuringCommit::SlowSync => {
                self.schedule.act(Action::SlowDisk { node, sync: Distribution::Constant(self.beats(6)) });
            }
            FaultDuringCommit::FailedSync => self.schedule.act(Action::FailSync(node)),
            FaultDuringCommit::TornWrite => {
                self.use_values_of(600);
                self.schedule.act(Action::TearWrite { node, nth: 1, counts_all: true });
                self.writes(quorum, self.beats(3), 10);
                self.restart_and_wait(node);
            }
        }
        let count = self.draw.any_of(&[1, 2, 4, 6]);
        self.writes(quorum, self.beats(1), count);
        self.schedule.wait(self.beats(1));
        self.read_at(&self.nodes_but(quorum));
        self.after_commit(trouble, node);
    }

    fn after_commit(&mut self, trouble: FaultDuringCommit, node: Target) {
        let (commands, faults) = (self.system.declaration.operator_commands(), self.endings_at_files());
        match trouble {
            FaultDuringCommit::Command if self.draw.one_in(2) => {
                self.give_any_command(node);
                self.schedule.wait(self.beats(2));
            }
            FaultDuringCommit::InterruptedCommand if !commands.is_empty() && !faults.is_empty() => {
                let (position, fault) =
                    (self.draw.below(commands.len() as u64) as usize, self.draw.any_of(&faults));
                self.await_file_operation(node, fault, Occasion::Command(position));
                self.schedule.act(Action::Operate { command: commands[position].clone(), node });
                self.schedule.wait(self.beats(2));
            }
            FaultDuringCommit::InterruptedStart if !faults.is_empty() => {
                let fault = self.draw.any_of(&faults);
                self.schedule.act(Action::Crash(vec![node]));
                self.await_file_operation(node, fault, Occasion::Start);
                self.restart_and_wait(node);
            }
            _ => {}
        }
    }

    pub(super) fn restart_and_wait(&mut self, node: Target) {
        self.schedule.act(Action::Restart(vec![node]));
        self.schedule.wait(self.time_to_return());
    }

    /// The nodes that are `left` take writes which reach no quorum, or only just.
    fn leave_writes_unfinished(&mut self, shared: u64, left: &[u64]) {
        let asked = self.draw.any_of(left);
        if self.draw.one_in(2) {
            self.flurry(asked)
        } else {
            self.writes(&[asked], Span::ZERO, 1)
        }
        if self.draw.one_in(2) {
            let head_start = self.any_span(Span::ZERO, self.beats(1) / 4);
            self.schedule.wait(head_start);
        }
        self.schedule.act(Action::Isolate(Target::Node(shared)));
        self.schedule.wait(self.beats(1) / 2);
    }
}
