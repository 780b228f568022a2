//! Maps the topics that `explain` accepts to sections of the guides. They include the page names of the last release.

use super::guides::Guide;
use seaworthy_engine::base::text::program::program;

/// Each row has a topic, its guide, and the heading of its section. The heading is `None` for the whole guide.
const TOPICS: &[(&str, &str, Option<&str>)] = &[
    ("antithesis", "suites", Some("## Antithesis SDKs")),
    ("asyncio", "glue", Some("## asyncio")),
    ("backups", "store", Some("## Back up and restore")),
    ("command-line", "commands", None),
    ("coverage", "search-deeper", Some("## See which code ran")),
    ("debugger", "fix-a-failure", Some("## Use a debugger")),
    ("determinism", "generators", Some("## Determinism")),
    ("exchanges", "search-deeper", Some("## Interrupt every request")),
    ("facts-and-faults", "your-protocol", Some("## Add your own checks")),
    ("failures", "fix-a-failure", None),
    ("faster-sweeps", "search-deeper", Some("## Make the sweep faster")),
    ("go-servers", "glue", Some("## Go")),
    ("history-formats", "history/files", None),
    ("hosts", "faults", Some("## The simulated host")),
    ("images", "compose", Some("## Images")),
    ("kernels", "glue", Some("## What each kernel lacks")),
    ("known-causes", "ci", Some("## Known causes")),
    ("maelstrom", "go-runtime", Some("## A Maelstrom solution")),
    ("marks-and-fault-points", "your-protocol", Some("## Reach rare paths")),
    ("other-guarantees", "your-protocol", Some("## Test a convergent system")),
    ("platforms", "README", Some("## Platforms")),
    ("process-ends", "server-runs", Some("## When a process may end")),
    ("proptest-and-insta", "cargo-test", Some("## proptest and insta")),
    ("races", "search-deeper", Some("## Races between threads")),
    ("raft-features", "your-raft", None),
    ("raft-lab", "go-runtime", Some("## Your Raft lab")),
    ("replica", "declarations", None),
    ("requests", "programs", Some("### Requests")),
    ("rules", "properties", Some("## All properties")),
    ("server-protocol", "process-protocol", Some("## Servers")),
    ("services", "compose", Some("## Services")),
    ("store-reference", "server", None),
    ("suspects", "properties", Some("## Suspects")),
    ("ten-mistakes", "tutorial", Some("## Ten classic mistakes")),
    ("test-commands", "suites", Some("## Test commands")),
    ("tokio", "glue", Some("## tokio")),
    ("upgrades", "search-deeper", Some("## Test an upgrade")),
    ("your-application", "cargo-test", Some("## Test a state machine")),
    ("your-system", "README", Some("## Choose how to connect your system")),
];

/// The text about a topic, which is named with or without `.md`.
pub(super) fn find(given: &str) -> Option<String> {
    let name = given.split_once('#').map_or(given, |(name, _)| name).trim_end_matches(".md");
    let (_, guide, heading) = TOPICS.iter().find(|(topic, ..)| topic.eq_ignore_ascii_case(name))?;
    let page = Guide::find(guide)?.text;
    let Some(heading) = heading else { return Some(page.to_owned()) };
    let text = section(page, heading)?;
    Some(format!(
        "{}\n\nFor the rest of this guide, run `{} explain {guide}.md`.",
        text.trim_end(),
        program()
    ))
}

/// The text from `heading` up to the next heading of the same or a higher level.
fn section(page: &str, heading: &str) -> Option<String> {
    let mut lines = page.lines().skip_while(|line| *line != heading);
    let mut text = format!("{}\n", lines.next()?);
    let mut is_code = false;
    for line in lines {
        if line.starts_with("```") {
            is_code = !is_code;
        }
        let level = heading_level(line);
        if !is_code && level.is_some() && level <= heading_level(heading) {
            break;
        }
        text.extend([line, "\n"]);
    }
    Some(text)
}

/// The level of a Markdown heading, counting from 0. Returns `None` for any other line.
fn heading_level(line: &str) -> Option<usize> {
    let (further_marks, _) = line.split_once("# ")?;
    further_marks.bytes().all(|byte| byte == b'#').then_some(further_marks.len())
}
