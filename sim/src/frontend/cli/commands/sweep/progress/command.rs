//! The parts of a command line that decide which runs a sweep makes, and what it counts. They distinguish sweeps that
//! share one `--out` folder. Options that only affect speed, output or when to stop are left out.

use crate::frontend::cli::arguments::{Arguments, CoverageKind, SweepArguments};
use seaworthy_log_parsers::printable;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::Shard;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use xxhash_rust::xxh3::xxh3_64;

/// The maximum length of an option in a message, in characters.
const OPTION_MAX: usize = 200;

/// How the command line selects the system under test.
pub(crate) struct TestedSystem {
    options: Vec<(&'static str, String)>,
}

/// The identity of a sweep, which names its progress file.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SweepCommand {
    /// Maps the name of each option that is set to the option as the user would type it.
    options: BTreeMap<String, String>,
    shard: Option<Shard>,
}

impl TestedSystem {
    /// `linked` is the system that is compiled into this program.
    pub(crate) fn of(linked: &Simulator, arguments: &Arguments) -> Self {
        let new = &arguments.system.system;
        let old = &arguments.system.upgrade_from;
        // Prefer the command of a wrapper that builds the system, because it may pass another path each time.
        let wrapper = std::env::var("SEAWORTHY_SYSTEM_COMMAND").ok().filter(|command| !command.is_empty());
        let system = match (wrapper, new) {
            (Some(wrapper), _) => wrapper,
            (None, Some(new)) => format!("--system {new}"),
            (None, None) => linked.system().name().to_owned(),
        };
        let options = vec![
            ("--system", system),
            ("--upgrade-from", old.iter().map(|old| format!("--upgrade-from {old}")).collect()),
            ("--without", arguments.without.as_options().trim().to_owned()),
        ];
        Self { options }
    }
}

impl SweepCommand {
    pub(super) fn of(tested: &TestedSystem, arguments: &SweepArguments) -> Self {
        // Listing every field makes the compiler ask whether a new option changes the runs.
        let SweepArguments {
            scenarios,
            runs,
            seeds,
            swarm_seeds,
            test_defaults,
            no_swarm,
            crash_points,
            exchanges,
            shard,
            inject,
            coverage,
            outcome,
            time_limit: _,
            max_failures: _,
            resume: _,
            jobs: _,
            known: _,
            html: _,
            lcov: _,
            all_rows: _,
            count_failures: _,
        } = arguments;
        // Each option becomes its name and its text. The text is empty if the option is not set.
        let flag =
            |name: &'static str, is_set: bool| (name, if is_set { name.to_owned() } else { String::new() });
        let with_value = |name: &'static str, value: Option<String>| {
            (name, value.iter().map(|value| format!("{name} {value}")).collect())
        };
        let range = |seeds: &Option<Range<u64>>| seeds.as_ref().map(|seeds| format!("{seeds:?}"));
        let own = [
            ("SCENARIO", scenarios.join(" ")),
            with_value("--runs", runs.map(|runs| runs.to_string())),
            with_value("--seeds", range(seeds)),
            with_value("--swarm-seeds", range(swarm_seeds)),
            with_value("--inject", (!inject.bugs.is_empty()).then(|| inject.bugs.join(" --inject "))),
            flag("--test-defaults", *test_defaults),
            flag("--no-swarm", *no_swarm),
            flag("--crash-points", *crash_points),
            flag("--exchanges", *exchanges),
            ("--coverage", coverage.map(CoverageKind::option).unwrap_or_default().to_owned()),
            flag("--verify-determinism", outcome.verify_determinism),
        ];
        let set = tested.options.iter().cloned().chain(own).filter(|(_, text)| !text.is_empty());
        Self { options: set.map(|(name, text)| (name.to_owned(), text)).collect(), shard: *shard }
    }

    /// The same command with `--branch`, which versions up to 0.1.7 had. Such a sweep now continues without that flag.
    pub(super) fn with_former_branch_flag(&self) -> Self {
        let mut former = self.clone();
        former.options.insert("--branch".into(), "--branch".into());
        former
    }

    /// A name for the command's files.
    pub(super) fn key(&self) -> String {
        format!("{:016x}", xxh3_64(&serde_json::to_vec(self).expect("the keys are text")))
    }

    /// Describes how `other` differs, in phrases such as ``had `--runs 5` instead of `--runs 6` ``. The list is empty for
    /// another shard of the same sweep.
    pub(super) fn differences_of(&self, other: &Self) -> Vec<String> {
        let names = BTreeSet::from_iter(self.options.keys().chain(other.options.keys()));
        let mut pairs = Vec::from_iter(
            names.into_iter().map(|name| [self, other].map(|command| command.options.get(name).cloned())),
        );
        if self.shard.map(Shard::count) != other.shard.map(Shard::count) {
            pairs.push([self, other].map(|command| command.shard.map(|shard| format!("--shard {shard}"))));
        }
        let shorten = |text: Option<String>| text.map(|text| printable(&text, OPTION_MAX));
        let phrase = |pair: [Option<String>; 2]| match pair.map(shorten) {
            [Some(ours), Some(theirs)] => Some(format!("had `{theirs}` instead of `{ours}`")),
            [None, Some(theirs)] => Some(format!("had `{theirs}`")),
            [Some(ours), None] => Some(format!("did not have `{ours}`")),
            [None, None] => None,
        };
        pairs.into_iter().filter(|[ours, theirs]| ours != theirs).filter_map(phrase).collect()
    }
}
