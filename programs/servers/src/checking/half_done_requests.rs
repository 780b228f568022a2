//! Describes a half-done request as a suspect.

use super::{ServerJudge, ServerSituation};
use crate::requests::half_done::{Failure, HalfDone, WriteCount};
use seaworthy_engine::base::property::{About, Quoted, Violation, rule};
use seaworthy_engine::base::short_text::{listed, printable};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::interface::replica::Replica;

/// The most characters in the name of a request or a write.
const NAME_MAX: usize = 100;

impl<R: Replica> ServerJudge<'_, R> {
    /// Wherever one kind of request was interrupted, the bug is the same: its writes are not atomic. So the kind alone is its template.
    pub(crate) fn half_done_request(run: &ServerSituation<'_, R>, request: &HalfDone) -> Violation {
        let name = run.name_of(request.host);
        let kind = printable(&request.kind, NAME_MAX);
        let failure = match request.failure {
            Failure::ErrorReply => "replied with an error",
            Failure::NoReply => "never replied",
            Failure::ServiceEnded => "went down before it replied",
        };
        let possible = match request.possible.is_empty() {
            true => String::new(),
            false => format!(", and possibly {}", writes_text(&request.possible)),
        };
        let account = format!(
            "`{kind}` half done: it made {}{possible}, but not {}",
            writes_text(&request.made),
            writes_text(&request.missing)
        );
        let detail = format!(
            "{name} left {account}. The request arrived at {}, and {name} {failure}",
            request.began_at - Time::ZERO
        );
        let node = request.host.node().expect("only services handle requests");
        let mut violation =
            rule::HALF_DONE_REQUEST.violation(node, detail.about(&[&node, &Quoted(&account)]));
        violation.evidence.role = Some(request.service.clone());
        violation.with_templates(vec![kind])
    }
}

/// Lists the writes, followed by the service that receives them.
fn writes_text(writes: &[WriteCount]) -> String {
    let text = |write: &WriteCount| match (printable(&write.label, NAME_MAX), write.count) {
        (label, 1) => format!("`{label}`"),
        (label, count) => format!("`{label}` ({count} times)"),
    };
    let by_callee = writes.chunk_by(|one, other| one.callee == other.callee);
    listed(by_callee.map(|writes| format!("{} in {}", listed(writes.iter().map(text)), writes[0].callee)))
}
