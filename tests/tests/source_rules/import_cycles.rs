//! Finds modules that import each other in a circle.

use super::imports::{Imports, Modules};
use std::collections::{BTreeSet, VecDeque};
use std::path::Path;

/// Finds the shortest circle of imports, and returns the source line of each import in it.
pub(crate) fn shortest_circle(imports: &Imports) -> Option<Vec<&str>> {
    let mut paths: VecDeque<Vec<&str>> = imports.keys().map(|module| vec![module.as_str()]).collect();
    let mut seen = BTreeSet::new();
    while let Some(path) = paths.pop_front() {
        let first = path[0];
        let last = path[path.len() - 1];
        for name in imports[last].keys() {
            let path = [path.as_slice(), &[name.as_str()]].concat();
            if name == first {
                return Some(path.windows(2).map(|pair| imports[pair[0]][pair[1]].as_str()).collect());
            }
            if seen.insert((first, name)) {
                paths.push_back(path);
            }
        }
    }
    None
}

#[test]
fn a_circle_is_found_with_the_lines_that_close_it() {
    let sources = |with: &'static str| {
        move |path: &Path| {
            let text = match path.to_str()? {
                "src/lib.rs" => "pub mod world;\nmod disk;\nmod time;\n",
                "src/world/mod.rs" => "mod node;\nuse crate::time::Time;\n",
                "src/world/node.rs" => "use super::World;\nuse super::super::{time, disk::{self, Disk}};\n",
                "src/disk.rs" => with,
                "src/time.rs" => "//! Used by [`crate::world`].\n",
                _ => return None,
            };
            Some(text.to_owned())
        }
    };
    let circle = |disk| {
        let imports = Modules::read("src/lib.rs", &sources(disk)).between_siblings();
        shortest_circle(&imports).map(|lines| lines.join("\n"))
    };
    assert_eq!(circle("#[cfg(test)]\nmod tests {\n    use crate::world::World;\n}\n"), None);
    let lines = "src/disk.rs:2: fn run(world: &crate::world::World) {}\n\
                 src/world/node.rs:2: use super::super::{time, disk::{self, Disk}};";
    assert_eq!(circle("\nfn run(world: &crate::world::World) {}\n").as_deref(), Some(lines));
}

#[test]
fn a_circle_is_found_in_any_folder_however_its_paths_are_written() {
    let has_circle = |import: &'static str| {
        let read = |path: &Path| {
            let text = match path.to_str()? {
                "lib.rs" => "mod a;\npub use a::b::Alias;\n",
                "a.rs" => "mod b;\n",
                "a/b/mod.rs" => {
                    "mod one;\nmod other;\npub use one::{\n    One as Alias,\n};\nstruct Shared;\n"
                }
                "a/b/one.rs" => "use super::other::Other;\n",
                "a/b/other.rs" => import,
                _ => return None,
            };
            Some(text.to_owned())
        };
        shortest_circle(&Modules::read("lib.rs", &read).between_siblings()).is_some()
    };
    for import in
        ["use super::one::*;", "use crate::a::{b::{one}};", "use super::Alias;", "crate::Alias::new()"]
    {
        assert!(has_circle(import), "{import}");
    }
    assert!(!has_circle("use super::Shared;"));
    assert!(!has_circle("mod inner {\n    use super::Alias;\n}\n"));
}
