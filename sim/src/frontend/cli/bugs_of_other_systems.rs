//! `bugs` in the program of another system: searches the swarm for each bug, and saves the first run that fails.

use super::arguments::{BugsArguments, HumanOrJson};
use super::failure::{advise, process_outcome};
use super::output::{BAD, GOOD};
use super::{Error, Exit, Output, interrupt, json_output, threads};
use crate::engine::report::Verdict;
use crate::engine::run::Simulator;
use crate::output::artifact::out_of_environment;
use crate::scenario::Scenario;
use crate::search::sweep::{Batch, Options, Outcome, Source, Summary, sweep};
use std::ops::ControlFlow;
use std::sync::atomic::Ordering;

/// Searches for the named bugs, or for all that the system declares.
pub(super) fn bugs(
    simulator: &Simulator,
    arguments: &BugsArguments,
    output: &mut Output,
) -> Result<Exit, Error> {
    if arguments.study || arguments.shrink {
        return Err(Error::Input(
            "--study and --shrink are for the built-in system: use `shrink` on a saved failure".into(),
        ));
    }
    let system = simulator.system();
    let mut names: Vec<&str> = arguments.names.iter().map(String::as_str).collect();
    names.iter().try_for_each(|name| check_name(simulator, name))?;
    if names.is_empty() {
        names = system.own_bugs.unwrap_or_default().to_vec();
    }
    if names.is_empty() {
        return Err(Error::Input(format!(
            "name an injected bug; {}",
            system.check_bug("").err().unwrap_or_default()
        )));
    }
    let mut exit = Exit::Ok;
    for name in names {
        exit = exit.max(search(simulator, name, arguments, output)?);
        output.flush()?;
    }
    Ok(exit)
}

/// Refuses a bug that the system does not have.
pub(super) fn check_name(simulator: &Simulator, name: &str) -> Result<(), Error> {
    let checked = simulator.system().check_bug(name);
    checked.map_err(|right| Error::Input(format!("there is no injected bug {name:?}; {right}")))
}

fn search(
    simulator: &Simulator,
    name: &str,
    arguments: &BugsArguments,
    output: &mut Output,
) -> Result<Exit, Error> {
    let batches = [Batch::new(Source::SWARM.for_system(simulator.system()), &arguments.seeds, None)];
    let with_bug = |scenario: &Scenario| Scenario { injected: vec![name.to_owned()], ..scenario.clone() };
    let options = Options { jobs: threads(arguments.jobs), second_run: None, interrupt: interrupt::watch() };
    let mut found = None;
    sweep(
        &batches,
        options,
        &|scenario, seed| simulator.run(&with_bug(scenario), seed),
        &mut |_, seed, outcome| {
            // A run that also fails without the bug has found something else.
            let holds_without =
                || simulator.run(&batches[0].source.scenario(seed), seed).verdict == Verdict::Ok;
            if !matches!(&outcome, Outcome::Finished(report) if report.violation.is_some() && holds_without())
            {
                return ControlFlow::Continue(());
            }
            found = Some((seed, outcome));
            ControlFlow::Break(())
        },
    );
    let Some((seed, outcome)) = found else {
        if options.interrupt.load(Ordering::Relaxed) {
            return Ok(Exit::Interrupted);
        }
        anstream::eprintln!("{BAD}MISSED{BAD:#} {name} in the seeds {:?}", arguments.seeds);
        return Ok(Exit::Failed);
    };
    let source = Source::fixed(name, with_bug(&batches[0].source.scenario(seed)));
    let processed = process_outcome(
        simulator,
        &mut Summary::new(&batches),
        (0, &source, seed),
        outcome,
        &out_of_environment(),
        false,
    );
    if let (HumanOrJson::Human, Some(failure)) = (arguments.format, &processed.failure) {
        output.line(format_args!("{GOOD}found{GOOD:#} {name} at seed {seed}: {}", failure.headline()))?;
        advise(simulator, output, &source, seed, &processed)?;
    } else {
        json_output::run(output, &processed, None)?;
    }
    Ok(Exit::Ok)
}
