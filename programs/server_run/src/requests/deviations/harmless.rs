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
    observed: &'a Requests,
    /// The writes that reading requests make too, with what they change. They fill caches and access logs.
    of_reads: BTreeMap<WriteName<'a>, Object<'a>>,
    logs: BTreeSet<Object<'a>>,
    /// The counters that hand out ids, in which a gap does no harm.
    id_counters: BTreeSet<WriteName<'a>>,
    /// The calls that don't look like writes, but have made their callee write at least once.
    proven: BTreeSet<WriteName<'a>>,
}

impl<'a> HarmlessWrites<'a> {
    pub(super) fn of(observed: &'a Requests) -> Self {
        let proven = observed.writes.iter().filter(|it| it.change.needs_proof && it.outcome == Outcome::Done);
        Self {
            observed,
            of_reads: writes_of_reads(observed),
            logs: logs(observed),
            id_counters: id_counters(observed),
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
            || (write.is_to_own_disk() && self.observed.stores.contains(write.host))
            || is_of_reads
            || self.logs.contains(&object_of(write))
            || self.id_counters.contains(&name)
            || (removes_key && self.lifetime_of(write).is_some_and(|it| it <= REPAIR_TIME))
    }

    fn lifetime_of(&self, write: &Write) -> Option<Span> {
        self.observed.lifetimes.get(&(write.callee.clone(), write.change.key.as_ref()?.name.clone())).copied()
    }

    pub(super) fn is_like_expiring_key(&self, write: &Write) -> bool {
        let Some(pattern) = write.change.key.as_ref().map(|key| key_pattern(&key.name)) else { return false };
        self.observed
            .lifetimes
            .keys()
            .any(|(store, key)| *store == write.callee && key_pattern(key) == pattern)
    }

    pub(super) fn is_to_cache(&self, write: &Write) -> bool {
        self.of_reads.values().any(|object| *object == object_of(write))
    }
}

pub(super) fn object_of(write: &Write) -> Object<'_> {
    (&write.callee, &write.change.object)
}

/// Finds the writes that at least two reading requests have made. A single one could be a worker's write that coincided with the read.
fn writes_of_reads(observed: &Requests) -> BTreeMap<WriteName<'_>, Object<'_>> {
    let mut first_readers = BTreeMap::new();
    let mut writes = BTreeMap::new();
    for write in &observed.writes {
        if let Some(owner) = write.owner.filter(|it| !it.is_guess && observed.requests[it.request].is_read)
            && *first_readers.entry(name_of(write)).or_insert(owner.request) != owner.request
        {
            writes.insert(name_of(write), object_of(write));
        }
    }
    writes
}

/// Finds the log files: a service appends to them, and never syncs or reads them. If the service stores nothing anywhere else, such a
/// file counts as its data instead.
fn logs(observed: &Requests) -> BTreeSet<Object<'_>> {
    let appends = observed
        .writes
        .iter()
        .filter(|write| write.is_append && !observed.files.with_data.contains(&write.change.object));
    let candidates = BTreeSet::from_iter(appends.clone().map(object_of));
    let of_tests = observed.writes.get(observed.end_of_setup()..).unwrap_or_default();
    let is_elsewhere = |it: &&Write| {
        it.is_kept() && it.change.nature != Nature::Take && !candidates.contains(&object_of(it))
    };
    let storing = BTreeSet::from_iter(of_tests.iter().filter(is_elsewhere).map(|write| &write.caller));
    appends.filter(|write| storing.contains(&write.caller)).map(object_of).collect()
}

/// Finds the counters that hand out ids: each successful request passes the value on to a later write. The value 1 is ignored, because it
/// occurs in many writes by chance.
fn id_counters(observed: &Requests) -> BTreeSet<WriteName<'_>> {
    let mut counters = BTreeMap::new();
    for write in observed.writes.iter().filter(|it| it.is_confirmed) {
        let Some((count, position)) = write.count.as_deref().zip(write.request()) else { continue };
        let request = &observed.requests[position];
        if count == "1" || !has_succeeded(request) || request.broken_after.is_some() {
            continue;
        }
        let Some((_, end)) = request.end else { continue };
        // In the protocol of Redis, a length follows `$` or `*`.
        let has_count = |it: &Write| {
            it.data.split(|it: char| !it.is_alphanumeric() && !"$*".contains(it)).any(|word| word == count)
        };
        let later = observed.writes.get(write.number + 1..end).unwrap_or_default();
        let is_passed_on = later.iter().any(|other| other.request() == Some(position) && has_count(other));
        *counters.entry(name_of(write)).or_insert(true) &= is_passed_on;
    }
    counters.into_iter().filter(|(_, is_passed_on)| *is_passed_on).map(|(name, _)| name).collect()
}
