//! Turns clients' requests into proposals and reads with numeric ids, and the library's decisions into replies.

use super::event::State;
use crate::base::declarations::design::{DeclaredDesign, Design};
use crate::interface::replica::Boot;
use crate::interface::replica::disk_content::{Disk, Entry};
use crate::interface::replica::kv_service::{Consensus, KvService, Reply};
use seaworthy_core::kv::state_machine::Request;
use seaworthy_core::raft::{AppliedEntry, ReadMode, Refusal};
use seaworthy_core::role::Role;
use seaworthy_core::types::{Bytes, EntryId, Instant, LogIndex, NodeId, Token};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The log entry for a read consists of this prefix and the read's id. No encoded request begins with it.
const READ_ENTRY: &[u8] = b"read";

/// The client side of one node: the key-value service, and the requests that it has passed on to the library.
pub(super) struct Clients {
    pub(super) service: KvService,
    /// The id of the first request since the node started.
    first_id: u64,
    /// The requests that were passed to the library, in order of id.
    passed: Vec<Passed>,
}

enum Passed {
    Write(Token),
    /// The service's context of a read.
    Read(Vec<u8>),
}

/// A request that the library must decide on.
pub(super) struct LibraryRequest {
    pub(super) id: u64,
    pub(super) data: Bytes,
    pub(super) is_read: bool,
}

/// Stands in for the library while the service handles a request, because the library's outputs need the service too.
pub(super) struct StandIn<'a> {
    state: &'a State,
    disk: &'a Disk,
    proposal: Option<Bytes>,
    read: Option<Vec<u8>>,
}

impl Clients {
    /// Starts the service. Its store is empty until the node restores its snapshot.
    pub(super) fn new(boot: &Boot<'_>, design: Design) -> Self {
        let mut service = KvService::start(boot, None).finding_writes_by_data();
        let design = DeclaredDesign::from(design);
        if design.answers_every_request && !design.no_early_reads {
            service = service.passing_all_reads();
        }
        // The seed differs for each start, so a late reply to an earlier incarnation cannot confirm a read.
        let first_id = xxh3_64_with_seed(&boot.config.id.get().to_le_bytes(), boot.config.seed) >> 16;
        Self { service, first_id, passed: Vec::new() }
    }

    /// Either replies at once, or returns what to ask the library.
    pub(super) fn on_request(
        &mut self,
        mut library: StandIn<'_>,
        now: Instant,
        token: Token,
        request: &Request,
        mode: ReadMode,
        replies: &mut Vec<Reply>,
    ) -> Option<LibraryRequest> {
        if let Some(answer) = self.service.on_request(&mut library, now, token, request, mode) {
            replies.push((token, answer));
        }
        let id = self.first_id + self.passed.len() as u64;
        if let Some(data) = library.proposal {
            self.passed.push(Passed::Write(token));
            return Some(LibraryRequest { id, data, is_read: false });
        }
        let context = library.read?;
        self.passed.push(Passed::Read(context));
        Some(LibraryRequest { id, data: [READ_ENTRY, &id.to_le_bytes()].concat().into(), is_read: true })
    }

    pub(super) fn apply(&mut self, entry: &Entry, replies: &mut Vec<Reply>) -> AppliedEntry {
        let Some(id) = read_id(entry) else { return self.service.apply(entry, replies) };
        self.confirm_read(id, entry.id.index);
        // For the store, the entry of a read is a no-op.
        self.service.apply(&Entry::new(entry.id, &[]), replies)
    }

    pub(super) fn confirm_read(&mut self, id: u64, index: LogIndex) {
        if let Some(Passed::Read(context)) = self.passed.get(self.position(id)) {
            self.service.confirm(context, index);
        }
    }

    pub(super) fn refuse(&mut self, id: u64, leader: Option<NodeId>, replies: &mut Vec<Reply>) {
        match self.passed.get(self.position(id)) {
            Some(Passed::Write(token)) => replies.push((*token, Err(Refusal::Overloaded))),
            Some(Passed::Read(context)) => {
                self.service.refuse_read(context, Refusal::NotLeader { leader }, replies);
            }
            None => {}
        }
    }

    /// Unconfirmed reads keep waiting, so that a library which wrongly confirms one later is found out.
    pub(super) fn on_leader_change(&mut self, leader: Option<NodeId>, replies: &mut Vec<Reply>) {
        self.service.fail_waiting_writes(leader, replies);
        self.service.fail_reads_of_unapplied_entries(leader, replies);
    }

    /// The position of a request in `passed`. An id from another node or incarnation lands beyond the end.
    fn position(&self, id: u64) -> usize {
        usize::try_from(id.wrapping_sub(self.first_id)).unwrap_or(usize::MAX)
    }
}

/// The id of the read that an entry stands for; `None` for any other entry.
fn read_id(entry: &Entry) -> Option<u64> {
    if entry.membership.is_some() {
        return None;
    }
    let id = entry.data.strip_prefix(READ_ENTRY)?;
    Some(u64::from_le_bytes(id.try_into().ok()?))
}

impl<'a> StandIn<'a> {
    pub(super) fn new(state: &'a State, disk: &'a Disk) -> Self {
        Self { state, disk, proposal: None, read: None }
    }
}

impl Consensus for StandIn<'_> {
    fn leads(&self) -> bool {
        self.state.role == Role::Leader
    }

    fn leader(&self) -> Option<NodeId> {
        self.state.leader
    }

    fn has_committed_in_own_term(&self) -> bool {
        self.disk.term(self.state.commit) == Some(self.state.term)
    }

    fn propose(&mut self, data: Bytes) -> Option<EntryId> {
        self.proposal = Some(data);
        Some(EntryId { term: self.state.term, index: self.state.last.index.next() })
    }

    fn read_index(&mut self, context: Vec<u8>) {
        self.read = Some(context);
    }
}
