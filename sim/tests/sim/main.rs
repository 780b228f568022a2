//! Tests of the library and of the program `seaworthy` from outside. They are one program, because each would compile
//! the generic code and link again.

#[macro_use]
mod requirements;
mod generated_files;
mod program;
mod test_directory;

mod scenarios;
mod command_line;
mod search;
mod without_clients;
mod workloads;
#[cfg(unix)]
mod process;
mod releases;
mod documentation;
mod references;

/// Stands in for the module of this name, so that its tests are not left out silently.
#[cfg(not(unix))]
#[test]
#[ignore = "needs Unix"]
fn process() {
    panic!("these tests need Unix");
}
