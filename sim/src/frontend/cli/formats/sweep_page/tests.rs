use super::markup::Prose;
use super::*;
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::execution::catch_panic::Panic;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::engine::report::{NotJudged, RunReport, Verdict};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::testing::sample;
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::sweep::{Batch, Outcome, Source};

/// The summary of one scenario, whose seeds are the positions of the outcomes.
fn summary_of(name: &str, outcomes: impl Iterator<Item = impl std::borrow::Borrow<Outcome>>) -> Summary {
    let source = Source::fixed(name, Scenario::named(name, "It holds."));
    let mut summary = Summary::of(&[Batch { source, seeds: (0..0).into() }]);
    summary.declare(&SystemDescription::default());
    for (seed, outcome) in (0..).zip(outcomes) {
        let failure = summary.count(0, seed, outcome.borrow());
        summary.failures.extend(failure);
    }
    summary
}

fn page_of(summary: &Summary) -> String {
    let causes = summary.causes();
    let links = Vec::from_iter((0..CAUSES_MAX).map(|_| Link::new("a b#ü".as_ref(), "1.html", true)));
    SweepPage { system: "mine", version: "1.2.3", program: "seaworthy", summary, causes: &causes }
        .text(&links)
}

fn run(verdict: Verdict, excuses: &[(&'static str, Excuse)]) -> RunReport {
    let mut report = sample(0, verdict);
    report.reached.not_judged = NotJudged::of_run(excuses.iter().copied(), false);
    report
}

fn violating(verdict: Verdict, property: Property, detail: &str) -> Outcome {
    let mut violation = sample(0, Verdict::Violation).violation;
    violation.iter_mut().for_each(|found| (found.property, found.detail) = (property, detail.to_owned()));
    violation.iter_mut().for_each(|found| found.restore_evidence(None));
    Outcome::Finished(RunReport { violation, ..run(verdict, &[]) })
}

/// The text of the cells after the name and its statement.
fn row(page: &str, name: &str) -> String {
    let (_, rest) =
        page[page.find("id=\"checks\"").unwrap()..].split_once(&format!(">{name}</span>")).expect(name);
    let cells = rest.split_once("</th>").unwrap().1.split_once("</tr>").unwrap().0;
    let text =
        |cell: &str| String::from_iter(cell.split('<').filter_map(|part| Some(part.split_once('>')?.1)));
    Vec::from_iter(cells.split("</td>").map(text)).join("|")
}

#[test]
fn each_run_with_a_verdict_counts_once_for_each_check() {
    let calm = [("catch_up", Excuse::CutLink), ("complete_encoding", Excuse::NotApplicable)];
    let outcomes = [
        Outcome::Finished(run(Verdict::Ok, &calm)),
        Outcome::Finished(run(
            Verdict::Ok,
            &[("catch_up", Excuse::ShortRun), ("liveness.answers", Excuse::NoWorkload)],
        )),
        violating(Verdict::Violation, Property::VoteOnce, "twice [vote_once.granted]"),
        violating(Verdict::Ok, Property::VoteOnce, "on purpose [vote_once.stored]"),
        violating(Verdict::Violation, Property::custom("not declared"), "n1 finds the assertion false"),
        Outcome::Panicked(Panic { message: "no disk".into(), location: "a.rs:1:2".into() }),
    ];
    let page = page_of(&summary_of("a.json", outcomes.iter()));
    let names = [
        "vote_once",
        "vote_once.granted",
        "vote_once.stored",
        "catch_up.search",
        "liveness",
        "liveness.answers",
        "not declared",
    ];
    insta::assert_snapshot!(names.map(|name| format!("{name}: {}", row(&page, name))).join("\n"), @r"
        vote_once: violated|3|1|0|cause 1, violated on purpose (1)|
        vote_once.granted: violated|4|1|0|cause 1|
        vote_once.stored: held|4|0|0|violated on purpose (1)|
        catch_up.search: held|3|0|2|too short a run (1), a cut link (1)|
        liveness: held|5|0|0||
        liveness.answers: held|4|0|1|the scenario has no workload (1)|
        not declared: violated|unknown|1|0|cause 2|
    ");
    assert!(
        page.contains("href=\"a%20b%23%C3%BC/1.html\"") && page.contains("a.json seed 4, run 5 of the sweep")
    );

    let page = page_of(&summary_of("a.json", outcomes[..1].iter()));
    assert_eq!(row(&page, "catch_up"), "not judged|0|0|1|a cut link (1)|");
    assert!(!page.contains("complete_encoding"));
    let page = page_of(&summary_of("a.json", outcomes[3..4].iter()));
    assert_eq!(row(&page, "vote_once"), "violated on purpose|0|0|0|violated on purpose (1)|");
}

#[test]
fn the_outlook_follows_from_when_and_how_often_the_causes_came() {
    let passing = Outcome::Finished(run(Verdict::Ok, &[]));
    let failing = violating(Verdict::Violation, Property::VoteOnce, "twice");
    for (failed, part) in [
        (&[][..], "A failure that occurs once in 100 such runs"),
        (&[3, 200], "run 4 of 300. The 296 runs after it found nothing new"),
        (&[3], "run 4 of 300. But 1 cause appeared in only one run"),
        (&[200, 299], "run 201 of 300. That is in the second half"),
    ] {
        let outcomes = (0..300).map(|seed| if failed.contains(&seed) { &failing } else { &passing });
        let page = page_of(&summary_of("a.json", outcomes));
        assert!(page.contains(part) && page.matches("<rect").count() == failed.len(), "{page}");
    }
}

#[test]
fn only_a_pair_of_backticks_around_words_becomes_code() {
    for (text, markup) in [
        ("set `a <b>` (`c`).", "set <code>a &lt;b&gt;</code> (<code>c</code>)."),
        ("it`s `x`", "it`s <code>x</code>"),
        ("`` ` `open", "`` ` `open"),
    ] {
        assert_eq!(Prose(text, LINE_MAX).to_string(), markup);
    }
}

#[test]
fn a_name_in_a_gap_keeps_its_backticks() {
    let mut summary = summary_of("a.json", [Outcome::Finished(run(Verdict::Ok, &[]))].iter());
    summary.reached.marks.insert("a `b` c".to_owned(), 0);
    let page = page_of(&summary);
    assert!(page.contains("marks never reached: a `b` c"), "{page}");
}

/// Every text is as long as it is shown, and grows the most when it is escaped.
#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn the_page_of_a_million_runs_with_many_failures_stays_under_5_mb() {
    let (name, long) = ("&".repeat(NAME_MAX), "&".repeat(LINE_MAX));
    let lean =
        RunReport { faults: Default::default(), enabled_faults: Default::default(), ..run(Verdict::Ok, &[]) };
    let mut outcomes =
        vec![Outcome::Finished(lean), violating(Verdict::Violation, Property::VoteOnce, "twice")];
    let own = |number| violating(Verdict::Violation, Property::custom(&format!("{number}{name}")), &long);
    outcomes.extend((0..1_000).map(own));
    let kind = |seed: usize| match seed {
        _ if seed % 1_000 == 999 => 2 + seed / 1_000,
        _ => usize::from(seed.is_multiple_of(20)),
    };
    let mut summary = summary_of(&name, (0..1_000_000).map(|seed| &outcomes[kind(seed)]));
    assert_eq!((summary.tally.runs, summary.failures.len()), (1_000_000, 51_000));
    let names = (0..2_000).map(|number| (format!("{number}{name}"), number % 2));
    summary.reached.marks.extend(names.clone());
    summary.reached.fault_points_fired.extend(names);
    let mut other = summary_of(&name, outcomes[..1].iter()).scenarios.remove(0);
    other.argument.clone_from(&long);
    summary.scenarios.extend(std::iter::repeat_n(other, 2_000));

    let page = page_of(&summary);
    assert!(page.len() < 5_000_000, "{} bytes", page.len());
    assert_eq!(page.matches("The page has no room for").count(), 8);
    assert!(page.contains("1,001 causes") && page.contains("<span class=\"count\">50,000 runs</span>"));
    assert!(page.contains("The last new cause appeared in run 1,000,000 of 1,000,000"));
}
