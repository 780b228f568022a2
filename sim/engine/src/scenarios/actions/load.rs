//! The actions that drive a run instead of disturbing it: operations, test commands and waits.

use super::description::{Description, describe};
use super::facts::{ActionFacts as Facts, Purpose};
use super::fields::Field;
use seaworthy_core::raft::ReadMode;
use serde::{Deserialize, Serialize};

pub(super) const INVOKE: Description = describe! {
    Invoke { client, command, node, read, .. },
    facts: Facts::of(Purpose::Load),
    fields: [
        "read" => (*read == Some(ReadModeName::Lease)).then_some(Field::LeaseRead),
        "client" => Field::TimelineClient(*client),
        "node" => Field::PreferredNode(node),
        "command" => Field::Command(command),
    ],
};

pub(super) const TEST: Description = describe! {
    Test { command, node },
    facts: Facts::of(Purpose::Load)
        .needing("`test`, which is only for system files", |system| system.has_machine()),
    fields: ["command" => Field::TestCommand(command), "node" => node.as_mut().map(Field::Node)],
};

pub(super) const WAIT_UNTIL: Description = describe! {
    WaitUntil(wait),
    facts: {
        let facts = Facts::of(Purpose::Wait).why_no_change("no node was in this situation before `within` ran out");
        if wait.situation.needs_server() {
            facts.needing("this situation, which is only for servers", |system| system.server.is_some())
        } else {
            facts
        }
    },
    fields: ["" => Field::Wait(wait)],
};

/// How a read is answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum ReadModeName {
    /// The leader answers, after a quorum confirms that it is still the leader (thesis §6.4).
    Leader,
    /// The leader answers by itself, as long as its lease is valid (thesis §6.4.1).
    Lease,
    /// Any node answers, after asking the leader which index to read at.
    Follower,
    /// Any node answers immediately from its own state, which may be out of date.
    Stale,
}

impl ReadModeName {
    /// Returns the name of `mode` in scenario files, or `None` for leader reads, which are the default and are omitted.
    pub fn non_default(mode: ReadMode) -> Option<Self> {
        Some(Self::from(mode)).filter(|name| *name != Self::Leader)
    }
}

impl From<ReadMode> for ReadModeName {
    fn from(mode: ReadMode) -> Self {
        match mode {
            ReadMode::Leader => Self::Leader,
            ReadMode::Lease => Self::Lease,
            ReadMode::Follower => Self::Follower,
            ReadMode::Stale => Self::Stale,
        }
    }
}

impl From<ReadModeName> for ReadMode {
    fn from(name: ReadModeName) -> Self {
        match name {
            ReadModeName::Leader => Self::Leader,
            ReadModeName::Lease => Self::Lease,
            ReadModeName::Follower => Self::Follower,
            ReadModeName::Stale => Self::Stale,
        }
    }
}
