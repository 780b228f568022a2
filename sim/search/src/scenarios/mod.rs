//! Parses and validates scenario files, which describe a cluster, its faults and operations, and what must hold.
//!
//! [`SystemDescription::parse`] works in four stages:
//!
//! 1. `syntax` checks that the text is JSON, within the size and depth limits. Comments and trailing commas are
//!    allowed.
//! 2. `normalize` expands short forms and old names, and then `structure` checks the result against the schema.
//! 3. Serde deserializes the text into a [`Scenario`].
//! 4. `validation` checks that the values are consistent.
//!
//! Only a syntax error stops the process early. After a structural error, `repair` lets the rest of the file be
//! validated anyway. Every error points to a line and column, and suggests a fix. A scenario never refers to another
//! file.
//!
//! `seaworthy explain` lists the error codes. If you add one, give it a section in the command line's `error_codes.txt`.

pub(crate) mod bundle;
pub(crate) mod diagnostic;
mod reading;
pub(crate) mod validation;
mod template;
mod system_description;
pub mod surveyor;
pub mod journal;

pub use bundle::{Bundled, bundled, index};
pub use diagnostic::{Diagnostic, Diagnostics, Problem};
pub(crate) use reading::expectation_place::line_of_expectation;
pub use reading::schema::schema;
pub use reading::unused::warnings_about;
use seaworthy_engine::scenarios::Scenario;
pub use system_description::SystemDescription;
pub use system_description::UsedImage;
pub use template::template;
pub use template::template_for;
pub use template::{name_for, schema_for};
pub use validation::{MAX_CLIENT, MAX_TIMELINE_EVENTS};

/// Reads a scenario for the built-in system, for which the bundled ones are written.
#[inline]
pub fn parse(name: &str, text: &str) -> Result<Scenario, Diagnostics> {
    SystemDescription::default().parse(name, text).map(|(scenario, _)| scenario)
}
