//! The clients that hold locks, and the resource behind each lock, which rejects a fencing token below one that it has seen.

use super::Clients;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::{ClientId, Completion};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::base::workloads::{Answer, Command, Kind, Workload, Workloads};
use seaworthy_engine::engine::workload::command_source::Sending;
use seaworthy_engine::scenarios::random_operations::ClientRng;
use std::num::NonZeroU32;

pub(super) const CLIENTS: Clients = Clients {
    request: |declared, request| acquire(declared, request.key("lock")),
    final_read: acquire,
    // Two readers would keep the lock from each other.
    has_one_reader: true,
    // The lock may have been granted, and then its lease must run out first.
    restarts_wait_on_failure: true,
    drains: false,
};

/// The base for the ids of owners, which is above all values. Adding the number of its acquire makes each owner unique.
const FIRST_OWNER: u64 = 40_000_000;

#[derive(Default)]
pub(super) struct Holders {
    grants: SortedMap<(ClientId, String), Grant>,
    /// The highest token that each resource has seen.
    resources: SortedMap<String, u64>,
}

/// A lock that a client believes it holds.
struct Grant {
    owner: u64,
    /// The fencing token, or 0 if the server gives none.
    token: u64,
    lease_ms: NonZeroU32,
    /// Whether the client has used the resource since its last answer from the server.
    has_used: bool,
}

impl Holders {
    fn first_of(&self, client: ClientId) -> Option<(&String, &Grant)> {
        self.grants.iter().find(|((holder, _), _)| *holder == client).map(|((_, key), grant)| (key, grant))
    }

    /// What a holder does next. Returns `None` if the client holds no lock, or abandons it as if it had crashed.
    pub(super) fn next(
        &mut self,
        client: ClientId,
        can_renew: bool,
        rng: &mut ClientRng<'_>,
    ) -> Option<Command> {
        let (key, has_used) = self.first_of(client).map(|(key, grant)| (key.clone(), grant.has_used))?;
        // After a use, the holder abandons the lock 1 time in 16, renews it 6 times in 16 if it can, and otherwise
        // releases it.
        match rng.below(16) {
            _ if !has_used => Some(Command::Use { key }),
            0 => {
                self.grants.remove(&(client, key));
                None
            }
            1..7 if can_renew => Some(Command::Renew { key, owner: None, token: None, lease_ms: None }),
            _ => self.release(client),
        }
    }

    /// The command that releases a lock of the client, or `None` if it holds none.
    pub(super) fn release(&self, client: ClientId) -> Option<Command> {
        self.first_of(client).map(|(key, _)| Command::Release { key: key.clone(), owner: None, token: None })
    }

    /// The time until the next operation of a holder. Before using the resource, it may be paused until its lease is
    /// over. After that, it may work for much of its lease, so that earlier holders and faults meet a lock that is
    /// held.
    pub(super) fn pause(&self, client: ClientId, rng: &mut ClientRng<'_>) -> Option<Span> {
        let (_, grant) = self.first_of(client)?;
        let percent_of_lease = match rng.below(4) {
            // One time in four, it outlasts its lease by 10 to 70 percent.
            0 if !grant.has_used => 110 + rng.below(60),
            // Two times in four, it works for up to 80 percent of its lease.
            0 | 1 if grant.has_used => rng.below(80),
            _ => 1,
        };
        let lease_micros = u64::from(grant.lease_ms.get()) * 1_000;
        Some(Span::micros(lease_micros / 100 * percent_of_lease))
    }

    /// Fills in the command of the operation with this number, from the grant that its client holds.
    pub(super) fn began(&mut self, client: ClientId, number: usize, command: Command) -> Sending<Workloads> {
        if let Command::Acquire { key, lease_ms, .. } = command {
            return Sending::As(Command::Acquire { key, owner: Some(owner_of(number)), lease_ms });
        }
        let name = (client, command.key().to_owned());
        let Some(grant) = self.grants.get_mut(&name) else { return Sending::Never(Completion::Failed) };
        let owner = Some(grant.owner);
        let token = Some(grant.token);
        match command {
            Command::Renew { key, .. } => {
                Sending::As(Command::Renew { key, owner, token, lease_ms: Some(grant.lease_ms) })
            }
            Command::Use { key } => {
                let highest = self.resources.get_or_default(key);
                *highest = grant.token.max(*highest);
                grant.has_used = true;
                Sending::Never(Completion::Ok(Answer::Accepted(grant.token == *highest)))
            }
            _ => {
                self.grants.remove(&name);
                Sending::As(Command::Release { key: name.1, owner, token })
            }
        }
    }

    /// Notes how an operation of any workload has ended.
    pub(super) fn ended(
        &mut self,
        client: ClientId,
        number: usize,
        command: &Command,
        completion: &Completion<Answer>,
    ) {
        let Completion::Ok(answer) = completion else { return };
        match (command, answer) {
            (
                Command::Acquire { key, lease_ms, .. },
                Answer::Token(_) | Answer::Accepted(true) | Answer::Lease { .. },
            ) => {
                let token = match answer {
                    Answer::Token(token) | Answer::Lease { token: Some(token), .. } => *token,
                    _ => 0,
                };
                let grant = Grant { owner: owner_of(number), token, lease_ms: *lease_ms, has_used: false };
                self.grants.insert((client, key.clone()), grant);
            }
            (Command::Renew { key, .. }, Answer::Accepted(true) | Answer::Lease { .. }) => {
                self.grants.get_mut(&(client, key.clone())).expect("only a holder renews").has_used = false;
            }
            (Command::Renew { key, .. }, _) => {
                self.grants.remove(&(client, key.clone()));
            }
            _ => {}
        }
    }
}

fn acquire(declared: &[Workload], key: String) -> Command {
    let lock = declared.iter().find(|workload| workload.kind == Kind::Lock);
    lock.expect("clients have asked for it").acquire(key)
}

fn owner_of(acquire: usize) -> u64 {
    FIRST_OWNER + acquire as u64
}
