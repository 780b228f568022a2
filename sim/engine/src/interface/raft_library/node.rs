//! Turns each input of a replica into the library's events.

use super::clients::{Clients, LibraryRequest, StandIn};
use super::event::Event;
use super::io::{Io, Surroundings};
use super::storage::{Record, Storage};
use super::ticks::Ticks;
use super::{Envelope, RaftLibrary, RaftNode};
use crate::base::declarations::capabilities::{Capabilities, Feature, Shows};
use crate::base::declarations::design::Design;
use crate::base::observation::{HardStateFact, LogFacts, SnapshotFact, View};
use crate::interface::replica::disk_content::Disk;
use crate::interface::replica::{
    Boot, Effects, InitialState, Input, InputOf, Instruction, MessageFacts, Replica, WriteFacts,
};
use seaworthy_core::kv::Store;
use seaworthy_core::kv::state_machine::{Outcome, Request};
use seaworthy_core::membership::{Change, ChangeError, Membership};
use seaworthy_core::raft::{ReadMode, Refusal};
use seaworthy_core::role::Role;
use seaworthy_core::types::{Instant, NodeId, Token, WriteSeq};

impl<L: RaftLibrary> Replica for RaftNode<L> {
    const SYSTEM: &'static str = L::SYSTEM;
    const CAPABILITIES: Capabilities = Capabilities { shows: Shows::RaftState, ..L::CAPABILITIES };
    const BUGS: &'static [&'static str] = L::BUGS;
    const MARKS: &'static [&'static str] = L::MARKS;
    const FAULT_POINTS: &'static [&'static str] = L::FAULT_POINTS;

    type Application = Store;
    type Message = Envelope<L::Message>;
    type Write = Record;
    type DurableState = Storage;

    fn design() -> Design {
        L::design()
    }

    fn founding_disk(initial: &InitialState) -> Storage {
        Disk::founding(initial).into()
    }

    fn boot(boot: &Boot<'_>, now: Instant, durable: &Storage, effects: &mut Effects<Self>) -> Self {
        let mut written = durable.clone();
        let founders_write =
            effects.write_atomically(written.disk.name_founders_if_blank(boot).map(Record::from));
        let mut surroundings = Surroundings {
            config: boot.config.clone(),
            now,
            ticks: (0 < L::TICKS_PER_HEARTBEAT).then(|| Ticks::new(boot.config, L::TICKS_PER_HEARTBEAT, now)),
            due_ticks: 0,
            randomness: boot.config.seed,
            clients: Clients::new(boot, L::design()),
            written,
            // The library didn't ask for this write, and a restart would repeat it, so the library need not wait for it.
            durable: founders_write,
            leader: None,
            wants_snapshot: false,
        };
        let snapshot = surroundings.snapshot().clone();
        let mut io = Io { surroundings: &mut surroundings, effects };
        io.restore(&snapshot);
        let mut library = L::start(boot, &mut io);
        // A snapshot may be due already, because the library may have applied its log again.
        io.compact_if_due(&mut library);
        let state = library.state();
        assert!(
            state.membership.is_some() || !L::CAPABILITIES.has(Feature::MembershipChanges),
            "a library with `Feature::MembershipChanges` must report `State::membership`"
        );
        Self { library, surroundings, state }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        self.surroundings.now = now;
        let due_ticks = self.surroundings.ticks.as_mut().map_or(0, |ticks| ticks.take_due(now));
        let has_changed_role = self.tick(due_ticks, effects);
        if has_changed_role && !matches!(input, Input::Timeout) {
            Io { surroundings: &mut self.surroundings, effects }.show(&self.state);
        }
        match input {
            Input::Timeout if self.state.deadline <= now => self.handle(Event::Timeout, effects),
            Input::Timeout | Input::WorkFinished(_) => {}
            Input::Message(Envelope { from, message }) => {
                self.handle(Event::Message { from, message }, effects)
            }
            Input::Persisted { seq } => self.on_persisted(seq, effects),
            Input::Request { token, request, mode } => self.on_request(token, &request, mode, effects),
            Input::Instruct { token, instruction } => {
                let result = self.on_instruction(instruction, effects);
                effects.reply(token, result.map(|()| Outcome::Done));
            }
            Input::Campaign => self.campaign(effects),
        }
        let mut io = Io { surroundings: &mut self.surroundings, effects };
        if io.compact_if_due(&mut self.library) {
            self.read_state(effects);
        }
        self.surroundings.clients.service.answer_reads(now, &mut effects.replies);
    }

    fn deadline(&self) -> Instant {
        let tick =
            self.surroundings.ticks.map_or(Instant::NEVER, |ticks| ticks.deadline(self.state.idle_ticks));
        tick.min(self.state.deadline)
    }

    fn lease_until(&self) -> Instant {
        match self.state.lease_ticks {
            0 => self.state.lease_until,
            count => {
                self.surroundings.ticks.expect("a lease in ticks needs `TICKS_PER_HEARTBEAT`").after(count)
            }
        }
    }

    fn persist(durable: &mut Storage, record: Record) {
        durable.write(record);
    }

    fn application(&self) -> Option<&Store> {
        Some(self.surroundings.clients.service.store())
    }

    fn view(&self, view: &mut View) {
        self.surroundings.view(&self.state, L::CAPABILITIES.activation, view);
    }

    fn describe_message(from: NodeId, to: NodeId, envelope: &Self::Message) -> MessageFacts {
        let (term, message) = L::describe(&envelope.message);
        message.facts(from, to, term)
    }

    fn describe_write<'a>(record: &'a Record, log: &mut LogFacts) -> WriteFacts<'a> {
        record.write.describe(log)
    }

    fn describe_durable<'a>(
        durable: &'a Storage,
        log: &mut LogFacts,
    ) -> (HardStateFact, Option<SnapshotFact<'a>>) {
        durable.disk.describe(log)
    }
}

impl<L: RaftLibrary> RaftNode<L> {
    fn handle(&mut self, event: Event<L::Message>, effects: &mut Effects<Self>) {
        self.library.handle(event, &mut Io { surroundings: &mut self.surroundings, effects });
        self.read_state(effects);
    }

    /// Fetches the library's state, and tells the waiting clients if the leader has changed.
    fn read_state(&mut self, effects: &mut Effects<Self>) {
        let before = std::mem::replace(&mut self.state, self.library.state());
        let Self { state, surroundings, .. } = self;
        let has_stepped_down = before.role == Role::Leader && state.role != Role::Leader;
        if has_stepped_down || (before.term, before.leader) != (state.term, state.leader) {
            surroundings.clients.on_leader_change(state.leader, &mut effects.replies);
        }
        surroundings.leader = state.leader;
    }

    /// Delivers ticks until the role or the term changes, and returns whether that happened. Any further ticks would
    /// start one election after another, without time for a reply.
    fn tick(&mut self, count: u64, effects: &mut Effects<Self>) -> bool {
        let before = (self.state.role, self.state.term);
        let mut idle_ticks = self.state.idle_ticks;
        self.surroundings.due_ticks = count;
        while 0 < self.surroundings.due_ticks {
            self.surroundings.due_ticks -= 1;
            self.library.handle(Event::Tick, &mut Io { surroundings: &mut self.surroundings, effects });
            idle_ticks = idle_ticks.saturating_sub(1);
            // The state can't change during idle ticks, so read it only after them, and after the last tick.
            if idle_ticks == 0 || self.surroundings.due_ticks == 0 {
                self.read_state(effects);
                if before != (self.state.role, self.state.term) {
                    return true;
                }
                idle_ticks = self.state.idle_ticks;
            }
        }
        false
    }

    /// Asks the library to campaign. If it neither writes nor sends anything, extra ticks make its election timeout pass.
    fn campaign(&mut self, effects: &mut Effects<Self>) {
        let outputs = |effects: &Effects<Self>| (effects.writes.len(), effects.sends.len());
        let before = outputs(effects);
        self.handle(Event::Campaign, effects);
        // Add no ticks if there are leases: extra ticks are like a jump of the clock, which would break the promises that a lease relies on.
        let has_leases = self.surroundings.config.lease_drift_ppm.is_some();
        if self.state.role == Role::Leader || has_leases {
            return;
        }
        let Some(ticks) = self.surroundings.ticks else { return };
        for _ in 0..ticks.election_max {
            if outputs(effects) != before {
                break;
            }
            self.handle(Event::Tick, effects);
        }
    }

    fn on_persisted(&mut self, seq: WriteSeq, effects: &mut Effects<Self>) {
        if self.surroundings.durable < seq {
            let writes = (seq.0 - self.surroundings.durable.0) as usize;
            self.surroundings.durable = seq;
            self.handle(Event::Synced { writes }, effects);
        }
    }

    fn on_request(
        &mut self,
        token: Token,
        request: &Request,
        mut mode: ReadMode,
        effects: &mut Effects<Self>,
    ) {
        if mode == ReadMode::Follower && !L::CAPABILITIES.has(Feature::FollowerReads) {
            mode = ReadMode::Leader;
        }
        let Surroundings { clients, written, now, .. } = &mut self.surroundings;
        let library = StandIn::new(&self.state, &written.disk);
        let event = match clients.on_request(library, *now, token, request, mode, &mut effects.replies) {
            Some(LibraryRequest { id, data, is_read: true }) => {
                Event::Read { id, on_lease: mode == ReadMode::Lease, data }
            }
            Some(LibraryRequest { id, data, is_read: false }) => Event::Propose { id, data },
            None => return,
        };
        self.handle(event, effects);
    }

    /// Begins to carry out an instruction. The operator watches the cluster for the result.
    fn on_instruction(
        &mut self,
        instruction: Instruction,
        effects: &mut Effects<Self>,
    ) -> Result<(), Refusal> {
        match instruction {
            Instruction::TakeSnapshot => self.surroundings.wants_snapshot = true,
            _ if self.state.role != Role::Leader => {
                return Err(Refusal::NotLeader { leader: self.state.leader });
            }
            // Ignore a transfer that the library can't do: the fault `rival_campaign` asks every system for one.
            Instruction::TransferLeadership(_) if !L::CAPABILITIES.has(Feature::LeadershipTransfer) => {}
            Instruction::TransferLeadership(to) => self.handle(Event::Transfer(to), effects),
            Instruction::StepDown => self.handle(Event::StepDown, effects),
            Instruction::ChangeMembership(changes) => {
                let current = self.state.membership.as_ref().ok_or(Refusal::Busy)?;
                let target = final_configuration(current, &changes).map_err(Refusal::Change)?;
                self.handle(Event::ChangeMembers { target, changes }, effects);
            }
        }
        Ok(())
    }
}

/// The configuration in which `changes` end. A joint configuration is no obstacle here, because refusing a second change
/// is the library's job.
fn final_configuration(current: &Membership, changes: &[Change]) -> Result<Membership, ChangeError> {
    let settled = if current.is_joint() { current.leave_joint()? } else { current.clone() };
    settled.enter_joint(changes, true)?.leave_joint()
}
