//! `--format github`: workflow commands, which GitHub Actions shows as annotations of files.

use crate::frontend::cli::Output;
use crate::frontend::cli::description::Description;
use seaworthy_log_parsers::printable_character;
use seaworthy_search::sweep::{Failure, Summary};
use std::io;

/// Prints a failure as an error at the scenario's file, if there is one.
pub(crate) fn error(output: &mut Output, file: Option<&str>, failure: &Failure) -> io::Result<()> {
    let file = file.map_or_else(String::new, |file| format!("file={},", property(file)));
    let title = property(&format!("{} seed {}: {}", failure.scenario, failure.seed, failure.short_name()));
    let message = data(&format!("{}\n{}", failure.headline(), failure.replay_command()));
    output.workflow_command(&format!("error {file}title={title}::{message}"))?;
    output.flush()
}

/// Prints the known causes as warnings, the suspects and hidden failures as errors, and the verdict of the whole sweep.
pub(crate) fn verdict(output: &mut Output, summary: &Summary) -> io::Result<()> {
    for (id, cause) in &summary.known_causes {
        output.workflow_command(&format!("warning title=seaworthy::{}", data(&cause.text(id))))?;
    }
    let Description { suspects, hidden_failures, verdict, .. } = Description::new(summary);
    for (title, problems) in [("seaworthy suspect", suspects), ("seaworthy hidden failure", hidden_failures)]
    {
        for problem in problems {
            output.workflow_command(&format!("error title={title}::{}", data(&problem.text())))?;
        }
    }
    // Each failure already has its own error.
    let level = if summary.findings().reasons().is_empty() { "notice" } else { "error" };
    output.workflow_command(&format!("{level} title=seaworthy::{}", data(&verdict.to_string())))
}

/// Escapes the text of a command, which ends with the line.
fn data(text: &str) -> String {
    let escaped = text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A");
    escaped.chars().map(printable_character).collect()
}

/// Escapes the value of a property of a command, which also ends with a comma or a colon.
fn property(text: &str) -> String {
    data(text).replace(':', "%3A").replace(',', "%2C")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::frontend::cli::terminal::output::tests::printed;
    use seaworthy_engine::base::execution::catch_panic::Panic;
    use seaworthy_search::scenarios::parse;
    use seaworthy_search::sweep::{Batch, Outcome, Seeds, Source};

    #[test]
    fn no_text_can_end_a_command_or_a_property_of_it() {
        assert_eq!(data("50%, a: b\r\n::error::"), "50%25, a: b%0D%0A::error::");
        assert_eq!(data("\u{1b}[2J"), "\u{fffd}[2J");
        assert_eq!(property("50%, a: b\n"), "50%25%2C a%3A b%0A");
    }

    #[test]
    fn a_failure_is_an_error_with_its_replay_command() {
        let scenario = parse("x.json", r#"{"name": "x", "claim": "Something."}"#).unwrap();
        let batches = [Batch { source: Source::fixed("a, b.json", scenario), seeds: Seeds::only(7) }];
        let mut summary = Summary::of(&batches);
        let panic = Panic { message: "100% wrong\nreally".to_owned(), location: "a.rs:1:2".to_owned() };
        let failure = summary.count(0, 7, &Outcome::Panicked(panic)).unwrap();
        let text = printed(|output| {
            error(output, batches[0].source.file(), &failure)?;
            error(output, Source::bundled("first-election", &Default::default()).unwrap().file(), &failure)?;
            verdict(output, &summary)
        });
        let text = if cfg!(windows) { text.replace('"', "'") } else { text };
        insta::assert_snapshot!(text, @r#"
            ::error title=x seed 7%3A panic::panic: 100%25 wrong%0Areally (a.rs:1:2)%0Aseaworthy replay 'a, b.json' --seed 7
            ::error file=scenarios/elections/first-election.json,title=x seed 7%3A panic::panic: 100%25 wrong%0Areally (a.rs:1:2)%0Aseaworthy replay 'a, b.json' --seed 7
            ::notice title=seaworthy::1 FAILED: 1 run, 0 ok, 0 distinct
        "#);
    }
}
