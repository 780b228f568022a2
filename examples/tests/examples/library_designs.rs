//! Libraries that differ from the paper in safe ways pass without a declaration, and the mistake next to each design still fails.

use seaworthy_examples::full_raft::raft::{Body, Message, Output, Raft};
use seaworthy_sim::internal::built_in::parse;
use seaworthy_sim::raft_library::*;
use seaworthy_sim::report::FoundViolation;
use seaworthy_sim::scenario::Scenario;
use std::collections::VecDeque;

/// The example Raft, but it writes a received snapshot first, and installs it once it is durable.
struct InstallsLate {
    raft: Raft,
    bug: Option<&'static str>,
    /// The snapshot that waits for the disk, and the state that the node reports meanwhile.
    received: Option<(Snapshot, State)>,
    /// The events that arrive meanwhile.
    postponed: VecDeque<Event<Message>>,
    /// With `keeps_old_log`, the end of that log.
    kept_end: Option<EntryId>,
}

impl RaftLibrary for InstallsLate {
    const SYSTEM: &'static str = "installs-late";
    const CAPABILITIES: Capabilities = Raft::CAPABILITIES;
    const BUGS: &'static [&'static str] =
        &["keeps_old_log", "damages_received", "damages_and_panics", "damages_own"];

    type Message = Message;

    fn design() -> Design {
        Raft::design()
    }

    fn start(boot: &Boot<'_>, io: &mut Io<'_, Self>) -> Self {
        Self {
            raft: Raft::new(seaworthy_examples::full_raft::config(boot), io.disk().clone(), io.now()),
            bug: Self::BUGS.iter().copied().find(|bug| boot.has_bug(bug)),
            received: None,
            postponed: VecDeque::new(),
            kept_end: None,
        }
    }

    fn handle(&mut self, event: Event<Message>, io: &mut Io<'_, Self>) {
        self.postponed.push_back(event);
        if let Some((snapshot, before)) = self.received.take_if(|_| io.durable() == io.last_write()) {
            io.restore(&snapshot);
            self.kept_end = (self.bug == Some("keeps_old_log")).then_some(before.last);
            assert!(self.bug != Some("damages_and_panics"), "the store lacks the snapshot's state");
        }
        while self.received.is_none()
            && let Some(event) = self.postponed.pop_front()
        {
            self.pass_on(event, io);
        }
    }

    fn state(&self) -> State {
        match &self.received {
            Some((_, before)) => State { deadline: Instant::NEVER, ..before.clone() },
            None => State { last: self.kept_end.unwrap_or(self.raft.disk.last()), ..self.raft.state() },
        }
    }

    fn describe(message: &Message) -> (Term, RaftMessage) {
        Raft::describe(message)
    }
}

impl InstallsLate {
    fn pass_on(&mut self, event: Event<Message>, io: &mut Io<'_, Self>) {
        let before = self.raft.state();
        let raft = &mut self.raft;
        let damaged = Bytes::new(&[255; 3]);
        raft.now = io.now();
        match event {
            Event::Message { message, .. } => {
                if let (Body::Snapshot(snapshot), Some("damages_received")) = (&message.body, self.bug) {
                    // The copy on disk is intact, so only restoring shows the damage.
                    io.restore(&Snapshot { data: damaged, ..snapshot.clone() });
                }
                raft.on_message(message);
            }
            Event::Timeout => raft.on_timeout(),
            Event::Campaign => raft.campaign(),
            Event::Propose { id, data } => raft.append_command(data).map_or_else(|| io.refuse(id), drop),
            Event::Read { id, .. } => raft.begin_read(id),
            Event::Compact { snapshot, .. } => {
                let data = if self.bug == Some("damages_own") { damaged } else { snapshot.data };
                raft.compact(snapshot.last.index, data);
            }
            Event::ChangeMembers { changes, .. } => raft.change_membership(changes[0]),
            Event::Transfer(successor) => raft.transfer_leadership(successor),
            Event::Tick | Event::Synced { .. } | Event::StepDown => {}
        }
        for output in std::mem::take(&mut self.raft.outputs) {
            match output {
                Output::Write(write) => io.write(write),
                Output::Send(to, message) => io.send(to, message),
                Output::ReadConfirmed { id, index } => io.confirm_read(id, index),
                Output::ReadRefused { id } => io.refuse(id),
                Output::Restore(mut snapshot) => {
                    if self.bug == Some("damages_and_panics") {
                        snapshot.data = Bytes::default();
                    }
                    let State { last, commit, membership, .. } = before.clone();
                    self.received = Some((snapshot, State { last, commit, membership, ..self.raft.state() }));
                    io.mark("a snapshot waits for the disk");
                }
            }
        }
        if self.received.is_none() {
            io.apply_through(self.raft.commit);
        }
    }
}

/// A cluster of one node, which leads as soon as it starts, and appends writes while its vote still waits for the disk.
struct SoleVoter {
    state: State,
    commits_at_once: bool,
}

impl RaftLibrary for SoleVoter {
    const SYSTEM: &'static str = "sole-voter";
    const CAPABILITIES: Capabilities = Capabilities::raft(&[]);
    const BUGS: &'static [&'static str] = &["commits_at_once"];

    type Message = ();

    fn start(boot: &Boot<'_>, io: &mut Io<'_, Self>) -> Self {
        let me = Some(boot.config.id);
        let term = io.disk().hard_state().term.next();
        let state = State { role: Role::Leader, term, vote: me, leader: me, ..State::default() };
        let mut node = Self { state, commits_at_once: boot.has_bug("commits_at_once") };
        io.save_vote(term, me);
        node.append(&[], io);
        node
    }

    fn handle(&mut self, event: Event<()>, io: &mut Io<'_, Self>) {
        match event {
            Event::Propose { data, .. } | Event::Read { data, .. } => self.append(&data, io),
            Event::Synced { .. } if io.durable() == io.last_write() => self.commit(io),
            _ => {}
        }
    }

    fn state(&self) -> State {
        self.state.clone()
    }

    fn describe((): &()) -> (Term, RaftMessage) {
        unreachable!("it sends nothing")
    }
}

impl SoleVoter {
    fn append(&mut self, data: &[u8], io: &mut Io<'_, Self>) {
        self.state.last = EntryId { term: self.state.term, index: io.disk().last().index.next() };
        // Like many libraries, it first removes whatever may be in the way, which is nothing here.
        io.write(Write::Truncate { after: self.state.last.index });
        io.write(Write::Append(vec![Entry::new(self.state.last, data)]));
        if self.commits_at_once {
            self.commit(io);
        }
    }

    fn commit(&mut self, io: &mut Io<'_, Self>) {
        self.state.commit = self.state.last.index;
        io.apply_through(self.state.commit);
    }
}

fn scenario(fields: &str) -> Scenario {
    parse("a.json", &format!(r#"{{ "name": "a", "claim": "It holds.", "duration": "3s", {fields} }}"#))
        .unwrap()
}

/// n3 is away for so long that it needs a snapshot.
const LAGGING: &str = r#""workload": { "clients": 2 }, "cluster": { "nodes": 3, "snapshot_interval": 5 },
    "timeline": [{ "at": "1ms", "do": { "crash": 3 } }, { "at": "1500ms", "do": { "restart": 3 } }]"#;

/// Crashes often come before the vote is durable.
const CRASHING: &str = r#""workload": { "clients": 3 }, "cluster": { "nodes": 1 }, "disk": { "sync": "40ms" },
    "nemesis": [{ "fault": "crash_all", "every": { "uniform": { "min": "5ms", "max": "150ms" } }, "for": "1ms" }]"#;

fn violation<L: RaftLibrary>(fields: &str, bug: &str) -> FoundViolation {
    let scenario = Scenario { injected: vec![bug.into()], ..scenario(fields) };
    System::<RaftNode<L>>::new().simulator().run(&scenario, 0).violation.expect("the bug is found")
}

#[test]
fn a_follower_may_install_a_snapshot_once_it_is_durable_but_must_then_drop_its_log() {
    Sweep::<RaftNode<InstallsLate>>::random()
        .seeds(0..3)
        .reaches("a snapshot waits for the disk")
        .assert_holds();
    assert_eq!(violation::<InstallsLate>(LAGGING, "keeps_old_log").rule(), "order.log_written");
}

#[test]
fn a_damaged_snapshot_is_blamed_on_the_node_that_restores_it() {
    let restart = r#""workload": { "clients": 2 }, "cluster": { "nodes": 3, "snapshot_interval": 5 },
        "timeline": [{ "at": "2s", "do": { "crash": "all" } }, { "at": "2100ms", "do": { "restart": 3 } }]"#;
    for (fields, bug) in
        [(LAGGING, "damages_received"), (LAGGING, "damages_and_panics"), (restart, "damages_own")]
    {
        let found = violation::<InstallsLate>(fields, bug);
        assert_eq!(found.rule(), "snapshot_matches_log.intact", "{bug}: {found}");
        assert!(
            found.detail.starts_with("n3 restored a snapshot whose bytes no node took"),
            "{bug}: {found}"
        );
    }
}

#[test]
fn a_sole_voter_may_lead_before_its_vote_is_durable_but_not_commit() {
    Sweep::<RaftNode<SoleVoter>>::scenario(scenario(CRASHING)).seeds(0..30).assert_holds();
    assert_eq!(violation::<SoleVoter>(CRASHING, "commits_at_once").rule(), "leader_quorum.votes");
}
