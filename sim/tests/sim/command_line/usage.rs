//! Tests of the command line without long runs: help, errors and exit codes.

use crate::program::seaworthy;
use seaworthy_test_support::test_size::short_or_full;
use std::io::Read;
use std::process::{Output, Stdio};

fn in_empty_dir(arguments: &[&str]) -> Output {
    let dir = tempfile::tempdir().unwrap();
    // The variable counts as an argument, and only a call without any prints the help.
    seaworthy(dir.path()).env_remove("SEAWORTHY_SYSTEM_TIMEOUT").args(arguments).output().unwrap()
}

/// Exit code, stdout and stderr, as one text.
fn as_text(output: &Output) -> String {
    let mut text = format!("exit {}\n", output.status.code().unwrap());
    for (name, bytes) in [("stdout", &output.stdout), ("stderr", &output.stderr)] {
        if !bytes.is_empty() {
            text += &format!("--- {name}\n{}", std::str::from_utf8(bytes).unwrap());
        }
    }
    text
}

fn help(arguments: &[&str]) -> String {
    let output = in_empty_dir(arguments);
    assert_eq!(output.status.code(), Some(0));
    let text = String::from_utf8(output.stdout).unwrap();
    let widest = text.lines().map(|line| line.chars().count()).max();
    assert!(widest <= Some(80), "help is wider than 80 columns: {widest:?}\n{text}");
    text
}

/// Replaces the quotes that a word gets on Windows, so that one expected text serves all systems.
fn with_unix_quotes(text: &str, word: &str) -> String {
    if cfg!(windows) { text.replace(&format!("\"{word}\""), &format!("'{word}'")) } else { text.to_owned() }
}

#[test]
fn the_short_help_has_the_options_and_nothing_after_them() {
    for command in [&[][..], &["run"], &["new"], &["check"], &["process"]] {
        let [short, long] = ["-h", "--help"].map(|flag| help(&[command, &[flag]].concat()));
        let rest = long.strip_prefix(&short).unwrap_or_else(|| panic!("{short}"));
        assert!(rest.contains("\nExamples:\n") && !rest.contains("\n      --"), "{rest}");
    }
}

#[test]
fn the_short_help_of_sweep_has_only_the_common_options() {
    let [short, long] = ["-h", "--help"].map(|flag| help(&["sweep", flag]));
    let (common, hint) = short.rsplit_once("\n\n").unwrap();
    assert!(common.contains("--runs") && !common.contains("--seeds") && hint.contains("--help"), "{short}");
    let rest = long.strip_prefix(common).unwrap_or_else(|| panic!("{long}"));
    assert!(rest.contains("\nServers:\n      --crash-points") && rest.contains("--seeds"), "{rest}");
}

#[test]
fn help_is_also_a_command() {
    assert_eq!(help(&["help"]), help(&["--help"]));
    assert_eq!(help(&["help", "sweep"]), help(&["sweep", "--help"]));
}

#[test]
fn jobs_has_a_short_name() {
    for command in ["sweep", "bugs", "shrink", "harm"] {
        assert!(help(&[command, "--help"]).contains("-j, --jobs <N>"), "{command}");
    }
}

#[test]
fn wrong_usage_exits_with_2_and_explains_the_right_one() {
    // The snapshot includes commands that only Unix has.
    require!(unix);
    let cases: [&[&str]; 16] = [
        &[],
        &["swep"],
        &["run"],
        &["run", "swarm", "--seed", "seven"],
        &["run", "swarm", "--seed", "-1"],
        &["run", "swarm", "--until", "3s"],
        &["run", "swarm", "--trace", "--until", "3"],
        &["run", "swarm", "--trace", "--node", "0"],
        &["sweep", "--seeds", "5..2"],
        &["sweep", "--seeds", "abc"],
        &["sweep", "--jobs", "0"],
        &["sweep", "--shard", "0/3"],
        &["sweep", "--shard", "4/3"],
        &["sweep", "--shard", "x"],
        &["sweep", "--no-swarm", "--swarm-seeds", "0..5"],
        &["completions", "cmd"],
    ];
    let mut text = String::new();
    for arguments in cases {
        let output = in_empty_dir(arguments);
        assert_eq!(output.status.code(), Some(2), "{arguments:?}");
        assert!(output.stdout.is_empty(), "{arguments:?}");
        text +=
            &format!("$ seaworthy {}\n{}\n", arguments.join(" "), String::from_utf8(output.stderr).unwrap());
    }
    insta::assert_snapshot!(text);
}

#[test]
fn a_scenario_that_does_not_exist_exits_with_2() {
    // There is a folder `clients` of bundled scenarios, but that is not the file `clients.json`.
    for (command, file) in
        [("run", "no/such-thing-at-all.json"), ("replay", "clients.json"), ("sweep", "clients.json")]
    {
        let output = in_empty_dir(&[command, file]);
        let hint = if file == "clients.json" { "; did you mean \"clients\"?" } else { "" };
        let expected =
            format!("exit 2\n--- stderr\nerror: there is no file and no bundled scenario {file:?}{hint}\n");
        assert_eq!(as_text(&output), expected, "{command}");
    }
}

/// The error suggests a right argument. A folder may have files, bundled scenarios or a saved failure.
#[test]
fn a_folder_instead_of_a_scenario_exits_with_2() {
    let dir = tempfile::tempdir().unwrap();
    for (file, text) in [
        ("mine/b.json", "{}"),
        ("mine/a b.json", "{}"),
        ("saved/result.json", "{}"),
        ("saved/scenario.json", "{}"),
    ] {
        let path = dir.path().join(file);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
    std::fs::create_dir(dir.path().join("empty")).unwrap();
    let mut text = String::new();
    for (command, folder) in
        [("shrink", "mine"), ("keep", "mine/"), ("run", "empty"), ("run", "saved"), ("shrink", "elections")]
    {
        let output = seaworthy(dir.path()).args([command, folder, "--seed=0"]).output().unwrap();
        text += &format!("$ seaworthy {command} {folder}\n{}", as_text(&output));
    }
    let text = with_unix_quotes(&text, "mine/a b.json");
    insta::assert_snapshot!(text, @r#"
        $ seaworthy shrink mine
        exit 2
        --- stderr
        error: "mine" is a folder, not a scenario: name a file in it, such as 'mine/a b.json'
        $ seaworthy keep mine/
        exit 2
        --- stderr
        error: "mine/" is a folder, not a scenario: name a file in it, such as 'mine/a b.json'
        $ seaworthy run empty
        exit 2
        --- stderr
        error: "empty" is a folder, not a scenario: name a scenario file; this folder contains no .json file
        $ seaworthy run saved
        exit 2
        --- stderr
        error: "saved" is a folder, not a scenario: it holds a saved failure: seaworthy replay saved
        $ seaworthy shrink elections
        exit 2
        --- stderr
        error: "elections" is a folder, not a scenario: name a scenario in it, such as elections/first-election
    "#);
}

/// Nothing is run, not even the valid scenario before the wrong one.
#[test]
fn a_mistake_in_a_scenario_exits_with_2_and_is_shown() {
    let dir = tempfile::tempdir().unwrap();
    let good = r#"{"name": "good", "claim": "Nothing happens."}"#;
    std::fs::write(dir.path().join("good.json"), good).unwrap();
    std::fs::write(dir.path().join("typo.json"), good.replace("claim", "clam")).unwrap();
    for arguments in [&["run", "good.json", "typo.json"][..], &["sweep", "good.json", "typo.json"]] {
        let output = seaworthy(dir.path()).args(arguments).output().unwrap();
        assert_eq!(output.status.code(), Some(2));
        assert!(output.stdout.is_empty());
        let text = String::from_utf8(output.stderr).unwrap();
        assert!(text.contains("typo.json") && text.contains("clam"), "{text}");
    }
}

#[test]
fn a_scenario_without_a_seed_cannot_be_replayed() {
    let dir = tempfile::tempdir().unwrap();
    let text = r#"{"name": "good", "claim": "Nothing happens."}"#;
    std::fs::write(dir.path().join("good.json"), text).unwrap();
    let output = seaworthy(dir.path()).args(["replay", "good.json"]).output().unwrap();
    insta::assert_snapshot!(as_text(&output), @r#"
        exit 2
        --- stderr
        error: "good.json" is not a saved failure; a scenario needs a seed: seaworthy replay good.json --seed N
    "#);
}

#[test]
fn a_replay_without_a_valid_artifact_exits_with_2() {
    let dir = tempfile::tempdir().unwrap();
    std::fs::create_dir(dir.path().join("empty")).unwrap();
    std::fs::create_dir(dir.path().join("broken")).unwrap();
    std::fs::write(dir.path().join("broken/result.json"), "{\n  \"schema_version\": }").unwrap();
    for (target, part) in [("empty", "(os error 2)"), ("broken", "result.json, line 2: ")] {
        let output = seaworthy(dir.path()).args(["replay", target]).output().unwrap();
        assert_eq!(output.status.code(), Some(2));
        let text = String::from_utf8(output.stderr).unwrap();
        assert!(text.contains(part), "{text}");
    }
}

#[test]
fn an_empty_range_of_seeds_exits_with_4() {
    let output = in_empty_dir(&["sweep", "swarm", "--seeds", "5..5"]);
    let expected = "exit 4\n--- stderr\nnothing was run: the range of seeds is empty\n";
    assert_eq!(as_text(&output), expected);
}

#[test]
fn a_shard_without_seeds_exits_with_4() {
    let output = in_empty_dir(&["sweep", "swarm", "--seeds", "0..2", "--shard", "3/3"]);
    let expected = "exit 4\n--- stderr\nnothing was run: the range of seeds of shard 3/3 is empty\n";
    assert_eq!(as_text(&output), expected);
}

#[test]
fn schema_prints_the_schema_of_the_library() {
    let output = in_empty_dir(&["schema"]);
    assert_eq!(output.status.code(), Some(0));
    let text = String::from_utf8(output.stdout).unwrap();
    assert_eq!(text.trim_end(), seaworthy_sim::internal::scenarios::schema().trim_end());
}

#[test]
fn a_new_scenario_is_valid_and_never_replaces_a_file() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("My Storm.json");
    let new = || seaworthy(dir.path()).args(["new", "My Storm.json"]).output().unwrap();
    let expected = "exit 0\n--- stdout\nwrote My Storm.json; to run it: seaworthy run 'My Storm.json'\n";
    assert_eq!(with_unix_quotes(&as_text(&new()), "My Storm.json"), expected);
    assert_eq!(seaworthy_sim::internal::built_in::load(&path).unwrap().name, "my-storm");

    std::fs::write(&path, "precious").unwrap();
    let expected = "exit 2\n--- stderr\nerror: My Storm.json already exists, and was not changed\n";
    assert_eq!(as_text(&new()), expected);
    assert_eq!(std::fs::read_to_string(&path).unwrap(), "precious");
}

#[test]
fn every_shell_has_completions() {
    for shell in ["bash", "elvish", "fish", "powershell", "zsh"] {
        let output = in_empty_dir(&["completions", shell]);
        assert_eq!(output.status.code(), Some(0));
        assert!(String::from_utf8(output.stdout).unwrap().contains("sweep"), "{shell}");
    }
}

/// For example `seaworthy schema | head -1`. The exit code is the same as with an open pipe.
#[test]
fn a_closed_pipe_is_no_error() {
    for arguments in [&["schema"][..], &["completions", "bash"], &["--help"], &["run", "--help"]] {
        let dir = tempfile::tempdir().unwrap();
        let mut child = seaworthy(dir.path())
            .args(arguments)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        drop(child.stdout.take());
        let mut stderr = String::new();
        child.stderr.take().unwrap().read_to_string(&mut stderr).unwrap();
        assert_eq!((stderr.as_str(), child.wait().unwrap().code()), ("", Some(0)), "{arguments:?}");
    }
}

/// `CLICOLOR_FORCE` enables colour in any case.
#[test]
fn only_a_terminal_gets_colour() {
    let dir = tempfile::tempdir().unwrap();
    let stderr = |force: bool| {
        let mut command = seaworthy(dir.path());
        command.args(["run", "nothing-like-it"]);
        if force {
            command.env("CLICOLOR_FORCE", "1");
        }
        command.output().unwrap().stderr
    };
    assert!(!stderr(false).contains(&0x1b));
    assert!(stderr(true).contains(&0x1b));
}

/// Searches for two bugs that are found soon, and returns the JSON output.
fn search(arguments: &[&str]) -> serde_json::Value {
    let common = ["bugs", "votes_twice", "vote_not_persisted", "--searches", "2", "--format", "json"];
    let output = in_empty_dir(&[&common[..], arguments].concat());
    assert_eq!(output.status.code(), Some(0), "{}", as_text(&output));
    serde_json::from_slice(&output.stdout).unwrap()
}

#[test]
fn injected_bugs_are_found_and_only_the_time_depends_on_the_threads() {
    let [mut one, mut two] = ["1", "2"].map(|jobs| search(&["--seeds", "0..50", "--jobs", jobs]));
    assert_eq!((&one["type"], &one["bases"]), (&"bugs".into(), &serde_json::json!([0, 50])));
    for report in [&mut one, &mut two] {
        for bug in report["bugs"].as_array_mut().unwrap() {
            let seconds = bug.as_object_mut().unwrap().remove("cpu_seconds");
            assert!(seconds.unwrap()["median"].is_f64());
            assert_eq!(bug["verdict"], "found", "{bug}");
            assert_eq!(bug["searched_in"], "swarm");
            assert!(bug["found_by"].as_array().unwrap().contains(&bug["caught_by"][0]), "{bug}");
        }
    }
    assert_eq!(one, two);
}

/// The report has the size of each shrunk run, and a summary.
#[test]
fn the_run_that_finds_a_bug_can_be_shrunk() {
    let report = search(&["--in", "message-orders", "--seeds", "0..50", "--shrink"]);
    let summary = &report["shrunk"];
    assert_eq!((&summary["bugs"], &summary["few"]), (&2.into(), &2.into()), "{summary}");
    for bug in report["bugs"].as_array().unwrap() {
        let shrunk = &bug["shrunk"];
        assert_eq!(shrunk["any_seed"], true, "{bug}");
        assert!(shrunk["faults"].as_u64().unwrap() + shrunk["operations"].as_u64().unwrap() <= 4, "{bug}");
    }
    let output = in_empty_dir(&["bugs", "--budget", "5s"]);
    assert_eq!(output.status.code(), Some(2), "--budget needs --shrink: {}", as_text(&output));
}

#[test]
fn a_study_has_three_levels_of_visibility_and_runs_without_a_bug() {
    let seeds = short_or_full(1, 3);
    let study = search(&["--seeds", &format!("0..{seeds}"), "--study"]);
    // Two searches, in which each seed stands for a hundred runs.
    assert_eq!(study["control"]["runs"], 2 * seeds * 100);
    assert_eq!(study["control"]["failed"], 0);
    let [all, nodes, clients] = ["all", "nodes", "clients"].map(|visibility| {
        let results = study["bugs"][1]["results"].as_array().unwrap();
        results.iter().find(|result| result["visibility"] == visibility).unwrap()["found"].as_u64().unwrap()
    });
    assert_eq!(all, 2, "checkers that see disks find a vote that is not written");
    assert!(nodes < all && clients < all, "other checkers rarely do: {nodes} and {clients}");
}

#[test]
fn a_search_can_keep_to_some_kinds_of_scenarios() {
    let report = search(&["--in", "storms,leader-changes"]);
    for bug in report["bugs"].as_array().unwrap() {
        assert!(["storms", "leader-changes"].contains(&bug["first_source"].as_str().unwrap()), "{bug}");
    }
    let output = as_text(&in_empty_dir(&["bugs", "votes_twice", "--in", "storm"]));
    assert!(
        output.starts_with("exit 2") && output.contains("no generator \"storm\"; its generators are: swarm,"),
        "{output}"
    );
}

/// No random run restores a backup, so this search would not end by itself.
#[test]
fn a_search_ends_when_its_time_is_up() {
    let output =
        as_text(&in_empty_dir(&["bugs", "lost_acknowledgement_ignored", "--swarm-only", "--for", "10ms"]));
    assert!(output.starts_with("exit 1") && output.contains("was not found"), "{output}");
}

#[test]
fn a_bug_that_does_not_exist_exits_with_2() {
    let output = in_empty_dir(&["bugs", "vote_twice"]);
    let expected =
        "exit 2\n--- stderr\nerror: there is no injected bug \"vote_twice\"; did you mean \"votes_twice\"?\n";
    assert_eq!(as_text(&output), expected);
    let output = in_empty_dir(&["bugs", "--seeds", "5..5"]);
    assert_eq!(output.status.code(), Some(4), "{}", as_text(&output));
}

/// The file gives the same run as the swarm with this seed. Also tests the former name of a bug.
#[test]
fn a_random_scenario_can_be_written_to_a_file() {
    let dir = tempfile::tempdir().unwrap();
    let run = |arguments: &[&str]| {
        let output = seaworthy(dir.path()).args(arguments).output().unwrap();
        (output.status.code(), String::from_utf8(output.stdout).unwrap())
    };
    assert_eq!(run(&["new", "random.json", "--generator", "swarm", "--seed", "3"]).0, Some(0));
    let fingerprint = |(code, json): (Option<i32>, String)| {
        assert_eq!(code, Some(0), "{json}");
        serde_json::from_str::<serde_json::Value>(&json).unwrap()["fingerprint"].clone()
    };
    let written = fingerprint(run(&["run", "random.json", "--seed", "3", "--format", "json"]));
    assert_eq!(written, fingerprint(run(&["run", "swarm", "--seed", "3", "--format", "json"])));
    assert_eq!(
        run(&[
            "new",
            "injected.json",
            "--generator",
            "swarm",
            "--seed",
            "3",
            "--inject",
            "vote_not_persisted"
        ])
        .0,
        Some(0)
    );
    assert_eq!(run(&["run", "injected.json", "--seed", "3"]).0, Some(1));
    assert_eq!(
        run(&["new", "former.json", "--generator", "swarm", "--seed", "3", "--inject", "amnesia_at_restart"])
            .0,
        Some(0)
    );
    assert_eq!(
        run(&["new", "other.json", "--generator", "swarm", "--seed", "3", "--inject", "votes_thrice"]).0,
        Some(2)
    );
}

#[test]
fn an_injected_bug_is_part_of_the_argument_that_repeats_its_run() {
    let sweep =
        ["sweep", "message-orders", "--inject", "votes_twice", "--max-failures", "1", "--format", "json"];
    let summary: serde_json::Value = serde_json::from_slice(&in_empty_dir(&sweep).stdout).unwrap();
    let failure = &summary["failures"][0];
    assert_eq!(failure["argument"], "message-orders#inject=votes_twice");
    let seed = failure["seed"].to_string();
    let fingerprint = failure["fingerprint"].as_str().unwrap();
    for same in [&["message-orders#inject=votes_twice"][..], &["message-orders", "--inject", "votes_twice"]] {
        let text = as_text(&in_empty_dir(&[&["run", "--seed", &seed], same].concat()));
        assert!(text.contains("VIOLATION vote_once") && text.contains(fingerprint), "{text}");
    }
    let text = as_text(&in_empty_dir(&["sweep", "swarm", "--inject", "vote_twice"]));
    assert!(text.starts_with("exit 2") && text.contains("did you mean \"votes_twice\"?"), "{text}");
}

#[test]
fn a_system_can_be_judged_by_harms_alone() {
    let sweep = ["sweep", "message-orders", "--inject", "no_up_to_date_check", "--max-failures", "1"];
    assert!(as_text(&in_empty_dir(&sweep)).contains("Broken rule"));
    let text = as_text(&in_empty_dir(&[&sweep[..], &["--harms-only"]].concat()));
    assert!(text.contains("VIOLATION") && !text.contains("Broken rule"), "{text}");
    assert!(text.contains("Replay:  seaworthy --harms-only replay "), "{text}");

    let listed = as_text(&in_empty_dir(&["--harms-only", "list", "rules", "--quiet"]));
    assert!(listed.contains("durability.committed\n") && !listed.contains("order."), "{listed}");
}

#[test]
fn a_property_can_be_switched_off() {
    let sweep = ["sweep", "message-orders", "--inject", "votes_twice", "--max-failures", "1"];
    assert!(as_text(&in_empty_dir(&sweep)).contains("VIOLATION vote_once"));
    let text = as_text(&in_empty_dir(&[&sweep[..], &["--without", "vote_once"]].concat()));
    assert!(text.contains("VIOLATION") && !text.contains("VIOLATION vote_once"), "{text}");
    assert!(text.contains("Replay:  seaworthy --without vote_once replay "), "{text}");

    let listed = as_text(&in_empty_dir(&["--without", "vote_once", "list", "--quiet"]));
    assert!(listed.contains("\nelection_safety\n") && !listed.contains("\nvote_once\n"), "{listed}");
    assert!(!listed.contains("injected/votes-twice\n"), "it expects that violation: {listed}");

    for (name, reason) in [("no_panic", "a run cannot go on"), ("vote_one", "did you mean \"vote_once\"?")] {
        let text = as_text(&in_empty_dir(&["run", "swarm", "--without", name]));
        assert!(text.starts_with("exit 2") && text.contains(reason), "{text}");
    }
}
