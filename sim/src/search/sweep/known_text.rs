//! A listed cause for people, with each form of the failures that its id covers.

use super::cause_id::is_wordless;
use super::known_cause::{Form, KnownCause};
use super::replay_command;
use crate::base::short_text::printable;
use crate::scenarios::message_wording::count;

const REASON_MAX: usize = 300;
const LINE_MAX: usize = 600;

impl KnownCause {
    /// `known cause no_panic-3fa91c07 in 3 runs (store.c:4): the reason`
    pub(crate) fn line(&self, id: &str) -> String {
        let runs = self.absence(id).map_or_else(|| format!("in {}", count(self.runs, "run")), str::to_owned);
        let places = Vec::from_iter(self.places.iter().map(String::as_str)).join(", ");
        let places = if places.is_empty() { places } else { format!(" ({places})") };
        let [id, places, reason] = [id, &places, &self.reason].map(|text| printable(text, REASON_MAX));
        format!("known cause {id} {runs}{places}: {reason}")
    }

    /// The words for a cause without runs.
    pub(crate) fn absence(&self, id: &str) -> Option<&'static str> {
        (self.runs == 0).then(|| if is_wordless(id) { "matches nothing" } else { "did not appear" })
    }

    /// Lines with each form and the command for its shortest run. There are none if the runs look alike and `id` is their own.
    pub(crate) fn lines_of_forms(&self, id: &str) -> Vec<String> {
        let is_former = self.forms.iter().any(|form| form.id != id);
        let title = match self.forms.len() {
            _ if is_former => {
                "This id of 0.1.5 may cover several bugs. Replace it with the ids of those that you know:"
            }
            0 | 1 => return Vec::new(),
            _ => "It covers failures that look different. Check that they are one bug:",
        };
        let mut lines = vec![title.to_owned()];
        for Form { id, text, runs, shortest } in &self.forms {
            let id = if is_former { format!("{id} ") } else { String::new() };
            lines.push(printable(&format!("{id}in {}: {text}", count(*runs, "run")), LINE_MAX));
            lines.push(printable(
                &format!("  {}", replay_command(&shortest.argument, shortest.seed)),
                LINE_MAX,
            ));
        }
        let others = self.forms.iter().fold(self.runs, |rest, form| rest.saturating_sub(form.runs));
        lines.extend((0 < others).then(|| format!("and {} in other forms", count(others, "run"))));
        lines
    }

    /// Its line, and below it those of its forms.
    pub(crate) fn text(&self, id: &str) -> String {
        self.lines_of_forms(id).iter().fold(self.line(id), |text, line| text + "\n  " + line)
    }
}
