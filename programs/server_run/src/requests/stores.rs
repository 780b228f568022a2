//! Recognizes databases and replicas by their traffic. Their files are not the effects of single requests, and they have their own
//! ways to recover them.

use super::link::Link;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_shared_types::HostId;
use std::collections::{BTreeMap, BTreeSet};

/// Without faults, a reply that still flows after this long is a stream.
const REPLY_TIME_MAX: Span = Span::seconds(1);

#[derive(Debug, Default)]
pub(super) struct Stores {
    /// The hosts that have received the protocol of PostgreSQL or Redis.
    pub(super) databases: BTreeSet<HostId>,
    /// The nodes of one role that send each other more than a health check would.
    replicas: BTreeSet<HostId>,
    with_unreadable_requests: BTreeSet<HostId>,
    /// The hosts that have received a request in text that may change something.
    with_readable_writes: BTreeSet<HostId>,
    /// How many syncs each host has completed.
    syncs: BTreeMap<HostId, u64>,
}

impl Stores {
    /// Whether a host is a store. That includes one that gets all its work in an unreadable protocol, since its requests look alike.
    pub(super) fn contains(&self, host: HostId) -> bool {
        self.databases.contains(&host)
            || self.replicas.contains(&host)
            || self.with_unreadable_requests.contains(&host) && !self.with_readable_writes.contains(&host)
    }

    /// Whether a host's own disk is what makes its data durable. A proxy stores nothing, and a replica may leave that to the others.
    pub(super) fn relies_on_own_disk(&self, host: HostId) -> bool {
        0 < self.syncs_of(host) && !self.replicas.contains(&host)
    }

    pub(super) fn on_request(&mut self, link: &Link, is_calm: bool) {
        let hosts = match &link.turn.request_text {
            Some(text) if text.is_read() => return,
            Some(_) => &mut self.with_readable_writes,
            None if link.is_to_database() => &mut self.databases,
            None => &mut self.with_unreadable_requests,
        };
        hosts.insert(link.callee.host);
        self.note_replication(link, is_calm);
    }

    pub(super) fn on_reply(&mut self, now: Time, link: &Link, is_calm: bool) {
        if link.turn.sent_at.is_some_and(|at| at + REPLY_TIME_MAX < now) {
            self.note_replication(link, is_calm);
        }
    }

    fn note_replication(&mut self, Link { caller, callee, .. }: &Link, is_calm: bool) {
        if is_calm
            && caller.host != callee.host
            && caller.service.is_some()
            && caller.service == callee.service
        {
            self.replicas.extend([caller.host, callee.host]);
        }
    }

    pub(super) fn on_sync(&mut self, host: HostId) {
        *self.syncs.entry(host).or_default() += 1;
    }

    pub(super) fn syncs_of(&self, host: HostId) -> u64 {
        self.syncs.get(&host).copied().unwrap_or(0)
    }
}
