use crate::samples::mistakes_in;
use crate::without_ignored_exceptions;

const CRASH: &str = "runtime error: index out of range [5] with length 3";

/// Lines in which a program reports the error `{}` itself.
const REPORTS: &[&str] = &[
    "{}",
    "2030/01/02 10:11:12 job 3: {}",
    "2030/01/02 10:11:12 INFO recovered from a panic: {}",
    "2030/01/02 10:11:12 ERROR the job can't finish job=3 err=\"{}\"",
    "recovered: \"{}\"",
    "2030/01/02 10:11:12 PUT /orders/7: {}",
    "2030/01/02 10:11:12 search.go:42: {}",
    "saving order 7: recovered from panic: {}",
    "Warning: caught {}",
    r#"{"level":"error","msg":"query failed: {}"}"#,
    r#"{"level":"error","content":"{}"}"#,
    "ERROR:root:cannot store the note: {}",
    r#"level=info msg="request done" path=/a error="{}""#,
    r#"level=error msg="handler: {}""#,
    r#"{"level":"error","msg":"failed","panic":"{}"}"#,
    r#"{"level":30,"err":{"message":"{}"},"msg":"done"}"#,
    r#"{"log":"{\"level\":\"error\",\"error\":\"{}\"}"}"#,
    "{'event': 'failed', 'error': '{}'}",
];

/// Lines that only repeat `{}`, which a user has sent.
const ECHOES: &[&str] = &[
    "INFO ticket 7: {}",
    "INFO ticket 7: panic: {}",
    "stored crash report: panic: {}",
    "PUT ticket7 {}",
    "GET /search?q={}",
    r#"{"id":7,"content":"{}"}"#,
    r#"{"level":"error","msg":"rejected","content":"{}"}"#,
    "2030/01/02 10:11:12 received message: {}",
    "ERROR the quota is exceeded value={}",
    r#"10.0.0.1 - - "GET /search?q={} HTTP/1.1" 200"#,
    r#"ERROR:  invalid input syntax for type integer: "{}""#,
    "STATEMENT:  INSERT INTO errors VALUES ('{}')",
    "DETAIL:  Failing row contains (1, {}).",
    r#"level=error msg="cannot store \"{}\"""#,
    r#"{"level":"warn","msg":"apply request took too long","request":"put:<key:\"a\" value:\"{}\">"}"#,
    r#"{"level":"error","msg":"rejected","body":{"error":"{}"}}"#,
    r#"{"level":"info","msg":"new ticket","summary":"{}"}"#,
];

#[test]
fn a_mistake_counts_wherever_the_program_reports_it() {
    for line in REPORTS {
        assert_eq!(mistakes_in(&line.replace("{}", CRASH)), "runtime error: index out of range", "{line}");
        assert_eq!(mistakes_in(&line.replace("{}", "KeyError: 7")), "KeyError", "{line}");
    }
}

#[test]
fn data_that_looks_like_a_mistake_does_not_count() {
    for line in ECHOES {
        for data in [CRASH, "KeyError: 7"] {
            assert_eq!(mistakes_in(&line.replace("{}", data)), "", "{line}");
        }
    }
    let report = r#"{"msg":"new","body":"Traceback (most recent call last):\n  File \"a.py\", line 1, in f\nKeyError: 7"}"#;
    assert_eq!(mistakes_in(report), "");
}

#[test]
fn ordinary_errors_with_similar_words_do_not_count() {
    for line in [
        "ERROR the queue was created with overflow enabled",
        "ERROR book 7 is already borrowed",
        "ERROR no entry found for key a",
        "malloc(): Cannot allocate memory",
        "ERROR script: runtime error: unknown variable",
        "ERROR pymongo.errors.DuplicateKeyError: E11000",
        "ERROR request failed: TypeError: fetch failed",
        r#"{"level":50,"err":{"type":"TypeError","message":"fetch failed"}}"#,
        "ERROR TypeError: no answer (connect ECONNREFUSED 10.0.0.1:80)",
        "a.py:3: DeprecationWarning: this will become a TypeError",
        "loading the handler for KeyError",
    ] {
        assert_eq!(mistakes_in(line), "", "{line}");
    }
}

#[test]
fn an_exception_counts_without_its_stack() {
    for (line, name) in [
        ("skipping job 3: KeyError('price')", "KeyError"),
        ("job 3: <class 'KeyError'>", "KeyError"),
        ("level=warning msg=skipped error_type=AttributeError", "AttributeError"),
        (r#"{"level":"error","msg":"failed","exception":{"type":"TypeError"}}"#, "TypeError"),
        ("java.lang.NullPointerException", "NullPointerException"),
    ] {
        assert_eq!(mistakes_in(line), name, "{line}");
    }
}

#[test]
fn the_frames_of_an_exception_may_have_a_field_of_their_own() {
    let line = r#"{"error":"KeyError: 7","stack":"  File \"/a/a.py\", line 3, in get\n    items[key]\n"}"#;
    assert_eq!(mistakes_in(line), "KeyError at get in a.py | items[key]");
}

#[test]
fn the_site_of_a_crash_is_found_in_other_layouts() {
    let stack = "goroutine 1 [running]:\nmain.guard()\n\t/a/a.go:1 +0x1\npanic({0x1})\n\t/go/src/runtime/panic.go:9 +0x2\n\
        a.org/list.At()\n\t/pkg/mod/a.org/list/at.go:3 +0x3\nmain.get(0x1)\n\t/a/a.go:7 +0x4";
    let of_gin =
        "/go/src/runtime/panic.go:9 (0x1)\n\tgoPanicIndex: panic(x)\n/a/a.go:7 (0x2)\n\tget: return a[5]";
    for (log, origin) in [
        (format!("{stack}\nrecovered: {CRASH}"), "main.get+0x4"),
        (format!("INFO {CRASH}\n{stack}"), "main.get+0x4"),
        (format!("{CRASH}\n{of_gin}"), "a.go:7"),
        (format!("ERROR handler value={CRASH:?} stack={stack:?}"), "main.get+0x4"),
    ] {
        assert_eq!(mistakes_in(&log), format!("runtime error: index out of range at {origin}"));
    }
    let of_hook = r#"{"level":"ERROR","message":"panicked at src/a.rs:3:5:\nno entry found for key"}"#;
    assert_eq!(mistakes_in(of_hook), "no entry found for key at src/a.rs:3");
}

#[test]
fn output_that_is_cut_off_anywhere_is_parsed_without_a_panic() {
    let group = "  + Exception Group Traceback (most recent call last):\n  |   File \"ä.py\", line 1, in f\n  | G: ä\n  +-+--- 1 ---\n    \
        | KeyError: 'ä'\n    +---\nException ignored in: ä\n{\"err\":\"\\ä TypeError: ä\\n at ä (ä.js:1:2)\"}";
    for (at, _) in group.char_indices() {
        for part in [&group[..at], &group[at..]] {
            assert!(mistakes_in(part).matches("Error").count() <= 2);
            assert!(part.starts_with(without_ignored_exceptions(part)));
        }
    }
    let endless = format!("a.Wrapper\n\tat a.B.f(B.java:1)\n{}", "Caused by: a.Wrapper\n".repeat(20_000));
    assert_eq!(mistakes_in(&endless), "");
}

#[test]
fn a_panic_or_a_finding_counts_by_its_form_whatever_its_message() {
    let stack = "goroutine 1 [running]:\npanic({0x1})\n\t/go/src/runtime/panic.go:9 +0x2\nmain.get(0x1)\n\t/a/a.go:7 +0x4";
    let traceback = |outermost: &str, message: &str| {
        format!(
            "Traceback (most recent call last):\n  File \"/usr/lib/python3.11/a.py\", line 1, in {outermost}\n    run()\n  \
             File \"/a/a.py\", line 3, in get\n    check()\n{message}"
        )
    };
    let in_python = "panic at get in a.py | check()";
    for (log, expected) in [
        ("thread 'tokio-runtime-worker' panicked at src/a.rs:3:5:\nno", "panic at src/a.rs:3"),
        ("thread 'a' panicked at 'no', src/a.rs:3:5", "panic at src/a.rs:3"),
        ("ERROR app: panicked at src/a.rs:3:5: no", "panic at src/a.rs:3"),
        (r#"{"level":"ERROR","message":"panicked at src/a.rs:3:5:\nno"}"#, "panic at src/a.rs:3"),
        (&format!("{stack}\nrecovered: no"), "panic at main.get+0x4"),
        (&format!("recovered from panic: no\n{stack}"), "panic at main.get+0x4"),
        (&format!(r#"{{"level":"error","error":"no","stack":{stack:?}}}"#), "panic at main.get+0x4"),
        ("2030/01/02 10:11:12 recovered from panic: no", "panic"),
        (r#"level=error msg="panic recovered" error="no""#, "panic"),
        (&traceback("handle", "AssertionError"), in_python),
        (&traceback("_bootstrap_inner", "RuntimeError: no"), in_python),
        (
            &format!("Task exception was never retrieved\nfuture: <Task>\n{}", traceback("f", "ValueError")),
            in_python,
        ),
        ("ERROR job 3 failed: AssertionError('no')", "panic"),
        (
            "Exception in thread \"a\" java.lang.IllegalStateException\n\tat a.B.f(B.java:1)",
            "panic at f in B.java",
        ),
        (
            "a.Wrapper\n\tat a.B.g(B.java:2)\nCaused by: java.lang.AssertionError\n\tat a.B.f(B.java:1)",
            "panic at f in B.java",
        ),
        ("Assertion failed: a == b (a.c: f: 3)", "panic"),
        ("[worker] /src/a.cpp:3:5: runtime error: load of value 7", "undefined behavior at a.cpp:3"),
        (
            "==7==WARNING: MemorySanitizer: use-of-uninitialized-value\n    #0 0x1 in f /a/a.c:3:5",
            "sanitizer finding at a.c:3",
        ),
        ("SUMMARY: ThreadSanitizer: data race /a/a.c:4 in add", "sanitizer finding at a.c:4"),
    ] {
        assert_eq!(mistakes_in(log), expected, "{log}");
    }
    for log in [
        &traceback("handle", "ValueError: no"),
        &traceback("_bootstrap", "KeyboardInterrupt"),
        "thread 'a' panicked at src/a.rs:3:5:\ncalled `Result::unwrap()` on an `Err` value: PoisonError { .. }",
        "goroutine 1 [running]:\nruntime.Goexit()\n\t/go/src/runtime/panic.go:9 +0x2\nmain.get(0x1)\n\t/a/a.go:7 +0x4",
        "INFO the panic handler is installed",
        "INFO panic recovered: 0",
        "the market panicked at noon",
        "WARNING: DATA RACE detection is off",
        "built with ThreadSanitizer: no",
        "WARNING: HtmlSanitizer: removed a tag",
        "rules.lua:3:5: runtime error: unknown variable",
        "loading the handler for AssertionError",
        "PANIC:  could not write to file \"pg_wal/xlogtemp.7\": No space left on device",
    ] {
        assert_eq!(mistakes_in(log), "", "{log}");
    }
}

#[test]
fn data_that_has_the_form_of_a_report_does_not_count() {
    for data in [
        "panicked at src/a.rs:3:5: no",
        "recovered from panic: no",
        "AssertionError: no",
        "a.c:3:5: runtime error: load of value 7",
        "==7==ERROR: LeakSanitizer: detected memory leaks",
        "WARNING: DATA RACE",
    ] {
        for line in ECHOES {
            assert_eq!(mistakes_in(&line.replace("{}", data)), "", "{line}, {data}");
        }
    }
}
