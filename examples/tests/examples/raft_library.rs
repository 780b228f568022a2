//! What `RaftLibrary` does for a library that counts ticks, doesn't say what to write, and cannot be told to campaign.

use seaworthy_examples::full_raft::config;
use seaworthy_examples::full_raft::raft::{Message, Output, Raft};
use seaworthy_sim::internal::built_in::parse;
use seaworthy_sim::internal::sweep::not_tested_by_run;
use seaworthy_sim::raft_library::*;
use seaworthy_sim::report::RunReport;
use seaworthy_sim::scenario::Scenario;
use std::time::Duration;

struct Ticking<const ANSWERS_EVERY_READ: bool = false> {
    raft: Raft,
    tick: Duration,
    has_endless_lease: bool,
}

impl<const ANSWERS_EVERY_READ: bool> RaftLibrary for Ticking<ANSWERS_EVERY_READ> {
    const SYSTEM: &'static str = "ticking";
    const CAPABILITIES: Capabilities =
        Capabilities::raft(&[Feature::MinorityDown, Feature::Snapshots, Feature::Leases]);
    const TICKS_PER_HEARTBEAT: u32 = 5;
    const BUGS: &'static [&'static str] = &["endless_lease"];

    type Message = Message;

    fn design() -> Design {
        let design = Design::new().blocking_sync().leases_need_pre_vote();
        if ANSWERS_EVERY_READ { design.answers_every_request() } else { design }
    }

    fn start(boot: &Boot<'_>, io: &mut Io<'_, Self>) -> Self {
        assert!(boot.config.pre_vote || boot.config.lease_drift_ppm.is_none());
        let snapshot: Snapshot = io.own_snapshot().or(io.disk().snapshot().cloned()).unwrap();
        let mut disk = Disk::default();
        disk.write(Write::HardState(io.disk().hard_state()));
        disk.write(Write::Snapshot { compacted: snapshot.last.index, snapshot });
        io.own_log().into_iter().for_each(|entry| disk.write(Write::Append(vec![entry])));
        Self {
            raft: Raft::new(config(boot), disk, Instant(0)),
            tick: boot.config.heartbeat_interval / Self::TICKS_PER_HEARTBEAT,
            has_endless_lease: boot.has_bug("endless_lease"),
        }
    }

    fn handle(&mut self, event: Event<Message>, io: &mut Io<'_, Self>) {
        let raft = &mut self.raft;
        match event {
            Event::Tick => raft.now = raft.now + self.tick,
            Event::Message { message, .. } => raft.on_message(message),
            Event::Propose { id, data } => raft.append_command(data).map_or_else(|| io.refuse(id), drop),
            Event::Read { id, .. } => {
                if raft.role != Role::Leader {
                    io.mark("read at a follower");
                }
                raft.begin_read(id);
            }
            Event::Compact { snapshot, .. } => raft.compact(snapshot.last.index, snapshot.data),
            _ => {}
        }
        if raft.deadline <= raft.now {
            raft.on_timeout();
        }
        io.save_vote(raft.term(), raft.disk.hard_state().vote);
        if let Some(snapshot) = raft.disk.snapshot().filter(|it| Some(*it) != io.disk().snapshot()) {
            io.save_snapshot(snapshot.clone(), snapshot.last.index, snapshot.clone());
        }
        io.save_log(raft.disk.log(), Entry::clone);
        for output in raft.outputs.drain(..) {
            match output {
                Output::Write(_) => {}
                Output::Send(to, message) => io.send(to, message),
                Output::ReadConfirmed { id, index } => io.confirm_read(id, index),
                Output::ReadRefused { id } => io.refuse(id),
                Output::Restore(snapshot) => io.restore(&snapshot),
            }
        }
        io.apply_through(raft.commit);
    }

    fn state(&self) -> State {
        let lease_ticks = if self.has_endless_lease && self.raft.role == Role::Leader { 1_000 } else { 0 };
        State { deadline: Instant::NEVER, lease_ticks, ..self.raft.state() }
    }

    fn describe(message: &Message) -> (Term, RaftMessage) {
        Raft::describe(message)
    }
}

fn scenario(fields: &str) -> Scenario {
    parse("a.json", &format!(r#"{{ "name": "a", "claim": "It holds.", "duration": "2s", {fields} }}"#))
        .unwrap()
}

fn run<L: RaftLibrary>(fields: &str) -> RunReport {
    let report = System::<RaftNode<L>>::new().simulator().run(&scenario(fields), 0);
    assert!(!report.fails(), "{report:?}");
    report
}

#[test]
fn a_library_with_ticks_restarts_from_its_own_entries_and_snapshot() {
    Sweep::<RaftNode<Ticking>>::random().seeds(0..2).assert_holds();
}

#[test]
fn ticks_replace_a_campaign_unless_there_are_leases_and_then_the_report_says_so() {
    let campaign = r#""timeline": [{ "at": "1ms", "do": { "campaign": 2 } }]"#;
    let warns =
        |report: RunReport| format!("{:?}", not_tested_by_run(&report)).contains("ignored every `campaign`");
    assert!(!warns(run::<Ticking>(&format!(
        r#"{campaign}, "expect": [{{ "at": "60ms", "that": {{ "leads": 2 }} }}]"#
    ))));
    assert!(warns(run::<Ticking>(&format!(
        r#"{campaign}, "cluster": {{ "lease_drift": 0.01, "pre_vote": false }},
        "expect": [{{ "at": "60ms", "that": {{ "term_at_most": 0 }} }}]"#
    ))));
}

#[test]
fn a_lease_in_ticks_reaches_the_checkers() {
    let isolation =
        r#""cluster": { "lease_drift": 0.01 }, "timeline": [{ "at": "1s", "do": { "isolate": "leader" } }]"#;
    let scenario = Scenario { injected: vec!["endless_lease".into()], ..scenario(isolation) };
    Sweep::<RaftNode<Ticking>>::scenario(scenario).seeds(0..1).assert_violates(Property::LeaseExclusivity);
}

#[test]
fn a_read_reaches_a_follower_only_if_the_library_answers_every_request() {
    let read = r#""timeline": [
        { "at": "1ms", "do": { "campaign": 2 } },
        { "at": "500ms", "do": { "invoke": { "client": 1, "command": "GET a", "node": 1 } } }]"#;
    let reaches = |report: RunReport| report.reached.marks.contains_key("read at a follower");
    assert!(!reaches(run::<Ticking>(read)));
    assert!(reaches(run::<Ticking<true>>(read)));
}
