//! The marks of our Raft, and scenarios that would pass without testing anything.

use crate::program::CommandResult;
use crate::test_directory::{TestDirectory, json};
use std::fs;

impl TestDirectory {
    /// Writes `a.json` with these fields.
    fn with_fields(fields: &str) -> Self {
        let directory = Self::new();
        fs::write(
            directory.path("a.json"),
            format!("{{ \"name\": \"a\", \"claim\": \"It holds.\",\n{fields} }}"),
        )
        .unwrap();
        directory
    }
}

/// The code and the line of each error and warning.
fn places(result: &CommandResult) -> Vec<String> {
    let lines: Vec<&str> = result.stderr.lines().collect();
    let place = |pair: &[&str]| {
        let code = pair[0].split(['[', ']']).nth(1)?;
        let line = pair[1].split_once("--> a.json:")?.1;
        Some(format!("{code}:{}", line.split(':').next()?))
    };
    lines.windows(2).filter_map(place).collect()
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn the_default_mix_reaches_every_mark_of_our_raft() {
    let summary = TestDirectory::new()
        .run("sweep --seeds 0..0 --swarm-seeds 12 --all-rows")
        .expect(0, "log_truncated (")
        .text();
    assert!(!summary.contains("never reached"), "{summary}");
}

#[test]
fn a_sweep_counts_marks_and_lists_those_never_reached() {
    let directory = TestDirectory::with_fields(
        r#""duration": "2s", "timeline": { "at": "1s", "do": { "isolate": "leader" } }"#,
    );
    let short = directory.run("sweep a.json --seeds 3").expect(0, " more, see --all-rows)").stdout;
    assert!(!short.contains("marks"), "{short}");
    directory
        .run("sweep a.json --seeds 3 --all-rows")
        .expect(0, "marks: quorum_lost (3)\n")
        .expect(0, "  - marks never reached: compaction_held_back, ")
        .expect(0, " write_overload\n");
    let marks = |arguments: &str| json(&directory.run(arguments).stdout)["marks"].clone();
    let whole = marks("sweep a.json --seeds 3 --format json");
    assert_eq!([&whole["quorum_lost"], &whole["joint_left"]], [3, 0]);
    assert_eq!(marks("run a.json --format json"), json(r#"{"quorum_lost": 1}"#));
    for shard in [1, 2] {
        let result = directory.run(&format!("sweep a.json --seeds 3 --format json --shard {shard}/2"));
        fs::write(directory.path(&format!("{shard}.json")), result.stdout).unwrap();
    }
    assert_eq!(marks("merge 1.json 2.json --format json"), whole);
}

/// Node 3 has a snapshot either way. It gets one from the leader only if the leader has cut its log.
#[test]
fn a_snapshot_that_a_node_takes_itself_is_not_installed() {
    let run = |trailing: &str, that: &str| {
        TestDirectory::with_fields(&format!(
            r#""duration": "3s", "cluster": {{ "snapshot_interval": 20, {trailing} }}, "workload": {{ "clients": 2 }},
            "timeline": [{{ "at": "0s", "do": {{ "crash": 3 }} }}, {{ "at": "2s", "do": {{ "restart": 3 }} }}],
            "expect": [{{ "snapshot_at_least": {{ "node": 3, "entries": 20 }} }}, {that}]"#
        ))
        .run("run a.json")
    };
    for (that, missed) in [
        (
            r#"{ "installed_snapshot": 3 }"#,
            "expected n3 to install a snapshot from another node; it has only taken its own",
        ),
        (
            r#"{ "delivered": "InstallSnapshot" }"#,
            "expected a message InstallSnapshot to be delivered; none was sent",
        ),
        (
            r#"{ "marked": "snapshot_installed" }"#,
            "expected the mark `snapshot_installed`; no node has reached it",
        ),
    ] {
        run(r#""trailing_entries": 1000"#, that).expect(1, missed);
        run(r#""trailing_entries": 0"#, that).expect(0, "ok");
    }
}

#[test]
fn rules_and_actions_without_an_effect_get_a_warning_at_their_place() {
    let directory = TestDirectory::with_fields(
        r#""duration": "2s", "rules": [
            { "kind": { "other": "AppendRepyl" }, "verdict": "drop" },
            { "kind": "AppendReply", "nth": 100000, "verdict": "drop" },
            { "kind": "AppendEntries", "nth": 1, "verdict": "drop" }], "timeline": [
            { "at": "0s", "do": { "crash": "leader" } },
            { "at": "1s", "do": "heal" },
            { "at": "1s", "do": { "restart": 1 } },
            { "at": "1s", "do": { "crash_at": { "node": 1, "point": "after_delete" } } },
            { "at": "1s", "do": { "isolate": 2 } }, { "at": "1s", "do": "heal" },
            { "at": "1s", "do": { "clog": 2 } }, { "at": "1s", "do": "unclog" },
            { "at": "1s", "do": { "campaign": 3 } }, { "at": "1s", "do": { "pause": 2, "for": "1ms" } }]"#,
    );
    for (arguments, code) in
        [("run a.json", 0), ("run a.json --format json", 0), ("sweep a.json --seeds 2", 4)]
    {
        let result = directory.run(arguments).expect(code, "did you mean `AppendReply`?");
        assert_eq!(places(&result), ["W0003:6", "W0003:7", "W0003:8", "W0002:3", "W0002:4", "W0003:9"]);
    }
}

#[test]
fn a_pause_with_a_length_resumes_the_node_that_it_has_paused() {
    let directory = TestDirectory::with_fields(
        r#""duration": "3s", "timeline": [{ "at": "0s", "do": { "campaign": 2 } },
            { "at": "1s", "do": { "pause": "leader", "for": "1500ms" } }], "expect": { "elections_at_least": 2 }"#,
    );
    let trace = directory.run("run a.json --trace").expect(0, "n2 paused").stdout;
    let resumed = trace.lines().find(|line| line.ends_with("resumed")).unwrap();
    assert!(resumed.contains("2.500000s") && resumed.ends_with("n2 resumed"), "{resumed}");
}

#[test]
fn the_end_of_a_pause_does_not_end_a_later_one() {
    let directory = TestDirectory::with_fields(
        r#""duration": "3s", "timeline": [{ "at": "0s", "do": { "pause": 2, "for": "1s" } },
            { "at": "100ms", "do": { "resume": 2 } }, { "at": "500ms", "do": { "pause": 2, "for": "2s" } }]"#,
    );
    let trace = directory.run("run a.json --trace").expect(0, "n2 paused").stdout;
    assert!(trace.lines().rfind(|line| line.ends_with("resumed")).unwrap().contains("2.500000s"), "{trace}");
}

#[test]
fn the_trace_says_how_a_membership_is_changed() {
    let fields = r#""duration": "2s", "timeline": { "at": "1s", "do": { "change_membership": { "learn": 2, "remove": 3 } } }"#;
    let told = "told to change the membership: add n2 as learner, remove n3";
    TestDirectory::with_fields(fields).run("run a.json --trace").expect(0, told);
}

#[test]
fn all_mistakes_of_a_file_are_reported_at_once_and_none_that_only_follows_from_another() {
    let directory = TestDirectory::with_fields(
        r#""duration": 30,
        "cluster": { "node": 5, "max_sessions": 0 },
        "timelime": [
            { "at": "20s", "do": { "add_node": 6 } },
            { "at": 5, "do": { "crash": 6 } },
            { "at": "1s", "do": { "crsh": 5 } },
            { "at": "1s", "do": { "invoke": { "client": 1, "command": "SETT a" } } }],
        "expect": { "answered": { "client": 1, "with": "OK" } }"#,
    );
    let result = directory.run("run a.json").expect(2, r#"write `"spares": 1` in `cluster`"#);
    let mut found = places(&result.expect(2, r#"write `{ "change_membership": { "add": [4] } }`"#));
    found.sort_by_key(|place| place.chars().last());
    assert_eq!(
        found,
        ["E0108:2", "E0105:3", "E0208:3", "E0105:4", "E0106:5", "E0108:6", "E0201:6", "E0106:7", "E0203:8"]
    );
}
