//! Tests of scenario files.

mod bundled_and_schema;
mod reference;
mod mistakes;
mod random_files;
