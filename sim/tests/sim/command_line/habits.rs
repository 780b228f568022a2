//! What people expect of any command line.

use crate::test_directory::{TestDirectory, json};
use seaworthy_test_support::skip;
use std::fs;
use std::path::Path;

#[test]
fn a_terminal_without_a_width_counts_as_80_columns() {
    require!(bash);
    let directory = TestDirectory::new();
    directory.shell("COLUMNS=0 seaworthy run --help").expect(0, "Run each scenario once");
    if !directory.shell("script --version").stdout.contains("util-linux") {
        return skip::needs("`script` of util-linux");
    }
    let line = "script -qec 'stty cols 0 rows 0; seaworthy sweep calm.json --seeds 1 --all-rows' /dev/null";
    directory.shell(line).expect(0, "scenario  runs failed");
}

#[test]
fn a_folder_or_a_topic_stands_for_its_scenarios() {
    let directory = TestDirectory::new();
    for command in ["run .", "replay . --seed 1"] {
        directory.run(command).expect(1, "scenario calm").expect(1, "scenario failing");
    }
    directory.run("run clocks").expect(0, "scenario drift").expect(0, "scenario jump-causes-no-election");
    directory.run("run clocks --html run.html").expect(2, "--html shows a single run");
    directory.run("shrink crash-test --seed 0").expect(2, "such as crash-test/loss");
    directory.run("run swram").expect(2, "did you mean \"swarm\"?");
}

#[test]
fn a_dash_is_standard_input_or_output() {
    require!(bash);
    let directory = TestDirectory::new();
    assert_eq!(directory.shell("seaworthy run - < calm.json").stdout, directory.run("run calm.json").stdout);
    directory.shell("seaworthy new - | seaworthy sweep - --seeds 2").expect(0, "ok: 2 runs");
    directory.shell("seaworthy replay - --seed 3 < failing.json").expect(1, "seed 3 · scenario failing");
    let shrink = "seaworthy shrink injected/votes-twice --seed 0 --candidates 20 -o - | seaworthy run -";
    directory.shell(shrink).expect(0, "\nok");
    directory.run("keep failing.json --seed 0 --candidates 5 -o -").expect(0, "elections_at_least");
    directory.shell("echo '{' | seaworthy run -").expect(2, "--> standard input:");
    directory.shell("yes | seaworthy run -").expect(2, "E0003");
    assert!(!directory.path("-").exists());
}

#[test]
fn a_failure_is_found_as_the_last_one_or_by_the_beginning_of_its_fingerprint() {
    require!(bash);
    let directory = TestDirectory::new();
    for command in ["replay", "shrink", "keep"] {
        directory.run(command).expect(2, "there is no saved failure in seaworthy.out");
    }
    for (seed, year) in [(1, 2001), (2, 2003), (3, 2002)] {
        let line = format!(
            "seaworthy run failing.json --seed {seed} --out new; touch -t {year}01010000 new/*/result.json
             mkdir -p seaworthy.out; mv new/* seaworthy.out/ab{seed}0000000000000"
        );
        directory.shell(&line).expect(0, "Replay:");
    }
    for (command, seed) in
        [("replay", 2), ("replay seaworthy.out", 2), ("replay AB1", 1), ("replay seaworthy.out/ab3", 3)]
    {
        directory.run(command).expect(1, &format!("seed {seed} ·"));
    }
    directory.run("keep ab3 --candidates 5").expect(0, "kept as");
    directory.run("shrink ab").expect(2, "ab is ambiguous: write one of ab2");
    directory.run("replay ab1 --out other").expect(2, "no saved failure in other begins with ab1");

    // The last failure is one of another system.
    let line = "sed -i.old s/seaworthy-core/other/ seaworthy.out/ab2*/result.json; seaworthy replay";
    let note = "the newest failure, seaworthy.out/ab20000000000000, is a run of other";
    directory.shell(line).expect(1, "seed 3 ·").expect(1, note);
}

#[test]
fn the_last_failure_is_not_passed_over_if_only_its_test_has_its_property() {
    require!(bash);
    let directory = TestDirectory::new();
    directory
        .shell("seaworthy run failing.json; touch -t 200101010000 seaworthy.out/*/result.json")
        .expect(0, "Replay:");
    directory
        .run("run elections/first-election --seed 10 --inject votes_twice --out new")
        .expect(1, "vote_once");
    let edit = r#"s/"property": "vote_once"/"property": {"custom": "one leader"}/; s/"program": .*/"program": "cargo test mine",/"#;
    directory.shell(&format!("sed -i.old '{edit}' new/*/result.json; mv new/* seaworthy.out")).expect(0, "");
    for command in ["replay", "replay seaworthy.out", "shrink", "keep"] {
        let result = directory.run(command).expect(2, "violates the property \"one leader\"");
        result.expect(2, "It was made by: cargo test mine");
    }
}

#[test]
fn quiet_leaves_verdicts_and_failures() {
    let directory = TestDirectory::new();
    let quiet = |command, code, part| {
        let result = directory.run(command).expect(code, part);
        assert_eq!(result.stderr, "", "{command}");
        result.stdout.lines().count()
    };
    assert_eq!(quiet("sweep calm.json --seeds 2 --quiet", 0, "ok: 2 runs"), 1);
    assert_eq!(quiet("-q run calm.json --html run.html", 0, "ok\nseed 0"), 2);
    assert!(quiet("sweep failing.json --seeds 1 -q", 1, "Replay:") <= 10);
    assert_eq!(quiet("sweep failing.json --seeds 1 -q --format json", 1, "\"expectations\":1"), 1);
    assert_eq!(quiet("replay -q", 1, "same fingerprint"), 3);
}

#[test]
fn list_shows_names_with_their_descriptions() {
    let directory = TestDirectory::new();
    let names = |list: &str| directory.run(&format!("list {list} -q")).stdout;
    assert!(names("bugs").lines().eq(seaworthy_sim::internal::bug_catalogue::names()));
    let random = seaworthy_sim::internal::built_in::generators().count();
    assert_eq!(
        names("scenarios").lines().count(),
        random + seaworthy_sim::internal::scenarios::bundled().len()
    );
    assert_eq!(names("."), "./calm.json\n./failing.json\n");
    directory.run("list").expect(0, "properties:\n  election_safety ").expect(0, "At most one leader");
    let entry = json(&directory.run("list drift --format json").stdout);
    assert_eq!([&entry["type"], &entry["name"]], ["scenario", "clocks/drift"]);
    directory.run("list bug").expect(2, "did you mean \"bugs\"?");
}

#[test]
fn bash_completes_names_and_files() {
    require!(bash);
    let directory = TestDirectory::new();
    let complete = |words: &str| {
        let line = format!(
            r#"eval "$(seaworthy completions bash)"; COMP_WORDS=(seaworthy {words}); COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1))
               _seaworthy seaworthy "${{COMP_WORDS[COMP_CWORD]}}" "${{COMP_WORDS[COMP_CWORD - 1]}}"; echo "${{COMPREPLY[@]}}""#
        );
        directory.shell(&line)
    };
    complete("run c").expect(0, "clocks/drift").expect(0, "calm.json");
    complete("sweep swarm c").expect(0, "crash-test ").expect(0, "calm.json");
    complete("bugs votes_t").expect(0, "votes_twice");
    complete("new --inject votes_t").expect(0, "votes_twice");
    complete("explain election_s").expect(0, "election_safety");
    directory.run("completions zsh").expect(0, "; _files}");
    directory.run("completions fish").expect(0, " clocks/drift ");
}

/// Blocks of the language `shell` have pipes and redirections, which `documentation.rs` cannot run.
#[test]
fn shell_sessions_print_what_the_documents_show() {
    require!(bash);
    for document in ["commands.md", "ci.md"] {
        let directory = TestDirectory::new();
        let text = fs::read_to_string(Path::new("../docs").join(document)).unwrap();
        let sessions: String = text.split("```").filter_map(|block| block.strip_prefix("shell\n")).collect();
        assert!(!sessions.is_empty(), "{document}");
        for (command, shown) in sessions.split("$ ").filter_map(|step| step.split_once('\n')) {
            let result = directory.shell(command);
            assert_eq!(result.stderr + &result.stdout, shown, "{command}");
        }
    }
}
