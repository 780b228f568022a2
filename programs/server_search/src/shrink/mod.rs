//! Shrinks a server's failing scenario. Each run takes seconds, so the passes that save most per run come first:
//!
//! 1. `sketches` tries the contradicting operations with a few faults. Failing that, `excerpts` tries parts of the run.
//! 2. `events` removes unneeded events from the `timeline`, and `gaps` removes idle time.
//! 3. `setup` removes nodes, clients, host faults and settings.
//! 4. Finally, times are rounded, fault points are reduced to single firings, and the result is tried with other seeds.
//!
//! Most passes give `removal` a list of parts, with the chance that the failure needs each. A server has no campaigns, no rules for
//! single messages and no settings of Raft, so no run is spent on those.

mod written_run;
mod sketches;
mod excerpts;
mod events;
mod gaps;
mod setup;
mod timeline;
mod removal;

use events::Round;
use removal::{chance_among, remove_parts};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::shrink::candidate::Candidate;
use seaworthy_search::shrink::firings::write_firings;
use seaworthy_search::shrink::search::Search;
use seaworthy_search::shrink::simplify_scenario::{drop_clients, drop_nodes, take_large_steps};
use seaworthy_search::shrink::simplify_values::shorten_names;
use seaworthy_search::shrink::versions::drop_versions;

/// With at most this many events, a run spends most of its time on starting clients and on idle servers.
const FEW_EVENTS: usize = 40;

/// How many other seeds one attempt tries in search of a failing run.
const SEEDS_PER_ATTEMPT: u64 = 3;

/// Makes all attempts to shrink a violation.
pub(super) fn reduce(search: &mut Search<'_>) {
    // The run with its events on the timeline may have a few more steps than the given one.
    search.is_last_attempt = false;
    write_timeline(search);
    search.enter("removing events");
    drop_versions(search);
    setup::drop_idle_nodes(search);
    events::drop_kinds(search);
    if FEW_EVENTS < search.best.timeline.len() {
        search.enter("trying the evidence alone");
        sketches::take_first(search, 1);
        search.enter("removing events");
    }
    if search.best.timeline.len() <= FEW_EVENTS {
        setup::merge_clients(search);
    }
    // Only long gaps are shortened for now, because in a tight run most events seem needed.
    gaps::shorten_long(search);
    events::drop_some(search, Round::First);
    if !search.is_readable() {
        // An event may seem needed only because its removal shifts the random numbers of the others.
        search.enter("removing events with other seeds");
        search.effort.further_seeds = SEEDS_PER_ATTEMPT;
        events::drop_some(search, Round::First);
        search.effort.further_seeds = 0;
    }
    setup::merge_clients(search);
    gaps::shorten(search);
    search.enter("dropping features");
    setup::drop_settings(search);
    drop_clients(search);
    drop_nodes(search);
    search.enter("removing events");
    drop_remaining_events(search);
    let reduced = search.best_candidate();
    tidy(search);
    try_other_seeds(search, &reduced);
}

/// Replaces the scenario's random events with a small fixed timeline that still fails.
fn write_timeline(search: &mut Search<'_>) {
    search.enter("trying the evidence alone");
    if sketches::take_first(search, 0) {
        search.take(1, &|best, _| Some(setup::plain(best)).filter(|plain| plain != best));
        return;
    }
    search.enter("trying parts of the run alone");
    if !excerpts::take_smallest(search) && gaps::has_random_events(&search.best) {
        take_large_steps(search);
        search.enter("trying parts of the run alone");
        excerpts::take_smallest(search);
    }
}

/// Keeps removing events, because one that was needed may become removable once others are gone or closer. Returns
/// whether any was removed.
fn drop_remaining_events(search: &mut Search<'_>) -> bool {
    let mut has_dropped = false;
    while events::drop_some(search, Round::Later) {
        gaps::shorten(search);
        has_dropped = true;
    }
    has_dropped
}

/// A candidate may have passed only by chance. So this continues from `reduced` with another seed at which it fails,
/// and keeps the better result.
fn try_other_seeds(search: &mut Search<'_>, reduced: &Candidate) {
    for attempt in 1..=search.effort.multiple {
        let best = search.best_candidate();
        search.enter("trying other seeds");
        if best.any_seed || search.is_over() {
            break;
        }
        search.restore(reduced.clone());
        if search.take_another(attempt, SEEDS_PER_ATTEMPT) {
            let is_written = gaps::has_random_events(&search.best) && excerpts::take_smallest(search);
            if drop_remaining_events(search) || is_written {
                tidy(search);
            }
        }
        search.restore(match search.best_candidate() {
            other if other.is_clearly_smaller(&best) => other,
            _ => best,
        });
    }
}

/// The final passes. They come last because any later change would shift the numbered firings of fault points, or need
/// another run at each seed.
fn tidy(search: &mut Search<'_>) {
    search.enter("rounding values");
    gaps::round_times(search);
    shorten_names(search);
    if write_firings(search) {
        let rules = search.best.fault_points.clone();
        remove_parts(search, vec![chance_among(2, rules.len()); rules.len()], &|best, is_removed| {
            let kept = rules
                .iter()
                .zip(is_removed)
                .filter(|(rule, is_removed)| !**is_removed && best.fault_points.contains(rule));
            Scenario { fault_points: kept.map(|(rule, _)| rule.clone()).collect(), ..best.clone() }
        });
    }
    search.enter("trying other seeds");
    search.take_for_any_seed(1, &|best, _| Some(best.clone()));
}
