//! A [`Key`] that outlives its command.

use crate::model::Key;
use crate::value::Name;
use indexmap::Equivalent;
use std::hash::{Hash, Hasher};

/// The names of a key. A map with such keys can be searched with a [`Key`].
#[derive(Debug, PartialEq, Eq)]
pub(super) struct OwnedKey([Option<OwnedName>; 2]);

#[derive(Debug, PartialEq, Eq)]
enum OwnedName {
    Number(u64),
    Bytes(Box<[u8]>),
}

impl From<Key<'_>> for OwnedKey {
    fn from(key: Key) -> Self {
        let owned = |name| match name {
            Name::Number(number) => Some(OwnedName::Number(number)),
            Name::Bytes(bytes) => Some(OwnedName::Bytes(bytes.into())),
        };
        Self(match key {
            Key::Whole => [None, None],
            Key::Part(name) => [owned(name), None],
            Key::Nested(outer, inner) => [owned(outer), owned(inner)],
        })
    }
}

impl OwnedKey {
    fn as_key(&self) -> Key<'_> {
        let names = self.0.each_ref().map(|name| match name.as_ref()? {
            OwnedName::Number(number) => Some(Name::Number(*number)),
            OwnedName::Bytes(bytes) => Some(Name::Bytes(bytes)),
        });
        match names {
            [None, _] => Key::Whole,
            [Some(name), None] => Key::Part(name),
            [Some(outer), Some(inner)] => Key::Nested(outer, inner),
        }
    }
}

impl Hash for OwnedKey {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.as_key().hash(hasher);
    }
}

impl Equivalent<OwnedKey> for Key<'_> {
    fn equivalent(&self, owned: &OwnedKey) -> bool {
        *self == owned.as_key()
    }
}
