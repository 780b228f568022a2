//! A parsed system file whose keys have the right types. It remembers where each key is in the text, so that errors can
//! point there.

use super::Mistake;
use super::conversion::convert;
use super::keys::Keys;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_wire::commands::Guarantee;
use serde::Deserialize;
use std::ops::Range;
use std::path::Path;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// An alias for the fault `crash`, whose name is easily mistaken for a crash of the program.
const POWER_LOSS: &str = "power_loss";

pub(super) struct Document<'a> {
    pub(super) keys: Keys,
    root: Spanned<DeValue<'a>>,
}

impl<'a> Document<'a> {
    /// Parses a system file's `text`. `path` is its real path.
    pub(super) fn parse(text: &'a str, path: &Path) -> Result<Self, Vec<Mistake>> {
        let table = DeTable::parse(text).map(Spanned::into_inner).map_err(|error| {
            let help = "the file must be valid TOML: put each command in quotes, such as start = 'my-server --dir \
                        \"$HOME\"', or between ''' if it spans several lines";
            vec![Mistake::at(error.span().unwrap_or(0..0), error.message(), help)]
        })?;
        let mut keys = Keys::deserialize(convert(&table)?).expect("the schema has checked the types");
        let host = &mut keys.host;
        host.path = path.to_string_lossy().into_owned();
        host.project.clone_from(&keys.hello.name);
        host.folder = path.parent().unwrap_or(path).to_owned();
        let role_faults = host.roles.iter_mut().map(|role| &mut role.service.unsupported_faults);
        for name in
            role_faults.chain([&mut host.unsupported_faults]).flatten().filter(|name| *name == POWER_LOSS)
        {
            FaultKind::Crash.name().clone_into(name);
        }
        host.has_workloads = !keys.workloads.is_null();
        if host.has_clients() && !host.has_workloads {
            let names = Vec::from_iter(host.operations.keys().map(String::as_str));
            host.guarantee.get_or_insert(usual_guarantee(&names));
        }
        Ok(Self { keys, root: Spanned::new(0..0, DeValue::Table(table)) })
    }

    /// Whether the file has this key at its top level, even if the value is the default.
    pub(super) fn has(&self, key: &str) -> bool {
        self.has_path(&[key])
    }

    pub(super) fn has_path(&self, path: &[&str]) -> bool {
        self.find(path).is_some()
    }

    /// The byte range of the last key in `path`, or the start of the file if there is no such key.
    pub(super) fn key(&self, path: &[&str]) -> Range<usize> {
        let find_span = || {
            let (last, parents) = path.split_last()?;
            Some(self.find(parents)?.get_ref().as_table()?.get_key_value(*last)?.0.span())
        };
        find_span().unwrap_or(0..0)
    }

    /// The byte range of the value at `path`. Within a list, a part of the path is an index.
    pub(super) fn value(&self, path: &[&str]) -> Range<usize> {
        self.find(path).map_or(0..0, Spanned::span)
    }

    /// The byte range of an item in a top-level list.
    pub(super) fn item(&self, list: &str, position: usize) -> Range<usize> {
        self.value(&[list, &position.to_string()])
    }

    fn find(&self, path: &[&str]) -> Option<&Spanned<DeValue<'a>>> {
        path.iter().try_fold(&self.root, |value, part| match value.get_ref() {
            DeValue::Array(items) => items.get(part.parse::<usize>().ok()?),
            other => other.as_table()?.get(*part),
        })
    }
}

/// The default guarantee for a file with these operations. A misspelled name must not disable the register check.
fn usual_guarantee(names: &[&str]) -> Guarantee {
    // This decides how released files are judged, so it must not follow changes to the spelling hints.
    let resembles_write =
        |name: &str| strsim::osa_distance(&name.to_lowercase(), "write") <= name.len().div_ceil(4);
    let updates_register =
        |name: &&str| ["write", "cas"].contains(name) || names.contains(&"read") && resembles_write(name);
    if names.iter().any(updates_register) || names.iter().all(|name| *name == "read") {
        Guarantee::Linearizability
    } else {
        Guarantee::None
    }
}
