//! Shows each form of the failures that a listed id covers.

use super::known_cause::{Form, KnownCause};
use super::replay_command;
use crate::base::short_text::printable;
use crate::scenarios::message_wording::count;

const LINE_MAX: usize = 600;

impl KnownCause {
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
