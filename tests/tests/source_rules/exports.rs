//! What users get of the engine. It makes public whatever `seaworthy-sim` needs, which is more than they may rely on.

use super::imports::{ReadSource, exported_paths, is_in_name, without_comments_and_tests};
use super::{read, relative, sources};
use std::collections::BTreeSet;
use std::path::Path;

/// The modules of the engine that a file of `sim/src` exports as a whole.
fn whole_modules(text: &str, read: ReadSource) -> Vec<String> {
    let whole_module = |path: Vec<String>| {
        let names = path.iter().map(String::as_str).filter(|name| !["seaworthy_engine", "*"].contains(name));
        let module = Vec::from_iter(names).join("/");
        let has = |root: &str, module: &str| {
            // On macOS and Windows, the type `Effects` would otherwise pass for the file `effects.rs`.
            !module.contains(char::is_uppercase)
                && [".rs", "/mod.rs"]
                    .iter()
                    .any(|end| read(format!("{root}/{module}{end}").as_ref()).is_some())
        };
        // The engine's `interface` has the modules of the protocol too.
        let is_of_engine = has("sim/engine/src", &module)
            || module.strip_prefix("interface/").is_some_and(|rest| has("sim/protocol/src", rest));
        let is_whole = match path[0].as_str() {
            "seaworthy_engine" => is_of_engine || module.is_empty(),
            _ => is_of_engine && !has("sim/src", &module),
        };
        is_whole.then_some(module)
    };
    exported_paths(text).into_iter().filter_map(whole_module).collect()
}

#[test]
fn items_of_the_engine_are_exported_one_by_one() {
    for (file, text) in sources(&["sim/src"]) {
        assert_eq!(whole_modules(&text, &read), [] as [&str; 0], "in {}", relative(&file));
    }
}

#[test]
fn an_export_of_a_whole_module_of_the_engine_is_found() {
    let files = [
        "sim/engine/src/base/time.rs",
        "sim/engine/src/systems/mod.rs",
        "sim/src/systems/mod.rs",
        "sim/protocol/src/host.rs",
    ];
    let read = |path: &Path| files.contains(&path.to_str()?).then(String::new);
    let found = |text| whole_modules(text, &read);
    assert_eq!(found("pub use crate::base::time;"), ["base/time"]);
    assert_eq!(found("pub use crate::base::time::*;"), ["base/time"]);
    assert_eq!(found("pub use crate::base::time::{self as clock, Time};"), ["base/time"]);
    assert_eq!(found("pub use seaworthy_engine::systems;"), ["systems"]);
    assert_eq!(found("pub use seaworthy_engine::*;"), [""]);
    assert_eq!(found("pub use crate::interface::host::*;"), ["interface/host"]);
    for allowed in
        ["pub use crate::base::time::Time;", "pub use crate::systems;", "pub(crate) use crate::base::time;"]
    {
        assert_eq!(found(allowed), [] as [&str; 0], "{allowed}");
    }
}

fn first_name(text: &str) -> &str {
    text.split(|it| !is_in_name(it)).next().unwrap_or_default()
}

/// The type of the struct or of the inherent `impl` that begins in this line.
fn type_of_block(line: &str) -> Option<&str> {
    if let Some(rest) = line.strip_prefix("pub struct ") {
        return Some(first_name(rest));
    }
    let mut depth = 0;
    let after_parameters = line.strip_prefix("impl")?.trim_start_matches(|it| {
        depth += i32::from(it == '<') - i32::from(it == '>');
        depth > 0 || it == '>'
    });
    after_parameters.split(['<', '{']).next()?.trim().rsplit("::").next()
}

/// Each `pub` field, method and constant in a formatted file, after its type. Those that a macro names are left out.
fn public_members(text: &str) -> Vec<[String; 2]> {
    let code = without_comments_and_tests(text);
    let mut members = Vec::new();
    // The lines around the current one, each with its indentation.
    let mut blocks: Vec<(usize, &str)> = Vec::new();
    for line in code.lines().filter(|line| !["", "where", "{"].contains(&line.trim())) {
        let head = line.trim_start();
        let indentation = line.len() - head.len();
        blocks.retain(|(outer, _)| *outer < indentation);
        if let Some(owner) = blocks.last().and_then(|(_, line)| type_of_block(line))
            && let Some(rest) = head.strip_prefix("pub ")
            && let member = first_name(rest.trim_start_matches("const ").trim_start_matches("fn "))
            && !member.is_empty()
        {
            members.push([owner.to_owned(), member.to_owned()]);
        }
        blocks.push((indentation, head));
    }
    members
}

/// The next release promises each public member of an exported type. One that only `seaworthy-sim` needs belongs in an extension
/// trait, or in a struct that is not exported. Types are known by their names, so the snapshot also has a few internal ones,
/// such as the current `Scenario` beside the released one.
#[test]
fn exported_types_of_the_engine_have_only_the_intended_members() {
    let paths = sources(&["sim/src"]).into_iter().flat_map(|(_, text)| exported_paths(&text));
    let exported: BTreeSet<String> = paths.filter_map(|mut path| path.pop()).collect();
    let members = sources(&["sim/engine/src", "sim/protocol/src"])
        .into_iter()
        .flat_map(|(_, text)| public_members(&text));
    let members: BTreeSet<String> =
        members.filter(|[owner, _]| exported.contains(owner)).map(|names| names.join("::")).collect();
    insta::assert_snapshot!("members", Vec::from_iter(members).join("\n"));
}

#[test]
fn each_kind_of_public_member_is_found() {
    let text = "\
pub struct Disk<T> {
    pub size: u64,
    pub(crate) used: T,
}

impl<T: Into<u64>> Disk<T>
where
    T: Copy,
{
    pub const EMPTY: u64 = 0;

    pub const fn new() -> Self {
        Self::default()
    }

    fn private() {}
}

impl super::Time {
    pub fn later(
        self,
    ) {
    }
}

pub mod inner {
    pub fn free() {}
}
";
    let found = Vec::from_iter(public_members(text).iter().map(|names| names.join("::")));
    assert_eq!(found, ["Disk::size", "Disk::EMPTY", "Disk::new", "Time::later"]);
}
