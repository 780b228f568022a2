//! Lists the exchanges between services that no fault has interrupted, and the work that could not be compared with its usual effects.

use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::text::short_text::{counted, first_items};
use seaworthy_engine::engine::report::Gap;
use seaworthy_shared_types::server_counts::ExchangeCounts;
use seaworthy_shared_types::server_counts::exchange_counts::NAMES_MAX;
use std::collections::BTreeSet;

/// Roughly how many characters the names in one gap may take.
const NAMES_WIDTH: usize = 300;

/// How runs chose the exchanges to interrupt, which decides the advice about the other exchanges.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ExchangeChoice {
    Random,
    /// From the list of `sweep --exchanges`.
    Listed,
}

impl ExchangeChoice {
    fn remedy(self) -> &'static str {
        match self {
            Self::Random => {
                "Run `sweep --exchanges`, which lists the exchanges that a driver or the suite causes, and interrupts them one \
                 by one, writes first. Its list has a limit per driver, so split a long suite into several drivers (see \
                 `explain search-deeper`)."
            }
            Self::Listed => {
                "If this sweep ended early, let it finish. Its list has a limit per driver, and leaves out polls and repeated \
                 calls (see `explain search-deeper`). To reach an exchange that isn't listed, give its request a driver of its own, \
                 or use `interrupt_exchange` in a scenario."
            }
        }
    }
}

pub(super) fn gaps(counts: &ExchangeCounts, choice: ExchangeChoice) -> Vec<Gap> {
    let mut gaps = Vec::from_iter(gap_of_interruptions(counts, choice));
    let mut add = |names: &BTreeSet<String>, what: &str, remedy: &str| {
        let names = Vec::from_iter(names.iter().cloned());
        if !names.is_empty() {
            gaps.push(Gap {
                what: format!("{what}: {}", first_items(&names, NAMES_WIDTH, "")),
                remedy: remedy.into(),
            });
        }
    };
    add(
        &counts.unreadable,
        "lost, doubled and half-done writes may have gone unnoticed in this traffic",
        "Seaworthy decodes only unencrypted PostgreSQL, Redis and HTTP/1. Elsewhere it sees a write only if the server syncs \
         before it replies. Turn TLS off for the test, or check the data in a test command.",
    );
    add(
        &counts.uncompared,
        "these requests failed after a write, and no successful request showed whether they were half done",
        "Let your tests make each of these requests several times.",
    );
    add(
        &(&counts.background_writers - &counts.explained_writers),
        "these services write in the background, and no test showed what causes that, so their jobs were not checked",
        "Let a test wait until the job that it starts is done.",
    );
    add(
        &counts.shared_writes,
        "a job could repeat these writes unnoticed, because requests make them too",
        "Check the results of those jobs in a test.",
    );
    add(
        &counts.marks_of_failed_jobs,
        "unfinished jobs were not reported, because these writes may have marked them as failed",
        "If your application must finish every job, check that in a test.",
    );
    if 0 < counts.runs_without_recovery {
        let runs = counted(counts.runs_without_recovery, "run", "runs");
        gaps.push(Gap::new(
            format!(
                "accepted work was not checked in {runs} with a damaged disk or a service that stayed down"
            ),
            "If your services need not survive such faults, list them in `unsupported_faults`.",
        ));
    }
    gaps
}

fn gap_of_interruptions(counts: &ExchangeCounts, choice: ExchangeChoice) -> Option<Gap> {
    let mut spared = Vec::from_iter(counts.kinds.iter().filter(|(_, kind)| !kind.was_interrupted));
    // List the writes first.
    spared.sort_shared_by_key(|(_, kind)| !kind.writes);
    let names = Vec::from_iter(spared.iter().map(|(name, _)| (*name).clone()));
    let at_least = if counts.kinds.len() == NAMES_MAX { "at least " } else { "" };
    let writes = match spared.iter().filter(|(_, kind)| kind.writes).count() {
        0 => String::new(),
        count => format!(", including {}", counted(count as u64, "write", "writes")),
    };
    let calls = counted(names.len() as u64, "call", "different calls");
    (!names.is_empty()).then(|| Gap {
        what: format!(
            "no run interrupted {at_least}{calls} between services{writes}: {}",
            first_items(&names, NAMES_WIDTH, "")
        ),
        remedy: choice.remedy().into(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_shared_types::server_counts::ExchangeKind;

    #[test]
    fn spared_writes_come_first_and_each_kind_of_unchecked_work_is_named() {
        let mut counts = ExchangeCounts::default();
        counts.note_exchange("GET".into(), ExchangeKind { writes: false, was_interrupted: false });
        counts.note_exchange("SET".into(), ExchangeKind { writes: true, was_interrupted: false });
        counts.note_unreadable("api → redis".into());
        counts.uncompared.insert("`POST /orders` at api".into());
        counts.note_background_writes("api");
        counts.note_shared_write("api", "SADD updated");
        counts.note_mark_of_failed_job("api", "SADD failed");

        let expected = [
            "2 different calls between services, including 1 write: SET",
            "in this traffic: api → redis",
            "half done: `POST /orders` at api",
            "were not checked: api",
            "requests make them too: `SADD updated` by api",
            "as failed: `SADD failed` by api",
        ];
        let found = gaps(&counts, ExchangeChoice::Random);
        assert_eq!(found.len(), expected.len());
        for (gap, words) in found.iter().zip(expected) {
            assert!(gap.what.contains(words), "{gap}");
        }
    }
}
