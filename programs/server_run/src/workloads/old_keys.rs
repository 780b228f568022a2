//! Remembers what last happened to each key: which keys to update again at the end, and which updates were last seen
//! missing.

use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::Completion;
use seaworthy_engine::base::text::short_text::first_items;
use seaworthy_engine::base::workloads::{Access, Answer, Command, Kind};
use seaworthy_engine::engine::workload::command_source::OldKey;
use seaworthy_history::workloads::OperationType;
use std::cmp::Reverse;

/// The most keys that are updated again, for each way in which their last update has ended.
const KEYS_PER_ENDING: usize = 8;

/// The kinds of updates that a server need not support.
const OPTIONAL: [OperationType; 3] = [OperationType::Cas, OperationType::Delete, OperationType::Tombstone];

/// Roughly the most characters that the missing updates take in a violation.
const UPDATES_WIDTH: usize = 120;

#[derive(Default)]
pub(super) struct OldKeys {
    keys: SortedMap<(Kind, String), Key>,
    power_losses: u64,
}

struct Key {
    /// How its last update has ended, and the number of that operation.
    last_update: (Ending, Reverse<usize>),
    /// The key's last acknowledged update, and the number of power losses before its answer.
    acknowledged: Option<(Command, u64)>,
    /// The update that the key's last read has missed, if any.
    miss: Option<Miss>,
}

/// How an update has ended. `Unknown` sorts first, because an update that a fault has interrupted is the most likely to
/// have left a lock behind.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Ending {
    Unknown,
    Refused,
    Acknowledged,
}

struct Miss {
    /// The last update of the key that was acknowledged before the read ended.
    update: Command,
    follows_power_loss: bool,
}

impl OldKeys {
    pub(super) fn note_power_loss(&mut self) {
        self.power_losses += 1;
    }

    /// Notes how an operation has ended. Its answer `is_behind` if it misses something that was acknowledged.
    pub(super) fn ended(
        &mut self,
        number: usize,
        command: &Command,
        completion: &Completion<Answer>,
        is_behind: bool,
    ) {
        let Some(kind) = command.kind() else { return };
        let (read, updated) = keys_of(command);
        let ending = match completion {
            Completion::Ok(_) => Ending::Acknowledged,
            Completion::Failed => Ending::Refused,
            Completion::Unknown => Ending::Unknown,
        };
        if ending == Ending::Acknowledged {
            // A transaction with several reads does not tell which of them is behind.
            let has_missed_update = is_behind && read.len() == 1;
            for name in read {
                let Some(key) = self.keys.get_mut(&(kind, name.to_owned())) else { continue };
                key.miss = match &key.acknowledged {
                    Some((update, power_losses)) if has_missed_update => Some(Miss {
                        update: update.clone(),
                        follows_power_loss: *power_losses < self.power_losses,
                    }),
                    _ => None,
                };
            }
        }
        let has_effect =
            ending == Ending::Acknowledged && *completion != Completion::Ok(Answer::Swapped(false));
        for name in updated.into_iter().map(|name| (kind, name.to_owned())) {
            if ending == Ending::Refused && !self.keys.contains_key(&name) {
                continue;
            }
            let last_update = (ending, Reverse(number));
            let key =
                self.keys.get_or_insert_with(name, || Key { last_update, acknowledged: None, miss: None });
            key.last_update = last_update;
            if has_effect {
                key.acknowledged = Some((command.clone(), self.power_losses));
            }
        }
    }

    /// Chooses some of the keys that may have had an update. The first key of a workload also gets each optional
    /// operation that `has_worked`.
    pub(super) fn to_update(&self, has_worked: &dyn Fn(OperationType) -> bool) -> Vec<OldKey> {
        let names = Vec::from_iter(self.keys.keys());
        let mut order = Vec::from_iter(self.keys.values().map(|key| key.last_update).zip(0..names.len()));
        order.sort_shared();
        // Each group has the keys with one ending, the latest update first.
        let groups = order.chunk_by(|((ending, _), _), ((next_ending, _), _)| ending == next_ending);
        let chosen =
            groups.flat_map(|group| group.iter().take(KEYS_PER_ENDING)).map(|(_, place)| names[*place]);
        let mut updates = Vec::from_iter(chosen.map(|(kind, key)| OldKey {
            kind: *kind,
            key: key.clone(),
            operation: None,
        }));
        for operation in OPTIONAL.into_iter().filter(|it| has_worked(*it)) {
            if let Some(first) = updates.iter().find(|update| update.kind == operation.row().workload) {
                updates.push(OldKey { operation: Some(operation), ..first.clone() });
            }
        }
        updates
    }

    /// A sentence about the keys whose final read has missed an update, or `None` if there are none.
    pub(super) fn missing_text(&self) -> Option<String> {
        let misses = Vec::from_iter(self.keys.values().filter_map(|key| key.miss.as_ref()));
        let updates = Vec::from_iter(misses.iter().map(|miss| format!("`{}`", miss.update.checked())));
        let (keys, last) = match misses.len() {
            0 => return None,
            1 => ("one key".to_owned(), "Its last update was"),
            count => (format!("{count} keys"), "Their last updates were"),
        };
        let when = if misses.iter().all(|miss| miss.follows_power_loss) { " after a power loss" } else { "" };
        Some(format!(
            "Data may be lost too: the last read of {keys} missed an acknowledged update{when}. {last} {}",
            first_items(&updates, UPDATES_WIDTH, "")
        ))
    }
}

/// The keys that a command reads, and those that it updates.
fn keys_of(command: &Command) -> (Vec<&str>, Vec<&str>) {
    match command {
        Command::Read { key } | Command::ReadCounter { key } => (vec![key], Vec::new()),
        Command::Write { key, .. }
        | Command::Delete { key }
        | Command::Cas { key, .. }
        | Command::Add { key, .. }
        | Command::Append { key, .. }
        | Command::Tombstone { key } => (Vec::new(), vec![key]),
        Command::Transaction { accesses } => {
            let mut read = Vec::new();
            let mut updated = Vec::new();
            for access in accesses {
                #[deny(clippy::wildcard_enum_match_arm)]
                match access {
                    Access::Read { key } => read.push(key.as_str()),
                    Access::Append { key, .. } => updated.push(key.as_str()),
                    _ => unreachable!("the lint demands an arm for each variant"),
                }
            }
            (read, updated)
        }
        _ => Default::default(),
    }
}
