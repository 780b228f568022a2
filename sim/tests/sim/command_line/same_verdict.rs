//! The terminal, the page, JSON and JUnit give the same verdict as the exit code.

use crate::test_directory::{TestDirectory, json};
use serde_json::Value;
use std::fs;

/// A server that needs something which cannot be simulated, so that its runs are undecided.
const SERVER: &str = r#"while read -r line; do case $line in
    *hello*) echo '{"protocol":1,"name":"sh","guarantee":"linearizability","server":{}}';;
    *'"reset"}') echo {};;
    *) echo '{"deadline":null,"unsupported":"fork"}';;
esac; done"#;

const IDLE: &str = r#"{"name": "idle", "claim": "A leader is cut off.", "duration": "1s", "workload": {},
    "timeline": [{"at": "0ms", "do": {"wait_until": {"situation": "cut_off_leader", "within": "100ms"}}}]}"#;

const FAILS_TO_STOP: &str = r#"name = "api"
start = "trap 'exit 1' TERM; echo always true it runs >/proc/seaworthy; sleep 1000 & wait""#;

const STOP: &str = r#"{"name": "stop", "claim": "It stops.", "duration": "5s", "cluster": {"nodes": 1},
    "timeline": [{"at": "1s", "do": {"stop": 1}}, {"at": "2s", "do": {"restart": 1}}]}"#;

/// The arguments that select the runs, their verdict in JSON, and the exit code.
const VERDICTS: [(&str, &str, i32); 4] = [
    ("calm.json", "ok", 0),
    ("failing.json", "failed", 1),
    ("calm.json --system ./server.sh", "undecided", 3),
    ("idle.json", "unchecked", 4),
];

fn directory() -> TestDirectory {
    let directory = TestDirectory::new();
    fs::write(directory.path("idle.json"), IDLE).unwrap();
    fs::write(directory.path("server.sh"), format!("#!/bin/sh\n{SERVER}\n")).unwrap();
    directory.shell("chmod +x server.sh").expect(0, "");
    directory
}

fn page(directory: &TestDirectory) -> String {
    fs::read_to_string(directory.path("page.html")).unwrap()
}

/// The data from which the page of a run or a history is drawn.
fn data_of_page(directory: &TestDirectory) -> Value {
    let page = page(directory);
    json(page.split_once(r#"id="run">"#).unwrap().1.split_once("</script>").unwrap().0)
}

/// JUnit has no word for the difference between undecided and unchecked, except in the type of its errors.
fn assert_junit_says(verdict: &str, xml: &str) {
    let found = match (xml.contains("<failure "), xml.split_once("<error type=\"")) {
        (true, _) => "failed",
        (false, Some((_, kind))) => kind.split_once('"').unwrap().0,
        (false, None) => "ok",
    };
    assert_eq!(if found == "suspect" { "undecided" } else { found }, verdict, "{xml}");
}

fn assert_agreement_on_run(directory: &TestDirectory, scenario: &str, verdict: &str, code: i32) {
    let run =
        |options: &str| directory.run(&format!("run {scenario} --seed 1 {options}")).expect(code, "").stdout;
    let terminal = run("--html page.html");
    let page = data_of_page(directory);
    assert_eq!(page["headline"].as_str().unwrap().lines().next(), terminal.lines().next());
    assert_eq!(page["conclusion"], verdict);
    // A run that has not passed says how it ended.
    let in_json = match json(&run("--format json"))["verdict"].as_str().unwrap() {
        "violation" | "expectation" => "failed".to_owned(),
        "cutoff" => "undecided".to_owned(),
        other => other.to_owned(),
    };
    assert_eq!(in_json, verdict);
    assert_junit_says(verdict, &run("--format junit"));
}

fn assert_agreement_on_sweep(directory: &TestDirectory, scenario: &str, verdict: &str, code: i32) {
    let sweep = format!("sweep {scenario} --seeds 2");
    for shard in [1, 2] {
        let result = directory.run(&format!("{sweep} --shard {shard}/2 --format json")).stdout;
        fs::write(directory.path(&format!("{shard}.json")), result).unwrap();
    }
    for command in [&*sweep, "merge 1.json 2.json"] {
        let run = |options: &str| directory.run(&format!("{command} {options}")).expect(code, "").stdout;
        let screen = run("--html page.html");
        let page = page(directory);
        let (_, header) = page.split_once(r#"<p id="verdict"><b class=""#).unwrap();
        let (class, header) = header.split_once("\">").unwrap();
        let (word, rest) = header.split_once("</b>").unwrap();
        assert!(word.to_lowercase().ends_with(verdict), "{command}: {word}");
        assert_eq!(class, ["good", "bad", "", "unsure", "unsure"][code as usize]);
        let start = word.to_owned() + rest.split_once(',').unwrap().0;
        for terminal in [screen, run("--all-rows")] {
            assert!(terminal.lines().any(|line| line.starts_with(&start)), "{start}\n{terminal}");
        }
        assert_eq!(json(&run("--format json"))["verdict"], verdict);
        assert_junit_says(verdict, &run("--format junit"));
    }
}

#[test]
fn all_formats_agree_on_a_run() {
    require!(bash);
    let directory = directory();
    for (scenario, verdict, code) in VERDICTS {
        assert_agreement_on_run(&directory, scenario, verdict, code);
    }
}

#[test]
fn all_formats_agree_on_a_sweep_and_on_its_merged_shards() {
    require!(bash);
    let directory = directory();
    for (scenario, verdict, code) in VERDICTS {
        assert_agreement_on_sweep(&directory, scenario, verdict, code);
    }
}

#[test]
fn all_formats_agree_on_a_suspect() {
    require!(linux_host);
    let directory = TestDirectory::new();
    fs::write(directory.path("seaworthy.toml"), FAILS_TO_STOP).unwrap();
    fs::write(directory.path("stop.json"), STOP).unwrap();
    assert_agreement_on_run(&directory, "stop.json", "undecided", 3);
    assert_agreement_on_sweep(&directory, "stop.json", "undecided", 3);

    // Without the system file, only the shards can say that this is no Raft.
    fs::remove_file(directory.path("seaworthy.toml")).unwrap();
    let report =
        directory.run("merge 1.json 2.json --all-rows --html page.html").expect(3, "scenario ").stdout;
    assert!(!report.contains("elections") && !page(&directory).contains("elections"), "{report}");
}

/// `check` has no JUnit format, and writes a page only if it has a counterexample.
#[test]
fn all_formats_agree_on_a_history() {
    let directory = TestDirectory::new();
    for (rows, verdict, code, on_page) in [
        ("1,write,a,1,2\n2,read,a,3,4\n", "ok", 0, None),
        ("1,write,a,1,2\n1,write,`b`,3,4\n2,read,a,5,6\n", "violation", 1, Some("failed")),
        ("2,read,old,1,5\n1,write,a,10,20\n2,read,a,50,60\n", "undecided", 3, Some("undecided")),
        ("1,write,a,1,2\n", "unchecked", 4, None),
    ] {
        fs::write(directory.path("h.csv"), format!("client,op,value,start,end\n{rows}")).unwrap();
        _ = fs::remove_file(directory.path("page.html"));
        let terminal = directory.run("check h.csv --quiet --html page.html").expect(code, "").stdout;
        assert!(terminal.to_lowercase().starts_with(verdict), "{terminal}");
        assert_eq!(
            json(&directory.run("check h.csv --format json").expect(code, "").stdout)["verdict"],
            verdict
        );
        assert_eq!(directory.path("page.html").exists(), on_page.is_some());
        if let Some(conclusion) = on_page {
            let page = data_of_page(&directory);
            let headline = Vec::from_iter(page["headline"].as_str().unwrap().lines());
            assert!(terminal.lines().all(|line| headline.contains(&line)), "{terminal}\n{headline:?}");
            assert_eq!(page["conclusion"], conclusion);
        }
    }
}
