//! Merges the results of all shards into the summary of the whole sweep, after checking that they belong together.

use crate::sweep::results::checks::Checks;
use crate::sweep::results::observed;
use crate::sweep::results::summary::UNDECIDED_KEPT;
use crate::sweep::results::tested_files::{image_differences, program_differences};
use crate::sweep::{Failure, Plan, PlannedBatch, ScenarioFigures, ShardResult, Summary};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use std::time::Duration;
use std::{iter, slice};

/// How many missing shards an error message lists.
const MISSING_NAMED: usize = 50;

/// Merges the results of a sweep's shards into its plan and summary. The results can be in any order, and each is
/// paired with its file name.
///
/// Unless a shard stopped early, the summary is the same as for an unsharded sweep. The real time is taken from the
/// slowest shard.
///
/// # Errors
/// Returns a message for each result that is a duplicate or belongs to another sweep or system, and one that lists any missing
/// shards.
pub fn merge(results: &[(String, ShardResult)]) -> Result<(&Plan, Summary), Vec<String>> {
    let shards = one_of_each(results)?;
    let plan = &shards[0].plan;
    let mut whole = Summary::of(&[]);
    whole.skipped_scenarios.clone_from(&shards[0].summary.skipped_scenarios);
    whole.scenarios_beyond_runs = shards[0].summary.scenarios_beyond_runs;
    let mut failures: Vec<_> = shards.iter().map(|result| result.summary.failures.iter()).collect();
    for (position, batch) in plan.batches.iter().enumerate() {
        let mut figures = merge_scenario(&shards, position, batch);
        whole.tally.add(&figures.tally);
        // A shard lists its failures in the order of the scenarios, so its next ones belong to this scenario.
        let first = whole.failures.len();
        for (result, failures) in shards.iter().zip(&mut failures) {
            let failed = result.summary.scenarios[position].tally.failed();
            whole.failures.extend(failures.take(failed as usize).cloned());
        }
        // Sort the failures and their run numbers alike, as an unsharded sweep would have listed them.
        let orders = whole.failures[first..].iter().map(|failure| batch.order(failure.seed));
        let mut failed_runs = Vec::from_iter(orders.zip(figures.failed_runs));
        failed_runs.sort_shared();
        figures.failed_runs = failed_runs.into_iter().map(|(_, number)| number).collect();
        whole.scenarios.push(figures);
        whole.failures[first..].sort_shared_by_key(|failure| batch.order(failure.seed));
    }
    add_former_scenarios(&mut whole, &shards, failures);
    whole.checks = Checks::merged(shards.iter().map(|result| result.summary.checks.as_ref()));
    whole.set_observed(observed::merged(shards.iter().map(|result| result.summary.observed.clone())));
    let mut slowest = Duration::ZERO;
    for ShardResult { summary, .. } in shards {
        add_sweep_totals(&mut whole, summary, plan);
        slowest = slowest.max(Duration::try_from_secs_f64(summary.speed.wall_seconds).unwrap_or_default());
    }
    whole.undecided.sort_by_cached_key(|run| {
        let position = plan.batches.iter().position(|batch| batch.argument == run.argument)?;
        Some((position, plan.batches[position].order(run.seed)))
    });
    whole.undecided.truncate(UNDECIDED_KEPT);
    whole.hash_in_order();
    whole.set_wall_time(slowest);
    Ok((plan, whole))
}

/// Adds the parts of a shard's summary that belong to no single scenario.
fn add_sweep_totals(whole: &mut Summary, summary: &Summary, plan: &Plan) {
    whole.planned = whole.planned.saturating_add(summary.planned);
    whole.reached.add(&summary.reached);
    whole.interrupted |= summary.interrupted;
    whole.stopped_undecided |= summary.stopped_undecided;
    // A shard does not record its `--max-failures`, but without a time limit nothing else stops it unannounced.
    let is_cut_short = summary.tally.runs < summary.planned && plan.time_limit.is_none();
    whole.reached_max_failures |= is_cut_short && !summary.interrupted && summary.early_stop().is_none();
    whole.changed_files.extend(summary.changed_files.iter().cloned());
    whole.explanations.extend(summary.explanations.clone());
    whole.steps_of_missed_expectations.extend(&summary.steps_of_missed_expectations);
    for (id, cause) in &summary.known_causes {
        whole.known_causes.entry(id.clone()).or_default().add(cause);
    }
    whole.undecided.extend_from_slice(&summary.undecided);
    if let Some(coverage) = &summary.coverage {
        whole.coverage.get_or_insert_default().add(coverage.clone());
    }
}

/// Appends the scenarios that only earlier versions ran, which may differ between shards. `failures` holds each shard's
/// remaining failures.
fn add_former_scenarios(
    whole: &mut Summary,
    shards: &[&ShardResult],
    failures: Vec<slice::Iter<'_, Failure>>,
) {
    let mut former = SortedMap::new();
    for (shard, (result, mut failures)) in shards.iter().zip(failures).enumerate() {
        for figures in &result.summary.scenarios[result.plan.batches.len()..] {
            let (sum, all_failures) = former.get_or_insert_with(&figures.argument, || {
                (ScenarioFigures::without_runs(&figures.scenario, &figures.argument), Vec::new())
            });
            add_figures(sum, figures, shards, shard);
            sum.fingerprints.extend(&figures.fingerprints);
            all_failures.extend(failures.by_ref().take(figures.tally.failed() as usize).cloned());
        }
    }
    for (figures, failures) in former.into_values() {
        whole.tally.add(&figures.tally);
        whole.scenarios.push(figures);
        whole.failures.extend(failures);
    }
}

/// Adds one shard's figures for a scenario to `sum`, apart from their fingerprints.
fn add_figures(sum: &mut ScenarioFigures, figures: &ScenarioFigures, shards: &[&ShardResult], shard: usize) {
    sum.failed_runs.extend(figures.failed_runs.iter().map(|number| runs_before(shards, shard, *number)));
    sum.tally.add(&figures.tally);
    sum.earlier.extend_from_slice(&figures.earlier);
}

/// Merges the shards' figures for one scenario. The caller must still sort its failed runs, which are in shard order.
fn merge_scenario(shards: &[&ShardResult], position: usize, batch: &PlannedBatch) -> ScenarioFigures {
    let mut sum =
        ScenarioFigures::without_runs(&shards[0].summary.scenarios[position].scenario, &batch.argument);
    let mut runs = Vec::new();
    for (shard, result) in shards.iter().enumerate() {
        let figures = &result.summary.scenarios[position];
        add_figures(&mut sum, figures, shards, shard);
        // Pair each fingerprint with its planned seed. If an earlier version has made more runs, the extra ones get the
        // highest seed, which only affects the order in which they are hashed.
        let seeds = batch.seeds_of(result.shard);
        runs.extend(seeds.iter().chain(iter::repeat(u64::MAX)).zip(&figures.fingerprints));
    }
    // A part counts as unexercised only if no shard exercised it.
    let all_figures = shards.iter().map(|result| &result.summary.scenarios[position]);
    let mut with_runs = all_figures.filter(|figures| 0 < figures.tally.runs);
    sum.unexercised = with_runs.next().map_or_else(Vec::new, |figures| figures.unexercised.clone());
    for figures in with_runs {
        sum.unexercised.retain(|gap| figures.unexercised.contains(gap));
    }
    runs.sort_shared_by_key(|(seed, _)| batch.order(*seed));
    sum.fingerprints = runs.into_iter().map(|(_, fingerprint)| *fingerprint).collect();
    sum
}

/// How many runs of all shards came before run `number` of `shard`. The shards ran side by side, so they count as
/// taking turns.
fn runs_before(shards: &[&ShardResult], shard: usize, number: u64) -> u64 {
    let before = |(other, result): (usize, &&ShardResult)| {
        let turns_taken = if other < shard { number + 1 } else { number };
        result.summary.tally.runs.min(turns_taken)
    };
    shards.iter().enumerate().map(before).sum()
}

/// Returns the shards 1 to N in order, or errors if the results are not exactly those.
fn one_of_each(results: &[(String, ShardResult)]) -> Result<Vec<&ShardResult>, Vec<String>> {
    // The majority is the reference, so that a leftover from another sweep is blamed even if it is the first file.
    let has_majority = |(_, one): &&(String, ShardResult)| {
        let agreeing = results.iter().filter(|(_, other)| difference(one, other).is_none()).count();
        results.len() < 2 * agreeing
    };
    let Some((reference_file, reference)) = results.iter().find(has_majority).or(results.first()) else {
        return Err(vec!["there is no result to merge".into()]);
    };
    let mut found = SortedMap::new();
    let mut problems = Vec::new();
    for (file, result) in results {
        if let Some(difference) = difference(reference, result) {
            problems.push(format!("{file} is from a different sweep than {reference_file}: {difference}"));
        } else if let Some((earlier, _)) = found.insert(result.shard.number.get(), (file, result)) {
            problems.push(format!("shard {} appears twice: in {earlier} and in {file}", result.shard));
        }
    }
    problems.extend(different_systems(&Vec::from_iter(found.iter().map(|(_, shard)| *shard))));
    let of = reference.shard.of.get();
    let mut missing = (1..=of).filter(|number| !found.contains_key(number));
    let mut named: Vec<String> =
        missing.by_ref().take(MISSING_NAMED).map(|number| number.to_string()).collect();
    if missing.next().is_some() {
        named.push("…".to_owned());
    }
    match &named[..] {
        [] => {}
        [only] => problems.push(format!("shard {only}/{of} is missing")),
        _ => problems.push(format!("the shards {} of {of} are missing", named.join(","))),
    }
    if problems.is_empty() {
        Ok(found.into_values().map(|(_, result)| result).collect())
    } else {
        Err(problems)
    }
}

/// A message for each result that contradicts an earlier one about the system. Shards may have read different files, so agreeing with
/// the first one is not enough.
fn different_systems(shards: &[(&String, &ShardResult)]) -> Vec<String> {
    let mut problems = Vec::new();
    let mut accepted: Vec<(&String, &Checks)> = Vec::new();
    let mut union_of_programs = Vec::new();
    for (file, result) in shards {
        let Some(checks) = &result.summary.checks else { continue };
        let contradiction = |(other, earlier): &(&String, &Checks)| {
            let mut phrases = program_differences(&earlier.programs, &checks.programs);
            phrases.extend(image_differences(&earlier.images, &checks.images));
            (!phrases.is_empty())
                .then(|| format!("{file} tested a different system than {other}: {}", phrases.join("; ")))
        };
        // Comparing all pairs would be slow for thousands of shards. So if this shard agrees with the union of the
        // accepted ones, compare it only with the first of them.
        let matches_union = program_differences(&union_of_programs, &checks.programs).is_empty();
        let compared = if matches_union { 1 } else { accepted.len() };
        if let Some(problem) = accepted.iter().take(compared).find_map(contradiction) {
            problems.push(problem);
            continue;
        }
        if accepted.is_empty() {
            union_of_programs.clone_from(&checks.programs);
        }
        union_of_programs.iter_mut().zip(&checks.programs).for_each(|(all, own)| all.add(own));
        accepted.push((file, checks));
    }
    problems
}

/// Says why two results cannot belong to the same sweep, if so.
fn difference(one: &ShardResult, other: &ShardResult) -> Option<String> {
    let ours = one.shard.of;
    let theirs = other.shard.of;
    match one.plan.difference(&other.plan) {
        None if ours != theirs => Some(format!("it is one of {theirs} shards, not of {ours}")),
        of_plans => of_plans,
    }
}
