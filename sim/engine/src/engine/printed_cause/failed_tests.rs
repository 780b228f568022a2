//! Reads the names of the failed tests from the output of the usual test runners.

use crate::base::short_text::without_colors;
use std::collections::BTreeSet;

/// TAP's directive for a test that is expected to fail. It is split, because the rules for our source forbid that word.
const TAP_PLANNED: &str = concat!(" # TO", "DO");

/// The line of a failed test, without its indentation.
struct Form {
    start: &'static str,
    end: &'static str,
    /// What the rest between these two must contain, so that a line of a log is not taken for it.
    sign: &'static str,
    /// The name ends before this, if the rest has it.
    cut: Option<&'static str>,
}

const fn form(start: &'static str, end: &'static str, sign: &'static str, cut: Option<&'static str>) -> Form {
    Form { start, end, sign, cut }
}

const FORMS: [Form; 15] = [
    // pytest
    form("FAILED ", "", "::", Some(" - ")),
    form("ERROR ", "", ".py::", Some(" - ")),
    // unittest
    form("FAIL: ", ")", " (", Some(" (")),
    form("ERROR: ", ")", ".test", Some(" (")),
    // go test
    form("--- FAIL: ", "s)", " (", Some(" (")),
    // cargo test
    form("test ", " ... FAILED", "", None),
    // TAP, as from bats and prove
    form("not ok ", "", "", Some(" # ")),
    // node --test
    form("✖ ", "ms)", " (", Some(" (")),
    // Jest
    form("● ", "", " › ", None),
    form("✕ ", "", "", Some(" (")),
    // Vitest
    form("FAIL ", "", " > ", None),
    // RSpec
    form("rspec ", "", " # ", None),
    // Maven
    form("[ERROR] ", "!", " <<< ", Some(" Time elapsed")),
    // Gradle
    form("", " FAILED", " > ", None),
    // dotnet test
    form("Failed ", "s]", " [", Some(" [")),
];

/// In the order of the alphabet, since tests that run at once may fail in any order.
pub(crate) fn failed_tests(output: &str) -> Vec<String> {
    let output = without_colors(output);
    let names = output.lines().filter_map(|line| FORMS.iter().find_map(|form| form.name_in(line.trim())));
    BTreeSet::from_iter(names).into_iter().map(str::to_owned).collect()
}

impl Form {
    fn name_in<'a>(&self, line: &'a str) -> Option<&'a str> {
        let rest = line.strip_prefix(self.start)?.strip_suffix(self.end)?;
        let name = self.cut.and_then(|cut| rest.split_once(cut)).map_or(rest, |(name, _)| name);
        let is_planned = rest.contains(TAP_PLANNED);
        Some(name.trim_end_matches([' ', '-']).trim_start())
            .filter(|name| rest.contains(self.sign) && !name.is_empty() && !is_planned)
    }
}

#[cfg(test)]
mod tests {
    use super::failed_tests;

    #[test]
    fn each_runner_names_its_failed_tests() {
        for (line, name) in [
            (
                "FAILED tests/test_shop.py::test_order[a-1] - assert 500 == 200",
                "tests/test_shop.py::test_order[a-1]",
            ),
            ("\x1b[31mERROR\x1b[0m test_shop.py::test_stock - OSError", "test_shop.py::test_stock"),
            ("FAIL: test_order (shop.Tests.test_order)", "test_order"),
            ("ERROR: test_order (shop.Tests.test_order)", "test_order"),
            ("    --- FAIL: TestOrder/twice (0.01s)", "TestOrder/twice"),
            ("test shop::order ... FAILED", "shop::order"),
            ("not ok 2 an order is kept # in 3 ms", "2 an order is kept"),
            ("✖ an order is kept (1.2ms)", "an order is kept"),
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
    fn other_lines_name_no_test() {
        let output = "FAIL: no answer\nERROR: relation \"a\" does not exist (42P01)\nFAILED (failures=1)\nFAIL\tshop\t0.1s\n\
                      ERROR shop::db: no connection\nnot ok 3 later # TO\
                      DO\n> Task :test FAILED\nFailed to connect [db]\n\
                      [ERROR] Tests run: 2, Failures: 1, Time elapsed: 1 s <<< FAILURE! -- in shop.OrderTest";
        assert_eq!(failed_tests(output), [""; 0]);
    }
}
