//! Chooses which of the changes that a power loss undid are named in a report. A server may lose many, of which only
//! one matters.

use super::lines::losses;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::engine::trace::{Loss, TraceEvent, TraceLine};
use seaworthy_log_parsers::is_alarm;

/// The suffixes of files that a server creates afresh at each start.
const TRANSIENT_ENDINGS: [&str; 5] = ["pid", "lock", "LOCK", ".sock", "-shm"];

/// Ranks the changes that the power loss at the line `crash` undid, each with its line. Files that `failure` or a later
/// error of the node mentions come first, and transient ones such as pid files come last. Every file appears once
/// before any appears twice.
pub(super) fn telling_losses<'a>(
    trace: &'a [TraceLine],
    crash: usize,
    failure: &str,
) -> Vec<(usize, &'a Loss)> {
    let later = trace[crash..].iter().filter(|line| line.node == trace[crash].node);
    let errors = Vec::from_iter(later.filter_map(|line| match line.event()? {
        TraceEvent::Print(text) if is_alarm(text) => Some(text.as_str()),
        _ => None,
    }));
    let mut all = Vec::from_iter(losses(trace, crash));
    all.dedup_by_key(|(_, loss)| *loss);
    let rank = |(line, loss): &(usize, &Loss)| {
        let names = || loss.paths().filter_map(|path| path.rsplit('/').next());
        let is_in = |text: &str| names().any(|name| !name.is_empty() && text.contains(name));
        let is_transient = names().all(|name| TRANSIENT_ENDINGS.iter().any(|end| name.ends_with(end)));
        let is_repeated = all.iter().any(|(other, it)| other < line && it.paths().eq(loss.paths()));
        (is_repeated, !is_in(failure), is_transient, !errors.iter().any(|text| is_in(text)))
    };
    let mut ranked = Vec::from_iter(all.iter().map(|loss| (rank(loss), *loss)));
    ranked.sort_shared_by_key(|(rank, (line, _))| (*rank, *line));
    ranked.into_iter().map(|(_, loss)| loss).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_that_the_failure_mentions_comes_first_and_a_pid_file_last() {
        let plain = seaworthy_engine::testing::line(0, Some(1), "");
        let lost = |path: &str| TraceLine {
            event: Some(Box::new(TraceEvent::Loss(Loss::Name(path.into())))),
            ..plain.clone()
        };
        let trace = [plain.clone(), lost("/run/db.pid"), lost("/data/a.sst"), lost("/data/MANIFEST")];
        let order = Vec::from_iter(telling_losses(&trace, 0, "cannot open MANIFEST").iter().map(|it| it.0));
        assert_eq!(order, [3, 2, 1]);
    }
}
