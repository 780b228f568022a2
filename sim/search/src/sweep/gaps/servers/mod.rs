//! Turns the counts of a server's runs into the sentences under "Not tested". The few gaps that can change a
//! verdict are worded in `results/unexercised.rs`, or beside their counts if one run can show them.

mod test_commands;
mod suite;
mod exchanges;
mod settings;
mod late_answers;
pub(super) mod sdk;
pub(super) mod dropped_lines;
pub(super) mod uptime;

pub(super) use exchanges::ExchangeChoice;
pub use test_commands::gap_of_test_folders;

use crate::sweep::results::unexercised::{NAME_MAX, failing_requests, gap_of_late_starts, of_runs};
use seaworthy_engine::base::text::short_text::{grouped, listed};
use seaworthy_engine::engine::report::Gap;
use seaworthy_log_parsers::printable;
use seaworthy_shared_types::Tries;
use seaworthy_shared_types::server_counts::Activity;
use std::collections::BTreeMap;

/// With fewer tries, faults alone may explain why none succeeded.
const TRIES_MIN: u64 = 3;

/// An operation is hardly tested if it takes more than this many tries per answer, over at least `RARE_TRIES_MIN` tries. Faults and
/// standbys that refuse requests stay well below that.
const TRIES_PER_ANSWER_MAX: u64 = 10;
const RARE_TRIES_MIN: u64 = 100;

/// How many characters of a `ready` command's failure a report quotes.
const FAILURE_MAX: usize = 1_000;

/// Lists what was hardly tested, given that these counts are the sum over `runs` runs.
pub(super) fn gaps(activity: &Activity, runs: u64, choice: ExchangeChoice) -> Vec<Gap> {
    let of_runs = |count: u64| of_runs(count, runs);
    let mut gaps = Vec::from_iter(gap_of_readiness(activity));
    gaps.extend(activity.tests.iter().flat_map(test_commands::gaps));
    gaps.extend(exchanges::gaps(&activity.exchanges, choice));
    gaps.extend(activity.settings.iter().flat_map(settings::gaps));
    gaps.extend(activity.unclear_checks.gaps(&of_runs));
    gaps.extend(failing_requests(activity, TRIES_MIN, 1));
    gaps.extend(rare_answers(activity));
    let do_most_runs_start_late = runs / 2 < activity.late_starts;
    if do_most_runs_start_late {
        gaps.extend(gap_of_late_starts(activity, runs));
    }
    let mut add = |what: String, remedy: &str| gaps.push(Gap { what, remedy: remedy.to_owned() });
    if 0 < activity.runs_with_assertions.tried && activity.runs_with_assertions.succeeded == 0 {
        add(
            "no assertion was checked during a fault".into(),
            "The first one came after all faults had ended. Write the line `ready` to /proc/seaworthy when the test begins.",
        );
    }
    if 0 < activity.unreliable_runs {
        let Tries { tried, succeeded } = activity.unreliable_requests;
        add(
            format!(
                "most requests went unanswered after the last fault{}",
                of_runs(activity.unreliable_runs)
            ),
            &format!(
                "The nodes that were serving again answered {} of {}. Use --trace to see how the others end.",
                grouped(succeeded),
                grouped(tried)
            ),
        );
    }
    if let Some(most) = activity.silent_nodes.values().max() {
        let when = if activity.silent_nodes.values().all(|count| count == most) {
            of_runs(*most)
        } else {
            " in some runs".into()
        };
        add(
            format!(
                "{} answered nothing after the last fault{when}",
                node_names(activity, &activity.silent_nodes)
            ),
            "A standby may stay silent, and so may a node whose disk has failed. Use --trace to see what the node prints.",
        );
    }
    gaps
}

pub(super) fn routine_gaps(activity: &Activity) -> impl Iterator<Item = Gap> {
    activity
        .tests
        .iter()
        .flat_map(test_commands::routine_gaps)
        .chain(late_answers::gaps(activity.late_answers))
}

/// Reports the nodes on which the `ready` command never succeeded, if there are any.
pub fn gap_of_readiness(activity: &Activity) -> Option<Gap> {
    let failure = activity.unready_nodes.values().next()?;
    Some(Gap {
        what: format!(
            "the `ready` command never succeeded on {}",
            node_names(activity, &activity.unready_nodes)
        ),
        remedy: format!("It {}", printable(failure, FAILURE_MAX)),
    })
}

fn node_names<T>(activity: &Activity, by_node: &BTreeMap<String, T>) -> String {
    listed(by_node.keys().map(|node| activity.name_of(node)))
}

fn rare_answers(activity: &Activity) -> impl Iterator<Item = Gap> {
    activity.operations.iter().filter_map(|(name, Tries { tried, succeeded })| {
        let expected_max = succeeded.saturating_mul(TRIES_PER_ANSWER_MAX);
        let is_rarely_answered = 0 < *succeeded && RARE_TRIES_MIN <= *tried && expected_max < *tried;
        is_rarely_answered.then(|| {
            let name = printable(name, NAME_MAX);
            Gap::new(
                format!("`{name}` was answered in only {} of {} attempts", grouped(*succeeded), grouped(*tried)),
                "The checkers learn little from the other attempts. Replay a run with --trace to see how they end.",
            )
        })
    })
}
