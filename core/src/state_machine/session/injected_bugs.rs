//! Injected bugs of the session table.

use super::{LastRequest, Session, Sessions};
use crate::encoding::Encoding;
use crate::injected_bug::{Bug, Bugs};
use crate::types::{LogIndex, SessionId};
use alloc::sync::Arc;

impl<R: Clone + Encoding> Sessions<R> {
    /// Changes the table so that the request `sequence` of the session `id`, in the entry `now`, is treated wrongly.
    pub(crate) fn distort(&mut self, bugs: impl Bugs, id: SessionId, sequence: u64, now: LogIndex) {
        self.expire_unused(now);
        if !self.open.contains_key(&id) && bugs.has(Bug::ExpiredSessionRecreated) {
            self.open(id, 0, now);
        }
        // The id of a session is the index of the entry that opened it.
        let age = now.0.saturating_sub(id.0);
        if self.limits.session_lifetime.get() < age && bugs.has(Bug::SessionLifetimeFromOpening) {
            self.remove(id);
        }
        let Some(session) = self.open.get_mut(&id) else { return };
        if bugs.has(Bug::NoDeduplication)
            && let Some(last) = session.last.take()
        {
            self.digest.remove(last.item);
        }
        if bugs.has(Bug::DeduplicatesAcrossSessions) {
            let answered = self.iter().filter_map(|(_, session)| session.last.clone());
            let same = { answered }.find(|last| last.sequence == sequence);
            if let Some(last) = same {
                self.record(id, sequence, last.answer.clone());
            }
        }
    }

    /// The table as a wrong snapshot holds it.
    pub(crate) fn distorted_snapshot(&self, bugs: impl Bugs) -> Self {
        let mut table = Self::new(self.limits);
        if bugs.has(Bug::SessionsNotInSnapshot) {
            return table;
        }
        for (id, session) in self.iter() {
            let last = session.last.as_ref();
            let last = last.map(|last| Arc::new(LastRequest::new(id, last.sequence, last.answer.clone())));
            table.insert(id, Session { origin: session.origin, last_use: LogIndex(id.0), last });
        }
        table
    }
}
