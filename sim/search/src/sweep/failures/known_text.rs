//! Formats a known cause for the report, with each form of failure that its id covers.

use super::cause_id::{EXACT, is_wordless};
use super::known_cause::{FORMS_MAX, Form, KnownCause, KnownRun};
use crate::sweep::replay_command;
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::engine::report::Gap;
use seaworthy_engine::scenarios::message_wording::count;
use seaworthy_log_parsers::printable;

const REASON_MAX: usize = 300;
const LINE_MAX: usize = 600;

impl KnownCause {
    /// A line such as `known cause no_panic-3fa91c07 in 3 runs (store.c:4): the reason`.
    pub fn line(&self, id: &str) -> String {
        let runs = self.absence(id).map_or_else(|| format!("in {}", count(self.runs, "run")), str::to_owned);
        let places = Vec::from_iter(self.places.iter().map(String::as_str)).join(", ");
        let places = if places.is_empty() { places } else { format!(" ({places})") };
        let [id, places, reason] = [id, &places, &self.reason].map(|text| printable(text, REASON_MAX));
        format!("known cause {id} {runs}{places}: {reason}")
    }

    /// Says why a cause has no runs. Returns `None` if it has some.
    pub fn absence(&self, id: &str) -> Option<&'static str> {
        (self.runs == 0).then(|| if is_wordless(id) { "matches nothing" } else { "did not appear" })
    }

    /// Lines that say why `id` may be too coarse to tell bugs apart, followed by each form and the command for its shortest run.
    /// There are none if the id is specific and all of its runs look alike.
    pub fn lines_of_forms(&self, id: &str) -> Vec<String> {
        let is_of_earlier_release = !id.starts_with(EXACT) && self.forms.iter().any(|form| form.id != id);
        let title = match self.forms.as_slice() {
            _ if is_of_earlier_release => {
                "This id is too coarse: it may cover several bugs. Replace it with the ids of those that you know:"
            }
            [form] if form.from_rule_alone => {
                return vec!["This id is coarse: it is made from a rule alone, so it also hides other bugs that break that rule.".to_owned()];
            }
            [] | [_] => return Vec::new(),
            _ => {
                "This id may be too coarse: it covers failures that look different. Check that they are one bug:"
            }
        };
        let mut lines = vec![title.to_owned()];
        for Form { id, text, runs, shortest, .. } in &self.forms {
            let id = if is_of_earlier_release { format!("{id} ") } else { String::new() };
            lines.push(printable(&format!("{id}in {}: {text}", count(*runs, "run")), LINE_MAX));
            lines.push(printable(&format!("  {}", shortest.replay_command()), LINE_MAX));
        }
        let unlisted_runs = self.forms.iter().fold(self.runs, |rest, form| rest.saturating_sub(form.runs));
        if 0 < unlisted_runs {
            lines.push(format!(
                "and {} in other forms, which are neither listed nor saved",
                count(unlisted_runs, "run")
            ));
        }
        lines
    }

    /// Reports the forms that did not fit into the list.
    pub(crate) fn gap(&self, id: &str) -> Option<Gap> {
        self.has_more_forms.then(|| Gap {
            what: format!("the known cause {id} has more than {FORMS_MAX} forms, and the rest were neither listed nor saved"),
            remedy: "Replace it with finer ids, or sweep without it to see every failure.".to_owned(),
        })
    }

    /// Formats the cause's line, followed by an indented line for each of its forms.
    pub fn text(&self, id: &str) -> String {
        self.lines_of_forms(id).iter().fold(self.line(id), |text, line| text + "\n  " + line)
    }
}

impl KnownRun {
    pub fn replay_command(&self) -> String {
        match &self.artifact {
            Some(folder) => format!("{} replay {}", program(), path_argument(folder)),
            None => replay_command(&self.argument, self.seed),
        }
    }
}
