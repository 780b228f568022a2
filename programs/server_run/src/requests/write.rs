//! The writes of a run, and what has become of each.

use super::link::{Link, Party};
use super::protocols::{Change, Decoded, Nature, Outcome};
use super::{Owner, Requests};
use crate::machine::files::FileChange;
use seaworthy_engine::base::time::Time;
use seaworthy_shared_types::HostId;
use std::rc::Rc;

/// How much of a write is kept, to find the values of a request in it.
pub(super) const DATA_BYTES: usize = 512;

#[derive(Debug)]
pub(super) struct Write {
    /// Its position among the writes, which are in the order in which they were sent.
    pub(super) number: usize,
    /// How many writes had been sent when its store answered. A poll may be answered long after it was sent.
    pub(super) answered_after: Option<usize>,
    pub(super) change: Change,
    pub(super) at: Time,
    /// The service that makes it, which is empty for a test, and its host.
    pub(super) caller: Rc<str>,
    pub(super) host: HostId,
    /// The service, the disk or the database file that receives it, and its host.
    pub(super) callee: Rc<str>,
    pub(super) store: HostId,
    /// `None` for background work.
    pub(super) owner: Option<Owner>,
    pub(super) outcome: Outcome,
    /// Whether its reply has reached the caller.
    pub(super) is_confirmed: bool,
    /// Its first bytes.
    pub(super) data: String,
    /// For a counter, the value that the store has returned.
    pub(super) count: Option<String>,
    /// For a call to a service, the position of the request that it is for the callee.
    pub(super) handled_by: Option<usize>,
    /// Whether it adds to the end of a file that earlier work has begun.
    pub(super) is_append: bool,
    /// For a file, whether a program has read it after its request had ended.
    pub(super) is_read_later: bool,
    /// The changes of files that store it, as long as a power loss may undo them.
    pub(super) stored_by: Vec<FileChange>,
    /// The changes of files since its reply, if PostgreSQL had made none by then.
    pub(super) stored_later_by: Option<Vec<FileChange>>,
    /// For a write to SQLite, the removal of the journal that commits it.
    pub(super) committed_by: Option<FileChange>,
    /// When a power loss has destroyed it.
    pub(super) destroyed_at: Option<Time>,
}

impl Write {
    /// A write that has not reached its store yet.
    pub(super) fn new(
        number: usize,
        at: Time,
        change: Change,
        ends: [&Party; 2],
        owner: Option<Owner>,
    ) -> Self {
        let [caller, callee] = ends;
        Self {
            number,
            answered_after: None,
            change,
            at,
            caller: caller.service.clone().unwrap_or_default(),
            host: caller.host,
            callee: callee.service.clone().unwrap_or_default(),
            store: callee.host,
            owner,
            outcome: Outcome::Sent,
            is_confirmed: false,
            data: String::new(),
            count: None,
            handled_by: None,
            is_append: false,
            is_read_later: false,
            stored_by: Vec::new(),
            stored_later_by: None,
            committed_by: None,
            destroyed_at: None,
        }
    }

    pub(super) fn add_data(&mut self, data: &[u8]) {
        let room = DATA_BYTES.saturating_sub(self.data.len());
        self.data += &String::from_utf8_lossy(&data[..data.len().min(room)]);
    }

    /// Whether it has taken effect, and no power loss has destroyed it.
    pub(super) fn is_kept(&self) -> bool {
        self.outcome == Outcome::Done && self.destroyed_at.is_none()
    }

    /// Whether it has taken effect, or may have.
    pub(super) fn may_be_done(&self) -> bool {
        matches!(self.outcome, Outcome::Done | Outcome::Possible)
    }

    pub(super) fn request(&self) -> Option<usize> {
        self.owner.map(|owner| owner.request)
    }

    pub(super) fn is_to_own_disk(&self) -> bool {
        self.host == self.store
    }
}

impl Requests {
    /// Notes what the decoder of a connection has found in `data`. The writes of tests belong to no service.
    pub(super) fn note_writes(&mut self, now: Time, link: usize, decoded: Decoded, data: &[u8]) {
        let link = &self.links[&link];
        let data = link.turn.request_text.as_ref().map_or(data, |text| text.content.as_bytes());
        for change in decoded.changes {
            let write = Write::new(self.writes.len(), now, change, [&link.caller, &link.callee], link.owner);
            self.writes.push_mut(write).add_data(data);
        }
        let is_plain_write = |(number, outcome): &(usize, Outcome)| {
            *outcome == Outcome::Done && !self.writes[*number].change.needs_proof
        };
        let has_plain_write = decoded.outcomes.iter().any(is_plain_write);
        for (number, mut outcome) in decoded.outcomes {
            if self.writes[number].change.needs_proof && outcome == Outcome::Done {
                // Another write in the same commit already explains its sync.
                outcome = if has_plain_write { Outcome::Superseded } else { self.proven_outcome(link) };
            }
            let answered_after = self.writes.len();
            let write = &mut self.writes[number];
            write.outcome = outcome;
            write.answered_after.get_or_insert(answered_after);
            let needs_disk = link.is_to_postgres() && write.change.nature != Nature::Unknown;
            if needs_disk && write.stored_by.is_empty() && self.stores.relies_on_own_disk(write.store) {
                write.stored_later_by = Some(Vec::new());
            }
        }
        for (number, size) in decoded.sizes {
            self.writes[number].change.size = Some(size);
        }
        for (number, count) in decoded.counts {
            self.writes[number].count = Some(count);
        }
        for (key, lifetime) in decoded.expiries {
            self.lifetimes.insert((link.callee.service.clone().unwrap_or_default(), key), lifetime);
        }
    }

    /// A call is a write if its callee has waited for a sync before its reply, or has made a write of its own for it.
    fn proven_outcome(&self, link: &Link) -> Outcome {
        let request = link.turn.request.map(|request| Owner { request, is_guess: false });
        let recent = self.writes.iter().rev().take_while(|write| link.turn.sent_at <= Some(write.at));
        let mut made_for_call = recent.filter(|write| request.is_some() && write.owner == request);
        let has_written = made_for_call.any(|write| write.is_kept() && !write.is_to_own_disk());
        let has_synced = link.turn.earlier_syncs < self.stores.syncs_of(link.callee.host);
        if has_written || (has_synced && link.turn.has_caused_sync) {
            Outcome::Done
        } else if has_synced {
            // It may have shared the sync of another call.
            Outcome::Possible
        } else {
            Outcome::Superseded
        }
    }

    /// The caller receives data on a connection.
    pub(super) fn confirm_writes(&mut self, link: usize) {
        for write in std::mem::take(&mut self.link(link).unconfirmed) {
            self.writes[write].is_confirmed = true;
        }
    }
}
