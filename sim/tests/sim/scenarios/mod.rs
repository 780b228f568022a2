//! Tests of scenario files.

mod bundled_and_schema;
mod reference;
mod mistakes;
mod spellings;
mod random_files;
mod waits;
