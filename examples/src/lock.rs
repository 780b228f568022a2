//! Locks with fencing tokens: each holder of a lock gets a higher token than the one before, so that a resource can
//! refuse a holder that has lost the lock without knowing it.
//!
//! The answers are checked against a model that shares no code with the application.

use arbitrary::Arbitrary;
use seaworthy_sim::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Locks {
    pub held: BTreeMap<u8, Grant>,
    pub last_token: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    pub owner: u8,
    pub token: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Arbitrary)]
pub enum Command {
    Acquire {
        lock: u8,
        owner: u8,
    },
    /// Takes the lock even if it is held, as after a failure of its holder.
    TakeOver {
        lock: u8,
        owner: u8,
    },
    Release {
        lock: u8,
        owner: u8,
    },
    Holder {
        lock: u8,
    },
}

impl Application for Locks {
    type Command = Command;
    /// The holder of the lock after the command.
    type Answer = Option<Grant>;

    fn apply(&mut self, command: &Command) -> Option<Grant> {
        match *command {
            Command::Acquire { lock, .. } if self.held.contains_key(&lock) => self.held.get(&lock).copied(),
            Command::Acquire { lock, owner } | Command::TakeOver { lock, owner } => {
                self.last_token += 1;
                let grant = Grant { owner, token: self.last_token };
                self.held.insert(lock, grant);
                Some(grant)
            }
            Command::Release { lock, owner } if self.held.get(&lock)?.owner == owner => {
                self.held.remove(&lock);
                None
            }
            Command::Release { lock, .. } | Command::Holder { lock } => self.held.get(&lock).copied(),
        }
    }

    fn read(&self, command: &Command) -> Option<Option<Grant>> {
        let Command::Holder { lock } = command else { return None };
        Some(self.held.get(lock).copied())
    }
}

/// The list of all grants so far, each as lock, owner, and whether it was released. A token is a position in it.
#[derive(Clone)]
pub struct ListOfGrants;

impl Model for ListOfGrants {
    type State = Vec<(u8, u8, bool)>;
    type Command = Command;
    type Answer = Option<Grant>;

    fn initial(&self) -> Self::State {
        Vec::new()
    }

    fn step(&self, grants: &Self::State, command: &Command) -> (Option<Grant>, Option<Self::State>) {
        use Command::{Acquire, Holder, Release, TakeOver};
        let (Acquire { lock, .. } | TakeOver { lock, .. } | Release { lock, .. } | Holder { lock }) =
            *command;
        let current = |grants: &Self::State| {
            grants.iter().rposition(|grant| grant.0 == lock).filter(|last| !grants[*last].2)
        };
        let mut next = grants.clone();
        match (command, current(grants)) {
            (Acquire { owner, .. }, None) | (TakeOver { owner, .. }, _) => next.push((lock, *owner, false)),
            (Release { owner, .. }, Some(last)) => next[last].2 = next[last].1 == *owner,
            _ => {}
        }
        (current(&next).map(|last| Grant { owner: next[last].1, token: last as u64 + 1 }), Some(next))
    }
}

pub fn system() -> System<Raft<Locks>> {
    // Each run gets its own copy.
    let mut highest = 0;
    System::<Raft<Locks>>::new().model(ListOfGrants).always(
        "the token of a client was granted by a node",
        move |cluster| {
            highest = cluster.nodes().map(|node| node.application().last_token).fold(highest, u64::max);
            cluster.answered().last().and_then(|(_, grant)| *grant).is_none_or(|grant| grant.token <= highest)
        },
    )
}
