//! What people expect of any command line.

#![cfg(unix)]

use super::*;

#[test]
fn only_a_misplaced_option_of_the_system_gets_the_tip_about_its_place() {
    let directory = TestDirectory::new();
    directory.run("sweep --system-timeout 3s").expect(2, "goes before the command");
    let result = directory.run("--system-timeout 3 sweep").expect(2, "a number and a unit");
    assert!(!result.stderr.contains("goes before"), "{}", result.stderr);
}
