//! Faults of disks that aim at each kind of operation on each kind of file.
//!
//! A fault at a random time nearly always meets the log. Other files change during a command of the operator, a stop or a start,
//! or once enough data has come. So an episode brings that about, and lets a `file_fault` wait for one of the operations.

use super::episodes::Strike;
use super::{HUNG_SYNC, START, write_faults};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::scenarios::model::{Action, FileFault};
use crate::scenarios::scalar::Target;
use crate::search::generators::language::script::Script;

/// Each fault, the strike after which only the files are left, and their weight. A run has one row.
const FAULTS: [((FileFault, Strike), u32); 6] = [
    ((FileFault::Crash, Strike::PowerLoss), 4),
    ((FileFault::Kill, Strike::Kill), 3),
    ((FileFault::FailSync, Strike::PowerLoss), 4),
    ((FileFault::HangSync, Strike::PowerLoss), 2),
    ((FileFault::FillDisk, Strike::PowerLoss), 1),
    ((FileFault::FillDisk, Strike::Kill), 2),
];

/// What makes a node work on its files.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Occasion {
    Writes,
    Command,
    Stop,
    Start,
}

pub(super) fn write(script: &mut Script<'_>) {
    // It is drawn first, so that the ordinary faults below are not those of `servers` at this seed.
    let units = START + script.draw.between(12, 16);
    let is_allowed = |((fault, strike), _): &((FileFault, Strike), u32)| {
        script.system.supports(fault.kind()) && script.allows_strike(*strike)
    };
    let allowed = Vec::from_iter(FAULTS.into_iter().filter(is_allowed));
    if allowed.is_empty() {
        return write_faults(script);
    }
    let (fault, strike) = script.draw.of(&allowed);
    let hangs = if fault == FileFault::HangSync { 2 * HUNG_SYNC.0 } else { 0 };
    script.end_at(Span(script.units(units).0 + hangs));
    script.serve_until_the_end();
    script.episodes(&|script| script.fault_at_a_file(fault, strike));
    script.choose_operations();
}

impl Script<'_> {
    fn fault_at_a_file(&mut self, fault: FileFault, strike: Strike) {
        let one = Target::Node(self.any_node());
        // The other nodes would hide what one of them loses.
        let node = self.draw.of(&[(Target::All, 2), (one, 1)]);
        let occasion = self.draw.of(&[
            (Occasion::Writes, 2),
            (Occasion::Command, 6 * u32::from(self.system.supports(FaultKind::Operate))),
            (Occasion::Stop, u32::from(self.allows_strike(Strike::Stop))),
            (Occasion::Start, 2),
        ]);
        let short = Span(self.units(1).0 / self.draw.any_of(&[2, 4, 10]));
        self.burst(Span(self.units(1).0 / 4), 3);
        if occasion == Occasion::Start {
            self.schedule.act(strike.action(node, Span::ZERO));
        }
        let nth = self.any_file_operation(fault);
        self.schedule.act(Action::FileFault { node, fault, nth, counts_all: false });
        match occasion {
            Occasion::Writes => self.burst(self.units(1), 8),
            Occasion::Command if fault == FileFault::FailSync && !self.draw.one_in(4) => {
                self.commands_with_failing_syncs(node, short);
            }
            Occasion::Command => self.command_beside_writes(node, 1, short),
            Occasion::Stop => {
                self.schedule.act(Action::Stop(node));
                self.schedule.wait(short);
            }
            Occasion::Start => {
                self.schedule.act(Action::Restart(vec![node]));
                let start = self.any_span(short, self.units(START));
                self.burst(start, 1);
            }
        }
        self.outlast(fault, node, short);
        self.strike(strike, node, Span::millis(10));
    }

    /// A second attempt may succeed, although the first one has lost data. That shows only after a power loss, which is costly.
    /// So several syncs fail before it, one after the other.
    fn commands_with_failing_syncs(&mut self, node: Target, window: Span) {
        self.command_beside_writes(node, 2, window);
        let first = self.draw.between(1, 6) as u32;
        for nth in first..first + self.draw.between(0, 5) as u32 {
            self.burst(window, 3);
            self.schedule.act(Action::FileFault { node, fault: FileFault::FailSync, nth, counts_all: false });
            self.command_beside_writes(node, 2, window);
        }
    }

    fn command_beside_writes(&mut self, node: Target, attempts: u32, window: Span) {
        let command = self.any_operator_command().expect("the system has one");
        for _ in 0..attempts {
            self.schedule.act(Action::Operate { command: command.clone(), node });
            // New writes meet the command, but they can also repair its damage.
            let writes = self.draw.any_of(&[0, 0, 2]);
            self.burst(window, writes);
        }
    }

    /// Nothing tells how many operations a server will count, so the range varies too.
    fn any_file_operation(&mut self, fault: FileFault) -> u32 {
        let counts_syncs = matches!(fault, FileFault::FailSync | FileFault::HangSync);
        let most = self.draw.any_of(if counts_syncs { &[3, 6, 12] } else { &[8, 16, 40] });
        self.draw.between(1, most) as u32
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
