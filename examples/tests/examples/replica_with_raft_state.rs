//! A Raft that does much within one step: it writes at its start, leads, steps down, and cuts its log.

use seaworthy_core::membership::Membership;
use seaworthy_core::types::{EntryId, LogIndex};
use seaworthy_sim::internal::built_in::parse;
use seaworthy_sim::observation::{EntryFact, HardStateFact, LogFacts, SnapshotFact};
use seaworthy_sim::prelude::*;
use seaworthy_sim::replica::{InitialState, WriteFacts};
use seaworthy_sim::scenario::Scenario;

/// The only voter of its cluster. It reports no usage.
struct ShortLeadership {
    view: View,
    bug: String,
}

impl Replica for ShortLeadership {
    const SYSTEM: &'static str = "short leadership";
    const CAPABILITIES: Capabilities = Capabilities { shows: Shows::RaftState, ..Capabilities::BASIC };
    const BUGS: &'static [&'static str] = &["hides_leadership", "truncates_as_leader", "hides_truncation"];

    type Application = Store;
    type Message = ();
    type Write = WriteFacts<'static>;
    type DurableState = Membership;

    fn boot(boot: &Boot<'_>, _: Instant, members: &Membership, effects: &mut Effects<Self>) -> Self {
        let term = Term(1);
        let vote = Some(boot.config.id);
        effects.write(WriteFacts::HardState(HardStateFact { term, vote }));
        let blank = View::new(boot.config.id, members.clone().into());
        let view = View { role: Role::Candidate, term, vote, snapshot: Some(EntryId::ZERO), ..blank };
        Self { view, bug: boot.injected.concat() }
    }

    fn step(&mut self, _: Instant, _: InputOf<Self>, effects: &mut Effects<Self>) {
        if self.view.role != Role::Candidate {
            return;
        }
        effects.write_atomically([WriteFacts::Append, WriteFacts::Other]);
        self.view = View {
            role: Role::Leader,
            leader: self.view.vote,
            last: EntryId::new(1, 2),
            ..self.view.clone()
        };
        if self.bug != "hides_leadership" {
            effects.show(self.view.clone());
        }
        if self.bug != "truncates_as_leader" {
            self.view.role = Role::Follower;
            self.view.leader = None;
        }
        if self.bug != "hides_truncation" {
            effects.write(WriteFacts::Truncate { after: LogIndex(1) });
        }
        self.view.last = EntryId::new(1, 1);
    }

    fn deadline(&self) -> Instant {
        Instant::NEVER
    }

    fn persist(_: &mut Membership, _: Self::Write) {}

    fn founding_disk(initial: &InitialState) -> Membership {
        initial.membership.clone()
    }

    fn view(&self, view: &mut View) {
        view.clone_from(&self.view);
    }

    fn describe_write<'a>(write: &'a Self::Write, log: &mut LogFacts) -> WriteFacts<'a> {
        if *write == WriteFacts::Append {
            log.entries.extend([1, 2].map(|index| EntryFact {
                id: EntryId::new(1, index),
                payload: 0,
                bytes: 9,
            }));
        }
        *write
    }

    fn describe_durable<'a>(
        membership: &'a Membership,
        _: &mut LogFacts,
    ) -> (HardStateFact, Option<SnapshotFact<'a>>) {
        (HardStateFact::default(), Some(SnapshotFact { last: EntryId::ZERO, membership, data: 0 }))
    }
}

fn sweep(bug: Option<&str>) -> Sweep<ShortLeadership> {
    let text = r#"{
        "name": "alone", "claim": "The node leads once.", "cluster": { "nodes": 1 }, "liveness": { "check": false },
        "expect": [{ "that": { "elections_at_least": 1 } }]
    }"#;
    let injected = bug.into_iter().map(Into::into).collect();
    Sweep::scenario(Scenario { injected, ..parse("alone.json", text).unwrap() })
}

#[test]
fn states_within_a_step_and_a_cut_of_the_log_are_judged() {
    sweep(None).assert_holds();
    sweep(Some("hides_leadership")).assert_violates(Property::LogMatching);
    sweep(Some("truncates_as_leader")).assert_violates(Property::LeaderAppendOnly);
    sweep(Some("hides_truncation")).assert_violates(Property::Order);
}

#[test]
fn a_property_of_raft_can_be_switched_off() {
    sweep(Some("truncates_as_leader")).without(Property::LeaderAppendOnly).assert_holds();
}

/// Consequences of the bug may still be found, and the core may panic on them, but the checkers must not.
#[test]
fn the_checkers_go_on_after_a_violation_that_is_switched_off() {
    for bundled in
        seaworthy_sim::internal::scenarios::bundled().iter().filter(|bundled| bundled.topic() == "injected")
    {
        let scenario = parse(bundled.path, bundled.text).unwrap();
        let Some(first) = seaworthy_sim::internal::built_in::run(&scenario, 0).violated() else { continue };
        if let Some(next) = System::<Raft>::new().without(first).simulator().run(&scenario, 0).violation {
            assert!(next.property != first && !next.detail.contains("sim/src"), "{}: {next}", bundled.path);
        }
    }
}
