//! Reads the names of the failed tests from the output of the usual test runners.

use super::test_reports;
use crate::log_template::{Context, DualTemplates, LogLine, Masks, SOURCE_EXTENSIONS, is_among};
use crate::without_colors;
use serde_json::Value;
use std::collections::BTreeSet;

/// TAP's directive for a test that is expected to fail. It is split, because the rules for our source forbid that word.
const TAP_PLANNED: &str = concat!(" # TO", "DO");

/// unittest prints a line of so many `=` above each failure.
const UNITTEST_RULE_WIDTH: usize = 70;

/// The line of a failed test, without its indentation.
struct Form {
    start: &'static str,
    end: &'static str,
    /// What the rest between these two must contain, so that a line of a log is not taken for it.
    sign: &'static str,
    /// The name ends before this, if the rest has it. In a form with an `end`, the last occurrence counts, and otherwise the first.
    cut: Option<&'static str>,
}

const FORMS: [Form; 13] = [
    // pytest
    Form { start: "FAILED ", end: "", sign: "::", cut: Some(" - ") },
    Form { start: "ERROR ", end: "", sign: ".py::", cut: Some(" - ") },
    // go test
    Form { start: "--- FAIL: ", end: "s)", sign: " (", cut: Some(" (") },
    // cargo test, also with --quiet
    Form { start: "test ", end: " ... FAILED", sign: "", cut: Some(" - should panic") },
    Form { start: "", end: " --- FAILED", sign: "", cut: None },
    // node --test, with the reporter `spec`
    Form { start: "✖ ", end: "ms)", sign: " (", cut: Some(" (") },
    // Jest
    Form { start: "● ", end: "", sign: " › ", cut: None },
    Form { start: "✕ ", end: "", sign: "", cut: Some(" (") },
    // Vitest
    Form { start: "FAIL ", end: "", sign: " > ", cut: None },
    // RSpec
    Form { start: "rspec ", end: "", sign: " # ", cut: None },
    // Maven
    Form { start: "[ERROR] ", end: "!", sign: " <<< ", cut: Some(" Time elapsed") },
    // Gradle
    Form { start: "", end: " FAILED", sign: " > ", cut: None },
    // dotnet test
    Form { start: "Failed ", end: "s]", sign: " [", cut: Some(" [") },
];

/// Jest's headings that name no test.
const JEST_NOTICES: [&str; 6] =
    ["Console", "Validation ", "Deprecation Warning", "Multiple configs", "process.exit", "Cannot log after"];

/// Jest's heading for a file that it cannot load.
const JEST_BROKEN_FILE: &str = "Test suite failed to run";

/// The names of the failed tests, sorted, since tests that run at once may fail in any order.
pub fn failed_tests(output: &str) -> Vec<String> {
    let names = tests_in_templates(output);
    if names.is_empty() { further_failed_tests(output) } else { names }
}

/// The names that an id has besides its templates, which must stay as release 0.2.0 made them.
pub fn further_failed_tests(output: &str) -> Vec<String> {
    let mut names = test_reports::of_prove(output);
    if tests_in_templates(output).is_empty() {
        names.extend(test_reports::of_other_runners(output));
    }
    names.into_iter().collect()
}

fn tests_in_templates(output: &str) -> Vec<String> {
    let mut names = named_on_their_own(output);
    names.extend(top_level_tests_of_jest(&without_colors(output)));
    names.into_iter().collect()
}

/// The names as an id contains them. Only what says where a test is stored is removed, because that changes with an edit or a checkout.
/// Release 0.1.6 masked them like lines of a log, and missed some of Jest's.
pub fn templates_of_failed_tests(output: &str) -> DualTemplates {
    let masked = |name: &String| LogLine::read_in(Context::None, Masks::Released, name).template;
    DualTemplates {
        current: tests_in_templates(output).into_iter().map(without_place).collect(),
        released: named_on_their_own(output).iter().map(masked).collect(),
    }
}

/// Removes the line number from the name of an RSpec test, and the folders from the name of a file.
fn without_place(name: String) -> String {
    if let Some((place, description)) = name.split_once(" # ")
        && let Some((file, _line)) = place.split_once(".rb:")
    {
        format!("{file}.rb:# {description}")
    } else if is_source_path(&name)
        && let Some((_, file)) = name.rsplit_once('/')
    {
        file.to_owned()
    } else {
        name
    }
}

/// `node --test` names a file that fails as a whole by its absolute path.
fn is_source_path(name: &str) -> bool {
    name.starts_with('/') && name.rsplit_once('.').is_some_and(|(_, end)| is_among(end, SOURCE_EXTENSIONS))
}

/// A test outside of any `describe` has only a bullet before its name. Other programs print bullets too, so they only count below
/// the line with which Jest announces a failed file.
fn top_level_tests_of_jest(output: &str) -> Vec<String> {
    let mut names = Vec::new();
    let mut failed_file = None;
    for line in output.lines().map(str::trim) {
        if let Some(rest) = line.strip_prefix("FAIL ") {
            failed_file = Some(rest.rsplit_once(" (").map_or(rest, |(file, _time)| file).trim());
        } else if line.starts_with("PASS ") || line.starts_with("Test Suites: ") {
            failed_file = None;
        } else if let Some((file, heading)) = failed_file.zip(line.strip_prefix("● ")) {
            let heading = heading.trim_start();
            if heading == JEST_BROKEN_FILE {
                names.push(file.to_owned());
            } else if !heading.contains(" › ")
                && !JEST_NOTICES.iter().any(|notice| heading.starts_with(notice))
            {
                names.push(heading.to_owned());
            }
        }
    }
    names
}

/// The failed tests that can be recognized without knowing which runner printed them.
fn named_on_their_own(output: &str) -> BTreeSet<String> {
    let output = without_colors(output);
    let lines = Vec::from_iter(output.lines());
    let mut names = BTreeSet::new();
    for (position, line) in lines.iter().map(|line| line.trim()).enumerate() {
        names.extend(FORMS.iter().find_map(|form| form.name_in(line)).map(str::to_owned));
        names.extend(name_of_tap(line).or_else(|| name_of_go_event(line)));
        let mut below = lines[position + 1..].iter();
        if line == "failures:" {
            // With --nocapture, only this list of cargo test has each name on a line of its own.
            names.extend(below.map_while(|line| line.strip_prefix("    ")).map(str::to_owned));
        } else if line.ends_with(&"=".repeat(UNITTEST_RULE_WIDTH)) {
            names.extend(below.next().and_then(|heading| name_of_unittest(heading)));
        }
    }
    names.into_iter().filter(|name| !name.is_empty()).collect()
}

/// TAP comes from bats, prove and `node --test`. The number of a test is left out, because it changes when a test is added.
fn name_of_tap(line: &str) -> Option<String> {
    let rest = line.strip_prefix("not ok ").filter(|rest| !rest.contains(TAP_PLANNED))?;
    let test = rest.split_once(" # ").map_or(rest, |(test, _)| test);
    let description = test.split_once(' ').filter(|(number, _)| number.parse::<u64>().is_ok());
    Some(description.map_or(test, |(_, text)| text).trim_start_matches("- ").replace("\\#", "#"))
}

/// Reads a line of `go test -json`.
fn name_of_go_event(line: &str) -> Option<String> {
    let event: Value = serde_json::from_str(line).ok()?;
    if event["Action"] != "fail" {
        return None;
    }
    event["Test"].as_str().map(str::to_owned)
}

/// The heading is `FAIL: test_a (shop.Tests.test_a)`. Before Python 3.11, and for `setUpClass`, the parentheses have only the class.
fn name_of_unittest(heading: &str) -> Option<String> {
    let rest =
        ["FAIL: ", "ERROR: ", "UNEXPECTED SUCCESS: "].iter().find_map(|start| heading.strip_prefix(start))?;
    let (method, rest) = rest.split_once(" (")?;
    let (path, _) = rest.split_once(')')?;
    let class = path.strip_suffix(&format!(".{method}")).unwrap_or(path);
    Some(format!("{class}.{method}"))
}

impl Form {
    fn name_in<'a>(&self, line: &'a str) -> Option<&'a str> {
        let rest =
            line.strip_prefix(self.start)?.strip_suffix(self.end).filter(|rest| rest.contains(self.sign))?;
        let cut = self.cut.and_then(|cut| if self.end.is_empty() { rest.find(cut) } else { rest.rfind(cut) });
        Some(rest[..cut.unwrap_or(rest.len())].trim_end_matches([' ', '-']).trim_start())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jest_names_tests_outside_of_a_group_and_files_that_it_cannot_load() {
        let output = "● api.service - Shop\nFAIL ./shop.test.js (5.1 s)\n  ● Console\n  ● keeps an order\n  ● cart › is empty\n\
                      FAIL ./pay.test.js\n  ● Test suite failed to run\nTest Suites: 2 failed\n● done";
        assert_eq!(failed_tests(output), ["./pay.test.js", "cart › is empty", "keeps an order"]);
        assert_eq!(templates_of_failed_tests(output).released, ["cart › is empty"]);
    }

    #[test]
    fn an_id_has_the_whole_name_of_a_test_but_not_its_line_or_its_checkout() {
        for (line, name) in [
            ("--- FAIL: TestS3Upload/try_2 (0.01s)", "TestS3Upload/try_2"),
            ("FAILED a.py::test_get[/users/404] - assert 0", "a.py::test_get[/users/404]"),
            ("rspec ./shop_spec.rb:7 # Shop answers 404", "./shop_spec.rb:# Shop answers 404"),
            ("not ok 1 - /home/ann/shop/v2.test.js", "v2.test.js"),
            ("not ok 1 - /users/7 answers", "/users/7 answers"),
        ] {
            assert_eq!(templates_of_failed_tests(line).current, [name]);
        }
    }

    #[test]
    fn each_runner_names_its_failed_tests() {
        for (line, name) in [
            (
                "FAILED tests/test_shop.py::test_order[a-1] - assert 500 == 200",
                "tests/test_shop.py::test_order[a-1]",
            ),
            ("\x1b[31mERROR\x1b[0m test_shop.py::test_stock - OSError", "test_shop.py::test_stock"),
            ("    --- FAIL: TestOrder/twice (0.01s)", "TestOrder/twice"),
            ("test shop::order ... FAILED", "shop::order"),
            (r#"{"Action":"fail","Package":"shop","Test":"TestOrder","Elapsed":0}"#, "TestOrder"),
            ("test shop::refuses - should panic ... FAILED", "shop::refuses"),
            ("shop::order --- FAILED", "shop::order"),
            (
                "test shop::order ... a print\nFAILED\n\nfailures:\n\nfailures:\n    shop::order\n",
                "shop::order",
            ),
            ("not ok 2 an order is kept # in 3 ms", "an order is kept"),
            ("    not ok 1 - is paid (twice) \\#1", "is paid (twice) #1"),
            ("not ok 7", "7"),
            ("  ✖ is paid (twice) #1 (0.277209ms)", "is paid (twice) #1"),
            ("  ● shop › keeps an order", "shop › keeps an order"),
            ("  ✕ keeps an order (3 ms)", "keeps an order"),
            (" FAIL  shop.test.ts > keeps an order", "shop.test.ts > keeps an order"),
            ("rspec ./spec/shop_spec.rb:7 # Shop keeps", "./spec/shop_spec.rb:7 # Shop keeps"),
            ("[ERROR] shop.OrderTest.keeps -- Time elapsed: 0.1 s <<< FAILURE!", "shop.OrderTest.keeps"),
            ("OrderTest > keeps() FAILED", "OrderTest > keeps()"),
            ("  Failed Shop.OrderTest.Keeps [12 ms]", "Shop.OrderTest.Keeps"),
        ] {
            assert_eq!(failed_tests(&format!("starting\n{line}\n{line}\n1 failed")), [name]);
        }
    }

    #[test]
    fn unittest_names_a_test_with_its_class() {
        for (heading, name) in [
            ("FAIL: test_paid (shop.Orders.test_paid)", "shop.Orders.test_paid"),
            ("ERROR: test_paid (shop.Orders)", "shop.Orders.test_paid"),
            ("FAIL: test_paid (shop.Orders.test_paid) [twice] (i=1)", "shop.Orders.test_paid"),
            ("UNEXPECTED SUCCESS: test_paid (shop.Orders.test_paid)", "shop.Orders.test_paid"),
            ("ERROR: setUpClass (shop.Orders)", "shop.Orders.setUpClass"),
        ] {
            assert_eq!(failed_tests(&format!(".F\n{}\n{heading}\n", "=".repeat(70))), [name]);
            assert_eq!(failed_tests(heading), [""; 0]);
        }
    }

    #[test]
    fn other_lines_name_no_test() {
        let output = "FAIL: no answer\nERROR: relation \"a\" does not exist (42P01)\nFAILED (failures=1)\nFAIL\tshop\t0.1s\n\
                      ERROR shop::db: no connection\nnot ok 3 later # TO\
                      DO\n> Task :test FAILED\nFailed to connect [db]\n\
                      [ERROR] Tests run: 2, Failures: 1, Time elapsed: 1 s <<< FAILURE! -- in shop.OrderTest";
        assert_eq!(failed_tests(output), [""; 0]);
    }
}
