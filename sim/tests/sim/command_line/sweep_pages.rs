//! The files of `sweep --html` and `merge --html`. `docs/playground/tests/pages` opens them in a browser.

use crate::test_directory::TestDirectory;
use std::fs;

const SWEEP: &str = "sweep calm.json failing.json injected/votes-twice --seeds 3";

fn read(directory: &TestDirectory, file: &str) -> String {
    fs::read_to_string(directory.path(file)).unwrap()
}

/// The page of a sweep up to its last section, which has real times.
fn without_cost(page: &str) -> &str {
    page.split_once("<section id=\"cost\">").unwrap().0
}

/// The page from the table of the checks on.
fn tables(page: &str) -> &str {
    without_cost(page).split_once("<section id=\"checks\">").unwrap().1
}

/// The page of a run up to the commands that repeat it, and those commands.
pub(super) fn split_origin(page: &str) -> (&str, &str) {
    let (run, rest) = page.rsplit_once(r#","origin":"#).unwrap();
    (run, rest.split_once("</script>").unwrap().0)
}

#[test]
fn the_pages_do_not_depend_on_the_jobs_and_replace_those_of_an_earlier_sweep() {
    let directory = TestDirectory::new();
    let [one, three] = [1, 3].map(|jobs| {
        directory.run(&format!("{SWEEP} --jobs {jobs} --html seaworthy.out/sweep.html")).expect(1, "wrote ");
        ["sweep.html", "sweep-causes/1.html"].map(|file| read(&directory, &format!("seaworthy.out/{file}")))
    });
    assert!(without_cost(&one[0]) == without_cost(&three[0]) && one[1] == three[1]);
    assert!(one[0].contains("href=\"sweep-causes/1.html\">Open its timeline") && one[1].contains("<canvas"));
    assert!(one[0].contains("violated on purpose (3)"), "{}", one[0]);
    directory.run("replay").expect(1, "same missed expectation");

    directory.run("sweep calm.json --seeds 1 --html seaworthy.out/sweep.html").expect(0, "wrote ");
    assert!(!directory.path("seaworthy.out/sweep-causes").exists());
    require!(bash);
    let piped = directory.shell(&format!("seaworthy {SWEEP} --quiet --html /dev/stdout | cat")).stdout;
    assert!(piped.contains("id=\"cause-1\"") && !piped.contains("Open its"), "{piped}");
}

#[test]
fn merge_has_the_tables_of_the_whole_sweep_and_repeats_the_runs_that_it_can() {
    let directory = TestDirectory::new();
    directory.run(&format!("{SWEEP} --html whole.html")).expect(1, "wrote ");
    let shards =
        [1, 2].map(|shard| directory.run(&format!("{SWEEP} --shard {shard}/2 --format json")).stdout);
    fs::write(directory.path("shards"), shards.concat()).unwrap();
    fs::remove_dir_all(directory.path("seaworthy.out")).unwrap();
    let merged = || {
        directory.run("merge shards --html merged.html").expect(1, "wrote merged.html");
        (read(&directory, "merged.html"), read(&directory, "merged-causes/1.html"))
    };
    let (page, cause) = merged();
    assert_eq!(tables(&page), tables(&read(&directory, "whole.html")));
    let (run, origin) = split_origin(&cause);
    assert!(run == split_origin(&read(&directory, "whole-causes/1.html")).0);
    assert!(origin.contains(" replay failing.json --seed ") && !origin.contains("seaworthy.out"), "{origin}");
    assert!(origin.contains("../merged.html#cause-1"), "{origin}");
    assert!(
        page.contains("failing.json seed 0, run 3 of the sweep")
            && page.contains("shrink failing.json --seed ")
    );

    directory.replace("failing.json", "400ms", "300ms");
    let (page, cause) = merged();
    assert!(page.contains("Open its report") && cause.contains("The run was not repeated here"), "{cause}");
    directory.replace("shards", r#""failed_runs":["#, r#""failed_runs":[99"#);
    directory.run("merge shards --html merged.html").expect(2, "its counts do not add up");
}

#[test]
fn a_bad_path_is_refused_before_the_first_run() {
    let directory = TestDirectory::new();
    for folder in ["folder", "mine-causes"] {
        fs::create_dir(directory.path(folder)).unwrap();
    }
    for file in ["mine-causes/7.html", "file-causes"] {
        fs::write(directory.path(file), "mine\n").unwrap();
    }
    for (path, reason) in [
        ("calm.json", "is not an unedited page"),
        ("failing.json", "is an input"),
        ("folder", "is a directory"),
        ("missing/", "is a directory"),
        ("missing/sweep.html", "cannot write"),
        ("mine.html", "7.html is not an unedited page"),
        ("file.html", "cannot write file-causes"),
    ] {
        for command in ["sweep", "merge"] {
            assert_eq!(
                directory.run(&format!("{command} failing.json --html {path}")).expect(2, reason).stdout,
                ""
            );
        }
    }
    directory
        .run("sweep failing.json --html seaworthy.out")
        .expect(2, "--html and --out refer to the same folder");
    assert!(!directory.path("seaworthy.out").exists());
}
