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
