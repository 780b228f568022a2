//! Shrinks with a shorter wait after the last fault. A failure of progress shows only at the end of a long wait, and every candidate
//! that fails would otherwise simulate all of it.

use super::search::Search;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Liveness, Scenario};

/// The short wait, in the longest election timeouts. Most clusters that recover at all have done so by then.
const SHORT_WAIT_TIMEOUTS: u64 = 8;

/// Reduces the scenario while it has a short wait. A result counts only if it fails with the whole wait too; otherwise the
/// cluster may just have been slow, and the search starts again.
pub(super) fn with_short_wait(search: &mut Search<'_>, reduce: fn(&mut Search<'_>)) {
    let given = search.best_candidate();
    let given_within = search.best.liveness.within;
    let whole = search.best.time_to_recover();
    let short = search.longest_election_timeout() * SHORT_WAIT_TIMEOUTS;
    let fails_after_whole_wait =
        search.best.liveness.check && search.best.duration + whole <= given.run.report.virtual_time;
    search.enter("shortening the wait");
    // This is not needed with injected bugs: the run without them shows which wait is enough, and the result keeps that.
    let is_worth_trying = fails_after_whole_wait && short < whole && search.best.injected.is_empty();
    if is_worth_trying && search.take(1, &|best, _| Some(with_wait(best, Some(short)))).is_some() {
        search.on_short_wait(whole.0.div_ceil(short.0));
        reduce(search);
        search.take_smallest();
        search.enter("confirming with the full wait");
        if search.confirm(with_wait(&search.best, given_within), given) {
            return;
        }
    }
    reduce(search);
}

/// Returns the scenario with this limit for its liveness phase, if it has one.
fn with_wait(scenario: &Scenario, within: Option<Span>) -> Scenario {
    let within = if scenario.liveness.check { within } else { scenario.liveness.within };
    Scenario { liveness: Liveness { within, ..scenario.liveness.clone() }, ..scenario.clone() }
}
