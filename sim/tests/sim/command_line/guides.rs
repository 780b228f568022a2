//! `explain` prints the manual, so that an installed program needs no `docs` folder.

use crate::generated_files::read;
use crate::test_directory::TestDirectory;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

#[test]
fn a_guide_is_printed_by_its_name_or_by_a_link_to_it() {
    let directory = TestDirectory::new();
    for (name, page) in [
        ("suites", "docs/suites.md"),
        ("suites.md#retries", "docs/suites.md"),
        ("../../docs/suites.md", "docs/suites.md"),
        ("sdk", "sdk/README.md"),
        ("sdk/python", "sdk/python/README.md"),
        ("python/README.md", "sdk/python/README.md"),
    ] {
        let printed = directory.run(&format!("explain {name}")).expect(0, "").stdout;
        assert_eq!(printed.trim_end(), read(page).trim_end(), "{name}");
    }
    directory.run("explain search-deper").expect(2, "did you mean \"search-deeper\"?");
}

#[test]
fn a_topic_is_printed_as_a_section_of_its_guide() {
    let printed = TestDirectory::new().run("explain test-commands").expect(0, "explain suites.md`").stdout;
    let (section, _) = printed.rsplit_once("\n\n").unwrap();
    assert!(section.starts_with("## Test commands\n") && !section.contains("\n## "), "{section}");
    assert!(read("docs/suites.md").contains(&format!("{section}\n\n## ")), "{section}");
}

#[test]
fn the_names_of_the_last_releases_guides_lead_to_their_text() {
    const NAMES: &str = "antithesis asyncio backups command-line coverage debugger determinism exchanges facts-and-faults \
        failures faster-sweeps go-servers history-formats hosts images kernels known-causes maelstrom \
        marks-and-fault-points other-guarantees platforms process-ends proptest-and-insta races \
        raft-features raft-lab replica requests rules server-protocol services store-reference suspects \
        ten-mistakes test-commands tokio upgrades your-application your-system";
    let directory = TestDirectory::new();
    for name in NAMES.split(' ') {
        let printed = directory.run(&format!("explain {name}.md")).expect(0, "").stdout;
        assert!(printed.starts_with('#') && 3 < printed.lines().count(), "{name}: {printed}");
    }
}

#[test]
fn a_guide_hides_no_other_name() {
    let directory = TestDirectory::new();
    let property = directory.run("explain process-protocol").expect(0, "explain process-protocol.md`").stdout;
    assert!(property.starts_with("process_protocol: "), "{property}");
    let guide = directory.run("explain process-protocol.md").expect(0, "").stdout;
    assert_eq!(guide.trim_end(), read("docs/process-protocol.md").trim_end());
}

#[test]
fn the_violation_of_a_suite_is_explained() {
    TestDirectory::new().run("explain suite").expect(0, "suite: Your test suite passes again");
}

/// The texts of the files below `folder`, without the lines that are comments in Rust, tests and READMEs.
fn messages(folder: &Path) -> String {
    let mut text = String::new();
    for path in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        if path.file_stem().is_some_and(|stem| stem == "tests" || stem == "README") {
            continue;
        }
        if path.is_dir() {
            text += &messages(&path);
        } else {
            let source = fs::read_to_string(&path).unwrap();
            let lines = source.lines().take_while(|line| !line.starts_with("mod tests {"));
            text.extend(
                lines.filter(|line| !line.trim_start().starts_with("//")).flat_map(|line| [line, "\n"]),
            );
        }
    }
    text
}

#[test]
fn messages_point_to_guides_that_the_program_prints() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let of_programs =
        ["wire", "server_run", "process", "server_search"].map(|name| format!("../programs/{name}"));
    let crates = [".", "shared_types", "log_parsers", "engine", "search"]
        .map(str::to_owned)
        .into_iter()
        .chain(of_programs);
    let text = String::from_iter(crates.map(|folder| messages(&root.join(folder).join("src"))));
    let is_page = |word: &str| word.contains("docs/") && word.contains(".md");
    let has_path = |line: &&str| line.split([' ', '"']).any(is_page);
    assert_eq!(Vec::from_iter(text.lines().filter(has_path)), [""; 0], "point to `explain NAME` instead");

    let directory = TestDirectory::new();
    let list = directory.run("explain guides").expect(0, "\nGetting started\n").stdout;
    let guides =
        BTreeSet::from_iter(list.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next()));
    let pointers = text.split("explain ").skip(1).filter_map(|rest| Some(rest.split_once('`')?.0));
    let is_name = |name: &&str| name.bytes().all(|byte| byte.is_ascii_lowercase() || b"-./".contains(&byte));
    let names = BTreeSet::from_iter(pointers.filter(is_name));
    assert!(names.contains("suites") && names.contains("process-protocol.md"), "{names:?}");
    for name in names.difference(&guides) {
        assert!(!guides.contains(format!("{name}.md").as_str()), "write `explain {name}.md` for the guide");
        directory.run(&format!("explain {name}")).expect(0, "");
    }
}
