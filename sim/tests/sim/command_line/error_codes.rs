//! `seaworthy explain` knows every code, and its examples do what they claim.

use crate::requirements;
use crate::test_directory::TestDirectory;
use seaworthy_sim::internal::built_in::load;
use seaworthy_sim::scenario::SystemDescription;
use seaworthy_test_support::skip;
use seaworthy_test_support::test_size::plain_or_gate;
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

fn explained_codes() -> BTreeSet<String> {
    TestDirectory::new().run("explain").stdout.lines().map(|line| line[..5].to_owned()).collect()
}

/// The errors and warnings of an example: commands, a call of `load`, or a scenario.
fn messages(example: &str) -> String {
    if example.starts_with('$') {
        let line = format!("ln -s '{ROOT}/scenarios' '{ROOT}/examples' .\n{}", example.replace("$ ", ""));
        TestDirectory::new().shell(&line).stderr
    } else if example.starts_with("scenario::load") {
        let path = Path::new(ROOT).join(example.split('"').nth(1).unwrap());
        load(&path).err().map(|errors| errors.to_string()).unwrap_or_default()
    } else {
        let (Ok((_, messages)) | Err(messages)) = SystemDescription::default().parse("example.json", example);
        messages.to_string()
    }
}

/// The string literals such as `"E0005"` in a file, or in all files below a folder.
fn quoted_codes(path: &Path) -> Vec<String> {
    if let Ok(entries) = path.read_dir() {
        return entries.flat_map(|entry| quoted_codes(&entry.unwrap().path())).collect();
    }
    let is_code = |part: &&str| {
        let digits = part.strip_prefix(['E', 'W']);
        digits.is_some_and(|digits| digits.len() == 4 && digits.bytes().all(|byte| byte.is_ascii_digit()))
    };
    String::from_utf8_lossy(&std::fs::read(path).unwrap())
        .split('"')
        .filter(is_code)
        .map(str::to_owned)
        .collect()
}

#[test]
fn every_code_in_the_source_is_explained() {
    let found = ["sim/src", "sim/search/src", "sim/engine/src", "programs/server_search/src"]
        .map(|folder| quoted_codes(&Path::new(ROOT).join(folder)));
    assert_eq!(explained_codes(), BTreeSet::from_iter(found.concat()));
}

#[test]
fn each_wrong_example_gets_its_code_and_each_right_one_no_message() {
    let directory = TestDirectory::new();
    let python =
        Command::new("python3").args(["-c", "import sys; assert sys.version_info >= (3, 15)"]).output();
    let has_python = python.is_ok_and(|python| python.status.success());
    // Only a bug of the program leads to E0111.
    for code in explained_codes().into_iter().filter(|code| code != "E0111").step_by(plain_or_gate(3, 1)) {
        let text = directory.run(&format!("explain {code}")).stdout;
        assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
        if text.contains("python3") && !has_python {
            skip::needs(&format!("Python 3.15 for the examples of {code}"));
            continue;
        }
        if text.contains(".toml") && !requirements::linux_host() {
            continue;
        }
        if text.contains("    $ ") && !requirements::bash() {
            continue;
        }
        let (wrong, right) = text.split_once("Wrong:").unwrap().1.split_once("Right:").unwrap();
        let found = messages(wrong.trim());
        assert!(found.split(':').next().unwrap().ends_with(&format!("[{code}]")), "{text}{found}");
        assert_eq!(messages(right.trim()), "", "{text}");
    }
}

#[test]
fn an_error_leads_to_its_explanation() {
    let directory = TestDirectory::new();
    directory.run("run -").expect(2, "Explain: seaworthy explain E0005");
    for code in ["E0005", "e0005", "5"] {
        directory.run(&format!("explain {code}")).expect(0, "E0005: the file is empty");
    }
    directory.run("explain E9999").expect(2, "`seaworthy explain` lists the error codes");
    directory.run("explain vote_once").expect(0, "at most one vote");
    directory.run("explain vote_twice").expect(2, "did you mean \"votes_twice\"?");
}
