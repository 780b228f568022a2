//! Finds the assertion or the error that made a test fail, in the output of the usual test runners.

use crate::{Form, panics, without_colors};

/// The last failed assertion on one line, followed by its place if the output gives one.
pub fn failed_assertion(output: &str) -> Option<String> {
    let output = without_colors(output);
    let lines = Vec::from_iter(output.lines().filter(|line| !line.trim().is_empty()));
    let readers = [of_pytest, of_jest, of_panic, of_go_test, of_error_line];
    readers.iter().find_map(|read| read(&lines))
}

fn with_place(message: &str, place: Option<&str>) -> String {
    let message = message.trim();
    place.map_or_else(|| message.to_owned(), |place| format!("{message} ({place})"))
}

/// pytest marks the lines of an error with `E`, and prints its place below them.
fn of_pytest(lines: &[&str]) -> Option<String> {
    let is_marked = |line: &&str| line.starts_with("E   ");
    let last = lines.iter().rposition(is_marked)?;
    let first = lines[..=last].iter().rev().copied().take_while(is_marked).last()?;
    let place = lines.get(last + 1).and_then(|line| line.split_once(": ")).map(|(place, _)| place);
    Some(with_place(&first[1..], place.filter(|place| place.contains(".py:"))))
}

fn of_jest(lines: &[&str]) -> Option<String> {
    lines.windows(2).rev().find_map(|pair| {
        let expected = pair[0].trim();
        let received = pair[1].trim();
        (expected.starts_with("Expected") && received.starts_with("Received"))
            .then(|| format!("{expected}, {received}"))
    })
}

fn of_panic(lines: &[&str]) -> Option<String> {
    let panic = panics(lines).find(|panic| panic.form != Form::GoLog)?;
    Some(with_place(panic.message, panic.place.as_deref()))
}

/// testify leaves the line with the place empty, and labels its message below.
fn of_go_test(lines: &[&str]) -> Option<String> {
    lines.iter().enumerate().rev().find_map(|(position, line)| {
        let place =
            line.split_whitespace().next()?.strip_suffix(':').filter(|word| word.contains("_test.go:"))?;
        let own = line.trim()[place.len() + 1..].trim();
        let labeled = || lines[position..].iter().find_map(|line| line.trim().strip_prefix("Error:"));
        Some(with_place(if own.is_empty() { labeled()? } else { own }, Some(place)))
    })
}

/// Such as `AssertionError: expected 409 to be 200`, without a stack that is known.
fn of_error_line(lines: &[&str]) -> Option<String> {
    let names_error =
        |line: &&str| line.split([' ', ':']).next().is_some_and(|word| word.ends_with("AssertionError"));
    lines.iter().map(|line| line.trim()).rfind(names_error).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_runner_shows_its_assertion() {
        for (output, assertion) in [
            (
                "Traceback (most recent call last):\n  File \"/app/test_api.py\", line 7, in test_runs\n    \
                 self.assertEqual(status, 200)\nAssertionError: 409 != 200\n\nRan 1 test in 0.1s\n\nFAILED (failures=1)",
                "AssertionError: 409 != 200 (test_api.py:7)",
            ),
            (
                ">       assert total() == 3\nE       assert 2 == 3\nE        +  where 2 = total()\n\n\
                 test_shop.py:9: AssertionError\n1 failed in 0.1s",
                "assert 2 == 3 (test_shop.py:9)",
            ),
            ("--- FAIL: TestOrder (0.01s)\n    shop_test.go:12: got 500\nFAIL", "got 500 (shop_test.go:12)"),
            (
                "    shop_test.go:12: \n        \tError Trace:\t/shop_test.go:12\n        \tError:      \tShould be true",
                "Should be true (shop_test.go:12)",
            ),
            (
                "    expect(received).toBe(expected)\n\n    Expected: 200\n    Received: 409\n",
                "Expected: 200, Received: 409",
            ),
            (
                "AssertionError: expected 409 to be 200\n ❯ shop.test.ts:4:18",
                "AssertionError: expected 409 to be 200",
            ),
        ] {
            assert_eq!(failed_assertion(output).as_deref(), Some(assertion));
        }
        assert_eq!(failed_assertion("2027/01/08 10:00:00 connecting\n2 debits, 1 credits"), None);
    }
}
