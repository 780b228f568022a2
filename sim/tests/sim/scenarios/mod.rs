//! Tests of scenario files.

mod bundled_and_schema;
pub(crate) mod reference;
mod mistakes;
mod spellings;
mod random_files;
mod waits;
mod message_order;
mod built_in_rust;
