//! The scenarios that come with the program, and their index.

pub(crate) mod former_names;

use super::model::HoldsFor;
use super::parse;
use std::fmt::Write;

/// A scenario of the folder `scenarios`, compiled into the program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bundled {
    /// The path within that folder, with forward slashes: `elections/first-election.json`.
    pub path: &'static str,
    /// The content of the file.
    pub text: &'static str,
}

impl Bundled {
    /// The folder of the file, which is its topic: `elections`. Empty for a file that is in no folder.
    pub fn topic(&self) -> &'static str {
        self.path.rsplit_once('/').map_or("", |(topic, _)| topic)
    }

    /// The file's name without its extension, which is the scenario's name: `first-election`.
    pub fn stem(&self) -> &'static str {
        let file = self.path.rsplit('/').next().unwrap_or(self.path);
        file.strip_suffix(".json").unwrap_or(file)
    }
}

/// Every bundled scenario, in order of path.
pub fn bundled() -> &'static [Bundled] {
    include!(concat!(env!("OUT_DIR"), "/bundled.rs"))
}

/// The text of `scenarios/README.md`: every bundled scenario with its claim, by topic.
///
/// # Panics
/// If a bundled scenario is not valid, which is a bug of this program.
pub fn index() -> String {
    let mut text = String::from(
        "# Scenarios\n\n\
         Each scenario is a claim about Raft, and is checked by running it: `seaworthy run scenarios/PATH`. Scenarios in\n\
         `injected/` contain an injected bug, which the checkers must find. Scenarios in `limits/` show what correct Raft\n\
         cannot do. Scenarios in `regressions/` once found a real bug. Editors complete and check the files by\n\
         `scenario.schema.json`. The sweep of another system runs those that hold for it, if it supports what they use.\n",
    );
    let mut topic = None;
    for bundled in bundled() {
        if topic.replace(bundled.topic()) != Some(bundled.topic()) {
            let name = bundled.topic();
            let title = if name.is_empty() { "other" } else { name };
            write!(text, "\n## {title}\n| scenario | claim | holds for |\n|---|---|---|\n")
                .expect("a string takes all");
        }
        let Bundled { path, text: json } = bundled;
        let scenario =
            parse(path, json).unwrap_or_else(|problems| panic!("a bundled scenario is valid\n{problems}"));
        let claim = scenario.claim.replace('|', "\\|").replace('\n', " ");
        let holds_for = match scenario.holds_for {
            Some(HoldsFor::AnySystem) => "any system",
            Some(HoldsFor::AnyRaft) => "any Raft",
            Some(HoldsFor::Seaworthy) | None => "Seaworthy",
        };
        writeln!(text, "| [{}]({path}) | {claim} | {holds_for} |", bundled.stem())
            .expect("a string takes all");
    }
    text
}
