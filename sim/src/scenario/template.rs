//! The scenario that `seaworthy new` writes.

use super::validation::MAX_NAME;
use std::path::Path;

const TEMPLATE: &str = r#"{
  "name": "NAME",
  "claim": "A leader that loses all its links is replaced, and no data is lost.",
  "duration": "8s",
  "cluster": { "nodes": 5 },
  "network": { "latency": { "uniform": { "min": "1ms", "max": "10ms" } }, "loss": 0.01 },
  "workload": { "clients": 3 },
  "timeline": [
    { "at": "3s", "do": { "isolate": "leader" } },
    { "at": "6s", "do": { "heal": {} } }
  ],
  "expect": [
    { "at": "6s", "that": { "leader_exists": true } },
    { "that": { "converged": true } }
  ]
}
"#;

/// The value of `$schema` for a scenario file: the schema in the folder above, if there is one, or else the path of a
/// schema beside the file.
pub fn schema_for(file: &Path) -> String {
    const ABOVE: &str = "../scenario.schema.json";
    let is_above = file.parent().is_some_and(|folder| folder.join(ABOVE).is_file());
    if is_above { ABOVE } else { "scenario.schema.json" }.to_owned()
}

/// A small, valid scenario as a starting point: the leader is isolated, another node becomes leader, and all nodes
/// converge. The scenario is called `name`, changed to a valid name if necessary: lower case, dashes, no folder, no
/// extension.
pub fn template(name: &str) -> String {
    TEMPLATE.replace("NAME", &name_for(name))
}

/// The same for a system that need not elect another leader.
pub fn template_for_any_system(name: &str) -> String {
    let text = template(name).replace("is replaced", "gets them back");
    text.split_inclusive('\n').filter(|line| !line.contains("leader_exists")).collect()
}

/// The same for a system without clients.
#[cfg(feature = "system-cli")]
pub(crate) fn template_without_clients(name: &str) -> String {
    let text =
        template(name).replace("A leader", "A node").replace(r#""isolate": "leader""#, r#""isolate": 1"#);
    let text = text.replace("is replaced, and no data is lost", "gets them back, and all properties hold");
    let (text, _) = text.split_once(",\n  \"expect\"").expect("the template ends with expectations");
    text.split_inclusive('\n').filter(|line| !line.contains(r#""workload":"#)).chain(["\n}\n"]).collect()
}

/// The name of a scenario in the file `name`: in lower case with dashes, without folder and extension.
pub fn name_for(name: &str) -> String {
    let file = name.rsplit(['/', '\\']).next().unwrap_or(name);
    let stem = file.strip_suffix(".json").unwrap_or(file);
    let dashes = |c: char| if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { '-' };
    let slug: String = stem.chars().take(MAX_NAME).map(dashes).collect();
    let words: Vec<&str> = slug.split('-').filter(|word| !word.is_empty()).collect();
    if words.is_empty() { "scenario".into() } else { words.join("-") }
}
