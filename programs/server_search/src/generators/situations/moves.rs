//! The moves that an episode can make at a node.

use super::episode::Episode;
use super::odds;
use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::load::Load;
use crate::generators::parts::load::Request::{Read, Write};
use crate::generators::parts::outages::*;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;

#[derive(Clone, Copy)]
pub(super) enum Move {
    Out(&'static Outage),
    /// The operator command at this position.
    Command(usize),
    Burst,
    WallClock,
    LostDisk,
}

/// The turns that the operator's commands get together, unless there are more commands than that.
const COMMAND_TURNS: usize = 4;

/// The moves in the order of their turns.
pub(super) fn allowed(builder: &ScenarioBuilder<'_>) -> Vec<Move> {
    let system = &builder.system.declaration;
    let outages = OUTAGES.iter().filter(|(_, outage)| builder.allows(outage));
    let mut moves = Vec::from_iter(outages.map(|(_, outage)| Move::Out(outage)));
    let commands = if system.supports(FaultKind::Operate) { system.operator_commands().len() } else { 0 };
    let mut others =
        Vec::from_iter((0..commands).cycle().take(commands.max(COMMAND_TURNS)).map(Move::Command));
    if system.has_clients {
        others.push(Move::Burst);
    }
    if system.supports(FaultKind::WallClockBack) {
        others.push(Move::WallClock);
    }
    if builder.can_lose_disk() {
        others.push(Move::LostDisk);
    }
    // Spread these moves among the outages, so that every fourth turn has one.
    for (number, other) in others.into_iter().enumerate() {
        moves.insert((4 * number).min(moves.len()), other);
    }
    moves
}

impl Move {
    pub(super) fn name(self, builder: &ScenarioBuilder<'_>) -> String {
        match self {
            Self::Out(outage) => {
                let (label, _) =
                    OUTAGES.iter().find(|(_, listed)| *listed == outage).expect("each move is listed");
                (*label).into()
            }
            Self::Command(position) => {
                format!("command {}", builder.system.declaration.operator_commands()[position])
            }
            Self::Burst => "burst of writes".into(),
            Self::WallClock => "wall clock".into(),
            Self::LostDisk => "lost disk".into(),
        }
    }
}

impl Episode<'_, '_> {
    pub(super) fn make(&mut self, chosen: Move, node: Target) {
        match chosen {
            Move::Out(outage) => self.take_out(outage, node),
            Move::Command(position) => {
                self.run.give_command(position, &[node]);
                self.update(node, 2);
            }
            Move::Burst => {
                let count = self.run.draw.any_of(&odds::BURST_SIZES);
                let count = self.run.fewer_if_costly(count);
                let length = self.update_time * count / self.run.draw.any_of(&odds::BURST_SPEEDS);
                self.run.load(
                    Load::of(&[Write, Write, Write, Read], count).at(&[node]).by_clients(5).over(length),
                );
            }
            Move::WallClock => {
                self.run.set_wall_clock(node);
                self.update(node, 2);
            }
            Move::LostDisk => self.lose_disk(node),
        }
    }

    pub(super) fn lose_disk(&mut self, node: Target) {
        self.has_lost_disk = true;
        self.run.act(Action::Wipe(node));
    }

    /// Begins an outage of `node`, and ends it after a moment, after a failover, or after a long time.
    fn take_out(&mut self, outage: &'static Outage, node: Target) {
        if outage.process == Process::MayEnd || outage == &HUNG_SYNC {
            return self.break_disk(outage, node);
        }
        let period = self.run.begin(outage, &[node]);
        if outage.process == Process::Ends && self.happens(odds::INTERRUPTED_RESTART) {
            let length = self.any_brief_time();
            self.run.starting_at(self.run.schedule.now + Span::micros(1), |run| {
                run.begin_for(&INTERRUPTED_START, &[node], length)
            });
        }
        let can_last = outage != &RESET;
        if can_last && !self.has_had_long_outage && self.happens(odds::LONG_OUTAGE) {
            self.has_had_long_outage = true;
            self.go_on_without(node, 2);
            let length = self.run.any_long_outage_length();
            self.run.wait(length);
        } else if can_last && self.has_quorum_without_node && self.happens(odds::OUTLASTS_FAILOVER) {
            self.go_on_without(node, 2);
            self.run.load(Load::reads(2).at(&[node]));
        }
        self.wait_a_moment();
        self.run.end(period);
    }

    /// Injects a disk fault together with updates, because the fault has no effect unless the node writes something.
    fn break_disk(&mut self, outage: &'static Outage, node: Target) {
        let length = self.update_time * 8 + self.run.time_for_updates(4);
        let is_unsynced = outage == &HUNG_SYNC || outage == &FAILED_SYNC;
        if is_unsynced && self.run.allows(&POWER_LOSS) && self.happens(odds::POWER_LOSS_AFTER_BAD_SYNC) {
            self.run.begin_for(outage, &[node], length * 2);
            self.update_anywhere(2);
            self.run.wait(length);
            return self.run.during(&POWER_LOSS, &[node], |run| run.wait(length));
        }
        let period = self.run.begin(outage, &[node]);
        self.update_anywhere(3);
        self.run.wait(length + self.work_left);
        self.run.end(period);
    }
}
