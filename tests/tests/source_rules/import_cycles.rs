//! Finds modules that import each other in a circle.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::Path;

/// For each top-level module of a crate the others that it names, each with the first line that does so.
pub(crate) type Imports = BTreeMap<String, BTreeMap<String, String>>;

/// Returns the text of a file, or `None` if there is no such file.
pub(crate) type ReadSource<'a> = &'a dyn Fn(&Path) -> Option<String>;

/// The module that leads former names to current ones. It imports from all others, and they offer its names.
const FORMER_NAMES: &str = "released";

/// What each module that the file `root` declares names after `prefix`, which is the path of `root`, such as `crate::`.
/// Everything inside a module's folder belongs to it.
pub(crate) fn named_by_modules(root: &Path, prefix: &str, read: ReadSource) -> Imports {
    let mut found = Imports::new();
    collect(root, &read(root).expect("the root exists"), (prefix, &[]), read, &mut found);
    found.remove(FORMER_NAMES);
    for imported in found.values_mut() {
        imported.remove(FORMER_NAMES);
    }
    found
}

/// The imports between those modules.
pub(crate) fn imports(root: &Path, prefix: &str, read: ReadSource) -> Imports {
    let mut found = named_by_modules(root, prefix, read);
    let modules: BTreeSet<String> = found.keys().cloned().collect();
    for (module, imported) in &mut found {
        // All other names are items of the root.
        imported.retain(|name, _| name != module && modules.contains(name));
    }
    found
}

/// Adds the imports of `file` and of the files that it declares. `module` is its path from the root.
fn collect(
    file: &Path,
    text: &str,
    (prefix, module): (&str, &[&str]),
    read: ReadSource,
    found: &mut Imports,
) {
    let code = without_comments_and_tests(text);
    if let Some(top) = module.first() {
        let imported = found.entry((*top).to_owned()).or_default();
        for root in [prefix.to_owned(), "super::".repeat(module.len())] {
            for (start, _) in code.match_indices(&root) {
                let number = code[..start].matches('\n').count();
                let line = text.lines().nth(number).unwrap_or_default().trim();
                for name in first_names(&code[start + root.len()..]) {
                    let place = || format!("{}:{}: {line}", file.display(), number + 1);
                    imported.entry(name.to_owned()).or_insert_with(place);
                }
            }
        }
    }
    let declared = code.lines().filter_map(|line| line.strip_suffix(';')?.split_once("mod "));
    for (_, child) in declared {
        let has_own_folder = module.is_empty() || file.ends_with("mod.rs");
        let folder = if has_own_folder { file.with_file_name("") } else { file.with_extension("") };
        let places = [folder.join(child).with_extension("rs"), folder.join(child).join("mod.rs")];
        let (file, text) = places
            .iter()
            .find_map(|file| Some((file, read(file)?)))
            .unwrap_or_else(|| panic!("neither of {places:?} exists"));
        collect(file, &text, (prefix, &[module, &[child]].concat()), read, found);
    }
}

/// The source with the lines of comments and of items under `#[cfg(test)]` left empty.
fn without_comments_and_tests(text: &str) -> String {
    let mut in_test = false;
    let mut code = String::new();
    for line in text.lines() {
        in_test |= line == "#[cfg(test)]";
        if !in_test && !line.trim_start().starts_with("//") {
            code += line;
        }
        code.push('\n');
        let ends_item = line == "}" || !line.starts_with(' ') && line.ends_with(';');
        in_test &= !ends_item;
    }
    code
}

/// The first name of the path with which `text` begins, or of each path in a group such as `{a, b::{C, D}}`.
fn first_names(text: &str) -> Vec<&str> {
    let mut depth = 0;
    let mut starts = Vec::new();
    for (position, character) in text.char_indices() {
        match character {
            '{' => depth += 1,
            '}' => depth -= 1,
            _ => {}
        }
        if depth == 0 {
            break;
        }
        if depth == 1 && matches!(character, '{' | ',') {
            starts.push(position + 1);
        }
    }
    if starts.is_empty() {
        starts.push(0);
    }
    let name = |start| text[start..].trim_start().split(|c: char| !c.is_alphanumeric() && c != '_').next();
    starts.into_iter().filter_map(name).collect()
}

/// The shortest circle: one line of source per import in it.
pub(crate) fn shortest_circle(imports: &Imports) -> Option<Vec<&str>> {
    let mut paths: VecDeque<Vec<&str>> = imports.keys().map(|module| vec![module.as_str()]).collect();
    let mut seen = BTreeSet::new();
    while let Some(path) = paths.pop_front() {
        let (first, last) = (path[0], path[path.len() - 1]);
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
        let imports = imports(Path::new("src/lib.rs"), "crate::", &sources(disk));
        shortest_circle(&imports).map(|lines| lines.join("\n"))
    };
    assert_eq!(circle("#[cfg(test)]\nmod tests {\n    use crate::world::World;\n}\n"), None);
    let lines = "src/disk.rs:2: fn run(world: &crate::world::World) {}\n\
                 src/world/node.rs:2: use super::super::{time, disk::{self, Disk}};";
    assert_eq!(circle("\nfn run(world: &crate::world::World) {}\n").as_deref(), Some(lines));
}
