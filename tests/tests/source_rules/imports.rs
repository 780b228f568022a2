//! Reads from the source of a crate which modules name which.

use std::collections::BTreeMap;
use std::path::{MAIN_SEPARATOR, Path};

/// For each module the others that it names, each with the first line that does so.
pub(crate) type Imports = BTreeMap<String, BTreeMap<String, String>>;

/// Returns the text of a file, or `None` if there is no such file.
pub(crate) type ReadSource<'a> = &'a dyn Fn(&Path) -> Option<String>;

/// A path from the root of the crate.
type Names = Vec<String>;

/// A path in the source.
struct Mention {
    path: Names,
    /// The name that an import gives it.
    name: String,
    line: String,
}

/// Each module of a crate with the paths in its file. Comments and tests are left out.
pub(crate) struct Modules(BTreeMap<Names, Vec<Mention>>);

impl Modules {
    pub(crate) fn read(root: &str, read: ReadSource) -> Self {
        let mut modules = Self(BTreeMap::new());
        modules.add(Path::new(root), &[], read);
        modules
    }

    /// Adds `file` and the files that it declares.
    fn add(&mut self, file: &Path, module: &[String], read: ReadSource) {
        let code = without_comments_and_tests(&read(file).unwrap_or_else(|| panic!("there is no {file:?}")));
        let declared = code.lines().filter_map(|line| line.strip_suffix(';')?.split_once("mod "));
        let children: Vec<&str> = declared.map(|(_, child)| child).collect();
        let mut mentions = Vec::new();
        for first in ["crate", "super", "self"].iter().chain(&children) {
            for (start, _) in code.match_indices(&format!("{first}::")) {
                let before = &code[..start];
                if before.ends_with(is_in_name) || before.ends_with("::") || before.ends_with("pub(in ") {
                    continue;
                }
                // An exported macro names this path in a user's crate, so its own module imports nothing.
                if before.ends_with('$') && code[start..].starts_with("crate::internal::") {
                    continue;
                }
                let number = before.matches('\n').count();
                let line = code.lines().nth(number).unwrap_or_default().trim();
                let line = format!("{}:{}: {line}", file.display(), number + 1);
                let paths = take_paths(&mut &code[start..], [module, &inline_modules(before)].concat());
                mentions.extend(paths.into_iter().map(|(path, name)| Mention {
                    path,
                    name,
                    line: line.clone(),
                }));
            }
        }
        self.0.insert(module.to_vec(), mentions);
        let has_own_folder = module.is_empty() || file.ends_with("mod.rs");
        let folder = if has_own_folder { file.with_file_name("") } else { file.with_extension("") };
        for child in children {
            // With forward slashes on every system, because the tests compare these paths as text.
            let stem = folder.join(child).display().to_string().replace(MAIN_SEPARATOR, "/");
            let single = format!("{stem}.rs");
            let file = if read(single.as_ref()).is_some() { single } else { format!("{stem}/mod.rs") };
            self.add(file.as_ref(), &[module, &[child.to_owned()]].concat(), read);
        }
    }

    /// The names of the root that each top-level module uses, as they are written.
    pub(crate) fn of_top_level(&self) -> Imports {
        let mut found = Imports::new();
        for (module, mentions) in self.0.iter().filter(|(module, _)| !module.is_empty()) {
            let named = found.entry(module[0].clone()).or_default();
            for Mention { path, line, .. } in mentions {
                named.entry(path[0].clone()).or_insert_with(|| line.clone());
            }
        }
        found
    }

    /// The imports between modules with the same parent, at every level. Everything inside a module's folder belongs to it.
    pub(crate) fn between_siblings(&self) -> Imports {
        let mut found: Imports = self.0.keys().map(|module| (module.join("::"), BTreeMap::new())).collect();
        for (module, mentions) in &self.0 {
            for Mention { path, line, .. } in mentions {
                if let Some([from, to]) = self.siblings(module, path) {
                    found.entry(from).or_default().entry(to).or_insert_with(|| line.clone());
                }
            }
        }
        found
    }

    /// The two modules in which `module` and `path` part. A name that their parent imports stands for its origin. `None` for
    /// an item of `module` or of a module around it.
    fn siblings(&self, module: &[String], path: &[String]) -> Option<[String; 2]> {
        let level = module.iter().zip(path).position(|(one, other)| one != other)?;
        if self.0.contains_key(&path[..=level]) {
            return Some([module, path].map(|names| names[..=level].join("::")));
        }
        let is_import = |it: &&Mention| it.name == path[level] && it.path != path[..=level];
        let import = self.0[&path[..level]].iter().find(is_import)?;
        self.siblings(module, &[&import.path, &path[level + 1..]].concat())
    }
}

pub(crate) fn is_in_name(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

/// The `mod NAME {` that is open at the end of `code`, if any.
fn inline_modules(code: &str) -> Names {
    let item = code.lines().rev().take_while(|line| *line != "}");
    item.filter_map(|line| Some(line.strip_suffix(" {")?.split_once("mod ")?.1.to_owned())).take(1).collect()
}

fn take_name<'a>(text: &mut &'a str) -> &'a str {
    let (name, rest) = text.split_at(text.find(|it| !is_in_name(it) && it != '*').unwrap_or(text.len()));
    *text = rest;
    name
}

/// Skips `word` and the space around it, if `text` begins with it.
fn skip(text: &mut &str, word: &str) -> bool {
    text.trim_start().strip_prefix(word).map(|rest| *text = rest.trim_start()).is_some()
}

/// Reads a path that starts from `path`, or a group such as `{a, b::{C, D as E}}`. Returns each with its name.
fn take_paths(text: &mut &str, mut path: Names) -> Vec<(Names, String)> {
    if skip(text, "{") {
        let mut all = Vec::new();
        while !skip(text, "}") {
            all.extend(take_paths(text, path.clone()));
            assert!(skip(text, ",") || text.trim_start().starts_with('}'), "no group of paths: {text:.80}");
        }
        return all;
    }
    match take_name(text) {
        "crate" => path.clear(),
        "super" => drop(path.pop()),
        "self" => {}
        name => path.push(name.to_owned()),
    }
    if skip(text, "::") {
        return take_paths(text, path);
    }
    let name =
        if skip(text, "as ") { take_name(text).to_owned() } else { path.last().cloned().unwrap_or_default() };
    vec![(path, name)]
}

/// The source with the lines of comments and of items under `#[cfg(test)]` left empty.
pub(crate) fn without_comments_and_tests(text: &str) -> String {
    let mut in_test = false;
    let mut code = String::new();
    for line in text.lines() {
        in_test |= ["#[cfg(test)]", r#"#[cfg(any(test, feature = "testing"))]"#].contains(&line);
        if !in_test && !line.trim_start().starts_with("//") {
            code += line;
        }
        code.push('\n');
        let ends_item = line == "}" || !line.starts_with(' ') && line.ends_with(';');
        in_test &= !ends_item;
    }
    code
}
