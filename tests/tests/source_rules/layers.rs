//! The order of the folders of `sim/engine/src`, `sim/search/src` and `sim/src`.

use super::imports::{Imports, Modules};
use super::{code, read, relative, sources};
use std::collections::BTreeSet;
use std::path::Path;

/// Each layer, from the lowest, with those from which it may import.
const LAYERS: [(&str, &[&str]); 12] = [
    ("base", &[]),
    ("files", &[]),
    ("interface", &["base"]),
    ("checking", &["base"]),
    ("strategy", &["engine"]),
    ("scenarios", &["base", "files", "interface", "strategy"]),
    ("engine", &["base", "interface", "checking", "scenarios"]),
    ("simulator", &["base", "interface", "checking", "strategy", "scenarios", "engine"]),
    ("systems", &["base", "files", "interface", "checking", "scenarios", "engine", "simulator"]),
    ("output", &["base", "files", "interface", "checking", "strategy", "scenarios", "engine"]),
    (
        "search",
        &["base", "files", "interface", "checking", "strategy", "scenarios", "engine", "simulator", "output"],
    ),
    (
        "frontend",
        &[
            "base",
            "files",
            "interface",
            "checking",
            "scenarios",
            "engine",
            "simulator",
            "systems",
            "output",
            "search",
        ],
    ),
];

/// The modules that only list exports. They import from all layers, and no layer imports from them.
const EXPORTS: [&str; 2] = ["api", "internal"];

/// The modules that make up the layer `search`. The rule against circles orders them.
const SEARCH: [&str; 10] = [
    "generators",
    "protocol_coverage",
    "moved_times",
    "sweep",
    "shrink",
    "strategy_parts",
    "injected_bug_search",
    "guided",
    "linked",
    "built_in",
];

fn layer_of(module: &str) -> &str {
    if SEARCH.contains(&module) { "search" } else { module }
}

/// The lines that break the order. A re-export of `lib.rs` would hide the layer of an item, so only the top one may use it.
fn violations(imports: &Imports) -> Vec<String> {
    let mut found = Vec::new();
    for (module, imported) in imports.iter().filter(|(module, _)| !EXPORTS.contains(&module.as_str())) {
        let module = layer_of(module);
        let Some((_, allowed)) = LAYERS.iter().find(|(layer, _)| *layer == module) else {
            found.push(format!("{module} is no layer"));
            continue;
        };
        let is_allowed = |name: &str| {
            name == module || module == "frontend" && !EXPORTS.contains(&name) || allowed.contains(&name)
        };
        found.extend(
            imported.iter().filter(|(name, _)| !is_allowed(layer_of(name))).map(|(_, line)| line.clone()),
        );
    }
    found
}

#[test]
fn each_layer_imports_only_from_those_below_it() {
    // The search's layers lie between those of the engine, so its imports from there count too. Our Raft is exempt, because the
    // search has to name it in order to offer it.
    let read = |path: &Path| {
        let text = read(path)?.replace("seaworthy_engine::systems::", "our_raft::");
        Some(text.replace("seaworthy_engine::", "crate::"))
    };
    let mut layers = BTreeSet::new();
    for root in ["sim/engine/src/lib.rs", "sim/search/src/lib.rs", "sim/src/lib.rs"] {
        let imports = Modules::read(root, &read).of_top_level();
        assert_eq!(violations(&imports), [] as [&str; 0]);
        layers.extend(imports.keys().map(|module| layer_of(module).to_owned()));
    }
    assert_eq!(layers.len(), LAYERS.len() + EXPORTS.len());
}

#[test]
fn an_import_from_above_or_through_the_root_is_found() {
    let read = |path: &Path| {
        let text = match path.to_str()? {
            "src/lib.rs" => "mod base;\nmod search;\nmod helpers;\nmod frontend;\n",
            "src/frontend.rs" => "use crate::api::Old;\n",
            "src/base/mod.rs" => "use crate::engine::World;\n",
            "src/search/mod.rs" => {
                "use crate::engine::World;\nuse crate::systems::Raft;\nuse crate::world::World;\n"
            }
            "src/helpers.rs" => "",
            _ => return None,
        };
        Some(text.to_owned())
    };
    let expected = [
        "src/base/mod.rs:1: use crate::engine::World;",
        "src/frontend.rs:1: use crate::api::Old;",
        "helpers is no layer",
        "src/search/mod.rs:2: use crate::systems::Raft;",
        "src/search/mod.rs:3: use crate::world::World;",
    ];
    assert_eq!(violations(&Modules::read("src/lib.rs", &read).of_top_level()), expected);
}

/// The `Default` implementations select our Raft without an import, so the rule about imports wouldn't catch them.
#[test]
fn no_layer_below_the_frontend_assumes_our_raft() {
    // `built_in` defines them, and `parse` reads the bundled scenarios, which are written for our Raft.
    let allowed = ["sim/search/src/built_in.rs", "sim/search/src/scenarios/mod.rs"];
    let assumes =
        |text: &str| ["Simulator::default", "SystemDescription::default"].iter().any(|it| text.contains(it));
    let found = sources(&["sim/src", "sim/search/src", "programs/server_search/src"])
        .into_iter()
        .filter(|(_, text)| assumes(code(text)));
    let found: Vec<String> =
        found.map(|(path, _)| relative(&path)).filter(|path| !path.contains("/frontend/")).collect();
    assert_eq!(found, [&["sim/src/main.rs"][..], &allowed].concat());
}
