use super::Screen;
use super::row_budget::{RowBudget, rows_of_all};
use crate::frontend::cli::terminal::output::BAD;
use crate::frontend::cli::terminal::screen_size::{clipped, rows_of};
use seaworthy_engine::engine::report::Verdict;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::testing::sample;
use seaworthy_search::sweep::{Batch, Outcome, Source, Summary};

#[test]
fn rows_count_columns_and_not_styles() {
    let lines = [String::new(), format!("{BAD}{}{BAD:#}", "x".repeat(100)), "x".repeat(101), "字".repeat(51)];
    assert_eq!(lines.map(|line| rows_of(&line)), [1, 1, 2, 2]);
}

#[test]
fn a_long_line_loses_its_middle() {
    assert_eq!(clipped("the first part, and the last part", 23), "the first pa … ast part");
    assert_eq!(clipped("it fits", 7), "it fits");
}

#[test]
fn any_text_is_made_to_fit_and_takes_its_rows() {
    for piece in ["word ", "x", "字", "\u{1b}[1m", "##[a]", "\n", "\u{301}"] {
        let text = format!("start {} end", piece.repeat(900));
        for rows in 1..=4 {
            let mut budget = RowBudget::new(2 * rows);
            let parts = [budget.line(&text, rows), budget.paragraph("  - ", 4, &text, rows)];
            assert!(parts.iter().all(|lines| (1..=rows).contains(&rows_of_all(lines))), "{piece}: {parts:?}");
            assert_eq!(budget.rows(), 2 * rows - rows_of_all(&parts.concat()));
        }
    }
}

#[test]
fn a_sweep_says_once_that_campaigns_are_ignored_whether_or_not_it_fails() {
    for (verdict, ignored) in [(Verdict::Ok, true), (Verdict::Violation, true), (Verdict::Violation, false)] {
        let source = Source::fixed("x.json", Scenario::named("x", "It holds."));
        let mut summary = Summary::of(&[Batch { source, seeds: (0..1).into() }]);
        let mut report = sample(0, verdict);
        report.reached.ignored_campaigns = ignored.then_some(1);
        let failure = summary.count(0, 0, &Outcome::Finished(report));
        summary.failures.extend(failure);
        let screen =
            Screen { summary: &summary, causes: &summary.causes(), briefs: &[], has_noted_gaps: false };
        let text = screen.lines(0).join("\n");
        assert_eq!(text.matches("ignored every `campaign`").count(), usize::from(ignored), "{text}");
    }
}
