//! Builds the line that states the verdict of a run or a sweep.

use super::wording::{LINE_MAX, counted};
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::engine::report::{Conclusion, RunReport, headline};
use seaworthy_log_parsers::printable;
use seaworthy_search::sweep::Summary;
use std::fmt;

/// Whether a piece of text is good or bad news. Each format has a colour for each tone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tone {
    Good,
    Unsure,
    Bad,
    /// Nothing of note, such as a count of 0.
    Faint,
}

pub(crate) struct VerdictLine {
    pub(crate) tone: Tone,
    /// What scripts look for, such as `ok` or `3 FAILED`.
    pub(crate) word: String,
    /// The rest of the line. It follows the word directly, so it includes any separator.
    pub(crate) rest: String,
}

impl fmt::Display for VerdictLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.word, self.rest)
    }
}

impl VerdictLine {
    pub(super) fn new(conclusion: Conclusion, word: &str, rest: String) -> Self {
        let tone = match conclusion {
            Conclusion::Ok => Tone::Good,
            Conclusion::Unchecked | Conclusion::Undecided => Tone::Unsure,
            Conclusion::Failed => Tone::Bad,
        };
        Self { tone, word: word.to_owned(), rest }
    }

    pub(crate) fn of_run(report: &RunReport) -> Self {
        let (word, rest) = headline(report);
        Self::new(report.findings().conclusion(), word, format!(" {rest}").trim_end().to_owned())
    }

    pub(crate) fn of_sweep(summary: &Summary) -> Self {
        let tally = &summary.tally;
        let findings = summary.findings();
        let conclusion = findings.conclusion();
        let with_count = |count: u64| format!("{} {}", grouped(count), conclusion.word());
        let (tone, word) = match conclusion {
            Conclusion::Failed if 0 < tally.failed() => (Tone::Bad, with_count(tally.failed())),
            Conclusion::Failed => (Tone::Bad, conclusion.word().to_owned()),
            Conclusion::Undecided if 0 < tally.cutoffs => (Tone::Unsure, with_count(tally.cutoffs)),
            _ if summary.interrupted => (Tone::Unsure, "INTERRUPTED".to_owned()),
            Conclusion::Undecided => (Tone::Unsure, conclusion.word().to_owned()),
            Conclusion::Unchecked => {
                let rest = format!(": {}, but {}", counted(tally.runs, "run"), findings.unexercised[0]);
                return Self::new(conclusion, conclusion.word(), rest);
            }
            Conclusion::Ok if 0 < tally.known() => (Tone::Unsure, "no new failure".to_owned()),
            Conclusion::Ok => (Tone::Good, conclusion.word().to_owned()),
        };
        let rest = Self::counts_of_sweep(summary, conclusion, &word);
        Self { tone, word, rest }
    }

    /// The part of a sweep's line that follows `word`.
    fn counts_of_sweep(summary: &Summary, conclusion: Conclusion, word: &str) -> String {
        let tally = &summary.tally;
        // Leave out the ok runs if there are only suspects. Their runs count as ok, so "1 run, 1 ok" would read as a pass.
        let has_only_suspects = tally.ok == tally.runs && summary.new_suspects().next().is_some();
        let ok = if word == "ok" || has_only_suspects {
            String::new()
        } else {
            format!(", {} ok", grouped(tally.ok))
        };
        let known =
            if tally.known() == 0 { String::new() } else { format!(", {} known", grouped(tally.known())) };
        let missing = match summary.planned.saturating_sub(tally.runs) {
            0 => String::new(),
            missing => {
                let why = if !summary.interrupted {
                    "stopped, "
                } else if word == "INTERRUPTED" {
                    ""
                } else {
                    "interrupted, "
                };
                format!("; {why}{} not started", counted(missing, "run"))
            }
        };
        let shard = summary.shard.map_or_else(String::new, |shard| format!("; shard {shard}"));
        let suspects = match summary.new_suspects().count() {
            0 => String::new(),
            count => format!("; {}", counted(count as u64, "suspect")),
        };
        let hidden = match summary.hidden_failures().next() {
            Some(_) if tally.failed() == 0 => "; a known cause hides a new one",
            _ if conclusion == Conclusion::Undecided && summary.doubts_of_coarse_ids().next().is_some() => {
                "; a known id covers several causes"
            }
            _ => "",
        };
        let runs = counted(tally.runs, "run");
        let distinct = grouped(summary.distinct_fingerprints as u64);
        let earlier = String::from_iter(summary.earlier_versions().into_iter().map(|(version, runs)| {
            format!("; {} by Seaworthy {}", counted(runs, "run"), printable(version, LINE_MAX))
        }));
        format!(": {runs}{ok}{known}, {distinct} distinct{hidden}{suspects}{shard}{earlier}{missing}")
    }
}
