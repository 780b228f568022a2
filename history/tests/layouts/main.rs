//! One history in many layouts, read without flags: a verdict that rests on no guess is the right one.
//!
//! `cargo test -p seaworthy-history --test layouts -- --nocapture` prints the shares of the results.

mod history;
mod layout;
#[path = "../random_histories/random.rs"]
mod random;

use history::RandomHistory;
use layout::Layout;
use random::Random;
use seaworthy_history::report::{FileOptions, ReportedVerdict, check_file};
use std::io::Cursor;

const LAYOUTS_PER_HISTORY: usize = 10;

/// Whether the file is linearizable; `None` if that is undecided.
fn strict_verdict(file: &str, mut options: FileOptions) -> Result<Option<bool>, String> {
    options.is_strict = true;
    // A short history may have no use for a field of its layout.
    options
        .reading
        .columns
        .retain(|(_, name)| name.rsplit('.').next().is_some_and(|name| has_word(file, name)));
    let result = check_file(&mut || Ok(Box::new(Cursor::new(file.to_owned()))), true, &options);
    let result = result.map_err(|error| error.to_string())?;
    Ok(match result.report.verdict {
        _ if result.rests_on_guess || result.answered == 0 => None,
        ReportedVerdict::Linearizable => Some(true),
        ReportedVerdict::NotLinearizable(_) => Some(false),
        _ => None,
    })
}

fn has_word(text: &str, word: &str) -> bool {
    text.split(|letter: char| !letter.is_alphanumeric()).any(|other| other == word)
}

#[track_caller]
fn assert_none(mut wrong: Vec<String>) {
    wrong.sort_by_key(String::len);
    assert!(
        wrong.is_empty(),
        "{} wrong results, such as\n{}",
        wrong.len(),
        wrong[..wrong.len().min(8)].join("\n")
    );
}

fn seeds() -> std::ops::Range<u64> {
    0..if std::env::var_os("FULL_TESTS").is_some() { 300 } else { 40 }
}

#[test]
fn no_layout_gets_a_wrong_verdict() {
    let (mut right, mut undecided, mut refused, mut violations) = (0, 0, 0, 0);
    let mut wrong = Vec::new();
    for seed in seeds() {
        let random = &mut Random(seed);
        let history = RandomHistory::new(random);
        let expected = history.is_linearizable();
        for _ in 0..LAYOUTS_PER_HISTORY {
            let file = Layout::new(random).write(&history);
            match strict_verdict(&file, FileOptions::default()) {
                Ok(Some(verdict)) if verdict != expected => {
                    wrong.push(format!("seed {seed}: {verdict}\n{file}"))
                }
                Ok(Some(verdict)) => {
                    right += 1;
                    violations += usize::from(!verdict);
                }
                Ok(None) => undecided += 1,
                Err(_) => refused += 1,
            }
        }
    }
    assert_none(wrong);
    let files = right + undecided + refused;
    let [right, undecided, refused, violations] =
        [right, undecided, refused, violations].map(|count| 100 * count / files);
    println!(
        "{files} files: {right} % right ({violations} % violations), {undecided} % undecided, {refused} % refused"
    );
    assert!(20 <= right && 5 <= violations, "too few files are decided");
}

#[test]
fn flags_describe_each_layout() {
    let mut wrong = Vec::new();
    for seed in seeds() {
        let random = &mut Random(seed);
        let history = RandomHistory::new(random);
        let expected = history.is_linearizable_from_some_values();
        for _ in 0..LAYOUTS_PER_HISTORY {
            let layout = Layout::new(random);
            let (file, mut options) = (layout.write(&history), layout.options());
            options.is_initial_unknown = true;
            let verdict = strict_verdict(&file, options);
            let is_right =
                verdict == Ok(Some(expected)) || (verdict == Ok(Some(true)) && layout.hides_failures());
            wrong.extend((!is_right).then(|| format!("seed {seed}: {verdict:?}\n{file}")));
        }
    }
    assert_none(wrong);
}

#[test]
fn unknown_first_values_give_the_verdict_of_the_best_ones() {
    let mut options = FileOptions::default();
    (options.is_initial_unknown, options.reading.is_nil_unknown) = (true, Some(false));
    for seed in 0..10 * seeds().end {
        let history = RandomHistory::new(&mut Random(seed));
        let file = Layout::plain().write(&history);
        let expected = history.is_linearizable_from_some_values();
        assert_eq!(strict_verdict(&file, options.clone()), Ok(Some(expected)), "seed {seed}\n{file}");
    }
}
