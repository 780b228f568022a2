//! `seaworthy harm`: continues a run that broke a rule, in search of a wrong answer, lost data or a stalled cluster.

use super::run_page::{RunPage, program_of_pages};
use super::shrink::{
    ShrunkRun, next_commands, save_in, shrink_within, without_needless_bugs, without_result, write_result,
};
use crate::frontend::cli::arguments::{HarmArguments, HumanOrJson, ShrinkLimits};
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::formats::json_output::{self, HarmObject};
use crate::frontend::cli::formats::progress::Spinner;
use crate::frontend::cli::formats::text::Layout;
use crate::frontend::cli::inputs::{NamedRun, find_failure};
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::terminal::output::{BAD, FAINT, UNSURE};
use crate::frontend::cli::{Error, Exit, Output, threads};
use seaworthy_engine::base::execution::interruption::sparing_runs;
use seaworthy_engine::base::property::PropertyRule;
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::engine::report::{FoundViolation, Verdict};
use seaworthy_search::guided::harm::{Followed, HarmSearch, NoBrokenRule};
use seaworthy_search::shrink::{ShrinkError, ShrunkScenario};
use seaworthy_search::simulator::Simulator;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Searches the continuations of a failure for a harm, and shrinks the first one that shows a harm.
pub(crate) fn harm(
    simulator: &Simulator,
    arguments: &HarmArguments,
    output: &mut Output,
) -> Result<Exit, Error> {
    if simulator.system().declaration.unchecked.harms_only {
        return Err(Error::Input("with --harms-only no rule is checked, so there is none to follow".into()));
    }
    let failure = find_failure(simulator, "harm", &arguments.failure)?;
    let scenario = without_needless_bugs(simulator, &failure).unwrap_or(failure.scenario);
    let seed = failure.seed;
    let mut search = HarmSearch::new(simulator, &scenario, seed).map_err(|why| refusal(why, seed))?;
    search.avoided =
        arguments.avoid.iter().map(|name| avoided_rule(name, search.rule)).collect::<Result<_, _>>()?;
    let interrupted = interrupt::watch_and_end_long_runs();
    let is_interrupted = || interrupted.load(Ordering::Relaxed);
    let started = Instant::now();
    let mut spinner = Spinner::new();
    let Followed { runs, harm, .. } = search.run(threads(arguments.jobs), &mut |runs| {
        spinner.update(&format!("no harm in {}", counted(runs, "run")));
        runs < arguments.runs.get()
            && started.elapsed() < Duration::from(arguments.budget)
            && !is_interrupted()
    });
    spinner.finish();
    let was_cut_short = harm.is_none() && runs < arguments.runs.get();
    let object = HarmObject {
        rule: search.rule.name,
        broken: &search.broken,
        rules: Vec::new(),
        runs,
        stopped: was_cut_short,
        harm: None,
        other_failure: None,
    };
    let exit = if let Some((scenario, _violation)) = harm {
        let harms_only = simulator.clone().harms_only();
        let HarmArguments { budget, candidates, jobs, .. } = *arguments;
        let limits = ShrinkLimits { budget, candidates, jobs };
        // Only accept a smaller scenario if the broken rule may still be the cause of its harm.
        let premise = |scenario: &_, seed| search.may_be_cause_in(scenario, seed);
        let shrunk =
            match shrink_within(&harms_only, &NamedRun { scenario, seed }, &premise, &limits, interrupted) {
                Ok(shrunk) => shrunk,
                Err(ShrinkError::Stopped) if is_interrupted() => return Ok(without_result()),
                Err(error) => return Err(error.into()),
            };
        if let Some(unrelated) = harm_without_broken_rule(&harms_only, &search, &shrunk, &limits, interrupted)
        {
            write_harm(&harms_only, arguments, &unrelated, object, output)?;
            Exit::Undecided
        } else {
            let broken = sparing_runs(|| search.same_rule_in(&shrunk.scenario, shrunk.seed));
            let rules = sparing_runs(|| search.rules_in(&shrunk.scenario, shrunk.seed));
            let object = HarmObject { broken: broken.as_ref().unwrap_or(object.broken), rules, ..object };
            write_harm(&harms_only, arguments, &shrunk, object, output)?;
            Exit::Failed
        }
    } else {
        write_no_harm(arguments.format, search.rule, &object, output)?;
        Exit::Undecided
    };
    output.flush()?;
    Ok(if is_interrupted() { Exit::Interrupted } else { exit })
}

/// Shrinks a harm again, this time without requiring the rule to stay broken. Returns the result if it still shows the
/// harm but no longer breaks the rule, which means that the harm has another cause. A run with an injected bug needs no
/// such control, because the search has already repeated it without the bug.
fn harm_without_broken_rule(
    harms_only: &Simulator,
    search: &HarmSearch<'_>,
    harm: &ShrunkScenario,
    limits: &ShrinkLimits,
    interrupted: &AtomicBool,
) -> Option<ShrunkScenario> {
    if !harm.scenario.injected.is_empty() {
        return None;
    }
    let run = NamedRun { scenario: harm.scenario.clone(), seed: harm.seed };
    let no_premise = |_: &_, _| true;
    let control = shrink_within(harms_only, &run, &no_premise, limits, interrupted).ok()?;
    let rules = sparing_runs(|| search.rules_in(&control.scenario, control.seed));
    if rules.contains(&search.rule.name) { None } else { Some(control) }
}

fn avoided_rule(name: &str, followed: &PropertyRule) -> Result<&'static str, Error> {
    let rule = PropertyRule::named(name).map_err(Error::Input)?;
    let why = if !rule.can_be_followed() {
        "violating it ends the run; use --without to look past a harm"
    } else if rule == followed {
        "it is the rule being followed"
    } else {
        return Ok(rule.name);
    };
    Err(Error::Input(format!("{name} cannot be avoided: {why}")))
}

fn refusal(why: NoBrokenRule, seed: u64) -> Error {
    let nothing = |why: &str| format!("there is no broken rule to follow: the run with seed {seed} {why}");
    Error::Input(match why {
        NoBrokenRule::Passes(Verdict::Cutoff) => nothing("exceeds a limit"),
        NoBrokenRule::Passes(_) => nothing("violates no property"),
        NoBrokenRule::Panics(panic) => return Error::Internal(nothing(&format!("panics: {panic}"))),
        NoBrokenRule::IsHarm(found) => {
            format!(
                "this failure is already a harm: it violates {}; use `shrink` to minimize it",
                violation_name(&found)
            )
        }
        NoBrokenRule::EndsRun(rule) => {
            format!("{} cannot be followed: a run cannot continue after violating it", rule.name)
        }
    })
}

/// The name of the violated rule, or else of the property. A custom property's name is quoted.
fn violation_name(found: &FoundViolation) -> String {
    found.evidence.rule.map_or_else(|| found.property.to_string(), |rule| rule.name.to_owned())
}

fn write_no_harm(
    format: HumanOrJson,
    followed: &PropertyRule,
    object: &HarmObject<'_>,
    output: &mut Output,
) -> std::io::Result<()> {
    if format == HumanOrJson::Json {
        return json_output::harm(output, object);
    }
    let runs = counted(object.runs, "run");
    let rule = object.rule;
    output.line(format_args!("{UNSURE}no harm found{UNSURE:#} in {runs} that continued past {rule}"))?;
    let risk = followed.risk.expect("only a rule with a risk is followed");
    output.line(format_args!("This proves nothing: without this rule, {risk}."))?;
    let more = if object.stopped { "a larger --budget" } else { "more --runs" };
    output.line(format_args!(
        "Try {more}, or another failure with this rule: a harm may need more nodes or other settings."
    ))
}

/// Saves the scenario, and prints the report of its run. If `object.rules` lacks the rule that we followed, the run is
/// reported as an unrelated failure.
fn write_harm(
    harms_only: &Simulator,
    arguments: &HarmArguments,
    shrunk: &ShrunkScenario,
    object: HarmObject<'_>,
    output: &mut Output,
) -> Result<(), Error> {
    if let Some(path) = &arguments.output {
        write_result(path, &shrunk.scenario, output)?;
    }
    let file = arguments.output.clone().or_else(|| save_in(&arguments.failure.out, &shrunk.scenario));
    let file = file.as_deref().map(Path::to_string_lossy);
    let run = ShrunkRun::of(harms_only, shrunk);
    RunPage { argument: file.as_deref(), ..RunPage::new(&shrunk.scenario, &run.report, &run.recording) }
        .write_for(&format!("{} --harms-only", program_of_pages()), arguments.html.as_deref())?;
    let is_unrelated = !object.rules.contains(&object.rule);
    if arguments.format == HumanOrJson::Json {
        let failed = run.as_failure();
        let found = Some(run.object(&failed, file.as_deref()));
        let object = if is_unrelated {
            HarmObject { other_failure: found, ..object }
        } else {
            HarmObject { harm: found, ..object }
        };
        return Ok(json_output::harm(output, &object)?);
    }
    let harm = run.report.violation.as_ref().map_or_else(|| "a harm".to_owned(), violation_name);
    let rule = object.rule;
    let runs = counted(object.runs, "run");
    if is_unrelated {
        output.line(format_args!(
            "{UNSURE}another failure{UNSURE:#} found in {runs}: {harm} also happens in a run that keeps {rule}"
        ))?;
        run.print_size(output)?;
        output.line("\nFix this failure first, or look past it with --without. Then run `harm` again.\n")?;
    } else {
        output.line(format_args!("{BAD}HARM{BAD:#} found in {runs}: {rule} → {harm}"))?;
        run.print_size(output)?;
        output
            .line(format_args!("\nFirst the rule: {}\n", object.broken.to_string().replace('\n', "\n  ")))?;
    }
    run.print_report(output)?;
    let others = Vec::from_iter(object.rules.iter().copied().filter(|other| *other != rule));
    if !others.is_empty() {
        let text = format!("{}. If one of them belongs to another bug, add --avoid RULE.", others.join(", "));
        output.line(Layout::WHOLE.paragraph(FAINT, "The run also breaks", &text).join("\n"))?;
        output.line("")?;
    }
    let Some(file) = file.as_deref().map(path_argument) else {
        return Ok(output.text(shrunk.scenario.to_short_json().as_bytes())?);
    };
    // Suggest `--harms-only`, because with all checks enabled the run would end at the broken rule, before it reaches the harm.
    let program = format!("{} --harms-only", program());
    let debug = run.explained.debug_line(&format!("{program} replay {file} --seed {}", shrunk.seed));
    for line in next_commands(&program, &file, shrunk.seed).into_iter().chain(debug) {
        output.line(line)?;
    }
    Ok(())
}
