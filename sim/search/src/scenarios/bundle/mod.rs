//! Gives access to the scenarios that are compiled into the program, and generates their index, `scenarios/README.md`.

use super::parse;
use seaworthy_engine::scenarios::model::HoldsFor;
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
#[inline]
pub fn index() -> String {
    let mut text = String::from(
        "# Scenarios\n\n\
         Each scenario is a claim about Raft, and is checked by running it: `seaworthy run scenarios/PATH`. Scenarios in\n\
         `injected/` contain an injected bug, which the checkers must find. Scenarios in `limits/` show what correct Raft\n\
         cannot do. Scenarios in `regressions/` once found a real bug. Editors complete and check the files by\n\
         `scenario.schema.json`. The sweep of another system runs those that hold for it, if it supports what they use.\n\
         Only the built-in system must reach the marks, messages and installed snapshots that they expect.\n",
    );
    let mut topic = None;
    for bundled in bundled() {
        let name = bundled.topic();
        if topic != Some(name) {
            topic = Some(name);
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenarios::SystemDescription;
    use seaworthy_engine::scenarios::model::Predicate;

    /// Such a scenario has only a timeline, so a reader can follow it to the mark.
    #[test]
    fn each_mark_of_our_raft_is_expected_by_a_small_scenario() {
        let mut missing = seaworthy_core::mark::NAMES.to_vec();
        for entry in bundled() {
            let scenario = parse(entry.path, entry.text).unwrap();
            if scenario.workload.is_none() && scenario.nemesis.is_empty() && scenario.injected.is_empty() {
                for expectation in &scenario.expect {
                    missing.retain(|name| expectation.that != Predicate::Marked((*name).to_owned()));
                }
            }
        }
        assert!(missing.is_empty(), "no scenario without workload, nemesis and bugs expects {missing:?}");
    }

    #[test]
    fn another_system_must_reach_marks_messages_and_snapshots_only_in_its_own_scenarios() {
        let other = SystemDescription { class: HoldsFor::AnyRaft, ..SystemDescription::default() };
        // The numbers of all expectations, and of those that stay.
        for (name, all, kept) in [("late-chunk-is-ignored", 7, 5), ("through-a-lagging-follower", 6, 5)] {
            let entry = bundled().iter().find(|entry| entry.stem() == name).unwrap();
            let ours = parse(entry.path, entry.text).unwrap().expect;
            let theirs = |text: &str| other.parse("copy.json", text).unwrap().0.expect;
            assert_eq!(ours.len(), all);
            assert_eq!(theirs(entry.text), ours[..kept].to_vec());
            assert_eq!(theirs(&entry.text.replace(name, "mine")), ours);
        }
    }

    /// Without a no-op, old entries wait for the next write. `liveness` may report that, but no expectation may count on the entry.
    #[test]
    fn no_scenario_for_any_raft_expects_a_leader_to_begin_with_a_no_op() {
        let simulator = crate::simulator::Simulator::default();
        let other = SystemDescription { class: HoldsFor::AnyRaft, ..SystemDescription::default() };
        let mut checked = 0;
        for entry in bundled() {
            let (mut scenario, _) = simulator.system().parse(entry.path, entry.text).unwrap();
            if other.is_addressed_by(&scenario) && scenario.workload.is_none() {
                other.fit_bundled_expectations(&mut scenario);
                scenario.injected = vec!["no_noop".into()];
                assert_eq!(simulator.run(&scenario, 0).missed, None, "{}", entry.path);
                checked += 1;
            }
        }
        assert!(10 < checked, "only {checked} scenarios were run");
    }

    /// Diagnostics find an expectation in the file by its position, which the removal of others must not change.
    #[test]
    fn expectations_that_other_systems_leave_out_come_last() {
        for entry in bundled() {
            let expect = parse(entry.path, entry.text).unwrap().expect;
            assert!(expect.is_sorted_by_key(|expectation| expectation.is_occurrence()), "{}", entry.path);
        }
    }
}
