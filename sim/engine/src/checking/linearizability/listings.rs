//! Listings of keys. Each is checked as one EXISTS for every key in its range.
//!
//! So a key that is listed wrongly, or missing, is noticed. An answer whose keys come from several moments is not, if each
//! of them could be right: the checker judges every key on its own.

use super::{Checker, NotLinearizable, Store, process_number};
use crate::base::collections::sorted_map::SortedMap;
use crate::base::history::{ClientId, OperationId};
use seaworthy_core::kv::{Answer, Command, KEYS_MAX};
use seaworthy_core::types::Bytes;
use seaworthy_history::{OnlineChecker, OpenOperation, Outcome};

/// A listing that has not ended.
#[derive(Debug)]
pub(super) struct Listing {
    operation: OperationId,
    client: ClientId,
    range: Range,
    /// An EXISTS for each key in the range that the checker knows.
    exists: SortedMap<Bytes, OpenOperation>,
}

impl Listing {
    /// Calls an EXISTS for a key if it is in the range.
    fn add(&mut self, key: &Bytes, checker: &mut OnlineChecker<Store>, time: u64) {
        if self.range.contains(key) {
            let exists = Command::Exists { key: key.clone() };
            self.exists
                .insert(key.clone(), checker.call(process_number(self.operation, self.client), exists, time));
        }
    }
}

/// The keys that a listing may contain.
#[derive(Clone, Debug)]
pub(super) struct Range {
    prefix: Bytes,
    after: Option<Bytes>,
}

impl Range {
    /// The range of a listing; `None` for other commands.
    pub(super) fn of(command: &Command) -> Option<Self> {
        match command {
            Command::Keys { prefix, after } => Some(Self { prefix: prefix.clone(), after: after.clone() }),
            _ => None,
        }
    }

    fn contains(&self, key: &Bytes) -> bool {
        key.starts_with(&self.prefix) && self.after.as_ref().is_none_or(|after| after < key)
    }

    /// The keys in an answer; `None` if no listing of this range gives it, whatever the store holds.
    fn listed<'a>(&self, answer: &'a Answer) -> Option<&'a [Bytes]> {
        let Answer::Members(keys) = answer else { return None };
        let is_listing = keys.len() <= KEYS_MAX
            && keys.is_sorted_by(|one, next| one < next)
            && keys.iter().all(|key| self.contains(key));
        is_listing.then_some(keys)
    }
}

/// Whether a listing that answered `keys` says that `key`, which is in its range, exists. `None` if it says nothing,
/// because the key is behind the end of a full answer.
fn says_key_exists(keys: &[Bytes], key: &Bytes) -> Option<bool> {
    let is_behind = keys.len() == KEYS_MAX && keys.last().is_some_and(|last| last < key);
    if is_behind { None } else { Some(keys.binary_search(key).is_ok()) }
}

impl Checker {
    pub(super) fn begin_listing(&mut self, operation: OperationId, client: ClientId, range: Range) {
        let mut listing = Listing { operation, client, range, exists: SortedMap::new() };
        for key in &self.keys {
            listing.add(key, &mut self.checker, self.events);
        }
        self.listings.insert(operation, listing);
    }

    /// Adds a key that is used for the first time to the open listings. They need no earlier EXISTS, because it was missing.
    pub(super) fn add_to_listings(&mut self, key: &Bytes) {
        for listing in self.listings.values_mut() {
            listing.add(key, &mut self.checker, self.events);
        }
    }

    /// A key is no longer checked.
    pub(super) fn remove_from_listings(&mut self, key: &Bytes) {
        for exists in self.listings.values_mut().filter_map(|listing| listing.exists.remove(key)) {
            self.checker.end(exists, Outcome::Failed, self.events);
        }
    }

    pub(super) fn end_listing(
        &mut self,
        operation: OperationId,
        listing: Listing,
        answer: Option<&Answer>,
    ) -> Result<(), NotLinearizable> {
        let keys = answer.and_then(|answer| listing.range.listed(answer));
        if answer.is_some() && keys.is_none() {
            return Err(NotLinearizable::impossible(
                operation,
                "lists keys that are not in its range or not in order",
            ));
        }
        if let Some(key) = keys.and_then(|keys| keys.iter().find(|key| !self.may_exist(key))) {
            let explanation = format!(
                "operation {} of client {}: a KEYS lists {}, but no order of the operations leaves this key there",
                operation.0,
                listing.client.0,
                Answer::Value(key.clone())
            );
            return Err(NotLinearizable { operation, explanation });
        }
        for (key, open) in listing.exists {
            let outcome = match keys.and_then(|keys| says_key_exists(keys, &key)) {
                Some(exists) => Outcome::Ok(Answer::Boolean(exists)),
                // The listing says nothing about this key, and a failed read constrains nothing.
                None => Outcome::Failed,
            };
            self.end_on_key(operation, open, outcome).map_err(|violation| NotLinearizable {
                explanation: format!("a KEYS counts as one EXISTS for each key: {violation}"),
                ..violation
            })?;
        }
        Ok(())
    }

    /// Whether a listed key can be there at all.
    fn may_exist(&self, key: &Bytes) -> bool {
        self.keys.contains(key) || self.retired.contains(key)
    }

    /// Whether each key could have been, at some moment up to now, as a stale listing shows it.
    pub(super) fn could_have_listed(&mut self, range: &Range, answer: &Answer) -> bool {
        let Some(keys) = range.listed(answer) else { return false };
        if !keys.iter().all(|key| self.may_exist(key)) {
            return false;
        }
        let known: Vec<Bytes> = self.keys.iter().filter(|key| range.contains(key)).cloned().collect();
        known.into_iter().all(|key| {
            says_key_exists(keys, &key).is_none_or(|exists| {
                self.could_have_answered(&Command::Exists { key }, &Answer::Boolean(exists))
            })
        })
    }
}
