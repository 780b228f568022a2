//! [`Problem`], the common form of everything that a sweep reports: a cause of failures, a suspect, an undecided run, or
//! a known cause or suspect.

use super::verdict::Tone;
use super::wording::counted;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::engine::report::Suspect;
use seaworthy_search::output::artifact::commands_for;
use seaworthy_search::sweep::{
    CauseGroup, Failure, FailureCause, KnownCause, Summary, SuspectText, UndecidedRun,
};
use seaworthy_shared_types::server_counts::HiddenFailure;

#[derive(Clone)]
pub(crate) struct Problem {
    pub(crate) tone: Tone,
    /// The word before the headline, such as `VIOLATION`. It is empty if the headline already says it.
    pub(crate) word: &'static str,
    /// What happened. Further lines are details, such as a stack.
    pub(crate) headline: String,
    /// How often it happened, such as `in 3 of 100 runs`. It is empty for a single run, or if the headline already says it.
    pub(crate) frequency: String,
    /// A label such as `Cause:`, and the id that `--known` can list.
    pub(crate) id: Option<(&'static str, String)>,
    /// The suggested commands, each with a label such as `Replay:`. The first one reproduces the problem.
    pub(crate) commands: Vec<(&'static str, String)>,
    /// Further lines, such as the forms of a known cause.
    pub(crate) notes: Vec<String>,
    pub(crate) is_saved: bool,
}

impl Problem {
    fn new(tone: Tone, word: &'static str, headline: String) -> Self {
        Self {
            tone,
            word,
            headline,
            frequency: String::new(),
            id: None,
            commands: Vec::new(),
            notes: Vec::new(),
            is_saved: false,
        }
    }

    /// Describes a cause by its first failure.
    pub(crate) fn of_cause(cause: &CauseGroup, summary: &Summary, program: &str) -> Self {
        let failure = &summary.failures[cause.failures[0]];
        let (word, headline) = match &failure.cause {
            FailureCause::Violation(found) if found.property == Property::SUSPECT => {
                ("SUSPECT", found.text())
            }
            FailureCause::Violation(found) => ("VIOLATION", found.to_string()),
            FailureCause::Expectation(missed) => ("EXPECTATION", format!("missed: {}", missed.text)),
            FailureCause::NotDeterministic(text) => ("NOT DETERMINISTIC:", text.clone()),
            FailureCause::Panic { text, .. } => ("PANIC", format!("in the simulator or the core: {text}")),
        };
        let by_seed = || seed_target(&failure.argument, failure.seed);
        let target = failure.artifact.as_ref().map_or_else(by_seed, path_argument);
        let commands = match failure.cause {
            FailureCause::Violation(_) | FailureCause::Expectation(_) => {
                commands_for(program, &target, true, failure.evidence())
            }
            FailureCause::NotDeterministic(_) => vec![("Repeat:", command_by_seed(program, failure))],
            FailureCause::Panic { .. } => vec![("Replay:", format!("{program} replay {target}"))],
        };
        Self { commands, is_saved: failure.artifact.is_some(), ..Self::new(Tone::Bad, word, headline) }
    }

    pub(super) fn of_hidden(id: &str, hidden: &HiddenFailure) -> Self {
        Self {
            frequency: format!("in {}", counted(hidden.runs, "run")),
            id: Some(("Cause:", id.to_owned())),
            commands: vec![("Run:", hidden.command.clone())],
            ..Self::new(Tone::Bad, "after a false assertion", hidden.headline.clone())
        }
    }

    pub(super) fn of_suspect(suspect: &Suspect, summary: &Summary, program: &str) -> Self {
        let text = SuspectText { suspect, program, runs: summary.tally.runs };
        Self {
            frequency: text.frequency(),
            id: Some(("Suspect:", suspect.id.clone())),
            commands: text.commands(),
            is_saved: suspect.artifact.is_some(),
            ..Self::new(Tone::Unsure, "SUSPECT", suspect.headline.clone())
        }
    }

    /// `None` unless `--known` lists the suspect.
    pub(super) fn of_known_suspect(suspect: &Suspect, summary: &Summary, program: &str) -> Option<Self> {
        let reason = suspect.known.as_ref()?;
        let runs = counted(suspect.runs, "run");
        let text = SuspectText { suspect, program, runs: summary.tally.runs };
        let headline =
            format!("known suspect {}, {runs}: {reason}", suspect.outdated_id().unwrap_or(&suspect.id));
        Some(Self {
            commands: text.commands(),
            notes: suspect.replacement().into_iter().chain([suspect.headline.clone()]).collect(),
            ..Self::new(Tone::Unsure, "", headline)
        })
    }

    pub(super) fn of_undecided(run: &UndecidedRun, program: &str) -> Self {
        Self {
            commands: vec![("Replay:", format!("{program} replay {}", seed_target(&run.argument, run.seed)))],
            ..Self::new(Tone::Unsure, "undecided", run.reason().to_owned())
        }
    }

    pub(super) fn of_known(id: &str, cause: &KnownCause, program: &str) -> Self {
        let target = cause.shortest.iter().map(|run| {
            run.artifact.as_ref().map_or_else(|| seed_target(&run.argument, run.seed), path_argument)
        });
        Self {
            commands: target.map(|target| ("Replay:", format!("{program} replay {target}"))).collect(),
            notes: cause.lines_of_forms(id),
            ..Self::new(Tone::Unsure, "", cause.line(id))
        }
    }

    /// A line for each command, and one for the id.
    pub(crate) fn labelled_lines(&self) -> impl Iterator<Item = String> {
        self.commands.iter().chain(&self.id).map(|(label, text)| format!("{label:8} {text}"))
    }

    /// The headline with the frequency, and then the labelled lines.
    pub(crate) fn text(&self) -> String {
        let first = format!("{} ({})", self.headline, self.frequency);
        self.labelled_lines().fold(first, |text, line| text + "\n" + &line)
    }
}

fn seed_target(argument: &str, seed: u64) -> String {
    format!("{} --seed {seed}", path_argument(argument))
}

/// The command that repeats a run without its saved folder, if that is possible.
pub(crate) fn command_by_seed(program: &str, failure: &Failure) -> String {
    let target = seed_target(&failure.argument, failure.seed);
    match failure.cause {
        FailureCause::NotDeterministic(_) => format!("{program} run {target} --verify-determinism"),
        _ if let Some(folder) = &failure.artifact
            && failure.is_of_standard_input() =>
        {
            format!("{program} replay {}", path_argument(folder))
        }
        _ => format!("{program} replay {target}"),
    }
}
