//! The files that releases stored still open, and keep their meaning.

mod stored_files;
mod causes;
mod known_failures;
mod server_protocol;
mod system_files;
mod system_schema;
mod check_verdicts;
mod json_subset;
