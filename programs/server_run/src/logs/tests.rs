//! Tests that the templates of a log tell different bugs apart, and stay the same for one bug.

use super::*;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::Time;
use seaworthy_log_parsers::cause::*;
use seaworthy_log_parsers::log_template::Masks;

/// Each entry has the end of a log, and two texts for its `{}` that stand for different bugs.
#[rustfmt::skip]
const TWO_BUGS: &[(&str, &str, &str)] = &[
    ("{}\nshutting down", "index entry 7 points past its segment", "snapshot 3 is newer than the journal"),
    ("2030/07/23 01:20:04 {}\n2030/07/23 01:20:04 closing listener\n2030/07/23 01:20:04 served 12 requests so far\nexit status 1", "bad checksum", "short read: EOF"),
    ("level=error msg=\"cannot apply\" err=\"{}\"\nlevel=info msg=\"flushing the cache\"\nlevel=fatal msg=\"server exited\"", "bad checksum", "unknown command"),
    ("ERROR {}\nINFO saving counters to disk\nFATAL could not open database", "bad checksum", "unknown format"),
    ("ERROR {}\nERROR cannot apply entry 7\nFATAL replica 3 is unhealthy: quorum watchdog fired", "bad checksum", "unknown format"),
    ("INFO {}\nFATAL exiting", "removed from the cluster", "idle for an hour"),
    ("WARN {}\nFATAL exiting", "the lease has run out", "the journal is too long"),
    ("{\"level\":\"error\",\"msg\":\"cannot apply\",\"stacktrace\":\"main.{}\\n\\t/a/kv.go:7\\nmain.main\\n\\t/a/main.go:3\"}", "put", "compact"),
    ("Error: cannot start\n\nCaused by:\n    0: cannot read the journal\n    1: {}", "bad checksum", "short read"),
    ("ERROR c.e.Main - Application run failed\njava.lang.RuntimeException: wrapped\n\tat a.Main.run(Main.java:3)\nCaused by: java.io.IOException: {}\n\tat a.Log.open(Log.java:9)\n\t... 3 more\nINFO c.e.Pool - Shutdown completed.", "bad checksum", "short read"),
    ("java.lang.IllegalStateException\n\tat java.base/java.util.Optional.get(Optional.java:1)\n\tat a.Log.{}(Log.java:9)", "open", "append"),
    ("ERROR:root:failed\nTraceback (most recent call last):\n  File \"/a/kv.py\", line 3, in {}\n    f()\nAssertionError\nCRITICAL:root:exiting", "put", "compact"),
    ("{\"level\":50,\"err\":{\"type\":\"Error\",\"stack\":\"Error: no\\n    at {} (/a/kv.js:1:2)\"},\"msg\":\"failed\"}\n{\"level\":30,\"msg\":\"bye\"}", "put", "compact"),
    ("Error: cannot write\n    at save (/a/kv.js:1:2) {\n  code: '{}'\n}\nnpm error Lifecycle script `start` failed with error:\nnpm error code 1", "EIO", "EBADF"),
    ("Traceback (most recent call last):\n  File \"/a/kv.py\", line 3, in put\n    assert {}\nAssertionError\nINFO bye", "term > 0", "index > 0"),
    ("Traceback (most recent call last):\n  File \"/a/kv.py\", line 3, in put\n    f(state['term'], state['votes'])\nKeyError: '{}'", "term", "votes"),
    ("CRITICAL {} in entry 7: it cannot be applied\nERROR push to n2 has failed: connection reset by peer", "bad checksum", "unknown command"),
    ("Error: the headers are sent\n    at send (/a/node_modules/web/reply.js:7:1)\n    at {} (/a/routes.js:1:2)", "checkout", "login"),
    ("Traceback (most recent call last):\n  File \"/a/kv.py\", line 3, in put\n    raise Conflict(f'{} {key}')\nConflict: 7", "stale", "locked"),
    ("Traceback (most recent call last):\n  File \"/a/kv.py\", line 3, in put\n    raise Fatal(f'cannot replay: {reason}')\nFatal: cannot replay: {}", "bad checksum", "short read"),
    ("panic: no progress\n\ngoroutine 7 [running]:\nmain.update(0x0)\n\t/a/progress.go:4 +0x1\nmain.{}(0xc0)\n\t/a/raft.go:40 +0x1d", "onAppend", "onSnapshot"),
    ("org.sql.NoRow: none\n\tat org.sql.Rows.one(Rows.java:1)\n\tat org.sql.Query.run(Query.java:2)\n\tat com.shop.Orders.{}(Orders.java:9)", "pay", "ship"),
    ("java.net.ConnectException: Connection refused\n\tat a.Peer.dial(Peer.java:3)\nERROR the wait for {} has timed out", "a leader", "the snapshot"),
    ("thread 'apply' panicked at src/state.rs:3:9:\nassertion `left == right` failed\nstack backtrace:\n   0: core::panicking::assert_failed\n   1: kv::State::{}", "revoke", "install"),
    // Test runners.
    ("{}\n1 failed", "the stock is -3", "the balance is -3"),
    ("--- FAIL: TestShop (0.01s)\n    shop_test.go:12: {}\nFAIL\nFAIL\tshop\t0.02s\nFAIL", "the stock is -3", "order 7 was never shipped"),
    ("E       {}\n\ntest_shop.py:5: AssertionError\n=== short test summary info ===\nFAILED test_shop.py::test_shop - Asser...\n=== 1 failed, 3 passed in 0.12s ===", "assert stock >= 0", "assert shipped == paid"),
    ("thread 'shop' panicked at tests/shop.rs:3:5:\n{}\nnote: run with `RUST_BACKTRACE=1`\n\nfailures:\n    shop\n\ntest result: FAILED. 3 passed; 1 failed; 0 ignored", "the stock is -3", "order 7 is late"),
    ("FAIL ./shop.test.js\n  ● shop\n\n    {}\n\nTest Suites: 1 failed, 1 total\nTests: 1 failed\nTime: 0.3 s\nRan all test suites.", "the stock is -3", "order 7 is late"),
];

#[test]
fn the_error_before_a_generic_last_line_tells_two_bugs_apart() {
    for (log, one, other) in TWO_BUGS {
        let [one, other] = [one, other].map(|text| templates_of_exit(&log.replacen("{}", text, 1)).current);
        assert_ne!(one, other);
    }
}

#[test]
fn the_ordinary_lines_before_an_error_do_not_count() {
    for (log, bug, _) in TWO_BUGS.iter().filter(|(log, ..)| !log.ends_with("FATAL exiting")) {
        let log = log.replacen("{}", bug, 1);
        for noise in ["INFO stored key a", "WARN a slow request took 3s", "listening on port 80"] {
            assert_eq!(
                templates_of_exit(&format!("{noise}\n{log}")).current,
                templates_of_exit(&log).current
            );
        }
    }
}

#[test]
fn an_error_that_explains_itself_needs_no_distant_or_passing_one() {
    for earlier in
        ["ERROR the request has no body\nINFO stored key a in the table", "ERROR dial n2: connection refused"]
    {
        let log = format!("{earlier}\nFATAL no index entry for key kcdedicb");
        assert_eq!(templates_of_exit(&log).current, ["FATAL no index entry for key #"]);
    }
}

#[test]
fn a_panic_has_its_causes_and_a_distant_error_only_if_it_says_nothing_itself() {
    let before = ["ERROR bad checksum in block 7", "INFO stored key a in the table"];
    assert_eq!(
        templates_of_panic(&before, "panic: the journal is too short to replay", &["left: Some(Leader)"])
            .current,
        ["panic: the journal is too short to replay"]
    );
    assert_eq!(
        templates_of_panic(&before, "panic: cannot continue", &[]).current,
        ["ERROR bad checksum in block #", "panic: cannot continue"]
    );
    assert_eq!(
        templates_of_text(
            "kv.Wrapped: no\n\tat a.B.f(B.java:1)\nCaused by: kv.Full: 7 bytes\n\tat a.C.g(C.java:2)"
        )
        .current,
        ["kv.Wrapped: no | Caused by: kv.Full: # | from f in B.java"]
    );
    let zap_log = [r#"{"level":"panic","msg":"cannot restore the backend","error":"short read"}"#];
    assert!(
        templates_of_panic(&zap_log, "panic: cannot restore the backend", &[]).current[0]
            .contains("short read")
    );
    let first = [
        "Traceback (most recent call last):",
        "  File \"/a/kv.py\", line 3, in load",
        "    term = state['term']",
        "KeyError: 'term'",
        "During handling of the above exception, another exception occurred:",
    ];
    assert_eq!(
        templates_of_panic(&first, "ValueError: the state is unreadable", &[]).current[0],
        "KeyError: 'term' (at load in kv.py) | term = state['term']"
    );
}

#[test]
fn an_error_with_a_stack_has_neither_its_data_nor_what_is_printed_by_chance() {
    let error = |key: &str| {
        format!(
            "Traceback (most recent call last):\n  File \"/a/kv.py\", line 3, in put\n    del index[key]\nKeyError: '{key}'"
        )
    };
    let noise = "ERROR the request to n2 has timed out";
    let farewell = "INFO shutdown complete, uptime=7";
    for log in [
        error("red"),
        format!("{noise}\n{}\n{noise}", error("blue")),
        format!("{}\n{farewell}", error("green")),
    ] {
        assert_eq!(templates_of_exit(&log).current, ["KeyError: '#' (at put in kv.py) | del index[key]"]);
    }
}

#[test]
fn a_panic_of_rust_in_a_library_has_the_function_that_has_called_it() {
    let stack = [
        "stack backtrace:",
        "   0: core::panicking::panic_fmt",
        "             at /rustc/0123/library/core/src/panicking.rs:7:5",
        "   1: bytes::Bytes::split_to",
        "             at /a/.cargo/registry/src/index/bytes-1.0.0/src/bytes.rs:9:9",
        "   2: kv::journal::decode",
        "             at ./src/journal.rs:40:21",
    ];
    assert_eq!(
        templates_of_panic(&[], "out of bounds", &stack).current,
        ["out of bounds | from kv::journal::decode"]
    );
}

#[test]
fn an_abort_has_only_a_recent_error() {
    assert_eq!(templates_of_abort("stored key a\nthe heap is full").current, ["the heap is full"]);
    assert_eq!(templates_of_abort("no snapshot\none\ntwo\nthree\nfour").current, [""; 0]);
}

#[test]
fn a_standstill_has_the_alarms_that_repeat_or_else_the_last_error() {
    let templates = |lines: &[(u64, u64, &str)]| {
        let mut logs = RecentLogs::default();
        lines.iter().for_each(|(node, time, line)| logs.add(NodeId::new(*node), Time(*time), line));
        logs.templates_of_standstill(Time(10), Masks::Current)
    };
    let early = [(1, 1, "ERROR the flush has failed"), (1, 2, "WARN n2 is slow"), (1, 3, "WARN n3 is slow")];
    let ticks = [(1, 11, "INFO tick 1"), (1, 12, "INFO tick 2")];
    let alarms =
        [(2, 11, "WARN snapshot 7 is stale"), (2, 12, "WARN once"), (2, 13, "WARN snapshot 9 is stale")];
    assert_eq!(templates(&[&early[..], &ticks, &alarms].concat()), ["WARN snapshot # is stale"]);
    assert_eq!(templates(&[&early[..], &ticks].concat()), ["ERROR the flush has failed", "INFO tick #"]);
}
