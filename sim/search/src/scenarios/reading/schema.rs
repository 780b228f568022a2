//! Generates the JSON Schema that editors use for scenario files, including the short forms and old names.

use super::{old_names, short_forms};
use seaworthy_engine::scenarios::model::json_schema;

/// The JSON Schema (draft 2020-12) of scenario files, pretty-printed. It is generated from the types that read them.
pub fn schema() -> String {
    let mut schema = json_schema::value();
    old_names::add_to_schema(&mut schema);
    short_forms::add_to_schema(&mut schema);
    let mut text = serde_json::to_string_pretty(&schema).expect("a schema is plain JSON");
    text.push('\n');
    text
}
