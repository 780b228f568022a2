//! What each action is for, what it leaves in force, and which action ends that.

use super::{Action, FileFault, Scenario, StartFault};
use crate::scenarios::scalar::{Ppm, Target};
use std::slice::from_ref;

/// Everything that code outside the world needs to know about an action, apart from its fields and its fault kind.
#[derive(Clone, Copy)]
pub struct ActionFacts<'a> {
    pub purpose: Purpose,
    /// What stays in force after the action.
    pub begins: Option<Lasting<'a>>,
    /// Whether the action can end a node's process, at once or later.
    pub can_end_process: bool,
    /// The likely reason if the action changed nothing, for the warning about it.
    pub why_no_change: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// A client's operation or a test command.
    Load,
    /// Something that an operator may ask of a healthy cluster.
    Request,
    Fault,
    Repair,
    /// Sets the speed or the reliability of links or disks. This is a repair if it restores the scenario's own setting.
    Setting,
    Wait,
}

/// A change that stays in force after its action.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Lasting<'a> {
    Down(&'a [Target]),
    Paused(Target),
    FullDisk(Target),
    SlowDisk(Target),
    Cut,
    Clogged,
    Latency,
    Loss,
    Duplication,
    /// The change ends on its own, without another action.
    Timed,
    /// Nothing undoes it.
    Permanent,
}

const WAS_DOWN: &str = "the node was down";
const WAS_PAUSED: &str = "the node was down or already paused";

impl<'a> ActionFacts<'a> {
    const fn of(purpose: Purpose) -> Self {
        let why_no_change = "the node was down or already had this fault";
        Self { purpose, begins: None, can_end_process: false, why_no_change }
    }

    const fn lasting(self, change: Lasting<'a>) -> Self {
        Self { begins: Some(change), ..self }
    }

    const fn ending_process(self, can_end_process: bool) -> Self {
        Self { can_end_process, ..self }
    }

    const fn unless(self, why_no_change: &'static str) -> Self {
        Self { why_no_change, ..self }
    }
}

#[doc(hidden)]
impl Action {
    pub fn facts(&self) -> ActionFacts<'_> {
        let [load, request, fault, repair, setting] =
            [Purpose::Load, Purpose::Request, Purpose::Fault, Purpose::Repair, Purpose::Setting]
                .map(ActionFacts::of);
        let ending = fault.ending_process(true);
        let timed = fault.lasting(Lasting::Timed);
        match self {
            Self::Invoke { .. } | Self::Test { .. } => load,
            Self::WaitUntil(_) => {
                ActionFacts::of(Purpose::Wait).unless("no node was in this situation before `within` ran out")
            }
            Self::Campaign(_) | Self::TakeSnapshot(_) | Self::Operate { .. } => request.unless(WAS_DOWN),
            Self::TransferLeadership(_) | Self::StepDown {} => {
                request.unless("there was no leader at that time")
            }
            Self::ChangeMembership { .. } => {
                request.lasting(Lasting::Permanent).unless("the node was down, or had nothing to change")
            }
            Self::Partition { .. }
            | Self::Cut { .. }
            | Self::Sever { .. }
            | Self::Isolate(_)
            | Self::CutClient { .. } => fault.lasting(Lasting::Cut).unless("these links were already cut"),
            Self::Clog(_) => fault.lasting(Lasting::Clogged).unless("its messages were already held back"),
            Self::Crash(nodes) | Self::Kill(nodes) => ending.lasting(Lasting::Down(nodes)).unless(WAS_DOWN),
            Self::Stop(node)
            | Self::CrashMidStep(node)
            | Self::CrashAt { node, .. }
            | Self::KillAt { node, .. }
            | Self::FailSync(node)
            | Self::TearWrite { node, .. } => ending.lasting(Lasting::Down(from_ref(node))),
            Self::FillDisk(node) => {
                ending.lasting(Lasting::FullDisk(*node)).unless("the disk was already full")
            }
            Self::FileFault { node, fault: FileFault::FillDisk, .. } => {
                ending.lasting(Lasting::FullDisk(*node))
            }
            Self::FileFault { node, fault: which, .. } => {
                fault.ending_process(*which != FileFault::HangSync).lasting(Lasting::Down(from_ref(node)))
            }
            Self::InterruptStart { fault: which, .. } => timed.ending_process(*which != StartFault::Pause),
            Self::HangSync { .. } | Self::LimitBandwidth { .. } | Self::InterruptExchange { .. } => timed,
            Self::Pause(node) => fault.lasting(Lasting::Paused(*node)).unless(WAS_PAUSED),
            Self::PauseFor { .. } => fault.unless(WAS_PAUSED),
            Self::CorruptDisk(_) => ending,
            Self::Wipe(_) => {
                ending.unless("the node was shut down, or the cluster could not spare it for a replacement")
            }
            Self::RestoreBackup(_) => ending.unless("the node had no backup; `back_up` makes one"),
            Self::Upgrade(_) | Self::Downgrade(_) => {
                ending.lasting(Lasting::Permanent).unless("the node was shut down permanently")
            }
            Self::ResetConnections(_) => fault.unless("the node had no connection"),
            Self::ResetConnection { .. } => fault.unless("the node had no connection with these peers"),
            Self::JumpClock { .. }
            | Self::WallClockForward { .. }
            | Self::WallClockBack { .. }
            | Self::BackUp(_) => fault,
            Self::Heal {} => {
                repair.unless("no link was cut; `restart`, `resume` and `unclog` end other faults")
            }
            Self::Unclog {} => repair.unless("no node was clogged"),
            Self::Restart(_) => {
                repair.unless("the node was running, or was shut down permanently; `crash` stops a node")
            }
            Self::Resume(_) => repair
                .unless("the node was not paused; a role may now refer to a different node than it did at the `pause`"),
            Self::FreeDisk(_) => repair.unless("the disk was not full"),
            Self::SlowDisk { node, .. } => setting.lasting(Lasting::SlowDisk(*node)),
            Self::Latency(_) => setting.lasting(Lasting::Latency),
            Self::Loss(_) => setting.lasting(Lasting::Loss),
            Self::Duplicate(_) => setting.lasting(Lasting::Duplication),
        }
    }

    /// Whether the action ends a fault in a run of `scenario`.
    pub fn is_repair(&self, scenario: &Scenario) -> bool {
        match self {
            Self::SlowDisk { sync, .. } => *sync == scenario.disk.sync,
            Self::Latency(latency) => *latency == scenario.network.latency,
            Self::Loss(loss) => *loss <= scenario.network.loss,
            Self::Duplicate(share) => *share <= scenario.network.duplicate,
            _ => self.facts().purpose == Purpose::Repair,
        }
    }

    /// What the action leaves in force in a run of `scenario`.
    pub fn begins(&self, scenario: &Scenario) -> Option<Lasting<'_>> {
        self.facts().begins.filter(|_| !self.is_repair(scenario))
    }
}

impl Lasting<'_> {
    /// The action that ends this change, and others of its kind. A speed has none, because only a scenario knows the normal one.
    pub fn repair(self) -> Option<Action> {
        Some(match self {
            Self::Down(_) => Action::Restart(vec![Target::All]),
            Self::Paused(node) => Action::Resume(node),
            Self::FullDisk(node) => Action::FreeDisk(node),
            Self::Cut => Action::Heal {},
            Self::Clogged => Action::Unclog {},
            Self::Loss => Action::Loss(Ppm::ZERO),
            Self::Duplication => Action::Duplicate(Ppm::ZERO),
            Self::SlowDisk(_) | Self::Latency | Self::Timed | Self::Permanent => return None,
        })
    }

    pub fn is_ended_by(self, action: &Action, scenario: &Scenario) -> bool {
        // A role may stand for any node.
        let meet = |one: &Target, other: &Target| one == other || !(one.is_fixed() && other.is_fixed());
        action.is_repair(scenario)
            && match (self, action) {
                (Self::Down(nodes), Action::Restart(started)) => {
                    nodes.iter().any(|node| started.iter().any(|other| meet(node, other)))
                }
                (Self::Paused(node), Action::Resume(other))
                | (Self::FullDisk(node), Action::FreeDisk(other))
                | (Self::SlowDisk(node), Action::SlowDisk { node: other, .. }) => meet(&node, other),
                (Self::Cut, Action::Heal {}) | (Self::Clogged, Action::Unclog {}) => true,
                _ => action.facts().begins == Some(self),
            }
    }
}
