//! Reports the answers of a server that arrived too late for any checker to see them.

use seaworthy_engine::base::text::short_text::{counted, grouped};
use seaworthy_engine::engine::report::Gap;
use seaworthy_shared_types::server_counts::LateAnswerCounts;

pub(super) fn gaps(counts: LateAnswerCounts) -> impl Iterator<Item = Gap> {
    let others = (0 < counts.others).then(|| Gap {
        what: format!(
            "{} of {} arrived too late to be judged, after the client had given up",
            grouped(counts.others),
            counted(counts.total, "answer", "answers")
        ),
        remedy: "The checkers assume that these operations may or may not have happened. To let clients wait longer, set `client_timeout` in \
                 a system file, or raise the timeouts of a scenario's `workload`."
            .into(),
    });
    let reads = (0 < counts.reads).then(|| Gap {
        what: format!("{} not judged", counted(counts.reads, "late answer to a read was", "late answers to reads were")),
        remedy: "Seaworthy judges them only for workloads and linearizable systems, in runs that reach their end with \
                 `liveness.late_reads` on."
            .into(),
    });
    others.into_iter().chain(reads)
}
