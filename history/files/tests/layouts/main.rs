//! One history in many layouts, read without flags: a verdict that rests on no guess is the right one.
//!
//! `cargo test -p seaworthy-history-files --test layouts -- --nocapture` prints the shares of the results.

mod flags;
mod history;
mod layout;
#[path = "../../../tests/random_histories/random.rs"]
mod random;

use flags::with_flags;
use history::{CLIENTS, RandomHistory};
use layout::Layout;
use random::Random;
use seaworthy_history_files::report::{
    FileError, FileOptions, FileReport, NamedFile, ReportedVerdict, check_file, check_joined,
};
use seaworthy_test_support::test_size::{plain_or_gate, short_or_full};
use std::io::Cursor;

const LAYOUTS_PER_HISTORY: usize = 10;

/// Fewer, because each of several files is sampled for each guess.
const JOINED_LAYOUTS_PER_HISTORY: usize = 2;

/// Whether the file is linearizable; `None` if that is undecided.
fn verdict_of(file: &str, mut options: FileOptions) -> Result<Option<bool>, String> {
    // A short history may have no use for a field of its layout.
    options
        .reading
        .columns
        .retain(|(_, name)| name.rsplit('.').next().is_some_and(|name| has_word(file, name)));
    firm_verdict(check(file, &options))
}

fn check(file: &str, options: &FileOptions) -> Result<FileReport, FileError> {
    check_file(&mut || Ok(Box::new(Cursor::new(file.to_owned()))), true, options)
}

fn firm_verdict(result: Result<FileReport, FileError>) -> Result<Option<bool>, String> {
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
    0..short_or_full(plain_or_gate(3, 40), 300)
}

#[test]
fn no_layout_gets_a_wrong_verdict() {
    let mut right = 0;
    let mut undecided = 0;
    let mut refused = 0;
    let mut violations = 0;
    let mut wrong = Vec::new();
    for seed in seeds() {
        let random = &mut Random(seed);
        let history = RandomHistory::new(random);
        let expected = history.is_linearizable();
        for _ in 0..LAYOUTS_PER_HISTORY {
            let file = Layout::new(random).write(&history);
            match verdict_of(&file, FileOptions::default()) {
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

/// The flags are added one by one and all together, and then those of the guesses that this brings up.
#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_flag_that_confirms_a_guess_keeps_the_verdict() {
    let passes = |result: &FileReport| matches!(result.report.verdict, ReportedVerdict::Linearizable);
    let mut wrong = Vec::new();
    let mut confirmed = 0;
    let mut unconfirmed = 0;
    for seed in seeds() {
        let random = &mut Random(seed);
        let history = RandomHistory::new(random);
        for number in 0..LAYOUTS_PER_HISTORY {
            let mut layout = Layout::new(random);
            layout.returns_values = number % 2 == 0;
            let file = layout.write(&history);
            let mut options = FileOptions::default();
            let Ok(mut result) = check(&file, &options) else { continue };
            let expected = passes(&result);
            let mut given = Vec::new();
            loop {
                let offered = result.dependences.iter().map(|dependence| dependence.confirmation.clone());
                let (lacking, mut sets): (Vec<_>, Vec<_>) = offered.partition(String::is_empty);
                confirmed += sets.len();
                unconfirmed += lacking.len();
                if sets.is_empty() {
                    break;
                }
                let all = sets.join(" ");
                assert!(!given.contains(&all), "seed {seed}: {all} confirms nothing\n{file}");
                sets.extend((1 < sets.len()).then(|| all.clone()));
                for flags in &sets {
                    match check(&file, &with_flags(options.clone(), flags)) {
                        Ok(other) if passes(&other) == expected && 0 < other.answered => result = other,
                        _ => wrong.push(format!("seed {seed}: {flags} after {given:?}\n{file}")),
                    }
                }
                options = with_flags(options, &all);
                given.push(all);
                if !wrong.is_empty() {
                    break;
                }
            }
        }
    }
    assert_none(wrong);
    println!("{confirmed} guesses have a flag that confirms them, and {unconfirmed} have none");
    assert!(
        plain_or_gate(7, 100) < confirmed && 10 * unconfirmed < confirmed,
        "too few guesses can be confirmed"
    );
}

#[test]
fn the_joined_files_of_the_clients_get_no_wrong_verdict() {
    let mut wrong = Vec::new();
    let mut right = 0;
    let options = FileOptions::default();
    for seed in seeds() {
        let random = &mut Random(seed);
        let history = RandomHistory::new(random);
        for _ in 0..JOINED_LAYOUTS_PER_HISTORY {
            let layout = Layout::new(random);
            let texts =
                (0..CLIENTS as u64).map(|client| layout.write_clients(&history, |other| other == client));
            let texts = Vec::from_iter(texts);
            let mut files = Vec::from_iter(
                texts.iter().map(|text| NamedFile::new("client", || Ok(Box::new(Cursor::new(text.clone()))))),
            );
            match firm_verdict(check_joined(&mut files, &options)) {
                Ok(Some(verdict)) if verdict == history.is_linearizable() => right += 1,
                Ok(Some(verdict)) => wrong.push(format!("seed {seed}: {verdict}\n{}", texts.join("\n"))),
                Ok(None) | Err(_) => {}
            }
        }
    }
    assert_none(wrong);
    assert!(seeds().count() * JOINED_LAYOUTS_PER_HISTORY <= 8 * right, "only {right} histories are decided");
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
            let file = layout.write(&history);
            let mut options = layout.options();
            options.is_initial_unknown = true;
            let verdict = verdict_of(&file, options);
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
    options.is_initial_unknown = true;
    options.reading.is_nil_unknown = Some(false);
    for seed in 0..10 * seeds().end {
        let history = RandomHistory::new(&mut Random(seed));
        let file = Layout::plain().write(&history);
        let expected = history.is_linearizable_from_some_values();
        assert_eq!(verdict_of(&file, options.clone()), Ok(Some(expected)), "seed {seed}\n{file}");
    }
}
