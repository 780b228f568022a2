//! No output replaces an input, or a file of another kind.

use crate::test_directory::TestDirectory;
use std::fs;

#[test]
fn a_file_of_another_kind_is_refused_before_the_work() {
    let directory = TestDirectory::new();
    let history = "1,invoke,write,a\n1,ok,write,\n1,invoke,read,\n1,ok,read,b\n";
    for (name, text) in [("a.csv", history), ("b.csv", history), ("index.html", "<!doctype html><p>Mine")] {
        fs::write(directory.path(name), text).unwrap();
    }
    for command in [
        "check b.csv --html",
        "run failing.json --html",
        "replay failing.json --seed 0 --html",
        "shrink failing.json --seed 0 -o",
        "keep failing.json --seed 0 -o",
    ] {
        for file in ["a.csv", "b.csv", "calm.json", "failing.json", "index.html"] {
            let before = fs::read(directory.path(file)).unwrap();
            assert_eq!(directory.run(&format!("{command} {file}")).expect(2, "was not changed").stdout, "");
            assert_eq!(fs::read(directory.path(file)).unwrap(), before);
        }
    }
    assert!(!directory.path("seaworthy.out").exists());
}

#[test]
fn an_older_output_is_replaced_unless_it_is_the_input() {
    let directory = TestDirectory::new();
    fs::write(directory.path("page"), "").unwrap();
    for scenario in ["failing.json", "injected/votes-twice", "failing.json"] {
        directory.run("run calm.json --html page").expect(0, "wrote page");
        directory
            .run(&format!("shrink {scenario} --seed 0 --candidates 3 -o small.json"))
            .expect(0, "shrunk");
    }
    require!(bash);
    directory.shell("ln small.json hard && ln -s small.json soft").expect(0, "");
    for input in ["./small.json", "hard", "soft", "small.json#inject=votes_twice", "- <small.json"] {
        directory.shell(&format!("seaworthy shrink --seed 0 -o small.json {input}")).expect(2, "is an input");
    }
}

#[test]
fn the_edited_scenario_of_a_saved_failure_stays() {
    let directory = TestDirectory::new();
    directory.run("run failing.json").expect(1, "Replay:");
    let file = format!("{}/scenario.json", directory.artifact().display());
    directory.run(&format!("shrink -o {file}")).expect(2, "belongs to a saved failure");
    directory.edit_artifact("scenario.json", "\"claim\"", "// My note.\n\"claim\"");
    directory.run(&format!("run {file}")).expect(1, "-2\n");
    assert!(fs::read_to_string(directory.path(&file)).unwrap().contains("My note."));
}

#[test]
fn an_output_is_replaced_until_it_is_edited() {
    let directory = TestDirectory::new();
    for (command, file, from) in [
        ("shrink failing.json --seed 0 --candidates 3 -o", "small.json", "\"claim\""),
        ("run calm.json --html", "run.html", "<title>"),
        ("sweep calm.json --runs 1 --html", "sweep.html", "<title>"),
    ] {
        let command = format!("{command} {file}");
        directory.run(&command).expect(0, "");
        directory.run(&command).expect(0, "");
        directory.replace(file, from, &format!(" {from}"));
        let edited = fs::read(directory.path(file)).unwrap();
        directory.run(&command).expect(2, "was not changed");
        assert_eq!(fs::read(directory.path(file)).unwrap(), edited);
    }
}

#[test]
fn a_handwritten_scenario_is_not_taken_for_a_shrunk_one() {
    let directory = TestDirectory::new();
    let shrunk = directory.run("shrink failing.json --seed 0 --candidates 3 -o -").expect(0, "").stdout;
    fs::write(directory.path("mine.json"), &shrunk).unwrap();
    for command in ["shrink", "harm"] {
        directory.run(&format!("{command} failing.json --seed 0 -o mine.json")).expect(2, "was not changed");
    }
    assert_eq!(fs::read_to_string(directory.path("mine.json")).unwrap(), shrunk);
}

#[test]
fn saving_a_failure_again_keeps_the_notes_in_its_files() {
    let directory = TestDirectory::new();
    directory.run("run failing.json").expect(1, "Replay:");
    directory.run("run failing.json").expect(1, "Replay:");
    let file = directory.path(&format!("{}/repro.txt", directory.artifact().display()));
    directory.edit_artifact("repro.txt", "Replay:", "My note.\nReplay:");
    directory.run("run failing.json").expect(1, "-2\n");
    assert!(fs::read_to_string(file).unwrap().contains("My note."));
}

/// A limit on the size of files stands in for a full disk if its signal is ignored, and otherwise for a kill in the middle of a write.
#[test]
fn a_failed_write_leaves_nothing_that_blocks_the_retry() {
    require!(bash);
    for prepare in ["trap '' XFSZ", "ulimit -c 0"] {
        let directory = TestDirectory::new();
        for (command, output) in [
            ("new", "new.json"),
            ("new --program --system", "project"),
            ("keep failing.json --seed 0 -o", "kept.json"),
            ("shrink failing.json --seed 0 --candidates 3 -o", "small.json"),
            ("run calm.json --html", "run.html"),
        ] {
            directory.shell(&format!("{prepare}; ulimit -f 0; seaworthy {command} {output} || true"));
            assert!(!directory.path(output).exists(), "{prepare}: {command}");
            directory.run(&format!("{command} {output}")).expect(0, "");
        }
        let page = fs::read(directory.path("run.html")).unwrap();
        directory
            .shell(&format!("{prepare}; ulimit -f 4; seaworthy run failing.json --html run.html || true"));
        assert_eq!(fs::read(directory.path("run.html")).unwrap(), page);
    }
}

#[test]
fn a_shrunk_scenario_that_cannot_be_written_goes_to_stdout() {
    require!(bash);
    let shrink =
        "trap '' XFSZ; ulimit -f 0; seaworthy shrink failing.json --seed 0 --candidates 3 -o small.json";
    let result = TestDirectory::new().shell(shrink).expect(2, "cannot write small.json");
    assert_eq!(crate::test_directory::json(&result.stdout)["name"], "failing");
}

#[test]
fn the_next_save_removes_what_a_killed_one_has_left() {
    require!(bash);
    let directory = TestDirectory::new();
    let leftovers = || directory.shell("ls -a seaworthy.out").stdout.matches(".unfinished-").count();
    directory.shell("ulimit -c 0 -f 0; seaworthy run failing.json || true");
    assert_eq!(leftovers(), 1);
    directory.run("sweep failing.json --seeds 1").expect(1, "Replay:");
    assert_eq!(leftovers(), 0);
}

#[test]
fn a_link_to_an_output_stays_a_link() {
    require!(bash);
    let write = "seaworthy run calm.json --html link";
    TestDirectory::new()
        .shell(&format!("mkdir pages; ln -s pages/a link; {write} && {write} && test -L link -a -s pages/a"))
        .expect(0, "");
}

#[test]
fn the_outputs_of_a_private_input_are_private() {
    require!(bash);
    for (mode, file, folder) in [("644", "-rw-r--r--", "drwxr-xr-x"), ("600", "-rw-------", "drwx------")] {
        let directory = TestDirectory::new();
        fs::write(directory.path("a.csv"), "1,invoke,write,a\n1,ok,write,\n1,invoke,read,\n1,ok,read,b\n")
            .unwrap();
        let script = format!(
            "umask 022; chmod {mode} a.csv failing.json; : >history.html
             {{
                 seaworthy check a.csv --html history.html
                 seaworthy run failing.json --html run.html
                 seaworthy keep -o kept.json
                 seaworthy shrink failing.json --seed 0 --candidates 3 -o small.json
             }} >&2
             for path in history.html run.html kept.json small.json seaworthy.out/*/; do ls -ld $path | cut -c 1-10; done"
        );
        assert_eq!(Vec::from_iter(directory.shell(&script).stdout.lines()), [file, file, file, file, folder]);
    }
}
