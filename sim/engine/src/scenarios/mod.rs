//! The types of the scenario language, and what they mean during a run. Parsing and validating scenario files is left
//! to `seaworthy-sim`.

pub mod model;
mod actions;
mod distribution;
pub mod scalar;
pub mod evaluate_expectations;
pub mod restrictions;
mod fit_to_design;
mod server_defaults;
pub mod random_operations;
pub mod exchange;
pub mod survey_event;
mod command_text;
mod unused;
pub mod json_format;
pub mod json_text;
pub mod message_wording;

use crate::base::time::Span;

pub use command_text::CommandText;
pub use message_wording::{instead_of, shown};
pub use model::Scenario;
pub use unused::{Unused, UnusedPart};

impl Scenario {
    /// The scenario as formatted JSON with every field.
    pub fn to_json(&self) -> String {
        json_format::format_json(&self.flat_json())
    }

    /// The scenario as formatted JSON without fields that have their default value.
    pub fn to_short_json(&self) -> String {
        let mut defaults = Self::named("", "");
        // Compare with a workload without clients, so that a workload with all default values still appears in the file.
        let none = model::Workload { clients: 0, ..model::Workload::default() };
        defaults.workload = self.workload.as_ref().map(|_| none);
        if self.is_shrunk_or_kept() && self.liveness.check {
            // Such a file must state this field, even as `null`, because older ones left it out if it was exactly 5s.
            defaults.liveness.within = Some(Span::ZERO);
        }
        json_format::format_json(&json_format::without_defaults(&self.flat_json(), &defaults.flat_json()))
    }

    pub fn flat_json(&self) -> String {
        serde_json::to_string(self).expect("a scenario is plain data with text keys")
    }
}

impl std::fmt::Display for Scenario {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.to_json())
    }
}
