//! Scenario files: a cluster, its faults and operations, and what must hold, in JSON.
//!
//! [`SystemDescription::parse_scenario`] has four stages:
//!
//! 1. `syntax`: the text is JSON, perhaps with comments and trailing commas, and within the limits of size and depth.
//! 2. `structure`: the JSON tree matches the schema. Before, `normalize` replaces short forms and old names.
//! 3. serde reads the text into a [`Scenario`].
//! 4. `validation`: the values fit together.
//!
//! Only an error of syntax stops it: after errors of structure, `repair` has the rest validated.
//! Every error names the file, the line and the column,
//! shows the line with a caret, and says what would be right. A scenario never refers to another file.
//!
//! `seaworthy explain` lists the error codes. A new code needs a section in `cli/commands/error_codes.txt`.

pub(crate) mod bundle;
pub(crate) mod diagnostic;
mod reading;
mod validation;
mod template;
mod system_description;
mod calm;
pub(crate) mod surveyor;
pub(crate) mod main_process;
pub(crate) mod suite;
pub(crate) mod journal;

pub use bundle::{Bundled, bundled, index};
pub use diagnostic::{Diagnostic, Diagnostics, Problem};
pub(crate) use reading::expectation_place::line_of_expectation;
pub use reading::schema::schema;
pub(crate) use reading::unused::warnings_about;
pub(crate) use seaworthy_engine::scenarios::{
    ClusterFeaturesExt, CommandText, Scenario, Unused, UnusedPart, evaluate_expectations, exchange,
    json_text, message_wording, model, random_operations, restrictions, scalar, shown, survey_event,
};
pub use system_description::SystemDescription;
pub(crate) use system_description::UsedImage;
#[cfg(feature = "system-cli")]
pub(crate) use template::template_for;
pub use template::{name_for, schema_for, template, template_for_any_system};
pub(crate) use validation::{MAX_CLIENT, MAX_NODES};

/// Reads a scenario for the built-in system, for which the bundled ones are written.
pub(crate) fn parse(name: &str, text: &str) -> Result<Scenario, Diagnostics> {
    SystemDescription::default().parse_scenario(name, text).map(|(scenario, _)| scenario)
}
