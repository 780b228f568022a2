//! A clone must build and pass its tests on macOS and Windows too.

use super::{read, relative, sources};
use seaworthy_tests::root;
use std::fs;
use std::path::{Path, PathBuf};

/// The folders of the workspace's packages.
const PACKAGES: [&str; 11] = [
    "core",
    "history",
    "sim",
    "sdk/executor",
    "tokio",
    "programs",
    "tests",
    "server",
    "findings/adapters",
    "examples",
    "docs/playground",
];

/// The folders with what a plain `cargo test` compiles or reads.
const DEFAULT_MEMBERS: [&str; 7] = ["core", "history", "sim", "programs", "tests", "scenarios", "docs"];

/// The symbolic links below `folder`, apart from those that builds and package managers make.
fn links(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(Result::unwrap);
    let found = entries.flat_map(|entry| match entry.file_type().unwrap() {
        _ if entry.file_name() == "target" || entry.file_name() == "node_modules" => Vec::new(),
        kind if kind.is_symlink() => vec![entry.path()],
        kind if kind.is_dir() => links(&entry.path()),
        _ => Vec::new(),
    });
    found.collect()
}

/// Git for Windows writes a link as a text file that contains the target's path.
#[test]
fn cargo_reads_nothing_through_a_symbolic_link() {
    let links_in = |folders: &[&str]| -> Vec<String> {
        folders.iter().flat_map(|folder| links(&root().join(folder))).map(|link| relative(&link)).collect()
    };
    let mut found = links_in(&PACKAGES);
    found.retain(|link| link.ends_with(".rs"));
    found.extend(links_in(&DEFAULT_MEMBERS));
    // Only `cargo package` follows these.
    let is_included =
        |link: &str| ["sim/included/", "sim/search/included/"].iter().any(|it| link.starts_with(it));
    found.retain(|link| !is_included(link) && !link.ends_with("/LICENSE"));
    assert!(found.is_empty(), "use `#[path]` instead of: {found:#?}");

    for (path, text) in sources(&["sim/src", "sim/tests/sim"]) {
        let mut paths = text.split("/included/").skip(1);
        assert!(paths.all(|path| path.starts_with("template/")), "{}: use `included!`", relative(&path));
    }
}

/// A clone would not notice that a link is missing, because it reads the original.
#[test]
fn each_included_file_has_a_link_for_the_package() {
    let sources = sources(&["sim/src"]);
    let calls = sources.iter().flat_map(|(_, text)| text.split("included!(\"").skip(1));
    let files = Vec::from_iter(calls.filter_map(|rest| rest.split('"').next()));
    assert!(!files.is_empty());
    for file in files {
        let folder = root().join("sim/included");
        // The link may stand for a whole folder. Without symbolic links, it is a text file.
        let is_link = |path: &Path| folder.join(path).symlink_metadata().is_ok_and(|entry| !entry.is_dir());
        assert!(Path::new(file).ancestors().any(is_link), "add a symbolic link sim/included/{file}");
    }
}

#[test]
fn git_does_not_convert_line_endings() {
    assert!(read(".gitattributes".as_ref()).unwrap().lines().any(|line| line == "* -text"));
    for (path, text) in sources(&["sim/included/template"]) {
        assert!(!text.contains('\r'), "{}: save it with LF", relative(&path));
    }
}

/// A file whose tests need the Linux host may use anything, because that requirement includes GNU's tools.
#[test]
fn tests_use_only_tools_that_macos_and_slim_images_have() {
    const UNPORTABLE: [&str; 8] = [
        "sed -i ",
        "Command::new(\"kill\")",
        "Command::new(\"timeout\")",
        "realpath ",
        "readlink -f",
        "stat -c",
        "declare -A",
        "mapfile ",
    ];
    let mut files =
        sources(&["core/tests", "history/tests", "history/files/tests", "sim/tests/sim", "tests"]);
    for script in ["sim/tests/sim/releases/play_server.sh", "sim/tests/known-failures/run"] {
        files.push((root().join(script), read(script.as_ref()).unwrap()));
    }
    let mut found = Vec::new();
    for (path, text) in files {
        if path.ends_with("requirements.rs") || path.ends_with("source_rules/portability.rs") {
            continue;
        }
        let needs_host = |test: &str| test.contains("require!(linux_host)");
        let is_all_for_host = text.contains("#[test]") && text.split("#[test]").skip(1).all(needs_host);
        for part in text.split("#[test]").filter(|part| !is_all_for_host && !needs_host(part)) {
            let used = UNPORTABLE.iter().filter(|tool| part.contains(*tool));
            found.extend(used.map(|tool| format!("{}: {tool}", relative(&path))));
        }
    }
    assert!(found.is_empty(), "use Rust or POSIX instead of: {found:#?}");
}
