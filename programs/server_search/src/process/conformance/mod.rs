//! The conformance test: sends a process the examples of the specification, and names what is missing.
//!
//! Rafts differ in their messages and their timing, so their outputs are not compared with the specification's. Each
//! check demands only what every Raft does. The only messages that a process receives are ones that it has sent itself.

mod raft_checks;
mod inputs;
mod design;
mod rules;
mod spelling;
mod short_runs;
mod first_run;
mod test_commands;
mod transcribed_run;
mod cluster;
mod step;

use super::ProcessSystem;
use super::shared_fields::NodeCount;
use rules::RULES;
use seaworthy_process::connection::Exchange;
use step::Step;

/// The result of one check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CheckResult {
    /// The process does what the specification says.
    Passed,
    /// The process can be tested, but bugs may stay hidden or a valid design may be reported as a bug. Contains the
    /// reason.
    Warning(String),
    /// The process can't be tested yet. Contains a description of the problem.
    Failed(String),
    /// The check was skipped. Contains the reason.
    Skipped(String),
}

impl CheckResult {
    fn after(failed: &str) -> Self {
        Self::Skipped(format!("`{failed}` must pass first"))
    }

    /// The first line of a warning or a failure, and the last line of stderr, which says why a process ended.
    fn cause(&self) -> Option<(&str, Option<&str>)> {
        let (Self::Warning(text) | Self::Failed(text)) = self else { return None };
        Some((text.lines().next()?, text.rsplit_once("\n  stderr:").map(|(_, line)| line)))
    }

    fn severity(&self) -> u8 {
        match self {
            Self::Passed => 0,
            Self::Skipped(_) => 1,
            Self::Warning(_) => 2,
            Self::Failed(_) => 3,
        }
    }
}

/// Runs all the conformance checks, and passes each name and result to `report`. A system file's results are reported one at
/// a time, because each may take a while. `hello` and `reset` have already been checked when the system started.
pub fn check_each(system: &ProcessSystem, report: &mut dyn FnMut(&'static str, CheckResult)) {
    match &system.file {
        Some(file) => first_run::check(system, file, report),
        None => check_protocol(system).into_iter().for_each(|(name, result)| report(name, result)),
    }
}

/// Makes all checks of a system that speaks the protocol itself. Returns each check's name and result.
fn check_protocol(system: &ProcessSystem) -> Vec<(&'static str, CheckResult)> {
    let mut results =
        Results(vec![("hello", spelling::of_hello(&system.hello)), ("reset", CheckResult::Passed)]);
    let mut output_results = Results(Vec::new());
    let starts = match &system.hello.promises {
        Some(promises) => short_runs::of_any_system(system, promises, &mut results),
        None => raft_checks::make(system, &mut results, |steps| output_results.judge_steps(system, steps)),
    };
    if !starts {
        results
            .0
            .extend(["marks, fault points", "determinism"].map(|name| (name, CheckResult::after("start"))));
        return results.0;
    }
    let sample = system.sample();
    let (sample_result, transcript) = short_runs::sample_run(system, &sample);
    if system.hello.promises.is_none() {
        let nodes = NodeCount(sample.cluster.servers());
        let steps = Vec::from_iter(transcript.into_iter().map_while(|lines| Step::new(lines, nodes).ok()));
        output_results.judge_steps(system, &steps);
    } else {
        output_results.judge_spelling(system, transcript.iter());
    }
    results.0.extend(output_results.0);
    results.add("sample run", sample_result);
    results.add("marks, fault points", short_runs::marks_and_fault_points(system));
    results.add(
        "determinism",
        system.check_determinism().map_or_else(CheckResult::Failed, |()| CheckResult::Passed),
    );
    results.0
}

/// The worst result under each name.
struct Results(Vec<(&'static str, CheckResult)>);

impl Results {
    /// Records a result. One mistake can fail many checks, so only the first shows it, and the others are marked as
    /// skipped. Returns the name of the check that shows it.
    fn add(&mut self, name: &'static str, mut result: CheckResult) -> &'static str {
        let has_shown_it = |earlier: &CheckResult| {
            matches!(earlier, CheckResult::Failed(_)) && earlier.cause() == result.cause()
        };
        let failed = self.0.iter().find(|(_, earlier)| has_shown_it(earlier)).map(|(name, _)| *name);
        if let Some(failed) = failed {
            result = CheckResult::after(failed);
        }
        match self.0.iter_mut().find(|(other, _)| *other == name) {
            Some((_, earlier)) if earlier.severity() < result.severity() => *earlier = result,
            Some(_) => {}
            None => self.0.push((name, result)),
        }
        failed.unwrap_or(name)
    }

    fn judge_steps(&mut self, system: &ProcessSystem, steps: &[Step]) {
        for (name, rule) in RULES {
            self.add(name, rule(system, steps).unwrap_or(CheckResult::Passed));
        }
        self.judge_spelling(system, steps.iter().map(|step| &step.lines));
    }

    fn judge_spelling<'a>(&mut self, system: &ProcessSystem, lines: impl Iterator<Item = &'a Exchange>) {
        /// Only this many lines are examined, because later ones just repeat them.
        const LINES_MAX: usize = 500;
        let warning = lines.take(LINES_MAX).find_map(|lines| spelling::of_output(&system.hello, lines));
        self.add("keys of outputs", warning.unwrap_or(CheckResult::Passed));
    }
}

#[cfg(test)]
mod tests {
    use super::cluster::EXAMPLES;
    use crate::process::any_system::NodeOutput;
    use crate::process::hello::Hello;
    use crate::process::input::{HELLO, RESET};
    use crate::process::line::parse;
    use crate::process::output::{Output, Record};
    use seaworthy_engine::base::property::Property;

    /// The parts of the specification for a Raft, and for other systems.
    fn parts() -> (&'static str, &'static str) {
        include_str!("../../../../../docs/process-protocol.md")
            .split_once("\n## Systems other than Raft")
            .unwrap()
    }

    fn lines(prefix: &str) -> Vec<&'static str> {
        parts().0.lines().filter_map(|line| line.strip_prefix(prefix)).collect()
    }

    #[test]
    fn the_outputs_for_other_systems_are_valid() {
        let outputs = Vec::from_iter(parts().1.lines().filter_map(|line| line.strip_prefix("< ")));
        assert!(4 < outputs.len());
        for line in outputs {
            if line.contains("protocol") {
                assert!(Hello::parse(line).unwrap().promises.is_some());
            } else {
                NodeOutput::parse("", line).unwrap();
            }
        }
    }

    #[test]
    fn the_examples_are_the_inputs_of_the_specification() {
        assert_eq!(lines("> "), Vec::from_iter(EXAMPLES.lines()));
        assert_eq!(lines("> ")[..2], [HELLO, RESET]);
    }

    #[test]
    fn the_outputs_and_records_of_the_specification_are_valid() {
        let outputs = lines("< ");
        Hello::parse(outputs[0]).unwrap();
        for line in &outputs[2..] {
            let violated = Output::parse_all("", line).err().map(|violation| violation.property);
            assert_eq!(violated, line.contains("error").then_some(Property::NoPanic), "{line}");
        }
        let records = lines("| `{");
        assert_eq!(records.len(), 4);
        for row in records {
            parse::<Record>(&format!("{{{}", row.split('`').next().unwrap())).unwrap();
        }
    }
}
