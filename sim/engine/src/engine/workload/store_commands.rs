//! The commands of the key-value store for the clients of a run.

use super::command_source::{CommandSource, Wanted};
use super::generator::{Generator, Issuer, KeyUse};
use crate::base::collections::shared_sort::tree_of;
use crate::base::collections::sorted_map::SortedMap;
use crate::base::history::{ClientId, Completion};
use crate::base::randomness::Randomness;
use crate::scenarios::model::{Action, Scenario, TimelineEvent};
use seaworthy_core::kv::{Command, Store};
use seaworthy_core::types::Bytes;
use std::collections::BTreeSet;

/// A [`Generator`], and the keys that are in use.
pub(crate) struct StoreCommands {
    generator: Generator,
    /// The key of each client's open operation.
    open: SortedMap<ClientId, KeyUse>,
    /// The keys in commands of the timeline. They are never retired, because the timeline may use them again.
    timeline_keys: BTreeSet<Bytes>,
}

impl StoreCommands {
    pub(crate) fn new(scenario: &Scenario) -> Self {
        let key_of = |event: &TimelineEvent| match &event.action {
            Action::Invoke { command, .. } => {
                Command::parse(command).ok().map(|command| command.key().clone())
            }
            _ => None,
        };
        Self {
            generator: Generator::new(super::workload_of(scenario)),
            open: SortedMap::new(),
            timeline_keys: tree_of(scenario.timeline.iter().filter_map(key_of)),
        }
    }
}

impl CommandSource<Store> for StoreCommands {
    fn next(&mut self, client: ClientId, number: u64, wanted: Wanted, random: &mut Randomness) -> Command {
        let issuer = Issuer { client, number };
        let (command, key_use) = match wanted {
            Wanted::Any | Wanted::Read => self.generator.command(issuer, wanted == Wanted::Read, random),
            Wanted::LastRead | Wanted::LastWrite => {
                self.generator.probe(issuer, client.0 as usize, wanted == Wanted::LastWrite, random)
            }
        };
        self.open.insert(client, key_use);
        command
    }

    fn ended(&mut self, client: ClientId, command: &Command, completion: &mut Completion) {
        if let Some(key_use) = self.open.remove(&client) {
            self.generator.ended(key_use, command, completion);
        }
    }

    fn retired(&mut self) -> Vec<Bytes> {
        let mut keys = self.generator.retired();
        keys.retain(|key| !self.timeline_keys.contains(key));
        keys
    }
}
