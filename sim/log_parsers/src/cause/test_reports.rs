//! Reads the names of failed tests from the reports of `prove`, and of the runners that number their failures.

use crate::{TestTally, without_colors};
use std::collections::{BTreeMap, BTreeSet};

/// How a runner names a failed test in one line.
struct LineForm {
    start: &'static str,
    before_name: &'static str,
    after_name: &'static str,
}

const LINE_FORMS: [LineForm; 2] = [
    // GoogleTest
    LineForm { start: "[  FAILED  ] ", before_name: "", after_name: " (" },
    // nextest
    LineForm { start: "FAIL [", before_name: "] ", after_name: "\n" },
];

/// `prove` prints no TAP unless it runs with `-v`. It passes on the diagnostics that name tests, and ends with a report of each failed
/// file. A test's number changes when one is added, so it counts only if some test has no name.
pub(super) fn of_prove(output: &str) -> BTreeSet<String> {
    let output = without_colors(output);
    let Some((diagnostics, report)) = output.rsplit_once("\nTest Summary Report") else {
        return BTreeSet::new();
    };
    let named = Vec::from_iter(diagnostics.lines().filter_map(|line| line.split_once("#   Failed test '")));
    // Don't count the diagnostics of a subtest, which are indented, because the test that contains it fails too.
    let named_count = named.iter().filter(|(before, _)| !before.starts_with(' ')).count();
    let files = files_of_prove(report);
    let are_all_named = files.iter().map(|file| file.failed).sum::<usize>() <= named_count;
    let mut names = BTreeSet::new();
    for file in &files {
        if file.failed == 0 {
            names.insert(format!("{}, after test {}", file.name, file.ran));
        } else if !are_all_named {
            names.insert(format!("{}, test {}", file.name, file.numbers));
        }
    }
    if are_all_named {
        let failed_files =
            Vec::from_iter(files.iter().filter(|file| 0 < file.failed).map(|file| file.name)).join(" or ");
        for (_, name) in named {
            let name = name.trim_end().trim_end_matches('\'');
            names.insert(format!("{failed_files}: {name}"));
        }
    }
    names
}

struct FailedFile<'a> {
    name: &'a str,
    ran: &'a str,
    failed: usize,
    numbers: &'a str,
}

/// Each begins like `t/a.t (Wstat: 256 (exited 1) Tests: 6 Failed: 1)`. One whose expected failures have passed is listed too.
fn files_of_prove(report: &str) -> Vec<FailedFile<'_>> {
    let mut files = Vec::new();
    let mut lines = report.lines().peekable();
    while let Some(line) = lines.next() {
        let Some((name, counts)) = line.split_once(" (Wstat: ") else { continue };
        let count = |label| {
            counts.split_once(label).and_then(|(_, rest)| rest.split([' ', ')']).next()).unwrap_or_default()
        };
        let details =
            Vec::from_iter(std::iter::from_fn(|| lines.next_if(|line| line.starts_with(' '))).map(str::trim));
        let numbers =
            details.iter().find(|line| line.starts_with("Failed test")).and_then(|line| line.split_once(':'));
        if details.iter().any(|line| !line.contains(" passed:")) {
            files.push(FailedFile {
                name: name.trim_end(),
                ran: count("Tests: "),
                failed: count("Failed: ").parse().unwrap_or(0),
                numbers: numbers.map_or("", |(_, numbers)| numbers.trim()),
            });
        }
    }
    files
}

/// Mocha, Playwright, PHPUnit, ExUnit and Minitest print `1) NAME`. Any script may number its lines, so that counts only with a runner's
/// summary.
pub(super) fn of_other_runners(output: &str) -> BTreeSet<String> {
    let output = without_colors(output);
    let lines = Vec::from_iter(output.lines());
    let has_failure = 0 < TestTally::in_output(&output).failed;
    let mut numbered = BTreeMap::new();
    let mut names = BTreeSet::new();
    for (position, line) in lines.iter().enumerate() {
        names.extend(name_in_line(line.trim()).map(str::to_owned));
        if has_failure
            && let Some((number, heading)) = line.trim().split_once(") ")
            && let Ok(number) = number.parse::<u64>()
        {
            // Mocha has the whole name only in its last mention.
            numbered.insert(number, numbered_name(heading, &lines[position + 1..]));
        }
    }
    names.into_iter().chain(numbered.into_values()).filter(|name| !name.is_empty()).collect()
}

fn name_in_line(line: &str) -> Option<&str> {
    let name = LINE_FORMS.iter().find_map(|form| {
        let (_, rest) = line.strip_prefix(form.start)?.split_once(form.before_name)?;
        rest.split(form.after_name).next()
    })?;
    // GoogleTest also counts its failures in this form, and nextest may number a test.
    let name = name.strip_prefix('(').and_then(|rest| rest.split_once(") ")).map_or(name, |(_, name)| name);
    Some(name).filter(|name| !name.ends_with("listed below:"))
}

fn numbered_name(heading: &str, below: &[&str]) -> String {
    if ["Failure:", "Error:"].contains(&heading) {
        // Minitest has the name in the next line.
        let line = below.first().and_then(|line| line.split(" [").next()).unwrap_or_default();
        return line.trim().trim_end_matches(':').to_owned();
    }
    // Mocha indents each group further, and ends the test's own name with a colon.
    let indentation = |line: &str| line.len() - line.trim_start().len();
    let deeper = below.windows(2).take_while(|pair| indentation(pair[0]) < indentation(pair[1])).count();
    let path = &below[..below.len().min(deeper + 1)];
    let length = match path.iter().position(|line| line.ends_with(':')) {
        Some(last) if !heading.ends_with(':') => last + 1,
        _ => 0,
    };
    let name = path[..length].iter().fold(heading.to_owned(), |name, line| name + " " + line.trim());
    name.trim_end_matches([':', ' ', '─']).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prove_names_a_test_or_else_its_number() {
        for (diagnostics, report, name) in [
            ("#   Failed test 'is kept'", "Tests: 6 Failed: 1)\n  Failed test:  2", "t/a.t: is kept"),
            ("#   Failed test at t/a.t line 1.", "Tests: 6 Failed: 1)\n  Failed test:  4", "t/a.t, test 4"),
            (
                "no db at t/a.t line 1.",
                "Tests: 4 Failed: 0)\n  Non-zero exit status: 255",
                "t/a.t, after test 4",
            ),
        ] {
            let output = format!(
                "{diagnostics}\n\nTest Summary Report\n---\nt/a.t (Wstat: 256 (exited 1) {report}\nResult: FAIL"
            );
            assert_eq!(Vec::from_iter(of_prove(&output)), [name]);
        }
    }

    #[test]
    fn a_numbered_failure_counts_only_with_a_summary() {
        for (output, name) in [
            (
                "    1) is kept\n\n  0 passing (3ms)\n  1 failing\n\n  1) shop\n       order\n         is kept:\n     Error: no",
                "shop order is kept",
            ),
            (
                "1) ShopTest::testOrder\nFailed asserting that\n\nTests: 2, Assertions: 2, Failures: 1.",
                "ShopTest::testOrder",
            ),
            (
                "  1) test is kept (Shop)\n     a.exs:5\n     stacktrace:\n\n2 tests, 1 failure",
                "test is kept (Shop)",
            ),
            (
                "  1) Failure:\nShop#test_order [a.rb:4]:\n\n2 runs, 2 assertions, 1 failures, 0 errors",
                "Shop#test_order",
            ),
            (
                "[  FAILED  ] Shop.Order (0 ms)\n[  FAILED  ] 1 test, listed below:\n[  FAILED  ] Shop.Order",
                "Shop.Order",
            ),
            ("        FAIL [   0.004s] (2/3) shop tests::order", "shop tests::order"),
            ("1) connect\n2) give up", ""),
        ] {
            assert_eq!(String::from_iter(of_other_runners(output)), name);
        }
    }
}
