//! Lists the SDKs' files and the guides, whose texts are compiled into the library, and finds out where
//! cargo got these sources, for `seaworthy new --system`.
//!
//! A package holds only the files below its crate. So each file from elsewhere that is compiled in needs a symbolic link in
//! `included/`, under its path in the repository, and `cargo package` replaces the links with copies. A clone reads the
//! originals instead, because Git for Windows does not create links by default.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// The titles and paths of the pages outside the book that `explain` also prints.
const OTHER_GUIDES: [(&str, &str); 9] = [
    ("Python", "sdk/python/README.md"),
    ("TypeScript", "sdk/typescript/README.md"),
    ("Java", "sdk/java/README.md"),
    ("Go", "sdk/go/README.md"),
    ("The kit for Raft labs", "sdk/go/lab/README.md"),
    ("The kit for Maelstrom", "sdk/go/maelstrom/README.md"),
    ("The revisions of the server protocol", "programs/wire/README.md"),
    ("History formats", "history/files/README.md"),
    ("Reference of the store", "server/README.md"),
];

fn main() -> io::Result<()> {
    let manifest = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("cargo sets it"));
    let included = included_root(&manifest);
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(fuzzing)");
    println!("cargo::rustc-env=SEAWORTHY_ORIGIN={}", origin(&manifest));
    println!("cargo::rustc-env=SEAWORTHY_INCLUDED={}", included.display());
    let profile = env::var_os("PROFILE").expect("cargo sets it");
    println!("cargo::rustc-env=SEAWORTHY_PROFILE={}", profile.display());
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets it"));
    for list in ["python/files", "typescript/files", "java/files", "go/files", "go/tool-files"] {
        let code = sdk_files(&included.join(format!("sdk/{list}.txt")))?;
        fs::write(out.join(format!("{}.rs", list.replace('/', "-"))), code)?;
    }
    if env::var_os("CARGO_FEATURE_SYSTEM_CLI").is_some() {
        fs::write(out.join("guides.rs"), guides(&included)?)?;
    }
    Ok(())
}

/// A slice with a `Guide` for each page in the manual's table of contents, in the same order, and then for `OTHER_GUIDES`.
fn guides(included: &Path) -> io::Result<String> {
    let guide = |part: &str, title: &str, path: &str| {
        let file = included.join(path);
        format!(
            "    Guide {{ part: {part:?}, title: {title:?}, path: {path:?}, text: include_str!({file:?}) }},\n"
        )
    };
    let contents = included.join("docs/SUMMARY.md");
    println!("cargo::rerun-if-changed={}", contents.display());
    let contents = fs::read_to_string(contents)?;
    let mut part = "";
    let mut list = String::new();
    for line in contents.lines() {
        part = line.strip_prefix("# ").unwrap_or(part);
        let entry = line.trim().strip_prefix("- [").and_then(|rest| rest.strip_suffix(')')?.split_once("]("));
        let Some((title, link)) = entry else { continue };
        let path = link.strip_prefix("../").map_or_else(|| format!("docs/{link}"), str::to_owned);
        list += &guide(part, title, &path);
    }
    list.extend(OTHER_GUIDES.map(|(title, path)| guide("SDKs and further details", title, path)));
    Ok(format!("&[\n{list}]\n"))
}

/// The folder that holds the files from outside this crate: `included/` in a package, and the repository's root in a clone.
fn included_root(manifest: &Path) -> PathBuf {
    let included = manifest.join("included");
    let has_copies = included.join("sdk").symlink_metadata().is_ok_and(|entry| entry.is_dir());
    if has_copies { included } else { manifest.parent().expect("the crate is in a clone").to_owned() }
}

/// A slice with the path and the text of each file that `list` names. The folder itself is not watched, because each
/// build or run of an SDK changes it.
fn sdk_files(list: &Path) -> io::Result<String> {
    println!("cargo::rerun-if-changed={}", list.display());
    let entry = |path| format!("    ({path:?}, include_str!({:?})),\n", list.with_file_name(path));
    let paths = fs::read_to_string(list)?;
    Ok(format!("&[\n{}]\n", String::from_iter(paths.lines().map(entry))))
}

/// How another crate depends on these sources, in the TOML of a dependency.
fn origin(manifest: &Path) -> String {
    let version = || format!("version = {:?}", env!("CARGO_PKG_VERSION"));
    if manifest.join("Cargo.toml.orig").exists() {
        return version();
    }
    // Cargo marks the checkouts in its cache, which it deletes when they are old.
    match manifest.parent().filter(|checkout| checkout.join(".cargo-ok").exists()) {
        Some(checkout) => git_origin(checkout).unwrap_or_else(version),
        None => format!("path = {manifest:?}"),
    }
}

/// The address and revision of `git/checkouts/NAME/REVISION` in cargo's cache. It is a clone of `git/db/NAME`, into which
/// cargo has fetched from that address.
fn git_origin(checkout: &Path) -> Option<String> {
    let read = |path: PathBuf| fs::read_to_string(path).ok();
    let head = read(checkout.join(".git/HEAD"))?;
    let revision = match head.trim().strip_prefix("ref: ") {
        Some(branch) => read(checkout.join(".git").join(branch))?,
        None => head,
    };
    let checkouts = checkout.parent()?;
    let database = checkouts.parent()?.with_file_name("db").join(checkouts.file_name()?);
    // Each line ends with a tab and "ADDRESS" or "branch 'NAME' of ADDRESS". Git leaves out user and password.
    let fetched = read(database.join("FETCH_HEAD"))?;
    let source = fetched.lines().next()?.rsplit('\t').next()?;
    let address = source.split_once("' of ").map_or(source, |(_, address)| address);
    Some(format!("git = {address:?}, rev = {:?}", revision.trim()))
}
