//! Reads records with a `command` and an `answer` of a [workload](seaworthy_history::workloads). Nothing in
//! those two fields is guessed or unpacked.

use super::parts::Record;
use super::values::Content;
use crate::formats::notation::Notation;
use crate::formats::parsed_value::Data;
use crate::formats::role::Role;

impl<'a> Record<'a> {
    /// Whether the record's command is an object, or a string that contains one.
    pub(super) fn has_workload_command(&self) -> bool {
        let is_object = |command: &Data<'_>| command.fields().is_some();
        self.get(Role::Command).is_some_and(is_object) || self.has_quoted_command()
    }

    /// Drops the fields whose content must come from the command.
    pub(super) fn keep_only_command(&mut self) {
        for role in [Role::Function, Role::Key, Role::Value, Role::Input, Role::Position, Role::ReadMode] {
            *self.slot(role) = None;
        }
    }

    /// Takes the command or the answer out of the record. A saved failure stores both as strings that contain
    /// JSON.
    pub(super) fn take_json(&mut self, role: Role) -> Content<'a> {
        let is_quoted = self.has_quoted_command();
        let parsed = |data: Data<'a>| {
            let text = match &data {
                Data::Text(text) if is_quoted => text.trim_ascii(),
                _ => return data,
            };
            let mut notation = Notation::complete_json(text);
            match notation.value() {
                Ok(value) if notation.at == text.len() => value.into_owned(),
                _ => data,
            }
        };
        (self.take(role).map(parsed), role)
    }

    fn has_quoted_command(&self) -> bool {
        matches!(self.get(Role::Command), Some(Data::Text(text)) if text.starts_with('{'))
    }
}
