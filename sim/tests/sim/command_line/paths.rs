//! A path stands for the user's own files, and none of them is left out silently.

use crate::test_directory::TestDirectory;
use seaworthy_sim::internal::catch_panic;
use seaworthy_sim::{Raft, Sweep};
use std::fs;

#[test]
fn a_missing_path_is_an_error_that_suggests_the_bundled_name() {
    let directory = TestDirectory::new();
    for (path, name) in [
        ("scenarios/regressions", "regressions"),
        ("./regressions", "regressions"),
        ("regressions/", "regressions"),
        ("scenarios/clocks/drift", "clocks/drift"),
        ("clocks/drift.json#inject=votes_twice", "clocks/drift"),
        ("drift.json", "clocks/drift"),
    ] {
        for command in ["run", "sweep", "list", "replay --seed 0", "shrink --seed 0", "keep --seed 0"] {
            directory.run(&format!("{command} {path}")).expect(2, &format!("did you mean {name:?}?"));
        }
        directory.run(&format!("list {name}")).expect(0, name);
    }
    fs::create_dir_all(directory.path("scenarios/regressions")).unwrap();
    directory.run("sweep scenarios/regressions").expect(2, "contains no .json file");
    fs::create_dir(directory.path("clocks")).unwrap();
    directory.run("list clocks -q").expect(0, "skipped clocks: this name selects the built-in scenarios");
}

#[test]
fn a_test_of_a_missing_path_fails() {
    for path in ["./regressions", "regressions", "drift.json"] {
        let panic = catch_panic(|| Sweep::<Raft>::file(path).assert_holds()).unwrap_err();
        assert!(panic.message.contains("did you mean"), "{panic}");
    }
    Sweep::<Raft>::bundled("elections/first-election.json").seeds(0..1).assert_holds();
}

#[test]
fn a_folder_names_what_it_skips() {
    let directory = TestDirectory::new();
    let names = ["x.jsonc", "Y.JSON", "x.yaml"];
    fs::create_dir_all(directory.path("mine/.hidden")).unwrap();
    for name in names {
        fs::copy(directory.path("failing.json"), directory.path("mine").join(name)).unwrap();
    }
    directory.run("run mine").expect(2, "skipped mine/x.jsonc");
    fs::copy(directory.path("calm.json"), directory.path("mine/result.json")).unwrap();
    for command in ["run", "sweep --seeds 1", "list", "replay --seed 0"] {
        let result = directory.run(&format!("{command} mine -q"));
        names.iter().fold(result, |result, name| result.expect(0, &format!("warning: skipped mine/{name}")));
    }
    directory.run("run mine").expect(0, "skipped mine/.hidden: it is a hidden folder");
}
