//! Describes work that has had other effects than usual as a suspect.

use super::{ServerJudge, ServerSituation};
use crate::requests::deviations::{Deviation, Effect, Failure, WriteCount};
use seaworthy_engine::base::property::{About, Quoted, Violation, rule};
use seaworthy_engine::base::short_text::{listed, printable};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::interface::replica::Replica;

/// The most characters in the name of a request or a write.
const NAME_MAX: usize = 100;

impl<R: Replica> ServerJudge<'_, R> {
    /// Wherever one kind of work was interrupted, the bug is the same. So its templates are only that kind and what went wrong.
    ///
    /// `waited` is the time that the application has had for a repair.
    pub(crate) fn deviation(
        run: &ServerSituation<'_, R>,
        deviation: &Deviation,
        waited: Option<Span>,
    ) -> Violation {
        let name = run.name_of(deviation.host);
        let work = printable(&deviation.work, NAME_MAX);
        let writes = writes_text(&deviation.writes);
        let time = deviation.began_at - Time::ZERO;
        let arrival = format!("The request arrived at {time}");
        let (template, account, details) = match &deviation.effect {
            Effect::HalfDone { failure, made, possible } => {
                let account = format!(
                    "left `{work}` half done: it made {}",
                    part_text(made, possible, &deviation.writes)
                );
                (None, account, format!("{arrival}, and {name} {}", failure_text(*failure)))
            }
            Effect::Missing => (
                Some("missing"),
                format!("answered `{work}` with success, but never made {writes}"),
                format!("{arrival}, and a fault kept it from reaching another service"),
            ),
            Effect::Doubled => (
                Some("doubled"),
                format!(
                    "did the work of `{work}` again: it caused {writes}, which is more than it does without faults"
                ),
                format!(
                    "{arrival}, and {name} repeated a call that had taken effect without a successful reply"
                ),
            ),
            Effect::Destroyed { at, store } => {
                let store = run.name_of(*store);
                let details = format!(
                    "{arrival}, and {store} lost power at {} without having synced the write. If {store} may lose its latest writes, \
                     add `lost_writes` to its `unsupported_faults`",
                    *at - Time::ZERO
                );
                (
                    Some("destroyed"),
                    format!("answered `{work}` with success, and a power loss then destroyed {writes}"),
                    details,
                )
            }
            Effect::UnfinishedJob => (
                Some("unfinished job"),
                format!("never finished a job: without faults, each `{work}` is followed by {writes}"),
                format!("That work has been behind since {time}"),
            ),
            Effect::RepeatedJob => (
                Some("repeated job"),
                format!("did a job twice: it made {writes} more often than `{work}` causes without faults"),
                format!("The first extra write was at {time}"),
            ),
        };
        let wait =
            waited.map(|time| format!(". Nothing repaired that in another {time}")).unwrap_or_default();
        let account = format!("{account}{wait}");
        let node = deviation.host.node().expect("only services do work");
        let detail = format!("{name} {account}. {details}").about(&[&node, &Quoted(&account)]);
        let mut violation = rule::HALF_DONE_REQUEST.violation(node, detail);
        violation.evidence.role = Some(deviation.service.clone());
        violation.with_templates([work].into_iter().chain(template.map(str::to_owned)).collect())
    }
}

fn failure_text(failure: Failure) -> &'static str {
    match failure {
        Failure::ErrorReply => "replied with an error",
        Failure::NoReply => "never replied",
        Failure::ServiceEnded => "went down before it replied",
    }
}

/// What a request has made and what it has not. A write that it has made only some of the times is named once.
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
