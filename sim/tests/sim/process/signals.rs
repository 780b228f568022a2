//! A signal during the repetition of a failing run loses neither its folder nor its report.

use super::Seaworthy;
use super::limits::server;

#[test]
fn a_failure_is_saved_although_sigterm_ends_its_repetition() {
    let fails = r#"echo '{"error":"lost"}'"#;
    let system = server(&format!(r#"case $line in *'"keeps_log":true'*) kill $PPID $$;; esac; {fails}"#));
    for command in ["sweep calm.json --seeds 1 --jobs 1", "run calm.json"] {
        let seaworthy = Seaworthy::new();
        let text = seaworthy.expect(&system, command, 1, &["VIOLATION no_panic"]);
        let saved = text.split_whitespace().find(|word| word.starts_with("seaworthy.out/")).expect(&text);
        seaworthy.expect(
            &server(fails),
            &format!("replay {saved}"),
            1,
            &["same violation, same fingerprint"],
        );
    }
}

/// The scenario is written before its run is recorded. A signal leaves other runs one second. `timeout` sends it twice.
#[test]
fn ctrl_c_does_not_cut_the_report_and_the_page_of_a_shrunk_run() {
    let interrupt =
        "if [ -f small.json ] && mkdir sent; then kill -INT $PPID; sleep 0.01; kill -INT $PPID; sleep 2; fi";
    let system = server(&format!(
        r#"case $line in *'"start"'*) echo '{{"deadline":1000}}';; *) {interrupt}; steps=x$steps;
        case $steps in xxx) echo '{{"error":"third step"}}';; *) echo '{{"deadline":1000}}';; esac;; esac"#
    ));
    let seaworthy = Seaworthy::new();
    let shrink = "shrink calm.json --seed 0 --candidates 1 --jobs 1 -o small.json --html run.html";
    seaworthy.expect(&system, shrink, 130, &["VIOLATION no_panic", "third step"]);
    assert!(seaworthy.read("run.html").contains("third step"));
}

/// The repetition never reaches the failure, so only the signal can end it.
#[test]
fn a_repetition_that_ctrl_c_cuts_short_is_not_compared() {
    let system = server(
        r#"case $line in *'"keeps_log":true'*) repeats=1; if mkdir sent 2>/dev/null; then kill -INT $PPID; fi;; esac;
        if [ $repeats ]; then sleep 0.05; echo '{"deadline":1000}'; else echo '{"error":"lost"}'; fi"#,
    );
    for (command, code) in [("sweep calm.json --seeds 1 --jobs 1", 1), ("run calm.json", 130)] {
        let text = Seaworthy::new().expect(&system, command, code, &["VIOLATION no_panic", "seaworthy.out/"]);
        assert!(!text.contains("NOT DETERMINISTIC"), "{text}");
    }
}
