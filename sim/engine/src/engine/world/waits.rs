//! Carries out `wait_until`. While a wait lasts, the scenario's own clock stands still, so its later events happen that much later.

use super::{Nodes, Phase, Stop, World};
use crate::base::text::serialized_name::serialized_name;
use crate::base::time::{Span, Time};
use crate::engine::event::Event;
use crate::engine::host::{Host, Standing, position};
use crate::engine::nemesis::target::ClusterStatus;
use crate::engine::network::Owner;
use crate::engine::network::rule::Roles;
use crate::engine::node_situations::{NodeSituations, NodeState};
use crate::engine::report::WaitCounts;
use crate::engine::trace::TraceEvent;
use crate::interface::replica::Replica;
use crate::scenarios::UnusedPart;
use crate::scenarios::model::{EndedWait, NodeNames, Scenario, Wait};
use crate::scenarios::scalar::Target;
use seaworthy_core::Application;
use seaworthy_core::state_machine::{Operation, Request};
use seaworthy_core::types::NodeId;
use std::rc::Rc;

/// The position of the timeline event that stands for the end of a wait's time.
pub(super) const TIMEOUT: usize = usize::MAX;

/// Something that a scenario schedules for a given time.
#[derive(Clone, Copy)]
pub(super) enum Scheduled {
    Action(usize),
    Expectation(usize),
    EndOfFaults,
}

/// The progress of a timeline's waits.
pub struct Waits {
    pub situations: NodeSituations,
    pub(super) names: NodeNames,
    pub(super) ended: Vec<EndedWait>,
    pub(super) counts: WaitCounts,
    current: Option<CurrentWait>,
    /// The total length of the waits that have ended.
    delay: Span,
    /// The scenario's `duration` as written, without any waits.
    written_duration: Span,
    /// The number of waits in the timeline.
    count: usize,
}

struct CurrentWait {
    wait: Wait,
    /// The wait's position in the timeline.
    place: usize,
    candidates: Vec<NodeId>,
    began: Time,
    /// What came due during the wait.
    held: Vec<Scheduled>,
}

impl Waits {
    /// Returns `None` unless the scenario waits.
    pub(super) fn of(scenario: &Scenario) -> Option<Box<Self>> {
        scenario.waits().next()?;
        Some(Box::new(Self {
            situations: NodeSituations::new(&scenario.cluster),
            names: NodeNames::default(),
            ended: Vec::new(),
            counts: WaitCounts::default(),
            current: None,
            delay: Span::ZERO,
            written_duration: scenario.duration,
            count: scenario.waits().count(),
        }))
    }
}

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    fn waits(&mut self) -> &mut Waits {
        self.waits.as_mut().expect("the scenario waits")
    }

    /// The run's own copy of the scenario, which is made on the first call.
    fn scenario_mut(&mut self) -> &mut Scenario {
        Rc::make_mut(&mut self.scenario).to_mut()
    }

    /// Extends the scenario's `duration` as if every wait will time out, because the checkers take it as the end of the
    /// faults. `end_wait` gives back the unused time.
    pub(super) fn make_room_for_waits(&mut self) {
        if self.waits.is_some() {
            let longest = Span(self.scenario.waits().map(|wait| wait.within.0).sum());
            self.scenario_mut().duration += longest;
        }
    }

    /// Tells the rules who leads, which nodes have names, and how far the timeline's clock is behind.
    #[cold]
    pub(super) fn resolve_roles_of_rules(&mut self) {
        let mut roles = Roles { leader: self.status().leader(), ..Roles::default() };
        if let Some(waits) = &self.waits {
            roles.names.clone_from(&waits.names);
            roles.waited =
                waits.delay + waits.current.as_ref().map_or(Span::ZERO, |wait| self.now - wait.began);
        }
        self.network.rules.roles = Some(roles);
        self.observers.judge.note_change_of_links();
    }

    /// Whether a wait keeps this from happening now. If so, it comes due again later.
    #[inline(always)]
    pub(super) fn postpones(&mut self, scheduled: Scheduled) -> bool {
        self.waits.is_some() && self.postpone_if_early(scheduled)
    }

    #[cold]
    fn postpone_if_early(&mut self, scheduled: Scheduled) -> bool {
        if let Some(current) = &mut self.waits().current {
            current.held.push(scheduled);
            return true;
        }
        let is_early = self.now < self.due_time(scheduled);
        if is_early {
            self.schedule_again(scheduled);
        }
        is_early
    }

    fn due_time(&self, scheduled: Scheduled) -> Time {
        let waits = self.waits.as_ref().expect("the scenario waits");
        let written = match scheduled {
            Scheduled::Action(place) => self.scenario.timeline[place].at,
            Scheduled::Expectation(place) => {
                self.scenario.expect[place].at.expect("it was scheduled for this time")
            }
            Scheduled::EndOfFaults => waits.written_duration,
        };
        Time::ZERO + written + waits.delay
    }

    fn schedule_again(&mut self, scheduled: Scheduled) {
        let due = self.due_time(scheduled);
        match scheduled {
            Scheduled::Action(position) => self.queue.schedule(due, Event::Timeline { position }),
            Scheduled::Expectation(position) => self.queue.schedule_last(due, Event::Expect { position }),
            Scheduled::EndOfFaults => self.queue.schedule_last(due, Event::DurationElapsed),
        }
    }

    pub(super) fn begin_wait(&mut self, place: usize, wait: &Wait) {
        let among = if wait.among.is_empty() { &[Target::All][..] } else { &wait.among };
        let ignored = self.resolve_targets(Owner::Timeline, &wait.except);
        let mut candidates = self.resolve_targets(Owner::Timeline, among);
        candidates.retain(|node| !ignored.contains(node));
        let began = self.now;
        self.waits().situations.begin_wait();
        self.waits().current =
            Some(CurrentWait { wait: wait.clone(), place, candidates, began, held: Vec::new() });
        self.queue.schedule(began + wait.within, Event::Timeline { position: TIMEOUT });
    }

    /// Updates the situations after an event, and ends the current wait if it is over.
    #[cold]
    #[inline(never)]
    pub(super) fn follow_waits(&mut self) -> Result<(), Stop> {
        if self.waits.as_ref().is_some_and(|waits| waits.ended.len() == waits.count) {
            return Ok(());
        }
        let now = self.now;
        let states = self.node_states();
        let guesses_leader = !N::SHOW_TERMS_AND_MEMBERS && self.counts.elections == 0;
        let has_healed = self.phase == Phase::Healed;
        let Waits { situations, current, .. } = self.waits();
        situations.update(now, states, guesses_leader);
        let Some(CurrentWait { wait, candidates, began, .. }) = current else { return Ok(()) };
        let amount = wait.at_least.or(wait.situation.default_amount()).unwrap_or(0);
        let holds = |node: &NodeId| situations.holds(now, position(*node), wait.situation, amount);
        let chosen = candidates.iter().copied().find(holds);
        let is_over = chosen.is_some() || *began + wait.within <= now || has_healed;
        if !is_over {
            return Ok(());
        }
        let ends_faults = wait.or_end_faults && chosen.is_none() && !has_healed;
        self.end_wait(chosen);
        if !ends_faults {
            return Ok(());
        }
        self.scenario_mut().duration = now.since_start();
        self.end_fault_phase()
    }

    /// Ends the current wait. `node` is the one that has reached the situation, if any has.
    fn end_wait(&mut self, node: Option<NodeId>) {
        let CurrentWait { wait, place, candidates, began, held } =
            self.waits().current.take().expect("a wait has begun");
        // Round up to whole microseconds, as scenarios have, so that a shrunk one can give the same times as plain numbers.
        let length = Span((self.now - began).0.next_multiple_of(Span::micros(1).0)).min(wait.within);
        let waits = self.waits();
        waits.delay += length;
        waits.names.note(&wait, node);
        waits.ended.push(EndedWait { length, node });
        waits.counts.count(&wait, node.is_some());
        let unused_time = wait.within.0 - length.0;
        self.scenario_mut().duration.0 -= unused_time;
        for scheduled in held {
            self.schedule_again(scheduled);
        }
        if node.is_none() {
            self.observers.judge.scenario_use.note_unused(UnusedPart::NoChange(place));
        }
        let situation = serialized_name(&wait.situation);
        let line_node = node.or(candidates.first().copied()).unwrap_or(self.hosts[0].id);
        if self.options.record {
            let event = TraceEvent::WaitEnded { situation, is_reached: node.is_some(), name: wait.name };
            self.observers.trace.note_limited(self.now, self.observers.steps, line_node, event);
        }
    }

    fn node_states(&self) -> Vec<NodeState> {
        let status = self.status();
        let leader = status.leader();
        let state = |host: &Host<R>| NodeState {
            runs: runs(&status, host.id),
            is_connected: self.reaches_most_peers(host.id, &status),
            leads: leader == Some(host.id),
            incarnation: if host.replica.is_some() { host.incarnation } else { 0 },
        };
        self.hosts.iter().map(state).collect()
    }

    /// Whether a node runs, and can exchange messages with most of the members that have its role, itself included.
    fn reaches_most_peers(&self, node: NodeId, status: &ClusterStatus) -> bool {
        if !runs(status, node) {
            return false;
        }
        let is_member = |node: NodeId| {
            if N::SHOW_TERMS_AND_MEMBERS {
                status.membership.voters.contains(node)
            } else {
                self.hosts[position(node)].standing != Standing::Outside
            }
        };
        let is_open = |from, to| !self.network.is_cut(from, to) && !self.network.is_clogged(from, to);
        let role = |node| self.declaration.roles.of(node).name;
        // Pointers are compared first, because comparing the names would take most of the time of a run without roles.
        let have_same_role = |one, other| std::ptr::eq(role(one), role(other)) || role(one) == role(other);
        let mut peers = 0;
        let mut reached = 0;
        for peer in self.hosts.iter().map(|host| host.id) {
            if !is_member(peer) || !have_same_role(peer, node) {
                continue;
            }
            peers += 1;
            if peer == node || (runs(status, peer) && is_open(node, peer) && is_open(peer, node)) {
                reached += 1;
            }
        }
        peers < 2 * reached
    }

    /// Counts a write request that reaches a node through the world's own network.
    #[inline(always)]
    pub(super) fn show_request_to_waits(
        &mut self,
        node: NodeId,
        request: &Request<<R::Application as Application>::Command>,
    ) {
        if let Some(waits) = &mut self.waits
            && matches!(&request.operation, Operation::Command(command) if !R::Application::is_read(command))
        {
            waits.situations.on_update(position(node));
        }
    }
}

/// Whether a node is up and not paused.
fn runs(status: &ClusterStatus, node: NodeId) -> bool {
    let node = &status.nodes[position(node)];
    node.up && !node.paused
}
