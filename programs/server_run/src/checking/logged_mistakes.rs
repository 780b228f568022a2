//! Judges the programming mistakes that a server logs and survives. A sanitizer's finding or a crash in Go, Rust or C is a
//! violation. An exception such as `KeyError` is only a suspect, because correct programs sometimes catch and log one. So is any other
//! panic, unless a fault explains it.
//!
//! The verdict waits until the run ends. By then every stack is complete, and we know which mistakes have ended their processes and
//! were judged as such. Any other failure of the run also keeps its id that way.

use super::failure_context::FailureContext;
use super::{ServerJudge, ServerWorldView};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::property::{About, PropertyRule, Quoted, Violation, rule};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::judging::WorldView;
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_log_parsers::log_template::template;
use seaworthy_log_parsers::phrases::Excerpt;
use seaworthy_log_parsers::signature::Signature;
use seaworthy_log_parsers::{Mistake, MistakeKind, Reason, mistakes, printable, without_colors};
use seaworthy_shared_types::server_counts::EndExcuse;
use seaworthy_wire::process_end::{EndKind, ProcessEnd};
use std::collections::BTreeMap;

/// Two reports on one node that are at most this far apart can be about the same event. A host keeps a process's last
/// second of output.
const SAME_EVENT: Span = Span::millis(1_100);

/// Output is parsed once this much of it has piled up.
const UNPARSED_BYTES_MAX: usize = 256 << 10;

/// How many characters of a line, and how many lines of a stack, a report quotes.
const QUOTED_MAX: usize = 300;
const STACK_LINES_MAX: usize = 40;

#[derive(Default)]
pub(super) struct LoggedMistakes {
    /// The output that has not been parsed yet, by its node, the node's incarnation, and the source of the excerpts.
    unparsed: BTreeMap<(NodeId, u32, (u64, u64)), Output>,
    /// The first occurrence of each mistake, by its node and its templates.
    found: BTreeMap<(NodeId, Vec<String>), (Moment, Mistake)>,
    /// The panics that a fault explains, each with its template.
    excused: Vec<(EndExcuse, String)>,
    /// The processes that have panicked or crashed, or whose exit is a suspect.
    ends: Vec<JudgedEnd>,
    /// Whether a crash became a suspect because the run had another violation.
    has_further_crash: bool,
}

/// When a line was printed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Moment {
    pub(crate) at: Time,
    pub(crate) step: u64,
}

/// Consecutive excerpts from one source.
#[derive(Default)]
struct Output {
    text: String,
    /// One for each excerpt.
    arrivals: Vec<Arrival>,
}

struct Arrival {
    /// Where the excerpt ends in [`Output::text`].
    end: usize,
    moment: Moment,
    /// What had happened to the process by then.
    failure_context: FailureContext,
}

/// The end of a process, which the rules for exits have judged.
struct JudgedEnd {
    node: NodeId,
    at: Time,
    end: ProcessEnd,
}

#[derive(Clone, Copy)]
struct Occurrence<'a> {
    moment: Moment,
    node: NodeId,
    mistake: &'a Mistake,
}

impl Occurrence<'_> {
    fn is_same_event_as(&self, other: &Self) -> bool {
        let distance = self.moment.at.max(other.moment.at) - self.moment.at.min(other.moment.at);
        self.node == other.node && self.mistake.phrase == other.mistake.phrase && distance <= SAME_EVENT
    }
}

impl LoggedMistakes {
    /// Finds the mistakes in a node's output, and keeps the earliest of each kind that no fault excuses.
    fn parse(&mut self, node: NodeId, output: &Output) {
        let mut lines = Vec::new();
        let mut line_ends = Vec::new();
        let mut end = 0;
        for line in output.text.split_inclusive('\n') {
            end += line.len();
            if !line.trim().is_empty() {
                lines.push(without_colors(line.trim_end()));
                line_ends.push(end);
            }
        }
        for mistake in mistakes(&Vec::from_iter(lines.iter().map(String::as_str))) {
            // A mistake counts as logged when the excerpt that completes its line arrives.
            let excerpt = output.arrivals.partition_point(|arrival| arrival.end < line_ends[mistake.line]);
            let Arrival { moment, ref failure_context, .. } = output.arrivals[excerpt];
            if self.has_ended_process(node, moment.at, &mistake) {
                continue;
            }
            let templates = templates_of(&mistake);
            if mistake.kind == MistakeKind::Panic
                && let Some(excuse) = failure_context.excuse(&Reason::read(&mistake.reason))
            {
                self.excused.push((excuse, templates.concat()));
                continue;
            }
            let key = (node, templates);
            let is_earliest = self.found.get(&key).is_none_or(|(known, _)| moment < *known);
            if is_earliest {
                self.found.insert(key, (moment, mistake));
            }
        }
    }

    /// Whether this mistake ended a process, in which case the rules for exits have already judged it.
    fn has_ended_process(&self, node: NodeId, logged_at: Time, mistake: &Mistake) -> bool {
        let is_reason = |end: &ProcessEnd| match mistake.kind {
            MistakeKind::Finding => false,
            MistakeKind::Panic => {
                end.reason.contains(&mistake.message)
                    || mistake.site.as_ref().is_some_and(|site| end.source_line.as_ref() == Some(&site.place))
            }
            MistakeKind::Crash | MistakeKind::Exception => {
                end.kind != EndKind::Exit && end.text.contains(mistake.phrase)
            }
        };
        self.ends.iter().any(|judged| {
            let is_soon_after = (logged_at..=logged_at + SAME_EVENT).contains(&judged.at);
            judged.node == node
                && is_soon_after
                && (judged.end.kind == EndKind::Crash || is_reason(&judged.end))
        })
    }

    /// Keeps the message with which a process ended from being reported a second time.
    pub(super) fn note_judged_end(&mut self, node: NodeId, at: Time, end: &ProcessEnd) {
        self.ends.push(JudgedEnd { node, at, end: end.clone() });
    }

    fn parse_rest(&mut self) {
        for ((node, ..), output) in std::mem::take(&mut self.unparsed) {
            self.parse(node, &output);
        }
    }

    /// Every different mistake of the run, the earliest first.
    fn all(&self) -> Vec<Occurrence<'_>> {
        let mut all = Vec::new();
        for (&(node, _), &(moment, ref mistake)) in &self.found {
            all.push(Occurrence { moment, node, mistake });
        }
        // Programs often report one mistake twice, once with its stack and once without. Keep only the report with the stack.
        let with_site = Vec::from_iter(all.iter().copied().filter(|it| it.mistake.site.is_some()));
        all.retain(|report| {
            report.mistake.site.is_some() || !with_site.iter().any(|other| other.is_same_event_as(report))
        });
        all.sort_by_key(|it| (it.moment, it.node, it.mistake.line));
        all
    }
}

/// The templates that distinguish a mistake from others. Its message counts only if its place is unknown, or if it is a
/// panic, because one helper function may panic for many callers.
fn templates_of(mistake: &Mistake) -> Vec<String> {
    vec![match &mistake.site {
        Some(site) if mistake.kind == MistakeKind::Panic => {
            format!(
                "{} (at {})",
                printable(&template(&mistake.message), QUOTED_MAX),
                printable(&site.origin, QUOTED_MAX)
            )
        }
        Some(site) => format!(
            "{} (at {})",
            mistake.phrase.trim_end_matches([':', ' ']),
            printable(&site.origin, QUOTED_MAX)
        ),
        None => template(&mistake.message),
    }]
}

impl<R: Replica> ServerJudge<'_, R> {
    /// Collects output that a node's program printed around a phrase that may report a mistake.
    pub(crate) fn on_excerpt(&mut self, run: &ServerWorldView<'_, R>, node: NodeId, excerpt: Excerpt) {
        let failure_context = self.failure_context(run, node);
        let logged = &mut self.checks.logged_mistakes;
        let key = (node, run.hosts[position(node)].incarnation, excerpt.source);
        let mut output = logged.unparsed.remove(&key).unwrap_or_default();
        // A stack is usually printed in one go, so a pause is the safest place to cut.
        let has_paused = output.arrivals.last().is_some_and(|last| last.moment.at < run.now);
        let is_safe_to_cut = has_paused && output.text.ends_with('\n');
        if excerpt.follows_gap || (is_safe_to_cut && UNPARSED_BYTES_MAX < output.text.len()) {
            logged.parse(node, &std::mem::take(&mut output));
        }
        output.text += &excerpt.text;
        let moment = Moment { at: run.now, step: run.step };
        output.arrivals.push(Arrival { end: output.text.len(), moment, failure_context });
        logged.unparsed.insert(key, output);
    }

    /// Updates the circumstances of this step's output, which arrives before the news that one of the step's calls
    /// failed.
    pub(crate) fn on_failed_call(&mut self, run: &ServerWorldView<'_, R>, node: NodeId) {
        let current = self.failure_context(run, node);
        let outputs =
            self.checks.logged_mistakes.unparsed.iter_mut().filter(|((other, ..), _)| *other == node);
        for (_, output) in outputs {
            let from_this_step =
                output.arrivals.iter_mut().rev().take_while(|arrival| arrival.moment.step == run.step);
            for arrival in from_this_step {
                arrival.failure_context.clone_from(&current);
            }
        }
    }

    /// Notes the end of a process. If a mistake ended it, the rules for exits judge that mistake.
    pub(crate) fn note_process_end(
        &mut self,
        run: &ServerWorldView<'_, R>,
        node: Option<NodeId>,
        end: &ProcessEnd,
    ) {
        if end.kind != EndKind::Exit
            && let Some(node) = node
        {
            self.checks.logged_mistakes.note_judged_end(node, run.now, end);
        }
    }

    /// Returns how the run ends, given that it would otherwise end with `stop`. If a mistake fails it, also returns when that was logged.
    pub(crate) fn judge_logged_mistakes(
        &mut self,
        run: &ServerWorldView<'_, R>,
        mut stop: Stop,
    ) -> (Stop, Option<Moment>) {
        let mut failed_at = None;
        let mut logged = std::mem::take(&mut self.checks.logged_mistakes);
        logged.parse_rest();
        for (excuse, place) in &logged.excused {
            self.checks.exits.excused.count(*excuse, place, 1);
        }
        let reported_detail =
            if let Stop::Violation(violation) = &stop { violation.detail.clone() } else { String::new() };
        for Occurrence { moment, node, mistake } in logged.all() {
            let is_allowed =
                mistake.is_certain() && run.declaration.unchecked.excuses(rule::NO_SURVIVED_CRASH);
            // Many crashes have the same message, so the place must agree too.
            let is_already_reported = reported_detail.contains(&mistake.message)
                && mistake.site.as_ref().is_none_or(|site| reported_detail.contains(&site.place));
            if !self.common.is_checking() || is_allowed || is_already_reported {
                continue;
            }
            if mistake.is_certain() && matches!(stop, Stop::Ended | Stop::Cutoff(_)) {
                stop = violation_by(run, rule::NO_SURVIVED_CRASH, node, mistake).into();
                failed_at = Some(moment);
                continue;
            }
            // A run has only one violation. A further crash becomes a suspect, so that a known failure cannot hide it.
            self.checks.logged_mistakes.has_further_crash |= mistake.is_certain();
            let suspect = violation_by(run, rule::LOGGED_EXCEPTION, node, mistake);
            if let Err(violation) =
                self.common.suspect(&WorldView { step: moment.step, ..run.common }, suspect)
            {
                return (violation.into(), Some(moment));
            }
        }
        (stop, failed_at)
    }

    /// Whether the run has a survived crash besides its violation. Call it after [`Self::judge_logged_mistakes`].
    pub(crate) fn has_further_crash(&self) -> bool {
        self.checks.logged_mistakes.has_further_crash
    }
}

fn violation_by<R: Replica>(
    run: &ServerWorldView<'_, R>,
    rule: &'static PropertyRule,
    node: NodeId,
    mistake: &Mistake,
) -> Violation {
    let mut quoted = printable(&mistake.message, QUOTED_MAX);
    if let Some(site) = &mistake.site {
        quoted += &format!(" ({})", printable(&site.place, QUOTED_MAX));
        for line in site.stack.iter().take(STACK_LINES_MAX) {
            quoted += &format!("\n    {}", printable(&line.replace('\t', "  "), QUOTED_MAX));
        }
    }
    let what = match mistake.kind {
        MistakeKind::Finding => "reported a bug in itself",
        MistakeKind::Crash => "survived a crash",
        MistakeKind::Exception => "logged an exception",
        MistakeKind::Panic => "survived a panic",
    };
    let detail = format!("{} {what}: {quoted}", run.name_of(node.into()));
    let templates = templates_of(mistake);
    let mut violation = rule
        .violation(node, detail.about(&[&Quoted(&quoted)]))
        .at_place(mistake.site.as_ref().map(|site| site.place.clone()))
        .with_message(templates.concat())
        .with_signature(Signature { words: templates.concat(), ..Signature::default() })
        .with_templates(templates);
    let role = run.declaration.roles.of(node).name;
    violation.evidence.role = (!role.is_empty()).then(|| role.to_owned());
    violation
}
