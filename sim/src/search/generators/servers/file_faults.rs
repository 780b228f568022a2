//! Faults of disks that aim at each kind of operation on each kind of file.
//!
//! A fault at a random time nearly always meets the log. Other files change during a command of the operator, a stop or a start,
//! or once enough data has come. So an episode brings that about, and lets a `file_fault` wait for one of the operations.

use super::episodes::Strike;
use super::{HUNG_SYNC, START, write_faults};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::scenarios::model::{Action, FileFault};
use crate::scenarios::scalar::{Target, targets};
use crate::search::generators::language::script::Script;
use crate::search::generators::language::survey::{FileWork, Occasion};

/// Each fault, the strike after which only the files are left, and their weight. A run has one row.
const FAULTS: [((FileFault, Strike), u32); 6] = [
    ((FileFault::Crash, Strike::PowerLoss), 4),
    ((FileFault::FailSync, Strike::PowerLoss), 4),
    ((FileFault::FillDisk, Strike::Kill), 2),
    ((FileFault::Kill, Strike::Kill), 3),
    ((FileFault::HangSync, Strike::PowerLoss), 2),
    ((FileFault::FillDisk, Strike::PowerLoss), 1),
];

pub(super) fn write(script: &mut Script<'_>) {
    // It is drawn first, so that the ordinary faults below are not those of `servers` at this seed.
    let units = START + script.draw.between(12, 16);
    let allowed = script.file_faults();
    if allowed.is_empty() {
        return write_faults(script);
    }
    let (fault, strike) = script.draw.of(&allowed);
    let hangs = if fault == FileFault::HangSync { 2 * HUNG_SYNC.0 } else { 0 };
    script.end_at(Span(script.election_timeouts(units).0 + hangs));
    script.serve_until_the_end();
    script.episodes(&|script| script.fault_at_a_file(fault, strike));
    script.choose_operations();
}

impl Script<'_> {
    /// The rows of [`FAULTS`] that the system allows, and can notice.
    pub(super) fn file_faults(&self) -> Vec<((FileFault, Strike), u32)> {
        let is_possible = |((fault, strike), _): &((FileFault, Strike), u32)| {
            self.system.supports(fault.kind())
                && self.allows_strike(*strike)
                && !self.occasions(*fault).is_empty()
        };
        FAULTS.into_iter().filter(is_possible).collect()
    }

    pub(super) fn works_on_files(&self) -> bool {
        !self.occasions(FileFault::Crash).is_empty()
    }

    /// How many operations a fault can wait for; `None` if nobody has counted them.
    fn counted(&self, fault: FileFault, occasion: Occasion) -> Option<u32> {
        let work = self.survey.calibration.files.as_ref()?.iter().find(|work| work.occasion == occasion);
        Some(work.map_or(
            0,
            |FileWork { operations, syncs, .. }| if counts_syncs(fault) { *syncs } else { *operations },
        ))
    }

    /// Those on which the fault can happen, each with its weight.
    fn occasions(&self, fault: FileFault) -> Vec<(Occasion, u32)> {
        let commands = self.system.declaration.operator_commands().len();
        let mut all = vec![(Occasion::Writes, 3), (Occasion::Start, 2)];
        all.extend(self.allows_strike(Strike::Stop).then_some((Occasion::Stop, 1)));
        if self.system.supports(FaultKind::Operate) {
            all.extend(
                (0..commands).map(|position| (Occasion::Command(position), 6_u32.div_ceil(commands as u32))),
            );
        }
        all.retain(|(occasion, _)| self.counted(fault, *occasion) != Some(0));
        all
    }

    pub(super) fn fault_at_a_file(&mut self, fault: FileFault, strike: Strike) {
        let one = Target::Node(self.any_node());
        // The other nodes would hide what one of them loses.
        let node = self.draw.of(&[(Target::All, 2), (one, 1)]);
        let occasion = self.draw.of(&self.occasions(fault));
        let short = Span(self.election_timeouts(1).0 / self.draw.any_of(&[2, 4, 10]));
        self.burst(self.election_timeouts(1) / 4, 3);
        if occasion == Occasion::Start {
            self.schedule.act(strike.action(node, Span::ZERO));
        }
        match fault {
            // Otherwise all that the program does in the step of that operation would still succeed.
            FileFault::FillDisk if occasion != Occasion::Writes && self.draw.one_in(2) => {
                self.schedule.act(Action::FillDisk(node))
            }
            _ => self.await_file_operation(node, fault, occasion),
        }
        match occasion {
            Occasion::Writes => self.writes(&self.all_nodes(), self.beats(8), 24),
            Occasion::Command(command) if fault == FileFault::FailSync && !self.draw.one_in(4) => {
                self.commands_with_failing_syncs(command, node, short);
            }
            Occasion::Command(command) => {
                // New writes meet the command, but they can also repair its damage.
                let writes = self.draw.any_of(&[0, 0, 2]);
                self.command_beside_writes(command, node, writes, short);
            }
            Occasion::Stop => {
                self.schedule.act(Action::Stop(node));
                self.schedule.wait(short);
            }
            Occasion::Start => {
                self.schedule.act(Action::Restart(vec![node]));
                let start = self.any_span(short, self.election_timeouts(START));
                self.burst(start + self.survey.calibration.restart, 1);
            }
        }
        self.outlast(fault, node, short);
        self.strike(strike, node, Span::millis(10));
    }

    /// The power fails in the middle of a record. With short values, the end of a sector can fall into any of its parts.
    pub(super) fn torn_record(&mut self) {
        let bytes = self.draw.in_turn(&[0, 300, 0]);
        self.use_values_of(bytes);
        // Followers get writes for as long as their leader is there.
        let followers = self.nodes_but(&[self.leader]);
        let nodes = if followers.is_empty() || self.draw.one_in(3) { vec![self.leader] } else { followers };
        // Each workload may have its own kind of record.
        self.scenario.operations.workloads.clear();
        let is_cheap = self.scenario.cluster.nodes == 1 && !self.survey.calibration.starts_slowly();
        for turn in 0..if is_cheap { 5 } else { 1 } {
            if turn != 0 {
                self.restart_and_wait(Target::All);
            }
            let nth = self.draw.between(1, 2) as u32;
            for node in targets(&nodes) {
                self.schedule.act(Action::TearWrite { node, nth, counts_all: true });
            }
            self.writes(&self.all_nodes(), self.beats(8), if bytes == 0 { 24 * u64::from(nth) } else { 12 });
            self.schedule.wait(self.beats(1));
        }
    }

    /// The power fails in the rare update that makes a file larger. Large values lead there, and sooner after a compaction.
    pub(super) fn growing_file(&mut self) {
        self.use_growing_state();
        self.use_values_of(60_000);
        let is_cheap = self.scenario.cluster.nodes == 1 && !self.survey.calibration.starts_slowly();
        for turn in 0..if is_cheap { 3 } else { 1 } {
            if turn != 0 {
                self.restart_and_wait(Target::All);
            }
            if self.system.supports(FaultKind::Operate) && self.draw.one_in(2) {
                self.give_any_command(Target::All);
                self.schedule.wait(self.election_timeouts(1) / 4);
            }
            let (node, fault) = (Target::All, FileFault::Crash);
            self.schedule.act(Action::FileFault {
                node,
                fault,
                nth: 1,
                counts_all: false,
                after_growth: true,
            });
            self.writes(&self.all_nodes(), self.beats(8), 20);
            self.schedule.wait(self.beats(1));
        }
    }

    /// A second attempt may succeed, although the first one has lost data. That shows only if the power fails before another update
    /// writes the same page. Few of the syncs matter, so several fail in turn.
    fn commands_with_failing_syncs(&mut self, command: usize, node: Target, window: Span) {
        let most = if self.is_short() && !self.survey.calibration.starts_slowly() { 5 } else { 2 };
        for turn in 0..most {
            if turn != 0 {
                self.strike(Strike::PowerLoss, node, Span::millis(10));
                self.schedule.wait(self.time_to_return());
                self.writes(&self.all_nodes(), self.beats(2), 4);
                self.schedule.wait(self.beats(1));
                self.await_file_operation(node, FileFault::FailSync, Occasion::Command(command));
            }
            (0..2).for_each(|_| self.command_beside_writes(command, node, 0, window));
            // After an error, a server often waits before it tries again.
            self.schedule.wait(self.election_timeouts(2));
        }
    }

    fn command_beside_writes(&mut self, command: usize, node: Target, writes: u64, window: Span) {
        let command = self.system.declaration.operator_commands()[command].clone();
        self.schedule.act(Action::Operate { command, node });
        self.burst(window, writes);
    }

    /// Lets a fault wait for any of the operations of an occasion.
    pub(super) fn await_file_operation(&mut self, node: Target, fault: FileFault, occasion: Occasion) {
        let most = match self.counted(fault, occasion) {
            Some(count) => count.max(1).into(),
            None => self.draw.any_of(if counts_syncs(fault) { &[3, 6, 12] } else { &[8, 16, 40] }),
        };
        let nth = self.draw.between(1, most) as u32;
        self.schedule.act(Action::FileFault { node, fault, nth, counts_all: false, after_growth: false });
    }

    /// Lets a fault that does not end the process do its harm.
    fn outlast(&mut self, fault: FileFault, node: Target, window: Span) {
        match fault {
            FileFault::HangSync => self.schedule.wait(HUNG_SYNC),
            FileFault::FillDisk => {
                self.burst(window, 2);
                if self.draw.one_in(2) {
                    // Whole records then follow one that was cut short.
                    self.schedule.act(Action::FreeDisk(node));
                    self.burst(window, 2);
                }
                self.schedule.act(Action::FreeDisk(node));
            }
            FileFault::Crash | FileFault::Kill | FileFault::FailSync => {}
        }
    }
}

fn counts_syncs(fault: FileFault) -> bool {
    matches!(fault, FileFault::FailSync | FileFault::HangSync)
}
