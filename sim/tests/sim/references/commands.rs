//! The commands, from their help.

use super::NOTICE;
use crate::generated_files::assert_section_current;
use crate::test_directory::TestDirectory;

/// The help of a command such as `process check`, and then that of each command below it.
fn helps(directory: &TestDirectory, command: &str) -> Vec<(String, String)> {
    let help = directory.run(format!("{command} --help").trim_start()).expect(0, "Usage: ").stdout;
    assert!(help.lines().all(|line| line.chars().count() <= 80), "it is wider than 80 columns:\n{help}");
    let rows =
        help.lines().skip_while(|line| *line != "Commands:").skip(1).take_while(|line| !line.is_empty());
    let names = rows.filter_map(|row| row.strip_prefix("  ")?.split(' ').next());
    // A row that goes on has no name, and the help of `go` needs Go.
    let names = names.filter(|name| !["", "help", "go"].contains(name));
    let below =
        Vec::from_iter(names.flat_map(|name| helps(directory, format!("{command} {name}").trim_start())));
    [vec![(command.to_owned(), help)], below].concat()
}

#[test]
fn each_command_is_listed_with_its_help() {
    // The page includes commands and options that only Unix has.
    require!(unix);
    let section = |(command, help): (String, String)| match command.as_str() {
        "" => format!("{NOTICE}\n```text\n{help}```\n"),
        _ => format!("\n## {command}\n```text\n{help}```\n"),
    };
    let sections = String::from_iter(helps(&TestDirectory::new(), "").into_iter().map(section));
    assert_section_current("docs/commands.md", "seaworthy", &sections);
}

/// With `--help` at its end, an example is only parsed.
#[test]
fn each_example_has_valid_options() {
    require!(bash);
    let directory = TestDirectory::new();
    let page = crate::generated_files::read("docs/commands.md");
    let examples = Vec::from_iter(page.lines().filter_map(|line| line.strip_prefix("  seaworthy ")));
    assert!(40 < examples.len());
    // All that follows the program of `process check` belongs to that program.
    for example in examples.iter().filter(|example| !example.starts_with("process check")) {
        let words = example.split("  ").next().unwrap().split(" > ").next().unwrap();
        directory.shell(&format!("seaworthy {words} --help")).expect(0, "Usage: ");
    }
}
