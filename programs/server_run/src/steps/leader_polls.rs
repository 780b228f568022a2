//! With `host_shortcuts`, nodes run their `leads` command rarely, and once more just before each action that needs the leader.

use crate::ServerRun;
use crate::event::ServerEvent;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::HostEvent;

/// How long before an action the nodes are asked, so that their commands have ended by then.
const LEAD_TIME: Span = Span::millis(100);

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Schedules a poll before each action that needs the leader. This is called when the faults begin, and works only
    /// for a plain timeline, whose faults are known in advance.
    pub(crate) fn poll_leader_on_demand(&mut self) {
        let scenario = &self.world.scenario;
        if !scenario.nemesis.is_empty() || scenario.waits().next().is_some() || !self.may_poll_rarely() {
            return;
        }
        let aimed = scenario.timeline.iter().filter(|event| needs_leader(&event.action));
        let mut times = Vec::from_iter(aimed.map(|event| Time(event.at.0.saturating_sub(LEAD_TIME.0))));
        times.dedup();
        for time in times.into_iter().filter(|time| self.world.now < *time) {
            self.world.queue.schedule_for_nodes(time, ServerEvent::LeaderNeeded);
        }
        self.poll_leader_rarely();
    }

    /// Tells the nodes to poll rarely, because only the timeline will need the leader from now on.
    pub(crate) fn poll_leader_rarely(&mut self) {
        if !self.world.nodes.polls_leader_rarely && self.may_poll_rarely() {
            self.world.nodes.polls_leader_rarely = true;
            self.tell_nodes(&HostEvent::PollLeaderRarely);
        }
    }

    /// Rare polls are ruled out by anything that can ask for the leader at any time: expectations, the excuse for a
    /// damaged leader, and membership changes.
    fn may_poll_rarely(&self) -> bool {
        let scenario = &self.world.scenario;
        let declaration = &self.world.declaration;
        scenario.host_shortcuts
            && declaration.server.as_ref().is_some_and(|server| server.has_leads_command)
            && scenario.expect.iter().all(|expectation| expectation.is_violation())
            && !declaration.detects_damage()
            && !scenario.may_change_members()
    }

    pub(crate) fn tell_nodes(&mut self, event: &HostEvent) {
        for node in Vec::from_iter(self.world.hosts.iter().map(|host| HostId::from(host.id))) {
            self.tell(node, event.clone());
        }
    }
}

fn needs_leader(action: &Action) -> bool {
    let mut is_needed = false;
    action.map_targets(&mut |target| {
        is_needed |= matches!(target, Target::Leader | Target::AFollower | Target::Followers);
        vec![target]
    });
    is_needed
}
