//! Stands in for `arguments::process` in a build without the feature `process`, which tests only the system that is linked into it.

use super::Command;
use clap::Args;
use std::path::Path;

// No option sets these. A doc comment here would replace the text of the help.
#[derive(Debug, Args)]
pub(crate) struct SystemArguments {
    #[arg(skip)]
    pub(crate) system: Option<String>,
    #[arg(skip)]
    pub(crate) upgrade_from: Option<String>,
}

impl SystemArguments {
    pub(crate) fn complete(&mut self, _: &Command, _has_own_system: bool) {}

    pub(crate) fn files(&self) -> Option<(&str, Option<&str>)> {
        None
    }

    pub(crate) fn upgrade_option(&self) -> String {
        String::new()
    }

    pub(crate) fn as_options(&self) -> String {
        String::new()
    }
}

pub(crate) fn is_pack(_: &Path) -> bool {
    false
}
