//! The values, and the effect of the commands on them.

use super::answer::{Answer, ValueType};
use super::command::{Command, KEYS_MAX, NAME_MAX, VALUE_MAX};
use crate::application::Application;
use crate::copy_on_write_map::CopyOnWriteMap;
use crate::digest::{Digest, Item};
use crate::types::Bytes;
use alloc::vec::Vec;
use core::hint::black_box;

/// The size limit for an answer that lists all the elements of a HASH or SET. Each element counts as its length plus 64
/// bytes.
pub const ANSWER_MAX: usize = 4 << 20;

/// The approximate memory that a field, value or member of an answer needs besides its bytes.
#[doc(hidden)]
pub const ELEMENT_SIZE: usize = 64;

/// A store with at most this number of keys stays in the processor's cache, so that prefetching would only cost time.
const CACHED_KEYS_MAX: usize = 50_000;

const _: () =
    assert!(KEYS_MAX * (NAME_MAX + ELEMENT_SIZE) <= ANSWER_MAX, "an answer to KEYS is never too large");

/// The value of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    /// A byte string, which may be empty.
    String(Bytes),
    /// Fields with their values; never empty.
    Hash(CopyOnWriteMap<Bytes, Bytes>),
    /// Members; never empty.
    Set(CopyOnWriteMap<Bytes, ()>),
}

impl Value {
    /// The type of the value.
    pub fn kind(&self) -> ValueType {
        match self {
            Self::String(_) => ValueType::String,
            Self::Hash(_) => ValueType::Hash,
            Self::Set(_) => ValueType::Set,
        }
    }

    fn wrong_type(&self) -> Answer {
        Answer::WrongType { holds: self.kind() }
    }

    pub(super) fn is_empty_collection(&self) -> bool {
        match self {
            Self::String(_) => false,
            Self::Hash(fields) => fields.is_empty(),
            Self::Set(members) => members.is_empty(),
        }
    }

    /// Calls `each` with every item that this value contributes to the digest of a store that holds it under `key`.
    fn for_each_item(&self, key: &Bytes, mut each: impl FnMut(Item)) {
        match self {
            Self::String(value) => each(Item::string(key).part(value)),
            Self::Hash(fields) => {
                let item = Item::hash(key);
                fields.iter().for_each(|(field, value)| each(item.part(field).part(value)));
            }
            Self::Set(members) => {
                let item = Item::set(key);
                members.keys().for_each(|member| each(item.part(member)));
            }
        }
    }
}

/// Keys and their values. A clone takes constant time, whatever the size.
///
/// * No key holds a HASH or SET without elements.
/// * `digest` is the hash of the items of `values`: one for each STRING, field and member.
#[derive(Clone, Debug, Default)]
pub struct Store {
    values: CopyOnWriteMap<Bytes, Value>,
    digest: Digest,
}

impl Application for Store {
    type Command = Command;
    type Answer = Answer;

    fn apply(&mut self, command: &Command) -> Answer {
        self.execute(command)
    }

    fn read(&self, command: &Command) -> Option<Answer> {
        self.query(command)
    }

    fn is_read(command: &Command) -> bool {
        command.is_read()
    }

    fn prefetch(&self, commands: impl Iterator<Item = Command>) {
        if CACHED_KEYS_MAX < self.values.len() {
            let keys: Vec<_> = commands.map(|command| command.key().clone()).collect();
            prefetch_values(self.values.prefetch(&keys, |key| key.len()));
        }
    }

    fn state_hash(&self) -> u64 {
        self.hash()
    }
}

impl Store {
    /// A store of values whose keys ascend.
    pub(super) fn from_ascending<E>(
        values: impl Iterator<Item = Result<(Bytes, Value), E>>,
    ) -> Result<Self, E> {
        let mut digest = Digest::default();
        let values = values.inspect(|entry| {
            if let Ok((key, value)) = entry {
                value.for_each_item(key, |item| digest.add(item));
            }
        });
        Ok(Self { values: CopyOnWriteMap::from_ascending(values)?, digest })
    }

    /// The keys with their values, in order of key.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (&Bytes, &Value)> {
        self.values.iter()
    }

    /// The value of `key`. A clone of it takes constant time, and later commands do not change the clone.
    pub fn value(&self, key: &Bytes) -> Option<&Value> {
        self.values.get(key)
    }

    /// A hash of the contents, independent of the commands that led to them. It is updated incrementally, in proportion
    /// to each change.
    pub fn hash(&self) -> u64 {
        self.digest.get()
    }

    /// Executes a command. This never fails, because every command has an answer in every state.
    pub fn execute(&mut self, command: &Command) -> Answer {
        match command {
            Command::Set { key, value } => self.set(key, value),
            Command::Del { key } => self.del(key),
            Command::Cas { key, expected, new } => self.cas(key, expected.as_ref(), new),
            Command::Append { key, value } => self.append(key, value),
            Command::HSet { key, pairs } => self.hset(key, pairs),
            Command::HDel { key, fields } => self.hdel(key, fields),
            Command::SSet { key, members } => self.sset(key, members),
            Command::SDel { key, members } => self.sdel(key, members),
            Command::Get { .. }
            | Command::HGet { .. }
            | Command::HGetAll { .. }
            | Command::SHas { .. }
            | Command::SMembers { .. }
            | Command::Exists { .. }
            | Command::Type { .. }
            | Command::Keys { .. } => self.query(command).expect("a command that only reads is a query"),
        }
    }

    /// Answers a command that only reads; `None` for other commands. Whether it is `None` depends on the command alone,
    /// not on the contents.
    pub fn query(&self, command: &Command) -> Option<Answer> {
        Some(match command {
            Command::Get { key } => self.get(key),
            Command::HGet { key, field } => self.hget(key, field),
            Command::HGetAll { key } => self.hgetall(key),
            Command::SHas { key, member } => self.shas(key, member),
            Command::SMembers { key } => self.smembers(key),
            Command::Exists { key } => Answer::Boolean(self.values.contains_key(key)),
            Command::Type { key } => Answer::Type(self.values.get(key).map(Value::kind)),
            Command::Keys { prefix, after } => self.keys(prefix, after.as_ref()),
            Command::Set { .. }
            | Command::Del { .. }
            | Command::Cas { .. }
            | Command::Append { .. }
            | Command::HSet { .. }
            | Command::HDel { .. }
            | Command::SSet { .. }
            | Command::SDel { .. } => return None,
        })
    }

    fn set(&mut self, key: &Bytes, value: &Bytes) -> Answer {
        if let Some(Value::String(held)) = self.values.get_mut(key) {
            let item = Item::string(key);
            self.digest.remove(item.part(held));
            self.digest.add(item.part(value));
            // In a large store, freeing the old value would cause more cache misses, now and when its memory is used again.
            held.assign(value);
        } else {
            self.bind(key.clone(), Value::String(value.clone()));
        }
        Answer::Ok
    }

    fn get(&self, key: &Bytes) -> Answer {
        match self.values.get(key) {
            None => Answer::Nil,
            Some(Value::String(value)) => Answer::Value(value.clone()),
            Some(other) => other.wrong_type(),
        }
    }

    fn del(&mut self, key: &Bytes) -> Answer {
        let removed = self.values.remove(key);
        if let Some(value) = &removed {
            value.for_each_item(key, |item| self.digest.remove(item));
        }
        Answer::Integer(u64::from(removed.is_some()))
    }

    fn cas(&mut self, key: &Bytes, expected: Option<&Bytes>, new: &Bytes) -> Answer {
        match self.values.get(key) {
            Some(Value::String(value)) if expected != Some(value) => Answer::Value(value.clone()),
            None if expected.is_some() => Answer::Nil,
            None | Some(Value::String(_)) => self.set(key, new),
            Some(other) => other.wrong_type(),
        }
    }

    fn append(&mut self, key: &Bytes, value: &Bytes) -> Answer {
        let before: &[u8] = match self.values.get(key) {
            None => &[],
            Some(Value::String(before)) => before,
            Some(other) => return other.wrong_type(),
        };
        let length = before.len() + value.len();
        if length > VALUE_MAX {
            return Answer::TooLarge;
        }
        let mut after = Vec::with_capacity(length);
        after.extend_from_slice(before);
        after.extend_from_slice(value);
        self.bind(key.clone(), Value::String(after.into()));
        Answer::Integer(length as u64)
    }

    /// Sets a `key` of any type to `value`.
    fn bind(&mut self, key: Bytes, value: Value) {
        value.for_each_item(&key, |item| self.digest.add(item));
        if let Some(before) = self.values.insert(key.clone(), value) {
            before.for_each_item(&key, |item| self.digest.remove(item));
        }
    }

    fn hset(&mut self, key: &Bytes, pairs: &[(Bytes, Bytes)]) -> Answer {
        let fields = match self.collection(key, Value::Hash(CopyOnWriteMap::default())) {
            Value::Hash(fields) => fields,
            other => return other.wrong_type(),
        };
        let item = Item::hash(key);
        let mut added = 0;
        let mut digest = Digest::default();
        for (field, value) in pairs {
            digest.add(item.part(field).part(value));
            match fields.insert(field.clone(), value.clone()) {
                Some(before) => digest.remove(item.part(field).part(&before)),
                None => added += 1,
            }
        }
        let is_empty = fields.is_empty();
        self.finish_change(key, digest, is_empty);
        Answer::Integer(added)
    }

    fn hget(&self, key: &Bytes, field: &Bytes) -> Answer {
        match self.values.get(key) {
            None => Answer::Nil,
            Some(Value::Hash(fields)) => {
                fields.get(field).map_or(Answer::Nil, |value| Answer::Value(value.clone()))
            }
            Some(other) => other.wrong_type(),
        }
    }

    fn hdel(&mut self, key: &Bytes, fields: &[Bytes]) -> Answer {
        let held = match self.values.get_mut(key) {
            None => return Answer::Integer(0),
            Some(Value::Hash(held)) => held,
            Some(other) => return other.wrong_type(),
        };
        let item = Item::hash(key);
        let mut removed = 0;
        let mut digest = Digest::default();
        for field in fields {
            if let Some(value) = held.remove(field) {
                digest.remove(item.part(field).part(&value));
                removed += 1;
            }
        }
        let is_empty = held.is_empty();
        self.finish_change(key, digest, is_empty);
        Answer::Integer(removed)
    }

    fn hgetall(&self, key: &Bytes) -> Answer {
        match self.values.get(key) {
            None => Answer::Pairs(Vec::new()),
            Some(Value::Hash(fields)) => {
                let pairs = fields.iter().map(|(field, value)| (field.clone(), value.clone()));
                collect(pairs, |(field, value)| field.len() + value.len())
                    .map_or(Answer::TooLarge, Answer::Pairs)
            }
            Some(other) => other.wrong_type(),
        }
    }

    fn sset(&mut self, key: &Bytes, members: &[Bytes]) -> Answer {
        let held = match self.collection(key, Value::Set(CopyOnWriteMap::default())) {
            Value::Set(held) => held,
            other => return other.wrong_type(),
        };
        let item = Item::set(key);
        let mut added = 0;
        let mut digest = Digest::default();
        for member in members {
            if held.insert(member.clone(), ()).is_none() {
                digest.add(item.part(member));
                added += 1;
            }
        }
        let is_empty = held.is_empty();
        self.finish_change(key, digest, is_empty);
        Answer::Integer(added)
    }

    fn shas(&self, key: &Bytes, member: &Bytes) -> Answer {
        match self.values.get(key) {
            None => Answer::Boolean(false),
            Some(Value::Set(members)) => Answer::Boolean(members.contains_key(member)),
            Some(other) => other.wrong_type(),
        }
    }

    fn sdel(&mut self, key: &Bytes, members: &[Bytes]) -> Answer {
        let held = match self.values.get_mut(key) {
            None => return Answer::Integer(0),
            Some(Value::Set(held)) => held,
            Some(other) => return other.wrong_type(),
        };
        let item = Item::set(key);
        let mut removed = 0;
        let mut digest = Digest::default();
        for member in members {
            if held.remove(member).is_some() {
                digest.remove(item.part(member));
                removed += 1;
            }
        }
        let is_empty = held.is_empty();
        self.finish_change(key, digest, is_empty);
        Answer::Integer(removed)
    }

    fn smembers(&self, key: &Bytes) -> Answer {
        match self.values.get(key) {
            None => Answer::Members(Vec::new()),
            Some(Value::Set(members)) => collect(members.keys().cloned(), |member| member.len())
                .map_or(Answer::TooLarge, Answer::Members),
            Some(other) => other.wrong_type(),
        }
    }

    fn keys(&self, prefix: &Bytes, after: Option<&Bytes>) -> Answer {
        let first = after.map_or(prefix, |after| after.max(prefix));
        let keys = self.values.iter_from(first).map(|(key, _)| key).filter(|key| Some(*key) != after);
        Answer::Members(keys.take_while(|key| key.starts_with(prefix)).take(KEYS_MAX).cloned().collect())
    }

    /// The value of `key`, to be changed in place; `empty` if there was none.
    fn collection(&mut self, key: &Bytes, empty: Value) -> &mut Value {
        if !self.values.contains_key(key) {
            self.values.insert(key.clone(), empty);
        }
        self.values.get_mut(key).expect("it has a value now")
    }

    /// Ends a change of the HASH or SET under `key`. `change` is the digest of the elements that were added, without
    /// those that were removed. If the collection is empty now, which is also so if a command without elements has just
    /// created it, the key is removed.
    fn finish_change(&mut self, key: &Bytes, change: Digest, is_empty: bool) {
        self.digest.merge(change);
        if is_empty {
            self.values.remove(key);
        }
    }
}

/// Loads each short STRING into the processor's cache. The processor waits for all of them at
/// once, because no load depends on another.
pub(super) fn prefetch_values<'a>(values: impl IntoIterator<Item = &'a Value>) {
    let load = |value: &Value| match value {
        Value::String(bytes) if !bytes.is_empty() => {
            bytes[0] ^ bytes[bytes.len() / 2] ^ bytes[bytes.len() - 1]
        }
        _ => 0,
    };
    black_box(values.into_iter().map(load).fold(0, u8::wrapping_add));
}

/// The elements of a collection; `None` if they are too large for one answer. Stops there, so that the cost is limited,
/// too.
fn collect<T>(elements: impl Iterator<Item = T>, size: impl Fn(&T) -> usize) -> Option<Vec<T>> {
    let mut total = 0;
    let within_limit = |element: T| {
        total += ELEMENT_SIZE + size(&element);
        (total <= ANSWER_MAX).then_some(element)
    };
    elements.map(within_limit).collect()
}
