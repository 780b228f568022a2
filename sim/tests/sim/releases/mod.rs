//! The files, programs and scripts that were written with a release keep working.

mod stored_files;
mod causes;
mod server_protocol;
mod scripts;
mod system_schema;
mod check_verdicts;
mod former_names;
mod former_programs;
mod json_subset;
