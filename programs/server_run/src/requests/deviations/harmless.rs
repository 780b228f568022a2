//! Recognizes logs, caches and other writes that do no harm, by what the application does with them.

use super::{WriteName, has_succeeded, name_of};
use crate::requests::keys::key_pattern;
use crate::requests::protocols::{Nature, Outcome};
use crate::requests::{REPAIR_TIME, Requests, Write};
use seaworthy_engine::base::time::Span;
use std::collections::{BTreeMap, BTreeSet};

/// A store, and a table or the pattern of a key or a file.
type Object<'a> = (&'a str, &'a str);

pub(super) struct HarmlessWrites<'a> {
    all: &'a Requests,
    /// The writes that reading requests make too, with what they change. They fill caches and access logs.
    of_reads: BTreeMap<WriteName<'a>, Object<'a>>,
    logs: BTreeSet<Object<'a>>,
    /// The counters that hand out ids, in which a gap does no harm.
    id_counters: BTreeSet<WriteName<'a>>,
    /// The calls that don't look like writes, but have made their callee write at least once.
    proven: BTreeSet<WriteName<'a>>,
}

impl<'a> HarmlessWrites<'a> {
    pub(super) fn of(all: &'a Requests) -> Self {
        let proven = all.writes.iter().filter(|it| it.change.needs_proof && it.outcome == Outcome::Done);
        Self {
            all,
            of_reads: writes_of_reads(all),
            logs: logs(all),
            id_counters: id_counters(all),
            proven: proven.map(name_of).collect(),
        }
    }

    /// Whether nothing depends on a write, so that it may be lost or repeated.
    pub(super) fn holds_no_data(&self, write: &Write) -> bool {
        let name = name_of(write);
        let is_unproven = write.change.needs_proof && !(write.may_be_done() && self.proven.contains(&name));
        let is_of_reads = write.is_to_own_disk() && self.of_reads.contains_key(&name);
        let removes_key = matches!(write.change.nature, Nature::Removal | Nature::Unknown);
        write.outcome == Outcome::Superseded
            || is_unproven
            || write.is_to_own_disk() && self.all.stores.contains(write.host)
            || is_of_reads
            || self.logs.contains(&object_of(write))
            || self.id_counters.contains(&name)
            || removes_key && self.lifetime_of(write).is_some_and(|it| it <= REPAIR_TIME)
    }

    fn lifetime_of(&self, write: &Write) -> Option<Span> {
        self.all.lifetimes.get(&(write.callee.clone(), write.change.key.as_ref()?.name.clone())).copied()
    }

    pub(super) fn is_like_expiring_key(&self, write: &Write) -> bool {
        let Some(pattern) = write.change.key.as_ref().map(|key| key_pattern(&key.name)) else { return false };
        self.all.lifetimes.keys().any(|(store, key)| *store == write.callee && key_pattern(key) == pattern)
    }

    pub(super) fn is_to_cache(&self, write: &Write) -> bool {
        self.of_reads.values().any(|object| *object == object_of(write))
    }
}

pub(super) fn object_of(write: &Write) -> Object<'_> {
    (&write.callee, &write.change.object)
}

/// Finds the writes that at least two reading requests have made. A single one could be a worker's write that coincided with the read.
fn writes_of_reads(all: &Requests) -> BTreeMap<WriteName<'_>, Object<'_>> {
    let mut first_readers = BTreeMap::new();
    let mut writes = BTreeMap::new();
    for write in &all.writes {
        if let Some(owner) = write.owner.filter(|it| !it.is_guess && all.requests[it.request].is_read)
            && *first_readers.entry(name_of(write)).or_insert(owner.request) != owner.request
        {
            writes.insert(name_of(write), object_of(write));
        }
    }
    writes
}

/// Finds the log files: a service appends to them, and never syncs or reads them. If the service stores nothing anywhere else, such a
/// file counts as its data instead.
fn logs(all: &Requests) -> BTreeSet<Object<'_>> {
    let appends = all
        .writes
        .iter()
        .filter(|write| write.is_append && !all.files.with_data.contains(&write.change.object));
    let candidates = BTreeSet::from_iter(appends.clone().map(object_of));
    let of_tests = all.writes.get(all.end_of_setup()..).unwrap_or_default();
    let is_elsewhere = |it: &&Write| {
        it.is_kept() && it.change.nature != Nature::Take && !candidates.contains(&object_of(it))
    };
    let storing = BTreeSet::from_iter(of_tests.iter().filter(is_elsewhere).map(|write| &write.caller));
    appends.filter(|write| storing.contains(&write.caller)).map(object_of).collect()
}

/// Finds the counters that hand out ids: each successful request passes the value on to a later write. The value 1 is ignored, because it
/// occurs in many writes by chance.
fn id_counters(all: &Requests) -> BTreeSet<WriteName<'_>> {
    let mut counters = BTreeMap::new();
    for write in all.writes.iter().filter(|it| it.is_confirmed) {
        let Some((count, position)) = write.count.as_deref().zip(write.request()) else { continue };
        let request = &all.requests[position];
        let Some((_, end)) =
            request.end.filter(|_| count != "1" && has_succeeded(request) && request.broken_after.is_none())
        else {
            continue;
        };
        // In the protocol of Redis, a length follows `$` or `*`.
        let has_count = |it: &Write| {
            it.data.split(|it: char| !it.is_alphanumeric() && !"$*".contains(it)).any(|word| word == count)
        };
        let later = all.writes.get(write.number + 1..end).unwrap_or_default();
        *counters.entry(name_of(write)).or_insert(true) &=
            later.iter().any(|it| it.request() == Some(position) && has_count(it));
    }
    counters.into_iter().filter(|(_, is_passed_on)| *is_passed_on).map(|(name, _)| name).collect()
}
