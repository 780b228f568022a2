//! `--format junit`: one XML document, which CI systems can read.
//!
//! Each scenario is a test suite. Each failed seed is a test case; all passed seeds together are one test case, and so
//! are all undecided seeds. So the document stays small even for a sweep of a hundred thousand seeds. The suite
//! `suspects` has a test case for each suspect. The suites `not tested` and `not judged` have no test cases, so they don't
//! affect the counts. The first lists the gaps in its output, and the second counts each excuse in its properties.

use crate::frontend::cli::Output;
use crate::frontend::cli::description::Description;
use seaworthy_engine::base::text::serialized_name::serialized_name;
use seaworthy_engine::engine::report::{Gap, NotJudged};
use seaworthy_history::safe_text::with_escapes;
use seaworthy_search::sweep::{Failure, FailureCause, Lists, ScenarioFigures, Summary, UndecidedRun};
use std::fmt::{self, Write};
use std::io;

const DECLARATION: &str = r#"<?xml version="1.0" encoding="UTF-8"?>"#;

/// The result of a test case, in JUnit's terms.
enum Case {
    /// All checks passed.
    Passed,
    /// A property was violated, or an expectation was missed.
    Failure,
    /// The result is undecided or unchecked.
    Error,
    /// The run was not started, or has failed for a known cause.
    Skipped,
}

impl Case {
    /// The name of the XML element that holds the text of a case.
    fn element(&self) -> &'static str {
        match self {
            Self::Passed => "system-out",
            Self::Failure => "failure",
            Self::Error => "error",
            Self::Skipped => "skipped",
        }
    }
}

/// A test suite to which test cases are added.
#[derive(Default)]
struct Suite {
    cases: String,
    tests: u64,
    failures: u64,
    errors: u64,
    skipped: u64,
}

/// Writes the document.
pub(crate) fn write(output: &mut Output, summary: &Summary) -> io::Result<()> {
    let description = Description::new(summary);
    let mut all = Suite::default();
    let mut suites = String::new();
    // Both lists are in the order of the scenarios, so each scenario takes its own from the front.
    let mut failures = summary.failures.iter();
    let mut undecided = summary.undecided.iter();
    for figures in summary.scenarios.iter().filter(|figures| figures.tally.runs > 0) {
        let as_length = |count: u64| usize::try_from(count).unwrap_or(usize::MAX);
        let own_failures = failures.by_ref().take(as_length(figures.tally.failed()));
        let own_undecided = undecided.by_ref().take(as_length(figures.tally.cutoffs));
        suites += &all.add_suite(&figures.argument, scenario_suite(figures, own_failures, own_undecided));
    }
    if !description.suspects.is_empty() {
        suites += &all.add_suite("suspects", suspects_suite(&description));
    }
    if !summary.known_causes.is_empty() {
        suites += &all.add_suite("known causes", known_causes_suite(summary));
    }
    if summary.tally.runs < summary.planned || summary.interrupted {
        let mut missing = Suite::default();
        missing.case(
            "sweep",
            "runs not started",
            &Case::Skipped,
            "not_started",
            &description.verdict.to_string(),
        );
        suites += &all.add_suite("sweep", missing);
    }
    if summary.hidden_failures().next().is_some() {
        suites += &all.add_suite("hidden failures", hidden_failures_suite(summary));
    }
    let findings = summary.findings();
    // Add the verdict's reasons as errors, unless undecided runs or suspects already have error cases of their own.
    if all.errors == 0 && !findings.reasons().is_empty() {
        let mut suite = Suite::default();
        let kind = serialized_name(&findings.conclusion());
        for gap in findings.reasons() {
            suite.case("checks", &gap.what, &Case::Error, &kind, &gap.to_string());
        }
        suites += &all.add_suite("checks", suite);
    }
    let gaps = summary.not_tested(Lists::Whole);
    if !gaps.is_empty() {
        suites += &all.add_suite("not tested", gaps_suite(&gaps));
    }
    if !summary.reached.not_judged.excuses.is_empty() {
        suites += &all.add_suite("not judged", excuses_suite(&summary.reached.not_judged));
    }
    let shard = summary.shard.map_or_else(String::new, |shard| format!(" shard {shard}"));
    output.line(DECLARATION)?;
    // The totals leave out `skipped`, because the schema of Jenkins allows it only on a single suite.
    output.line(format_args!(
        r#"<testsuites name="seaworthy{shard}" {} time="{:.3}">"#,
        all.counts(),
        summary.speed.wall_seconds
    ))?;
    output.text(safe(&suites).as_bytes())?;
    output.line("</testsuites>")
}

/// Writes the document of a command that has ended without a summary.
#[cfg(unix)]
pub(crate) fn write_failures(output: &mut Output, failures: &[Failure]) -> io::Result<()> {
    let mut all = Suite::default();
    let mut suite = Suite::default();
    failures.iter().for_each(|failure| suite.failure(&failure.argument, failure));
    let suite = all.add_suite("sweep", suite);
    output.line(DECLARATION)?;
    output.line(format_args!(
        "<testsuites name=\"seaworthy\" {}>\n{}</testsuites>",
        all.counts(),
        safe(&suite)
    ))
}

fn scenario_suite<'a>(
    figures: &ScenarioFigures,
    failures: impl Iterator<Item = &'a Failure>,
    undecided: impl Iterator<Item = &'a UndecidedRun>,
) -> Suite {
    let mut suite = Suite::default();
    let class = &figures.argument;
    let tally = &figures.tally;
    for failure in failures {
        suite.failure(class, failure);
    }
    if tally.cutoffs > 0 {
        let mut text = format!("{} of {} runs exceeded a limit", tally.cutoffs, tally.runs);
        for run in undecided {
            text += &format!("\n{}: {}", run.reason(), run.replay_command());
        }
        suite.case(class, "undecided seeds", &Case::Error, "undecided", &text);
    }
    if 0 < tally.known() {
        let text = format!("{} of {} runs failed for a known cause", tally.known(), tally.runs);
        suite.case(class, "seeds with a known cause", &Case::Skipped, "known", &text);
    }
    if tally.ok > 0 {
        let text = format!("{} of {} runs", tally.ok, tally.runs);
        suite.case(class, "passed seeds", &Case::Passed, "", &text);
    }
    suite
}

fn known_causes_suite(summary: &Summary) -> Suite {
    let mut suite = Suite::default();
    for (id, cause) in &summary.known_causes {
        let kind = if cause.runs == 0 { "did_not_appear" } else { "known" };
        suite.case("known causes", id, &Case::Skipped, kind, &cause.text(id));
    }
    suite
}

fn hidden_failures_suite(summary: &Summary) -> Suite {
    let mut suite = Suite::default();
    for (id, hidden) in summary.hidden_failures() {
        let text = format!("{}\n{}", hidden.headline, hidden.command);
        suite.case("hidden failures", id, &Case::Failure, &hidden.property, &text);
    }
    suite
}

fn suspects_suite(Description { summary, suspects, .. }: &Description<'_>) -> Suite {
    let mut suite = Suite::default();
    let case = if summary.fail_on_suspects { Case::Failure } else { Case::Error };
    for suspect in suspects {
        let id = suspect.id.as_ref().map_or("", |(_, id)| id);
        suite.case("suspects", id, &case, "suspect", &suspect.text());
    }
    suite
}

fn gaps_suite(gaps: &[Gap]) -> Suite {
    let lines = Vec::from_iter(gaps.iter().map(Gap::to_string)).join("\n");
    Suite { cases: format!("    <system-out>{}</system-out>\n", Xml(&lines)), ..Suite::default() }
}

fn excuses_suite(not_judged: &NotJudged) -> Suite {
    let property =
        |name: String, count: u64| format!("      <property name=\"{}\" value=\"{count}\"/>\n", Xml(&name));
    let mut properties = property("runs_without_answer".to_owned(), not_judged.runs_without_answer);
    for (name, counts) in &not_judged.excuses {
        for (excuse, runs) in counts.iter() {
            properties += &property(format!("{name}.{}", serialized_name(excuse)), *runs);
        }
    }
    let never =
        not_judged.text().map(|text| format!("    <system-out>never judged: {}</system-out>\n", Xml(&text)));
    let cases = format!("    <properties>\n{properties}    </properties>\n{}", never.unwrap_or_default());
    Suite { cases, ..Suite::default() }
}

impl Suite {
    fn failure(&mut self, class: &str, failure: &Failure) {
        let case = match failure.cause {
            FailureCause::Violation(_) | FailureCause::Expectation(_) => Case::Failure,
            FailureCause::NotDeterministic(_) | FailureCause::Panic { .. } => Case::Error,
        };
        let text = format!("{}\n{}", failure.headline(), failure.replay_command());
        self.case(class, &format!("seed {}", failure.seed), &case, &failure.short_name(), &text);
    }

    /// Adds a test case; the first line of `text` is its message.
    fn case(&mut self, class: &str, name: &str, case: &Case, kind: &str, text: &str) {
        self.tests += 1;
        match case {
            Case::Passed => {}
            Case::Failure => self.failures += 1,
            Case::Error => self.errors += 1,
            Case::Skipped => self.skipped += 1,
        }
        let element = case.element();
        let attributes = if matches!(case, Case::Passed) {
            String::new()
        } else {
            let message = text.lines().next().unwrap_or_default();
            format!(r#" type="{}" message="{}""#, Xml(kind), Xml(message))
        };
        let class = Xml(class);
        let name = Xml(name);
        let text = Xml(text);
        writeln!(
            self.cases,
            "    <testcase classname=\"{class}\" name=\"{name}\">\n      \
             <{element}{attributes}>{text}</{element}>\n    </testcase>"
        )
        .expect("writing to a string cannot fail");
    }

    /// Adds the counts of `suite` to these, and returns its XML.
    fn add_suite(&mut self, name: &str, suite: Suite) -> String {
        let name = Xml(name);
        let counts = suite.counts();
        let skipped = suite.skipped;
        self.tests += suite.tests;
        self.failures += suite.failures;
        self.errors += suite.errors;
        format!(
            "  <testsuite name=\"{name}\" {counts} skipped=\"{skipped}\">\n{}  </testsuite>\n",
            suite.cases
        )
    }

    fn counts(&self) -> String {
        let Self { tests, failures, errors, .. } = self;
        format!(r#"tests="{tests}" failures="{failures}" errors="{errors}""#)
    }
}

/// Escapes text for an attribute or for an element. Characters that XML 1.0 does not allow are written as in Rust:
/// `\u{1b}`.
struct Xml<'a>(&'a str);

impl fmt::Display for Xml<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.chars().try_for_each(|c| match c {
            '&' => f.write_str("&amp;"),
            '<' => f.write_str("&lt;"),
            '>' => f.write_str("&gt;"),
            '"' => f.write_str("&quot;"),
            '\n' => f.write_char(c),
            c if c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}') => {
                write!(f, "{}", c.escape_unicode())
            }
            c => f.write_char(c),
        })
    }
}

/// Replaces characters that are unsafe to print with XML character references, which keep the document's meaning.
fn safe(xml: &str) -> String {
    with_escapes(xml, |character| format!("&#{};", u32::from(character))).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::frontend::cli::formats::human_output;
    use crate::frontend::cli::terminal::output::tests::printed;
    use seaworthy_engine::base::execution::catch_panic::Panic;
    use seaworthy_search::scenarios::parse;
    use seaworthy_search::sweep::{Batch, Outcome, Source};

    #[test]
    fn any_text_is_escaped_for_xml_1_0() {
        let text = "a <b attr=\"c\"> & ]]> 'd'\n\t\r\u{0}\u{1b}[31m\u{85}\u{fffe}\u{ffff} → é\u{1f6a2}";
        insta::assert_snapshot!(Xml(text), @r#"
            a &lt;b attr=&quot;c&quot;&gt; &amp; ]]&gt; 'd'
            \u{9}\u{d}\u{0}\u{1b}[31m\u{85}\u{fffe}\u{ffff} → é🚢
        "#);
    }

    #[test]
    fn each_scenario_is_a_suite_and_each_failed_seed_is_a_case() {
        let batches = ["calm.json", "st<or>m.json", "late.json"].map(|argument| {
            let scenario = parse("x.json", r#"{"name": "x", "claim": "Something."}"#).unwrap();
            Batch { source: Source::fixed(argument, scenario), seeds: (0..2_000).into() }
        });
        let mut summary = Summary::of(&batches);
        summary.shard = "2/3".parse().ok();
        for seed in 0..4_000 {
            let outcome = match seed {
                2_007 => {
                    Outcome::Panicked(Panic { message: "\u{1b}<&>".into(), location: "a.rs:1:2".into() })
                }
                2_008 => Outcome::Finished(human_output::tests::report(
                    seaworthy_engine::engine::report::Verdict::Violation,
                )),
                2_009 => Outcome::Finished(human_output::tests::report(
                    seaworthy_engine::engine::report::Verdict::Cutoff,
                )),
                _ => Outcome::Finished(human_output::tests::report(
                    seaworthy_engine::engine::report::Verdict::Ok,
                )),
            };
            let failure = summary.count(usize::from(seed >= 2_000), seed % 2_000, &outcome);
            summary.failures.extend(failure);
        }
        let text = printed(|output| write(output, &summary));
        let text = if cfg!(windows) { text.replace("&quot;", "'") } else { text };
        insta::assert_snapshot!(text, @r#"
            <?xml version="1.0" encoding="UTF-8"?>
            <testsuites name="seaworthy shard 2/3" tests="6" failures="1" errors="2" time="0.000">
              <testsuite name="calm.json" tests="1" failures="0" errors="0" skipped="0">
                <testcase classname="calm.json" name="passed seeds">
                  <system-out>2000 of 2000 runs</system-out>
                </testcase>
              </testsuite>
              <testsuite name="st&lt;or&gt;m.json" tests="4" failures="1" errors="2" skipped="0">
                <testcase classname="st&lt;or&gt;m.json" name="seed 7">
                  <error type="panic" message="panic: \u{1b}&lt;&amp;&gt; (a.rs:1:2)">panic: \u{1b}&lt;&amp;&gt; (a.rs:1:2)
            seaworthy replay 'st&lt;or&gt;m.json' --seed 7</error>
                </testcase>
                <testcase classname="st&lt;or&gt;m.json" name="seed 8">
                  <failure type="election_safety" message="election_safety at 3.39s (step 1247): n1@3 and n2@3 both lead">election_safety at 3.39s (step 1247): n1@3 and n2@3 both lead
            seaworthy replay 'st&lt;or&gt;m.json' --seed 8</failure>
                </testcase>
                <testcase classname="st&lt;or&gt;m.json" name="undecided seeds">
                  <error type="undecided" message="1 of 2000 runs exceeded a limit">1 of 2000 runs exceeded a limit
            too many steps: seaworthy replay 'st&lt;or&gt;m.json' --seed 9</error>
                </testcase>
                <testcase classname="st&lt;or&gt;m.json" name="passed seeds">
                  <system-out>1997 of 2000 runs</system-out>
                </testcase>
              </testsuite>
              <testsuite name="sweep" tests="1" failures="0" errors="0" skipped="1">
                <testcase classname="sweep" name="runs not started">
                  <skipped type="not_started" message="2 FAILED: 4,000 runs, 3,997 ok, 1 distinct; shard 2/3; stopped, 2,000 runs not started">2 FAILED: 4,000 runs, 3,997 ok, 1 distinct; shard 2/3; stopped, 2,000 runs not started</skipped>
                </testcase>
              </testsuite>
              <testsuite name="not tested" tests="0" failures="0" errors="0" skipped="0">
                <system-out>untested faults: clock_jump (enabled in 3,999 runs), wipe (enabled in 3,999 runs). More runs are unlikely to help, so write a scenario with these faults.</system-out>
              </testsuite>
            </testsuites>
        "#);
    }
}
