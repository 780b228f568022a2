//! Applies the calls of a test to a live run, and writes them down as the timeline of a scenario.

use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::driver::{LiveRun, RunEnded};
use seaworthy_engine::interface::replica::{MessageKind, MessageName};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Action, Messages, TimelineEvent};
use seaworthy_search::scenarios::{MAX_TIMELINE_EVENTS, SystemDescription};
use std::panic::{Location, resume_unwind};

/// The time that an action takes. Within an instant, a timeline's actions come before all other events, so the next
/// action can only see this one's consequences if it happens at a later instant.
const ACTION_TIME: Span = Span::micros(1);

/// The delay before the first action, which gives the nodes time to start.
const STARTUP_TIME: Span = Span::millis(1);

/// The record of a test's calls so far.
#[derive(Default)]
pub(super) struct Calls {
    pub(super) events: Vec<TimelineEvent>,
    /// When each call began, and where it is in the test's source.
    pub(super) places: Vec<(Time, &'static Location<'static>)>,
    /// All events before this time have been handled, and no others.
    pub(super) now: Time,
    /// Whether the run has ended during the last call.
    pub(super) has_run_ended: bool,
}

/// A live run, together with the record of the calls that were applied to it.
pub(super) struct Timeline<'a> {
    pub(super) run: &'a mut dyn LiveRun,
    pub(super) system: &'a SystemDescription,
    calls: &'a mut Calls,
    /// The test's scenario, with only the latest action. Validating the whole timeline at each call would take quadratic time.
    draft: Scenario,
}

impl<'a> Timeline<'a> {
    pub(super) fn start(
        run: &'a mut dyn LiveRun,
        system: &'a SystemDescription,
        calls: &'a mut Calls,
    ) -> Self {
        let draft = run.scenario().clone();
        let mut timeline = Self { run, system, calls, draft };
        timeline.advance_to(Time::ZERO + STARTUP_TIME);
        timeline
    }

    pub(super) fn now(&self) -> Time {
        self.calls.now
    }

    /// Applies an action, and handles the events that it causes immediately.
    #[track_caller]
    pub(super) fn act(&mut self, action: Action) {
        let now = self.now();
        self.draft.timeline = vec![TimelineEvent { at: now.since_start(), action }];
        if let Err(problems) = self.system.validate(&self.draft) {
            panic!("{}; {}", problems[0].message, problems[0].help);
        }
        assert!(
            self.calls.events.len() < MAX_TIMELINE_EVENTS,
            "a test can take at most {MAX_TIMELINE_EVENTS} actions"
        );
        let event = self.draft.timeline.remove(0);
        self.note_call();
        let result = self.run.apply(now, &event.action);
        self.calls.events.push(event);
        // Set the time already, because the next line may unwind, and the recorded scenario must still cover the action.
        self.calls.now = now + ACTION_TIME;
        self.leave_test_if_ended(result);
        self.advance_to(now + ACTION_TIME);
    }

    /// Parses an action by splicing it into the test's scenario as the only event of the timeline.
    #[track_caller]
    pub(super) fn parse_action(&self, json: &str) -> Action {
        let other_fields = serde_json::to_string(&self.draft).expect("a scenario is plain data");
        let other_fields = other_fields.strip_prefix('{').expect("it is an object");
        let text = format!("{{\"timeline\": [{{\"at\": \"0s\", \"do\":\n{json}\n}}],\n{other_fields}");
        let mut events = match self.system.parse("Sim::act", &text) {
            Ok((scenario, _)) => scenario.timeline,
            Err(problems) => panic!("{problems}"),
        };
        assert!(events.len() == 1, "`act` takes one action for one node, or one list of nodes");
        let action = events.remove(0).action;
        assert!(!matches!(action, Action::WaitUntil(_)), "in a test by hand, wait with `run_until`");
        action
    }

    #[track_caller]
    pub(super) fn run_for(&mut self, span: Span) {
        self.note_call();
        self.advance_to(self.now() + span);
    }

    /// Handles the events of the next instant that has any, but stops at `limit`.
    #[track_caller]
    pub(super) fn run_next_instant(&mut self, limit: Time) {
        self.note_call();
        self.advance_to(limit.min(self.run.next_event_at() + Span(1)));
    }

    /// Runs until `is_done`, but for at most `patience`.
    #[track_caller]
    pub(super) fn run_until(&mut self, patience: Span, is_done: impl Fn(&Self) -> bool) {
        let limit = self.now() + patience;
        while !is_done(self) && self.now() < limit {
            self.run_next_instant(limit);
        }
    }

    fn advance_to(&mut self, time: Time) {
        let time = Time(time.0.next_multiple_of(ACTION_TIME.0));
        self.calls.now = time;
        let result = self.run.run_before(time);
        self.leave_test_if_ended(result);
    }

    /// Unwinds without calling the panic hook, because the scenario's own run will report why it has ended.
    fn leave_test_if_ended(&mut self, result: Result<(), RunEnded>) {
        if result.is_err() {
            self.calls.has_run_ended = true;
            resume_unwind(Box::new("the run has ended"));
        }
    }

    #[track_caller]
    fn note_call(&mut self) {
        let place = Location::caller();
        if self.calls.places.last().is_none_or(|(_, last)| *last != place) {
            self.calls.places.push((self.calls.now, place));
        }
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=self.draft.cluster.servers()).map(NodeId::new)
    }

    #[track_caller]
    pub(super) fn node(&self, number: u64) -> NodeId {
        let count = self.draft.cluster.servers();
        assert!((1..=count).contains(&number), "there is no node {number}; the nodes are 1 to {count}");
        NodeId::new(number)
    }

    /// Treats the message kind as one of the system's own if the system exposes no Raft state, even if Raft has a
    /// message of the same name.
    pub(super) fn with_system_kind(&self, mut messages: Messages) -> Box<Messages> {
        if !self.system.shows_raft_state() {
            messages.kind = messages.kind.map(|kind| MessageKind::Other(MessageName::from(kind.to_string())));
        }
        Box::new(messages)
    }

    /// Describes the state of each node, for the panic message of a call that failed.
    pub(super) fn describe_nodes(&self) -> String {
        let state = |node: NodeId| {
            let view = self.run.view(node);
            match self.run.replica(node) {
                Some(_) => format!(
                    "{node} is a {} in term {}, with the last entry {}",
                    view.role.name(),
                    view.term,
                    view.last
                ),
                None => format!("{node} is down"),
            }
        };
        String::from_iter(self.nodes().map(|node| format!("\n  {}", state(node))))
    }
}
