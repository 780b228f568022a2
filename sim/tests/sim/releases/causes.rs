//! The causes that stored commands must report. A line of `texts.txt` may also match the name or the claim of a scenario.

/// The end of a command, and the beginning of a line of its output. One `*` stands for any text.
pub(super) type Cause = (&'static str, &'static str);

pub(super) fn of(release: &str, archive: &str) -> &'static [Cause] {
    match (release, archive) {
        ("280ac651", "program") => &[
            ("probes.toml process check", "ok * leader"),
            ("failure-register", "VIOLATION register *[register.resurrected]"),
            ("failure-register", "same violation"),
            ("failure-log", "VIOLATION log *[log.lost]"),
            ("failure-log", "same violation"),
            ("failure-asserts", "VIOLATION \"the queue is in order\""),
            ("failure-asserts", "same violation"),
            ("failure-complains", "VIOLATION \"no_damage\" *checksum of journal is wrong"),
            ("failure-complains", "same violation"),
            ("shrunk-counter.json", "ok expected violation: counter *[counter.lost]"),
            ("shrunk-transactions.json", "ok expected violation: transactions *[transactions.lost]"),
            ("shrunk-queue.json", "ok expected violation: queue *[queue.lost]"),
            ("kept-log.json", "VIOLATION log *[log.lost]"),
            ("kept-assertion.json", "VIOLATION \"the queue is in order\""),
            ("kept-stalls.json", "VIOLATION counter *[counter.lost]"),
        ],
        ("280ac651", "histories") => &[
            ("register.jsonl", "VIOLATION *: register.resurrected"),
            ("counter.jsonl", "VIOLATION *: counter.lost"),
            ("transactions.jsonl", "VIOLATION *: transactions.lost"),
            ("log.jsonl", "VIOLATION *: log.lost"),
            ("queue.jsonl", "VIOLATION *: queue.lost"),
            ("c2.csv", "VIOLATION *: not linearizable"),
        ],
        ("280ac651", "saved-failures") => &[
            ("failure", "VIOLATION *[monotonicity.snapshot_in_use]"),
            ("shrunk.json", "ok expected violation: *[monotonicity.snapshot_in_use]"),
            ("kept.json", "VIOLATION *[monotonicity.snapshot_in_use]"),
        ],
        ("22c8f7f2", "saved-failures") => {
            &[("failure", "VIOLATION *[vote_once.granted]"), ("kept.json", "VIOLATION *[vote_once.granted]")]
        }
        ("22c8f7f2" | "6dab60a3", "pack") => &[
            ("tiny.pack", "VIOLATION no_panic *killed by SIGSEGV"),
            ("tiny.pack", "same violation"),
            ("lock.jsonl", "VIOLATION *: lock.two_holders"),
        ],
        ("22c8f7f2", "services") => &[
            ("app.toml process check", "ok * parallel_driver_ask"),
            ("failure-register", "VIOLATION register *[register.lost]"),
            ("failure-register", "same violation"),
            ("failure-test", "VIOLATION \"eventually_answers\" *tests"),
            ("failure-test", "same violation"),
            ("failure-exit", "VIOLATION no_panic *the index is missing after a restart"),
            ("failure-exit", "same violation"),
            ("1 kept-register.json", "VIOLATION register *[register.lost]"),
            ("kept-test.json", "VIOLATION \"eventually_answers\""),
            ("known-loss.txt kept-register.json", "known cause register.lost-6678e521 in "),
            ("shard-2.json", "known cause no_panic-479be706 in 5 runs"),
        ],
        ("6dab60a3", "saved-failures") => &[
            ("failure", "VIOLATION *[persist_before_send.vote]"),
            ("kept.json", "VIOLATION *[persist_before_send.vote]"),
        ],
        ("6dab60a3", "settings-and-suites") => &[
            ("varied.toml process check", "ok * operations"),
            ("failure-settings", "VIOLATION register *[register.lost]"),
            ("failure-settings", "same violation"),
            ("failure-suite", "VIOLATION \"suite\" *test_api.py::test_next"),
            ("failure-suite", "same violation"),
            ("failure-exchange", "VIOLATION \"serial_driver_count\" *counted twice"),
            ("failure-exchange", "same violation"),
            ("kept-settings.json", "VIOLATION register *[register.lost]"),
            ("kept-exchange.json", "VIOLATION \"serial_driver_count\" *counted twice"),
            ("failure-exit/scenario.json", "known cause no_panic-1ae74b8f in 3 runs"),
            ("failure-suite/scenario.json", "known cause suite-2a43b8b3 in 2 runs"),
            ("shard-2.json", "code of srv: *66 of 86 lines"),
        ],
        ("cb7c272c", "waits-and-late-messages") => &[
            ("failure", "VIOLATION linearizability"),
            ("--max-failures 1", "VIOLATION linearizability"),
            ("known.txt", "known cause linearizability-4bf1e91c in 1 run"),
        ],
        ("cb7c272c", "suspects") => &[
            ("replay suspect", "SUSPECT *[suspect.failed_stop]"),
            ("replay suspect", "same violation"),
            ("known.txt --fail-on-suspects", "known suspect suspect.failed_stop-6d646dec, 1 run"),
        ],
        ("594f6168", "saved-failures") => &[
            ("replay read_unconfirmed", "VIOLATION *[linearizability.read_quorum]"),
            ("replay any_round_confirms", "VIOLATION *[linearizability.read_quorum]"),
            ("replay lease_from_receipt", "VIOLATION *[lease_exclusivity.length]"),
        ],
        ("594f6168", "mutants-and-deadlines") => &[
            ("replay mutant", "VIOLATION *[vote_once.granted]"),
            ("--known known.txt", "known cause vote_once.granted-4e7e7212 in 1 run"),
            ("replay deadline", "VIOLATION liveness at 7s *[liveness.leader]"),
            ("shrunk-deadline.json", "ok expected violation: liveness at 7s *[liveness.leader]"),
            ("kept-deadline.json", "VIOLATION liveness at 7s *[liveness.leader]"),
        ],
        ("594f6168", "accepted-work") => &[
            ("replay suspect", "SUSPECT *[suspect.half_done_request]"),
            ("--known known.txt", "known cause suspect.half_done_request-05a4dc6b in 1 run"),
        ],
        _ => &[],
    }
}

/// The first line that the output of this command lacks.
pub(super) fn lost(causes: &[Cause], arguments: &str, output: &str) -> Option<&'static str> {
    let mut patterns = causes.iter().filter(|(end, _)| arguments.ends_with(end)).map(|(_, pattern)| *pattern);
    patterns.find(|pattern| {
        let (start, part) = pattern.split_once('*').unwrap_or((pattern, ""));
        !output.lines().filter_map(|line| line.strip_prefix(start)).any(|rest| rest.contains(part))
    })
}
