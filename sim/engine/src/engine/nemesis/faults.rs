//! The plan of each fault: what it does to the cluster, and how it ends.

use super::actions_of_one_fault::{FaultPlan, SecondStage, Undo};
use super::campaign_against_leader::rival_campaign;
use super::normal_settings::Baseline;
use super::reconfigure;
use super::target::{ClusterStatus, pick_weighted, resolve, sample, without};
use crate::base::randomness::{Randomness, Stream};
use crate::base::time::Span;
use crate::scenarios::model::{Action, CRASH_POINTS, CrashPoint, Distribution, Fault};
use crate::scenarios::scalar::{Ppm, Target, targets};
use seaworthy_core::types::NodeId;
use std::ops::RangeInclusive;

/// The probability of loss during a burst. Above 0.8 hardly any message arrives, which would be a partition instead.
const BURST_LOSS_PPM: RangeInclusive<u64> = 300_000..=800_000;
/// The probability of duplication during a burst.
const BURST_DUPLICATE_PPM: RangeInclusive<u64> = 300_000..=900_000;
/// The probability that a message is a straggler. It is low enough for the cluster to make progress.
const STRAGGLER_PPM: RangeInclusive<u64> = 10_000..=200_000;
/// The longest delay of a straggler, in election timeouts. Meanwhile a leader may be deposed and elected again.
const STRAGGLER_TIMEOUTS: RangeInclusive<u64> = 1..=10;
/// How many of a node's restarts `kill_at` interrupts.
const KILLED_STARTS: RangeInclusive<u64> = 0..=12;
/// What may follow a kill, with the weights.
const AFTER_KILL: [(AfterKill, u32); 3] =
    [(AfterKill::NoCrash, 1), (AfterKill::CrashAnywhere, 1), (AfterKill::CrashAtSamePoint, 2)];
/// The chance that `crash_at` hits a node while it starts.
const CRASH_DURING_START_PPM: u32 = 333_333;
/// The kinds of one-way cuts, with their weights.
const ONE_WAY_CUTS: [(OneWayCut, u32); 3] =
    [(OneWayCut::ToNode, 1), (OneWayCut::FromNode, 1), (OneWayCut::RandomLinks, 2)];
/// The chance that each link is among the random ones.
const RANDOM_CUT_PPM: u32 = 300_000;
/// The chance that a client is cut off from a single node, rather than from a random set.
const CUT_CLIENT_FROM_ONE_PPM: u32 = 500_000;
/// The chance that a fault aims at the leader, rather than at a random node.
const AIM_AT_LEADER_PPM: u32 = 500_000;

#[derive(Clone, Copy)]
enum AfterKill {
    NoCrash,
    CrashAnywhere,
    CrashAtSamePoint,
}

#[derive(Clone, Copy)]
enum OneWayCut {
    ToNode,
    FromNode,
    RandomLinks,
}

impl Baseline {
    /// Plans a fault; `None` if no node fits now.
    pub(super) fn plan(
        &self,
        fault: Fault,
        status: &ClusterStatus,
        random: &mut Randomness,
        stream: Stream,
    ) -> Option<FaultPlan> {
        let mut one = |target: Target| resolve(target, status, random, stream).first().copied();
        let plan = match fault {
            Fault::Partition => partition(status, random, stream),
            Fault::IsolateLeader => cut(Action::Isolate(Target::from(one(Target::Leader)?))),
            Fault::IsolateAny => cut(Action::Isolate(Target::from(one(Target::Any)?))),
            Fault::OneWay => one_way(status, random, stream),
            Fault::Sever => sever(status, random, stream),
            Fault::Bridge => bridge(status, random, stream),
            Fault::RivalCampaign => rival_campaign(self, status, random, stream)?,
            Fault::Clog => {
                FaultPlan::reversible(Action::Clog(Target::from(one(Target::Any)?)), Action::Unclog {})
            }
            Fault::Crash => crash(&[one(Target::Any)?]),
            Fault::CrashLeader => crash(&[one(Target::Leader)?]),
            Fault::CrashMidStep => {
                let node = one(Target::Any)?;
                let actions = vec![Action::CrashMidStep(Target::from(node))];
                FaultPlan::new(actions, Undo::RestartAfterCrash(node))
            }
            Fault::CrashMajority => {
                let up = status.nodes_where(|node| node.up);
                let majority = resolve(Target::AMajority, status, random, stream);
                let majority = majority.into_iter().filter(|node| up.contains(node)).collect::<Vec<_>>();
                crash(non_empty(&majority)?)
            }
            Fault::CrashAll => crash(non_empty(&status.nodes_where(|node| node.up))?),
            Fault::Pause | Fault::PauseLeader => {
                let leader = status.leader();
                let awake = status.nodes_where(|node| {
                    node.up && !node.paused && (fault == Fault::Pause || Some(node.node) == leader)
                });
                let node = Target::from(*sample(awake, 1, random, stream).first()?);
                FaultPlan::reversible(Action::Pause(node), Action::Resume(node))
            }
            Fault::SlowDisk => self.slow_disk(one(Target::Any)?),
            Fault::SlowLeaderDisk => self.slow_disk(one(Target::Leader)?),
            Fault::LossBurst | Fault::DuplicateBurst | Fault::LatencyBurst | Fault::Stragglers => {
                self.burst(fault, random, stream)
            }
            Fault::JumpClock => {
                // The jump ranges from half an election timeout to several, so that timers fire early or all at once.
                let least = self.election_timeout_min.0 / 2;
                let most = self.election_timeout_max.0 * 4;
                let by = Span(random.between(stream, least, most));
                let node = Target::from(*resolve(Target::Any, status, random, stream).first()?);
                FaultPlan::instant(Action::JumpClock { node, by })
            }
            Fault::Campaign => FaultPlan::instant(Action::Campaign(Target::from(one(Target::Any)?))),
            Fault::Reconfigure => FaultPlan::instant(reconfigure::change(status, random, stream)?),
            Fault::ReconfigureAndIsolate => {
                let actions = reconfigure::change_and_isolate(status, random, stream)?;
                FaultPlan::new(actions, Undo::Act(vec![Action::Heal {}]))
            }
            Fault::TransferLeadership => {
                let voters = status.nodes_where(|node| status.membership.voters.contains(node.node));
                let successor = *sample(voters, 1, random, stream).first()?;
                FaultPlan::instant(Action::TransferLeadership(Target::from(successor)))
            }
            Fault::StepDown => FaultPlan::instant(Action::StepDown {}),
            Fault::TakeSnapshot => FaultPlan::instant(Action::TakeSnapshot(Target::from(one(Target::Any)?))),
            Fault::Wipe | Fault::CorruptDisk => {
                let lose = if fault == Fault::Wipe { Action::Wipe } else { Action::CorruptDisk };
                let actions = reconfigure::lose_disk_and_replace(lose, status, random, stream)?;
                FaultPlan::new(actions, Undo::Nothing)
            }
            Fault::CrashAt => crash_at(one(Target::Any)?, random, stream),
            Fault::KillAt => self.kill_at(one(Target::Any)?, random, stream),
            Fault::FailSync => fail_sync(one(Target::Any)?),
            Fault::FillDisk => fill_disk(one(Target::Any)?),
            _ => self.plan_for_server(fault, status, random, stream)?,
        };
        Some(plan)
    }

    /// Like `plan`, for the faults that apply only to servers.
    fn plan_for_server(
        &self,
        fault: Fault,
        status: &ClusterStatus,
        random: &mut Randomness,
        stream: Stream,
    ) -> Option<FaultPlan> {
        let mut one = |target: Target| resolve(target, status, random, stream).first().copied();
        Some(match fault {
            Fault::Kill => kill(&[one(Target::Any)?]),
            Fault::KillLeader => kill(&[one(Target::Leader)?]),
            Fault::KillAll => kill(non_empty(&status.nodes_where(|node| node.up))?),
            Fault::Stop => {
                let node = Target::from(one(Target::Any)?);
                FaultPlan::reversible(Action::Stop(node), Action::Restart(vec![node]))
            }
            Fault::ResetConnections => {
                FaultPlan::instant(Action::ResetConnections(Target::from(one(Target::Any)?)))
            }
            Fault::CutClient => self.cut_client(status, random, stream),
            Fault::Operate => {
                let node = Target::from(one(Target::Any)?);
                let command = random.below(stream, self.operator_commands.len() as u64) as usize;
                FaultPlan::instant(Action::Operate { command: self.operator_commands[command].clone(), node })
            }
            _ => unreachable!("{fault:?} has no plan"),
        })
    }

    /// A network that loses, duplicates or delays many more messages than usual.
    fn burst(&self, fault: Fault, random: &mut Randomness, stream: Stream) -> FaultPlan {
        match fault {
            Fault::LossBurst => {
                let ppm = draw_from(BURST_LOSS_PPM, random, stream) as u32;
                FaultPlan::reversible(Action::Loss(Ppm::new(ppm)), Action::Loss(self.loss))
            }
            Fault::DuplicateBurst => {
                let ppm = draw_from(BURST_DUPLICATE_PPM, random, stream) as u32;
                FaultPlan::reversible(Action::Duplicate(Ppm::new(ppm)), Action::Duplicate(self.duplicate))
            }
            Fault::LatencyBurst => {
                // From delays that a follower hardly notices to delays that make it campaign. In between, messages of
                // several terms are in flight at once and overtake each other.
                let slow = Distribution::Uniform {
                    min: Span(self.heartbeat_interval.0 / 4),
                    max: Span(random.between(stream, self.heartbeat_interval.0, self.election_timeout_max.0)),
                };
                FaultPlan::reversible(Action::Latency(slow), Action::Latency(self.latency.clone()))
            }
            Fault::Stragglers => {
                let late = Distribution::HeavyTail {
                    min: Span(self.heartbeat_interval.0 / 20),
                    max: Span(self.heartbeat_interval.0 / 4),
                    tail: Span(self.election_timeout_max.0 * draw_from(STRAGGLER_TIMEOUTS, random, stream)),
                    probability: Ppm::new(draw_from(STRAGGLER_PPM, random, stream) as u32),
                };
                FaultPlan::reversible(Action::Latency(late), Action::Latency(self.latency.clone()))
            }
            _ => unreachable!("the caller has looked"),
        }
    }

    /// Kills the process of a node at a random point of its disk operations, and then in up to twelve of its starts. Its
    /// host often crashes during the start after a kill.
    fn kill_at(&self, node: NodeId, random: &mut Randomness, stream: Stream) -> FaultPlan {
        let kill = |point| vec![Action::KillAt { node: Target::from(node), point }];
        let first = crash_point(random, stream);
        let mut starts = crash_after_kill(node, first, random, stream);
        for _ in 0..draw_from(KILLED_STARTS, random, stream) {
            let point = crash_point(random, stream);
            starts.extend(during_start(node, kill(point)));
            starts.extend(crash_after_kill(node, point, random, stream));
        }
        let second_stage = SecondStage { delay: self.election_timeout_min, actions: starts };
        FaultPlan::in_two_stages(kill(first), second_stage, Undo::RestartAfterCrash(node))
    }

    /// Cuts a client off from the leader, from some nodes, or from all.
    fn cut_client(&self, status: &ClusterStatus, random: &mut Randomness, stream: Stream) -> FaultPlan {
        let client = random.between(stream, 1, self.clients.into()) as u32;
        let from = if random.chance(stream, CUT_CLIENT_FROM_ONE_PPM) {
            vec![leader_or_any(status, random, stream)]
        } else {
            let size = random.between(stream, 1, status.nodes.len() as u64) as usize;
            sample(status.all(), size, random, stream)
        };
        cut(Action::CutClient { client, from: targets(&from) })
    }

    fn slow_disk(&self, node: NodeId) -> FaultPlan {
        let [slow, usual] = self.slow_disk_and_usual(node);
        FaultPlan::reversible(slow, usual)
    }
}

/// Splits the cluster in two random groups.
fn partition(status: &ClusterStatus, random: &mut Randomness, stream: Stream) -> FaultPlan {
    let all = status.all();
    let size = random.between(stream, 1, all.len() as u64 - 1) as usize;
    let one = sample(all.clone(), size, random, stream);
    let other = without(&all, &one);
    cut(Action::Partition { groups: vec![targets(&one), targets(&other)] })
}

/// Cuts one direction of links: all links to a node, all links from a node, or random ones. In the first two cases the
/// node is often the leader, because CheckQuorum is there for a leader that can send but not receive (thesis §6.2).
fn one_way(status: &ClusterStatus, random: &mut Randomness, stream: Stream) -> FaultPlan {
    let all = status.all();
    let actions = match pick_weighted(ONE_WAY_CUTS, random, stream) {
        OneWayCut::ToNode => {
            let node = [leader_or_any(status, random, stream)];
            vec![Action::Cut { from: targets(&without(&all, &node)), to: targets(&node) }]
        }
        OneWayCut::FromNode => {
            let node = [leader_or_any(status, random, stream)];
            vec![Action::Cut { from: targets(&node), to: targets(&without(&all, &node)) }]
        }
        OneWayCut::RandomLinks => cut_random_links(&all, random, stream),
    };
    FaultPlan::new(actions, Undo::Act(vec![Action::Heal {}]))
}

/// Cuts each direction of each link by chance. If that cuts none, cuts all links from the first node.
fn cut_random_links(all: &[NodeId], random: &mut Randomness, stream: Stream) -> Vec<Action> {
    let mut actions = Vec::new();
    for from in all {
        let mut to = Vec::new();
        for other in without(all, &[*from]) {
            if random.chance(stream, RANDOM_CUT_PPM) {
                to.push(other);
            }
        }
        if !to.is_empty() {
            actions.push(Action::Cut { from: targets(&[*from]), to: targets(&to) });
        }
    }
    if actions.is_empty() {
        let first = &all[..1];
        actions.push(Action::Cut { from: targets(first), to: targets(&without(all, first)) });
    }
    actions
}

/// Cuts the link between two nodes that all others still reach. In more than half of the cases one of them is the
/// leader.
fn sever(status: &ClusterStatus, random: &mut Randomness, stream: Stream) -> FaultPlan {
    let one = [leader_or_any(status, random, stream)];
    let other = sample(without(&status.all(), &one), 1, random, stream);
    cut(Action::Sever { between: targets(&one), and: targets(&other) })
}

/// Splits the cluster in two halves that are connected by one node only.
fn bridge(status: &ClusterStatus, random: &mut Randomness, stream: Stream) -> FaultPlan {
    let all = status.all();
    let middle = sample(all.clone(), 1, random, stream);
    let rest = without(&all, &middle);
    let one = sample(rest.clone(), rest.len() / 2, random, stream);
    let other = without(&rest, &one);
    cut(Action::Sever { between: targets(&one), and: targets(&other) })
}

/// The leader with a probability of one half, otherwise a random node.
fn leader_or_any(status: &ClusterStatus, random: &mut Randomness, stream: Stream) -> NodeId {
    if let Some(leader) = status.leader()
        && random.chance(stream, AIM_AT_LEADER_PPM)
    {
        return leader;
    }
    sample(status.all(), 1, random, stream)[0]
}

fn crash(nodes: &[NodeId]) -> FaultPlan {
    FaultPlan::reversible(Action::Crash(targets(nodes)), Action::Restart(targets(nodes)))
}

fn kill(nodes: &[NodeId]) -> FaultPlan {
    FaultPlan::reversible(Action::Kill(targets(nodes)), Action::Restart(targets(nodes)))
}

/// Crashes a node at a random point of its disk operations, in one of three cases while it starts.
fn crash_at(node: NodeId, random: &mut Randomness, stream: Stream) -> FaultPlan {
    let mut actions = vec![Action::CrashAt { node: Target::from(node), point: crash_point(random, stream) }];
    if random.chance(stream, CRASH_DURING_START_PPM) {
        actions = during_start(node, actions);
    }
    FaultPlan::new(actions, Undo::RestartAfterCrash(node))
}

/// Usually restarts a node that was killed, and crashes its host during this start. A start repeats the
/// operations that were interrupted, so the crash mostly comes at the same point as the kill.
fn crash_after_kill(
    node: NodeId,
    killed_at: CrashPoint,
    random: &mut Randomness,
    stream: Stream,
) -> Vec<Action> {
    let point = match pick_weighted(AFTER_KILL, random, stream) {
        AfterKill::NoCrash => return Vec::new(),
        AfterKill::CrashAnywhere => crash_point(random, stream),
        AfterKill::CrashAtSamePoint => killed_at,
    };
    vec![Action::CrashAt { node: Target::from(node), point }, Action::Restart(targets(&[node]))]
}

fn draw_from(range: RangeInclusive<u64>, random: &mut Randomness, stream: Stream) -> u64 {
    random.between(stream, *range.start(), *range.end())
}

fn crash_point(random: &mut Randomness, stream: Stream) -> CrashPoint {
    CRASH_POINTS[random.below(stream, CRASH_POINTS.len() as u64) as usize]
}

/// Puts `actions` between a crash of the node and its restart, so that they hit its recovery.
fn during_start(node: NodeId, mut actions: Vec<Action>) -> Vec<Action> {
    actions.insert(0, Action::Crash(targets(&[node])));
    actions.push(Action::Restart(targets(&[node])));
    actions
}

fn fail_sync(node: NodeId) -> FaultPlan {
    FaultPlan::new(vec![Action::FailSync(Target::from(node))], Undo::RestartAfterCrash(node))
}

fn fill_disk(node: NodeId) -> FaultPlan {
    let node = Target::from(node);
    let undo = Undo::Act(vec![Action::FreeDisk(node), Action::Restart(vec![node])]);
    FaultPlan::new(vec![Action::FillDisk(node)], undo)
}

/// A fault that cuts links by `action`, and ends by healing them.
fn cut(action: Action) -> FaultPlan {
    FaultPlan::reversible(action, Action::Heal {})
}

fn non_empty(nodes: &[NodeId]) -> Option<&[NodeId]> {
    (!nodes.is_empty()).then_some(nodes)
}
