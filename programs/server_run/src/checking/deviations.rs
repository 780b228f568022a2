//! Words the report for a deviation, which is a request or a job whose writes differ from those that it makes without
//! faults.

use super::{ServerJudge, ServerWorldView};
use crate::requests::deviations::{Deviation, Effect, Failure, Setback, WriteCount};
use seaworthy_engine::base::property::{About, Quoted, Violation, rule};
use seaworthy_engine::base::text::short_text::listed;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_log_parsers::log_template::DualTemplates;
use seaworthy_log_parsers::printable;
use std::collections::BTreeSet;

/// The most characters in the name of a request or a write.
const NAME_MAX: usize = 100;

/// The texts that describe the effect of a deviation.
struct Wording {
    /// The word for the effect in an id.
    template: Option<&'static str>,
    /// The rest of a sentence that begins with the service's name.
    account: String,
    /// A further sentence.
    details: String,
}

impl<R: Replica> ServerJudge<'_, R> {
    /// Builds the violation for a deviation. Its templates name the work, what went wrong and each write, so that
    /// accepting one id doesn't accept any other deviation.
    ///
    /// `waited` is the time that the application has had for a repair.
    pub(crate) fn deviation(
        run: &ServerWorldView<'_, R>,
        deviation: &Deviation,
        waited: Option<Span>,
    ) -> Violation {
        let name = run.name_of(deviation.host);
        let work = printable(&deviation.work, NAME_MAX);
        let Wording { template, account, details } = Self::describe(run, deviation, &work);
        let setback = deviation.setback.as_ref().map(|it| setback_text(it, &name)).unwrap_or_default();
        let wait =
            waited.map(|time| format!(" Nothing repaired that in another {}.", time.in_whole_millis()));
        let node = deviation.host.node().expect("only services do work");
        let detail = format!("{name} {account}.{setback}{} {details}", wait.unwrap_or_default());
        let mut violation =
            rule::HALF_DONE_REQUEST.violation(node, detail.about(&[&node, &Quoted(&account)]));
        violation.evidence.role = Some(deviation.service.clone());
        let released = Vec::from_iter([work].into_iter().chain(template.map(str::to_owned)));
        let current = released.iter().cloned().chain(write_templates(deviation)).collect();
        violation.with_dual_templates(DualTemplates { current, released })
    }

    fn describe(run: &ServerWorldView<'_, R>, deviation: &Deviation, work: &str) -> Wording {
        let name = run.name_of(deviation.host);
        let writes = writes_text(&deviation.writes);
        let time = time_text(deviation.began_at);
        let arrival = format!("The request arrived at {time}");
        match &deviation.effect {
            Effect::HalfDone { failure, made, possible } => Wording {
                template: None,
                account: format!(
                    "left `{work}` half done: it made {}",
                    part_text(made, possible, &deviation.writes)
                ),
                details: format!("{arrival}, and {name} {}", failure_text(*failure)),
            },
            Effect::Missing => Wording {
                template: Some("missing"),
                account: format!("answered `{work}` with success, but {writes} never took effect"),
                details: format!("{arrival}, and a fault kept it from reaching another service"),
            },
            Effect::Doubled => Wording {
                template: Some("doubled"),
                account: format!(
                    "repeated a call for `{work}`, which caused {writes}. That is more than without faults"
                ),
                details: format!("{arrival}, and the first call had taken effect without a successful reply"),
            },
            Effect::Destroyed { at, store } => {
                let store = run.name_of(*store);
                let details = format!(
                    "{arrival}, and {store} lost power at {} without having synced the write. If {store} may lose its latest writes, \
                     add `lost_writes` to its `unsupported_faults`",
                    time_text(*at)
                );
                let account =
                    format!("answered `{work}` with success, and a power loss then destroyed {writes}");
                Wording { template: Some("destroyed"), account, details }
            }
            Effect::UnfinishedJob => Wording {
                template: Some("unfinished job"),
                account: format!(
                    "left out work of a job: without faults, each `{work}` is followed by {writes}"
                ),
                details: format!("The first `{work}` that lacks it was at {time}"),
            },
            Effect::RepeatedJob => Wording {
                template: Some("repeated job"),
                account: format!(
                    "repeated work of a job: it made {writes} more often than `{work}` causes without faults"
                ),
                details: format!("The first extra write was at {time}"),
            },
        }
    }
}

/// A template for each write that the deviation is about, and for each write that a half-done request made or may have
/// made.
fn write_templates(deviation: &Deviation) -> BTreeSet<String> {
    let template = |verb: &str, write: &WriteCount| format!("{verb} {} in {}", write.label, write.callee);
    let mut templates = BTreeSet::from_iter(deviation.writes.iter().map(|write| template("about", write)));
    if let Effect::HalfDone { made, possible, .. } = &deviation.effect {
        templates.extend(made.iter().chain(possible).map(|write| template("made", write)));
    }
    templates
}

/// A sentence about what hindered the work, with a space before it.
fn setback_text(setback: &Setback, service: &str) -> String {
    let quoted = |label: &str| format!("`{}`", printable(label, NAME_MAX));
    match setback {
        Setback::Lost { command, store } => {
            format!(" Its {} never reached {}.", quoted(command), printable(store, NAME_MAX))
        }
        Setback::WentDown { at, after } => {
            let after = after.as_ref().map(|label| format!(", after its {}", quoted(label)));
            format!(" {service} went down at {}{}.", time_text(*at), after.unwrap_or_default())
        }
    }
}

fn time_text(time: Time) -> Span {
    time.since_start().in_whole_millis()
}

fn failure_text(failure: Failure) -> &'static str {
    match failure {
        Failure::ErrorReply => "replied with an error",
        Failure::NoReply => "never replied",
        Failure::ServiceEnded => "went down before it replied",
    }
}

/// Says which writes a request made and which it did not. A write that it made too few times is named only once.
fn part_text(made: &[WriteCount], possible: &[WriteCount], missing: &[WriteCount]) -> String {
    let is_begun = |write: &&WriteCount| {
        made.iter()
            .chain(possible)
            .any(|other| (&other.callee, &other.label) == (&write.callee, &write.label))
    };
    let (begun, untouched): (Vec<_>, Vec<_>) = missing.iter().partition(is_begun);
    let mut text = writes_text(made);
    if !possible.is_empty() {
        text += &format!(", and possibly {}", writes_text(possible));
    }
    if !untouched.is_empty() {
        text += &format!(", but not {}", writes_text(untouched));
    }
    if !begun.is_empty() {
        let more = begun.iter().map(|it| format!("{} more `{}`", it.count, printable(&it.label, NAME_MAX)));
        text += &format!(", where a successful request makes {}", listed(more));
    }
    text
}

/// Lists the writes, followed by the store that receives them.
fn writes_text<'a>(writes: impl IntoIterator<Item = &'a WriteCount>) -> String {
    let text = |write: &&WriteCount| match (printable(&write.label, NAME_MAX), write.count) {
        (label, 1) => format!("`{label}`"),
        (label, count) => format!("`{label}` ({count} times)"),
    };
    let writes = Vec::from_iter(writes);
    let by_callee = writes.chunk_by(|one, other| one.callee == other.callee);
    listed(by_callee.map(|writes| {
        format!("{} in {}", listed(writes.iter().map(text)), printable(&writes[0].callee, NAME_MAX))
    }))
}
