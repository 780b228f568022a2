//! The message for each mistake in a scenario file names the place, and says what would be right.

use crate::program::CommandResult;
use crate::test_directory::TestDirectory;
use seaworthy_sim::internal::built_in::parse;
use seaworthy_sim::scenario::SystemDescription;
use std::fs;

/// The message for a valid scenario with further lines, which have the mistake.
fn mistake(lines: &str) -> String {
    let text = format!("{{\n  \"name\": \"mistake\",\n  \"claim\": \"It is refused.\",\n{lines}\n}}\n");
    refused(&text)
}

fn refused(text: &str) -> String {
    parse("mistake.json", text).expect_err("this is a mistake").to_string()
}

/// The messages for all mistakes, each under its name.
fn answers(mistakes: &[(&str, &str)]) -> String {
    let answers = mistakes.iter().map(|(name, lines)| format!("## {name}\n{}\n", mistake(lines)));
    answers.collect::<Vec<_>>().join("\n")
}

#[test]
fn mistakes_in_structure_get_an_example() {
    insta::assert_snapshot!("structure", answers(STRUCTURE));
}

#[test]
fn mistakes_in_semantics_get_a_reason() {
    insta::assert_snapshot!("semantics", answers(SEMANTICS));
}

#[test]
fn syntax_errors_get_a_place() {
    insta::assert_snapshot!("json", answers(JSON));
}

#[test]
fn a_misplaced_field_is_told_its_section() {
    for (lines, help) in [
        (r#""pre_vote": false"#, "`pre_vote` belongs in `cluster`"),
        (r#""cluster": { "clients": 2 }"#, "`clients` belongs in `workload`"),
        (r#""cluster": { "duration": "1s" }"#, "`duration` belongs at the top level"),
        (r#""timeline": { "do": { "crash": 1, "at": "1s" } }"#, "`at` belongs in `timeline[]`"),
        (r#""expect": "heal""#, "`heal` belongs in `timeline[].do`"),
        (r#""network": { "latency": { "min": "1ms", "max": "2ms" } }"#, r#"for example, `{ "uniform""#),
        (r#""crash": "leader""#, "`crash` belongs in `timeline[].do`"),
    ] {
        assert!(mistake(lines).contains(help), "{}", mistake(lines));
    }
}

/// The help for the only mistake in these lines.
fn help(lines: &str) -> String {
    let text = mistake(lines);
    let helps = Vec::from_iter(text.lines().filter_map(|line| line.split_once("= help: ")));
    assert_eq!(helps.len(), 1, "{text}");
    helps[0].1.to_owned()
}

#[test]
fn a_hint_prefers_the_fields_of_the_place_of_the_mistake() {
    let rule = |field: &str| format!(r#""rules": [{{ {field}, "verdict": "drop" }}]"#);
    let nemesis = |fields: &str| format!(r#""nemesis": [{{ "fault": "crash", {fields} }}]"#);
    let uniform = r#"write a range as `{ "uniform": { "min": "2s", "max": "4s" } }`"#;
    for (lines, beginning) in [
        (rule(r#""until": "3s""#), "did you mean `before`? Matches only messages sent before this time"),
        (rule(r#""from_time": "1s""#), "did you mean `after`?"),
        (rule(r#""from_moment": "1s""#), "the fields here are `after`, `before`, `from`,"),
        (rule(r#""from_node": 1"#), "did you mean `from`?"),
        (rule(r#""frm": "1s""#), "did you mean `from`?"),
        (rule(r#""kind": "Append""#), r#"write a custom kind as `{ "other": "Append" }`"#),
        (rule(r#""kind": "Timeout""#), r#"did you mean Raft's `TimeoutNow`? If not, write a custom kind as"#),
        (r#""rules": [{ "action": "drop" }]"#.into(), "did you mean `verdict`?"),
        (r#""network": { "delay": { "min": "1ms", "max": "50ms" } }"#.into(), "did you mean `latency`?"),
        (r#""network": { "drop": 0.1 }"#.into(), "did you mean `loss`?"),
        (r#""workload": { "operations": 500 }"#.into(), "the fields here are `attempt_timeout`, `clients`,"),
        (r#""workload": { "until": "1s" }"#.into(), "did you mean `stop`?"),
        (r#""seed": 42"#.into(), "use `--seed` to set the seed of a run"),
        (r#""nodes": 5"#.into(), "`nodes` belongs in `cluster`"),
        (nemesis(r#""every": "1s", "duration": "1s""#), "did you mean `for`?"),
        (
            nemesis(r#""every": "1s", "for": "1s", "until": "3s""#),
            "the fields here are `every`, `fault` and `for`",
        ),
        (nemesis(r#""every": "2s..4s", "for": "1s""#), uniform),
        (nemesis(r#""every": "1s", "for": "2s - 4s""#), uniform),
        (nemesis(r#""every": ["2s", "4s"], "for": "1s""#), r#"for example, `"150ms"` or `{ "uniform""#),
        (r#""duration": "2s..4s""#.into(), "write a duration as a number and a unit"),
        (r#""timeline": [{ "at": "1s", "do": { "request": "SET a 1" } }]"#.into(), r#"write `{ "invoke": "#),
    ] {
        let help = help(&lines);
        assert!(help.starts_with(beginning), "{lines}: {help}");
        assert_eq!(help.contains("belongs"), beginning.contains("belongs"), "{lines}: {help}");
    }
    assert!(help(r#""cluster": { "clients": 2 }"#).starts_with("the nearest names are "));
    assert_eq!(help(r#""nodes": 5"#), "`nodes` belongs in `cluster`");
}

#[test]
fn an_unknown_key_is_recognized_by_what_it_holds() {
    for (lines, meant) in [
        (r#""steps": [{ "at": "1s", "do": { "crash": 1 } }]"#, "timeline"),
        (r#""events": [{ "time": "1s", "action": "crash", "node": 1 }]"#, "timeline"),
        (r#""script": [{ "crash": 1 }, "heal"]"#, "timeline"),
        (r#""plan": [{ "at": "1s", "step": { "isolate": "leader" } }]"#, "timeline"),
        (r#""assertions": [{ "at": "1s", "that": { "leads": 1 } }]"#, "expect"),
        (r#""filters": [{ "from": 1, "verdict": "drop" }]"#, "rules"),
        (r#""config": { "nodes": 5, "pre_vote": false }"#, "cluster"),
    ] {
        assert!(help(lines).starts_with(&format!("did you mean `{meant}`?")), "{lines}: {}", help(lines));
    }
    for lines in [r#""steps": []"#, r#""steps": [{ "colour": "red" }]"#, r#""steps": 3"#] {
        assert!(help(lines).starts_with("the nearest names are "), "{lines}: {}", help(lines));
    }
}

#[test]
fn an_unknown_action_gets_the_nearest_names_and_the_place_where_it_fits() {
    let action = |action: &str| help(&format!(r#""timeline": [{{ "at": "1s", "do": {action} }}]"#));
    for (text, beginning) in [
        (r#"{ "delay": "1s" }"#, "`delay` belongs in `rules[].verdict`; the nearest names are "),
        (r#"{ "delay_messages": 1 }"#, "`delay` belongs in `rules[].verdict`; "),
        (
            r#"{ "block": { "from": 1, "kind": "AppendEntries" } }"#,
            "its fields resemble an entry of `rules`; ",
        ),
        (r#"{ "crashing_node": 1 }"#, "did you mean `crash`?"),
        (r#"{ "isolation": 1 }"#, "did you mean `isolate`?"),
        (r#"{ "explode": 1 }"#, "the nearest names are "),
    ] {
        let help = action(text);
        assert!(help.starts_with(beginning) && help.matches(", ").count() < 3, "{text}: {help}");
    }
}

#[test]
fn a_misplaced_field_within_others_is_tried_in_each_section_only_once() {
    let nested = format!("{}1{}", r#""nodes": [{ "#.repeat(30) + r#""a": "#, "}]".repeat(30));
    assert!(help(&nested).starts_with("the nearest names are "));
}

#[test]
fn all_mistakes_are_reported() {
    let text = r#"{ "name": "Split Vote", "claim": "", "duration": "0s", "injected": ["x", "y"] }"#;
    insta::assert_snapshot!("several", refused(text));
}

#[test]
fn texts_that_are_no_scenario_are_refused() {
    let deep_lists = "[".repeat(100_000);
    let closed_lists = "[".repeat(65) + &"]".repeat(65);
    let deep_objects = "{\"a\":".repeat(100_000);
    let all = [
        "",
        " \n\t ",
        "5",
        "[]",
        "null",
        "{}",
        "{",
        "{\u{feff}}",
        "{\"name\": \"a\",",
        &deep_lists,
        &closed_lists,
        &deep_objects,
    ];
    let all = all.map(|text| format!("# {}\n{}\n", &text[..text.len().min(20)], refused(text)));
    insta::assert_snapshot!("not_a_scenario", all.join("\n"));
}

#[test]
fn a_long_line_is_cut_around_the_caret_and_the_column_is_that_of_the_file() {
    let filler = "\"$schema\": \"x\", ".len();
    let text = format!(
        "{{ \"$schema\": \"{}\", \"nam\": \"a\", \"claim\": \"{}\" }}",
        "x".repeat(5_000),
        "y".repeat(5_000)
    );
    let refused = refused(&text);
    assert!(refused.contains(&format!("mistake.json:1:{}", 2 + filler - 1 + 5_000 + 1)), "{refused}");
    assert!(refused.lines().all(|line| line.chars().count() < 250), "{refused}");
    insta::assert_snapshot!("long_line", refused);
}

#[test]
fn control_characters_are_not_printed() {
    let text =
        "{ \"name\": \"a\", \"claim\": \"b\", \"\u{202e}evil\u{9b}31m\": \"\u{7f}\", \"\\u001b[31m\": 1 }";
    let refused = parse("a\u{1b}[31m\n.json", text).expect_err("unknown fields").to_string();
    let harmful = |c: char| (c.is_control() && c != '\n') || c == '\u{202e}';
    assert!(!refused.contains(harmful), "{refused:?}");
    insta::assert_snapshot!("control_characters", refused);
}

/// Old names work. There is one warning per name, at its first place.
#[test]
fn old_names_are_reported_with_the_new_ones() {
    let text = r#"{
  "name": "old-names",
  "claim": "It is valid.",
  "workload": { "clients": 3, "loyal_readers": 1 },
  "expect": [{ "at": "1s", "that": { "level": true } }, { "that": { "level": true } }]
}"#;
    let (_, warnings) = SystemDescription::default().parse("old.json", text).expect("old names are valid");
    insta::assert_snapshot!("old_names", warnings);
}

#[test]
fn commands_that_read_a_file_print_its_warnings_and_run_it() {
    let directory = TestDirectory::new();
    let text = r#"{ "name": "old", "claim": "It runs.", "duration": "1s", "workload": { "stray": 0.1 } }"#;
    fs::write(directory.path("old.json"), text).unwrap();
    for arguments in ["run old.json", "sweep old.json --seeds 0..2", "replay old.json --seed 1"] {
        let CommandResult { code, stdout, stderr } = directory.run(arguments);
        assert_eq!(code, 0, "{arguments}: {stdout}{stderr}");
        let warnings = stderr.matches("warning[W0001]: `stray` is now `misdirected`").count();
        assert_eq!(warnings, 1, "{arguments}: {stderr}");
    }
}

#[test]
fn an_artifact_with_old_names_is_replayed_without_warnings() {
    let directory = TestDirectory::new();
    let text = r#"{ "name": "fails", "claim": "It fails.", "duration": "1s", "workload": {},
        "expect": [{ "that": { "elections_at_least": 1000 } }] }"#;
    fs::write(directory.path("fails.json"), text).unwrap();
    assert_eq!(directory.run("run fails.json --out kept").code, 1);
    let artifact = fs::read_dir(directory.path("kept")).unwrap().next().unwrap().unwrap().path();
    let scenario = fs::read_to_string(artifact.join("scenario.json")).unwrap();
    fs::write(artifact.join("scenario.json"), scenario.replace("\"misdirected\"", "\"stray\"")).unwrap();
    let CommandResult { stdout, stderr, .. } = directory.run(&format!("replay {}", artifact.display()));
    assert!(stdout.contains("same missed expectation, same fingerprint"), "{stdout}");
    assert_eq!(stderr, "");
}

#[test]
fn an_old_name_and_the_new_one_cannot_stand_together() {
    let text = r#"{ "name": "a", "claim": "b", "planted": [], "injected": [] }"#;
    insta::assert_snapshot!("old_and_new_name", refused(text));
}

#[test]
fn wide_characters_do_not_shift_the_caret() {
    let text = "{ \"name\": \"a\", \"claim\": \"船は沈まない\", \"cluter\": {} }";
    insta::assert_snapshot!("wide_characters", refused(text));
}

/// Mistakes in fields, names and types.
const STRUCTURE: &[(&str, &str)] = &[
    ("unknown field near", r#"  "timelin": []"#),
    ("unknown field far", r#"  "network": { "speed": "1ms" }"#),
    (
        "unknown field in an object without fields",
        r#"  "timeline": [{ "at": "1s", "do": { "heal": { "now": true } } }]"#,
    ),
    (
        "action without do",
        r#"  "timeline": [
    { "at": "1s", "crash": [1] }
  ]"#,
    ),
    ("unknown action", r#"  "timeline": [{ "at": "1s", "do": { "crahs": [1] } }]"#),
    ("unknown action far", r#"  "timeline": [{ "at": "1s", "do": { "explode": [1] } }]"#),
    (
        "unknown fault",
        r#"  "nemesis": [{ "fault": "isolate", "every": { "constant": "1s" }, "for": { "constant": "1s" } }]"#,
    ),
    ("unknown predicate", r#"  "expect": [{ "that": { "leader_exist": true } }]"#),
    ("unknown message kind", r#"  "rules": [{ "kind": "AppendEntry", "verdict": "drop" }]"#),
    ("unknown role", r#"  "timeline": [{ "at": "1s", "do": { "crash": ["the leader"] } }]"#),
    ("unknown property", r#"  "expect": [{ "that": { "violated": "election_safty" } }]"#),
    (
        "unknown crash point",
        r#"  "timeline": [{ "at": "1s", "do": { "crash_at": { "node": 1, "point": "mid_apend" } } }]"#,
    ),
    ("unknown read mode", r#"  "workload": { "reads": { "quorum": 1 } }"#),
    (
        "change with an unknown field",
        r#"  "timeline": [{ "at": "1s", "do": { "change_membership": { "promote": [2] } } }]"#,
    ),
    ("unknown command name", r#"  "workload": { "commands": { "PUT": 3 } }"#),
    ("unknown distribution", r#"  "network": { "latency": { "normal": "5ms" } }"#),
    ("node in quotes", r#"  "timeline": [{ "at": "1s", "do": { "crash": ["2"] } }]"#),
    ("one seed without brackets", r#"  "seeds": 100"#),
    ("action without content", r#"  "timeline": [{ "at": "1s", "do": "crash" }]"#),
    ("action as number", r#"  "timeline": [{ "at": "1s", "do": 5 }]"#),
    ("action empty", r#"  "timeline": [{ "at": "1s", "do": {} }]"#),
    ("two actions in one", r#"  "timeline": [{ "at": "1s", "do": { "heal": {}, "crash": [1] } }]"#),
    ("verdict in braces", r#"  "rules": [{ "verdict": { "drop": {} } }]"#),
    ("missing at", r#"  "timeline": [{ "do": { "heal": {} } }]"#),
    ("missing in a distribution", r#"  "network": { "latency": { "uniform": { "min": "1ms" } } }"#),
    ("event as a list", r#"  "timeline": [["1s", { "heal": {} }]]"#),
    ("text for a boolean", r#"  "cluster": { "pre_vote": "yes" }"#),
    ("fraction of a node", r#"  "cluster": { "nodes": 2.5 }"#),
    ("cluster as a number", r#"  "cluster": 5"#),
    ("duration without unit", r#"  "duration": "150""#),
    ("duration as number", r#"  "duration": 150"#),
    ("duration negative", r#"  "timeline": [{ "at": "-5ms", "do": { "heal": {} } }]"#),
    ("duration of unknown unit", r#"  "duration": "1parsec""#),
    ("probability negative", r#"  "network": { "loss": -0.1 }"#),
    ("probability above one", r#"  "network": { "loss": 1.5 }"#),
    ("probability in quotes", r#"  "network": { "loss": "0.5" }"#),
    ("probability nan", r#"  "network": { "loss": NaN }"#),
    ("too many nodes", r#"  "cluster": { "nodes": 16 }"#),
    ("node below zero", r#"  "timeline": [{ "at": "1s", "do": { "crash": [-1] } }]"#),
    ("node zero", r#"  "timeline": [{ "at": "1s", "do": { "crash": [0] } }]"#),
];

/// Mistakes in values that contradict each other.
const SEMANTICS: &[(&str, &str)] = &[
    (
        "node nine of five",
        r#"  "cluster": { "nodes": 5, "initial": [{ "node": 9, "term": 1 }, { "node": 1, "term": 1, "vote": 9 }] },
  "network": { "links": [{ "from": 1, "to": 9, "loss": 1 }] },
  "disk": { "nodes": [{ "node": 9, "sync": { "constant": "1ms" } }] },
  "clocks": [{ "node": 9, "drift_ppm": 10 }],
  "timeline": [
    { "at": "1s", "do": { "partition": { "groups": [[1, 9], [2]] } } },
    { "at": "1s", "do": { "crash_mid_step": 9 } },
    { "at": "1s", "do": { "invoke": { "client": 1, "command": "GET k", "node": 9 } } }
  ],
  "rules": [{ "from": 9, "verdict": "drop" }],
  "expect": [
    { "that": { "leads": 9 } },
    { "that": { "voted_for": { "node": 1, "candidate": 9 } } },
    { "that": { "log": { "node": 9, "terms": [] } } },
    { "that": { "voters": [1, 9] } },
    { "that": { "learners": [9] } },
    { "that": { "snapshot_at_least": { "node": 9, "entries": 1 } } }
  ]"#,
    ),
    (
        "node nine in operator requests",
        r#"  "cluster": { "nodes": 5, "spares": 1 },
  "timeline": [
    { "at": "1s", "do": { "change_membership": { "add": [9], "learn": [6, 10], "node": 11 } } },
    { "at": "2s", "do": { "transfer_leadership": 9 } },
    { "at": "3s", "do": { "take_snapshot": 9 } },
    { "at": "4s", "do": { "wipe": 9 } },
    { "at": "5s", "do": { "clog": 9 } },
    { "at": "6s", "do": { "crash_at": { "node": 9, "point": "mid_append" } } },
    { "at": "6s", "do": { "fail_sync": 9 } },
    { "at": "7s", "do": { "corrupt_disk": 9 } }
  ]"#,
    ),
    (
        "faults of files where there are none",
        r#"  "disk": { "files": false },
  "timeline": [
    { "at": "1s", "do": { "crash_at": { "node": 1, "point": "mid_append" } } },
    { "at": "2s", "do": { "fill_disk": 1 } }
  ],
  "nemesis": [{ "fault": "corrupt_disk", "every": { "constant": "1s" }, "for": { "constant": "1s" } }]"#,
    ),
    ("sectors and files without bytes", r#"  "disk": { "sector_size": 0, "segment_size": 0 }"#),
    ("sectors too large", r#"  "disk": { "sector_size": 65537 }"#),
    ("links that carry nothing", r#"  "network": { "capacity": 0 }"#),
    ("too many spares", r#"  "cluster": { "nodes": 5, "spares": 11 }"#),
    ("more spares than can be counted", r#"  "cluster": { "nodes": 5, "spares": 18446744073709551615 }"#),
    (
        "learner that is no member at the start",
        r#"  "cluster": { "nodes": 3, "spares": 1, "learners": [4, 5, 2, 2] }"#,
    ),
    ("disk of a spare", r#"  "cluster": { "nodes": 3, "spares": 1, "initial": [{ "node": 4, "term": 1 }] }"#),
    ("no voters", r#"  "cluster": { "nodes": 2, "learners": [2, 1] }"#),
    ("lease without CheckQuorum", r#"  "cluster": { "check_quorum": false, "lease_drift": 0.01 }"#),
    ("drift too large", r#"  "cluster": { "lease_drift": 1 }"#),
    (
        "lease reads without leases",
        r#"  "workload": { "reads": { "leader": 1, "lease": 2 } },
  "timeline": [{ "at": "1s", "do": { "invoke": { "client": 9, "command": "GET k", "read": "lease" } } }]"#,
    ),
    ("change that changes nothing", r#"  "timeline": [{ "at": "1s", "do": { "change_membership": {} } }]"#),
    (
        "node added and removed",
        r#"  "cluster": { "spares": 1 },
  "timeline": [{ "at": "1s", "do": { "change_membership": { "add": [4], "learn": ["leader"], "remove": [4, "leader"] } } }]"#,
    ),
    (
        "wipe of two nodes at random",
        r#"  "cluster": { "nodes": 2 },
  "nemesis": [{ "fault": "wipe", "every": { "constant": "1s" }, "for": { "constant": "1s" } }]"#,
    ),
    (
        "node expected twice",
        r#"  "expect": [{ "that": { "voters": [1, 1] } }, { "that": { "learners": [2, 2] } }]"#,
    ),
    (
        "client of the workload",
        r#"  "workload": { "clients": 3 },
  "timeline": [{ "at": "1s", "do": { "invoke": { "client": 3, "command": "GET k" } } }]"#,
    ),
    (
        "client out of range",
        r#"  "timeline": [{ "at": "1s", "do": { "invoke": { "client": 201, "command": "GET k" } } }]"#,
    ),
    (
        "command empty",
        r#"  "timeline": [{ "at": "1s", "do": { "invoke": { "client": 1, "command": "" } } }]"#,
    ),
    (
        "event after the end",
        r#"  "duration": "5s",
  "timeline": [{ "at": "5.1s", "do": { "heal": {} } }],
  "expect": [{ "at": "6s", "that": { "leader_exists": true } }]"#,
    ),
    (
        "empty lists of nodes",
        r#"  "timeline": [
    { "at": "1s", "do": { "partition": { "groups": [] } } },
    { "at": "2s", "do": { "partition": { "groups": [[1], []] } } },
    { "at": "3s", "do": { "crash": [] } }
  ]"#,
    ),
    (
        "node in two groups",
        r#"  "timeline": [{ "at": "1s", "do": { "partition": { "groups": [[1, 2], [2, 3]] } } }]"#,
    ),
    (
        "all in one group",
        r#"  "timeline": [{ "at": "1s", "do": { "partition": { "groups": [[1, 2, 3]] } } }]"#,
    ),
    (
        "minority of two",
        r#"  "cluster": { "nodes": 2 },
  "timeline": [{ "at": "1s", "do": { "crash": ["a minority"] } }]"#,
    ),
    (
        "election timeouts exchanged",
        r#"  "cluster": { "election_timeout_min": "300ms", "election_timeout_max": "150ms" }"#,
    ),
    ("only the longest timeout given", r#"  "cluster": { "election_timeout_max": "100ms" }"#),
    ("heartbeat too slow", r#"  "cluster": { "heartbeat_interval": "150ms" }"#),
    (
        "limits of zero",
        r#"  "cluster": { "max_batch_entries": 0, "max_inflight_messages": 0, "max_apply_entries": 0 }"#,
    ),
    (
        "more limits of zero",
        r#"  "cluster": {
    "max_batch_bytes": 0,
    "max_inflight_bytes": 0,
    "max_entry_bytes": 0,
    "max_uncommitted_bytes": 0,
    "max_pending_reads": 0,
    "max_chunk_bytes": 0,
    "max_sessions": 0,
    "session_lifetime": 0
  }"#,
    ),
    (
        "bounds exchanged",
        r#"  "network": {
    "latency": { "uniform": { "min": "10ms", "max": "1ms" } },
    "client_latency": { "log_normal": { "median": "5ms", "p99": "2ms" } }
  },
  "disk": { "sync": { "heavy_tail": { "min": "1ms", "max": "3ms", "tail": "2ms", "probability": 0.1 } } }"#,
    ),
    (
        "weights all zero",
        r#"  "workload": { "commands": { "GET": 0, "SET": 0 }, "reads": { "leader": 0, "follower": 0 } }"#,
    ),
    (
        "no operation to be answered",
        r#"  "expect": [
    { "that": { "answered": { "client": 7, "with": "OK" } } },
    { "that": { "answered_at_least": 1 } }
  ]"#,
    ),
    (
        "violations that cannot be expected",
        r#"  "liveness": { "check": false },
  "expect": [
    { "at": "1s", "that": { "violated": "log_matching" } },
    { "that": { "violated": "liveness" } }
  ]"#,
    ),
    (
        "host too slow",
        r#"  "cpu": { "slowdown": 200000, "state_scale": 0, "nodes": [{ "node": 9, "slowdown": 1 }] }"#,
    ),
    ("drift out of range", r#"  "clocks": [{ "node": 1, "drift_ppm": 2000000 }]"#),
    ("initial terms descend", r#"  "cluster": { "initial": [{ "node": 1, "term": 5, "log": [1, 3, 2] }] }"#),
    ("initial term too low", r#"  "cluster": { "initial": [{ "node": 1, "term": 2, "log": [1, 3] }] }"#),
    (
        "initial logs do not match",
        r#"  "cluster": { "initial": [
    { "node": 1, "term": 4, "log": [1, 2, 4] },
    { "node": 2, "term": 4, "log": [1, 3, 4] }
  ] }"#,
    ),
    (
        "two entries for the same thing",
        r#"  "clocks": [{ "node": 1, "drift_ppm": 10 }, { "node": 1, "drift_ppm": 20 }],
  "network": { "links": [{ "from": 1, "to": 2, "loss": 1 }, { "from": 1, "to": 2, "loss": 0 }] },
  "disk": { "nodes": [{ "node": 3, "sync": { "constant": "1ms" } }, { "node": 3, "sync": { "constant": "2ms" } }] }"#,
    ),
    ("unknown injected bug", r#"  "injected": ["vote_not_persistent"]"#),
    (
        "rules that never match",
        r#"  "rules": [
    { "from": 1, "to": 1, "verdict": "drop" },
    { "kind": "RequestVote", "with_entries": true, "verdict": "drop" },
    { "to": 2, "nth": 0, "verdict": "drop" },
    { "to": 3, "after": "2s", "before": "1s", "verdict": "drop" },
    { "to": 3, "kind": "AppendEntries", "verdict": { "delay": "1s" } },
    { "from": 2, "to": 3, "kind": "AppendEntries", "verdict": "drop" }
  ]"#,
    ),
    (
        "time does not advance",
        r#"  "network": { "client_latency": { "constant": "0s" } },
  "workload": { "think_time": { "constant": "0s" } },
  "nemesis": [{ "fault": "campaign", "every": { "constant": "0s" }, "for": { "constant": "0s" } }]"#,
    ),
];

/// Syntax errors.
const JSON: &[(&str, &str)] = &[
    (
        "comment",
        r#"  # five servers
  "cluster": { "nodes": 5 }"#,
    ),
    ("two commas", r#"  "injected": [],,"#),
    (
        "missing comma",
        r#"  "duration": "5s"
  "injected": []"#,
    ),
    ("missing colon", r#"  "duration" "5s""#),
    ("key twice", r#"  "workload": { "commands": { "GET": 1, "SET": 1, "GET": 2 } }"#),
    ("single quotes", r#"  "duration": '5s'"#),
    ("bare word", r#"  "duration": 5s"#),
    ("open string", "  \"duration\": \"5s,\n  \"injected\": []"),
    ("half a character", r#"  "injected": ["\ud83d"]"#),
    ("python true", r#"  "network": { "fifo": True }"#),
];
