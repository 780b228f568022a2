//! Works out the verdict and the warnings that `check` reports for one history.

use super::VerdictLine;
use super::wording::counted;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::engine::report::Conclusion;
use seaworthy_history::safe_text::shell_quoted;
use seaworthy_history::workloads::Rule;
use seaworthy_history_files::formats::Place;
use seaworthy_history_files::report::{
    Counterexample, Dependence, FileReport, ReportedVerdict, ShownOperation, Workload,
};
use seaworthy_log_parsers::printable;
use serde::Serialize;

/// The maximum length of a field's name, in characters.
const NAME_MAX: usize = 60;

/// A history with its result.
pub(crate) struct CheckedHistory {
    pub(crate) file: String,
    /// The names of the files, if several are joined.
    pub(crate) parts: Vec<String>,
    pub(crate) result: FileReport,
}

/// The verdict about a history, with its name in JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum HistoryVerdict {
    Ok,
    Violation,
    Undecided,
    /// The history checked nothing, because any system would have passed.
    Unchecked,
}

impl HistoryVerdict {
    pub(crate) fn conclusion(self) -> Conclusion {
        match self {
            Self::Ok => Conclusion::Ok,
            Self::Violation => Conclusion::Failed,
            Self::Undecided => Conclusion::Undecided,
            Self::Unchecked => Conclusion::Unchecked,
        }
    }
}

impl CheckedHistory {
    pub(crate) fn verdict(&self) -> HistoryVerdict {
        if self.result.answered == 0 {
            return HistoryVerdict::Unchecked;
        }
        if self.result.rests_on_guess {
            return HistoryVerdict::Undecided;
        }
        if self.result.why_unchecked.is_some() {
            return HistoryVerdict::Unchecked;
        }
        match self.result.report.verdict {
            ReportedVerdict::Linearizable => HistoryVerdict::Ok,
            ReportedVerdict::NotLinearizable(_) => HistoryVerdict::Violation,
            ReportedVerdict::Undecided(_) | ReportedVerdict::NeedsWholeHistory => HistoryVerdict::Undecided,
        }
    }

    /// The operations that cannot be ordered, each with its location in the file, if known.
    pub(crate) fn involved(&self, counterexample: &Counterexample) -> Vec<(ShownOperation, Option<&Place>)> {
        let involved = counterexample.operations.iter().enumerate().filter(|(_, shown)| shown.is_involved);
        involved.map(|(index, shown)| (shown.clone(), self.result.places.get(index))).collect()
    }

    pub(crate) fn model(&self) -> &'static str {
        match self.result.workload {
            Some(workload) => workload.name(),
            None if self.result.rules.is_some() => "workloads",
            None => "store",
        }
    }

    pub(crate) fn verdict_line(&self) -> VerdictLine {
        let conclusion = self.verdict().conclusion();
        let word = if conclusion == Conclusion::Failed { "VIOLATION" } else { conclusion.word() };
        VerdictLine::new(conclusion, word, format!(" {}: {}", self.file, self.what_was_found()))
    }

    fn what_was_found(&self) -> String {
        let result @ FileReport { report, .. } = &self.result;
        let rules = result.rules.as_ref().map(ToString::to_string);
        let (model, harm) = match (rules.as_deref(), result.workload) {
            (Some(rules), _) => (rules, result.rule.map_or("", Rule::name)),
            (None, Some(Workload::ListAppend)) => {
                ("list-append, judged as strictly serializable", "not strictly serializable")
            }
            _ => (self.model(), "not linearizable"),
        };
        let mut operations = counted(report.operations as u64, "operation");
        if !self.parts.is_empty() {
            operations += &format!(" in {}", counted(self.parts.len() as u64, "file"));
        }
        if report.operations == 0 {
            return "no operations".to_owned();
        }
        if result.answered == 0 {
            return format!("{operations} without an answer, so nothing was checked");
        }
        let reason = match &report.verdict {
            verdict if result.rests_on_guess => {
                let outcome =
                    if matches!(verdict, ReportedVerdict::Linearizable) { "pass" } else { "violation" };
                let is_certain = result.dependences.iter().any(|dependence| dependence.is_certain);
                Some(format!("its {outcome} {} on a guess", if is_certain { "rests" } else { "may rest" }))
            }
            ReportedVerdict::Linearizable => result.why_unchecked.clone(),
            ReportedVerdict::Undecided(_) if rules.is_some() => {
                Some("it would need more --steps, or unique elements in each list".to_owned())
            }
            ReportedVerdict::Undecided(keys) => {
                Some(format!("{} would need more --steps", counted(*keys as u64, "key")))
            }
            ReportedVerdict::NeedsWholeHistory => Some("it would need --in-memory".to_owned()),
            ReportedVerdict::NotLinearizable(found) => {
                let started = grouped(found.started as u64);
                let model = rules.as_deref().unwrap_or(self.model());
                return format!("{harm} after {started} of {operations} ({model})");
            }
        };
        format!("{operations} ({model}){}", reason.map_or_else(String::new, |reason| format!("; {reason}")))
    }

    /// Warnings about what was left out of the history or assumed about it. Each begins with the name of its file.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let file = &self.file;
        let report = &self.result.report;
        let cut_offs_in_parts = self.result.cut_offs.iter().map(|place| (&place.file, place.line));
        let cut_offs = report.cut_off.iter().map(|cut_off| (file, cut_off.line)).chain(cut_offs_in_parts);
        let mut warnings = Vec::new();
        for (file, line) in cut_offs {
            warnings.push(format!("{file}:{line}: the last event is cut off and was left out"));
        }
        if 0 < report.abandoned {
            let operations = counted(report.abandoned as u64, "operation");
            warnings.push(format!("{file}: {operations} never completed, so the outcome counts as unknown"));
        }
        warnings.extend(self.assumptions().iter().map(|text| format!("{file}: {text}")));
        warnings
    }

    /// Says which field was read in which role, and which were ignored. Returns `None` for a format without fields.
    pub(crate) fn fields(&self) -> Option<String> {
        let FileReport { fields, ignored_fields, .. } = &self.result;
        let name = |name: &String| shell_quoted(&printable(name, NAME_MAX));
        let roles =
            Vec::from_iter(fields.iter().map(|(role, field)| format!("{}={}", role.name(), name(field))));
        let ignored = Vec::from_iter(ignored_fields.iter().map(name));
        let ignored = if ignored.is_empty() { "nothing".to_owned() } else { ignored.join(" ") };
        (!roles.is_empty()).then(|| format!("read as {}; ignored {ignored}", roles.join(" ")))
    }

    /// The assumptions about the file that may affect the verdict.
    pub(crate) fn assumptions(&self) -> Vec<String> {
        let result = &self.result;
        let is_undecided_counter = self.verdict() == HistoryVerdict::Undecided
            && result.rules.is_none()
            && result.workload == Some(Workload::Counter)
            && matches!(result.report.verdict, ReportedVerdict::Undecided(_));
        let mut assumptions = Vec::new();
        if is_undecided_counter {
            let text = "only the bounds were checked, as Jepsen does: each read is between the least and the greatest possible sum";
            assumptions.push(text.to_owned());
        }
        let describe = |dependence: &Dependence| {
            if dependence.confirmation.is_empty() {
                dependence.to_string()
            } else {
                format!("{dependence}, and `{}` confirms the guess", dependence.confirmation)
            }
        };
        assumptions.extend(result.dependences.iter().map(describe));
        assumptions.extend(result.warnings.iter().cloned());
        assumptions
    }
}
