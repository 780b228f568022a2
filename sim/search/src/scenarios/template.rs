//! Generates the starter scenario that `seaworthy new` writes, using only what the system supports.

use super::validation::MAX_NAME;
use seaworthy_engine::base::declarations::declaration::Declaration;
use std::path::Path;

/// The settings that vary between the starter scenarios of different systems.
struct Template {
    nodes: u64,
    has_loss: bool,
    has_clients: bool,
    outage: Option<&'static Outage>,
    /// Whether the outage hits the leader, and not node 1.
    hits_leader: bool,
    expects_new_leader: bool,
    /// The outage begins after this many seconds, and lasts as long.
    seconds: u64,
}

/// A fault of one node, and its repair.
struct Outage {
    action: &'static str,
    repair: &'static str,
    /// The claim's wording for what happens to the node.
    fault_words: &'static str,
    /// The claim's wording for what happens at the repair.
    repair_words: &'static str,
}

const ISOLATION: Outage = Outage {
    action: "isolate",
    repair: r#""heal": {}"#,
    fault_words: "loses all its links",
    repair_words: "gets them back",
};

const FOR_RAFT: Template = Template {
    nodes: 5,
    has_loss: true,
    has_clients: true,
    outage: Some(&ISOLATION),
    hits_leader: true,
    expects_new_leader: true,
    seconds: 3,
};

impl Template {
    fn text(&self, name: &str) -> String {
        let Self { nodes, seconds, .. } = *self;
        let name = name_for(name);
        let claim = self.claim();
        let end = 2 * seconds;
        // The run goes on after the repair for two thirds of the outage's length.
        let duration = end + 2 * seconds / 3;
        let loss = if self.has_loss { r#", "loss": 0.01"# } else { "" };
        let mut fields = vec![
            format!(r#""name": "{name}""#),
            format!(r#""claim": "{claim}""#),
            format!(r#""duration": "{duration}s""#),
            format!(r#""cluster": {{ "nodes": {nodes} }}"#),
            format!(
                r#""network": {{ "latency": {{ "uniform": {{ "min": "1ms", "max": "10ms" }} }}{loss} }}"#
            ),
        ];
        if self.has_clients {
            fields.push(r#""workload": { "clients": 3 }"#.to_owned());
        }
        if let Some(Outage { action, repair, .. }) = self.outage {
            let target = if self.hits_leader { r#""leader""# } else { "1" };
            let events = [
                format!(r#"{{ "at": "{seconds}s", "do": {{ "{action}": {target} }} }}"#),
                format!(r#"{{ "at": "{end}s", "do": {{ {repair} }} }}"#),
            ];
            fields.push(list("timeline", &events));
        }
        if self.has_clients {
            let mut expectations = Vec::new();
            if self.expects_new_leader {
                expectations.push(format!(r#"{{ "at": "{end}s", "that": {{ "leader_exists": true }} }}"#));
            }
            expectations.push(r#"{ "that": { "converged": true } }"#.to_owned());
            fields.push(list("expect", &expectations));
        }
        format!("{{\n  {}\n}}\n", fields.join(",\n  "))
    }

    fn claim(&self) -> String {
        let result = if self.has_clients { "no data is lost" } else { "all properties hold" };
        let Some(Outage { fault_words, repair_words, .. }) = self.outage else {
            return format!("All nodes keep running, and {result}.");
        };
        let node = if self.hits_leader { "leader" } else { "node" };
        let next = if self.expects_new_leader { "is replaced" } else { repair_words };
        format!("A {node} that {fault_words} {next}, and {result}.")
    }
}

fn list(name: &str, elements: &[String]) -> String {
    format!("\"{name}\": [\n    {}\n  ]", elements.join(",\n    "))
}

/// Returns the `$schema` value for a scenario file. It points to the schema in the parent folder if there is one, and
/// otherwise to a schema next to the file.
pub fn schema_for(file: &Path) -> String {
    const ABOVE: &str = "../scenario.schema.json";
    let is_above = file.parent().is_some_and(|folder| folder.join(ABOVE).is_file());
    if is_above { ABOVE } else { "scenario.schema.json" }.to_owned()
}

/// A small, valid scenario as a starting point: the leader is isolated, another node becomes leader, and all nodes
/// converge. The scenario is called `name`, changed to a valid name if necessary: lower case, dashes, no folder, no
/// extension.
pub fn template(name: &str) -> String {
    FOR_RAFT.text(name)
}

/// Like [`template`], but uses only what `system` supports.
pub fn template_for(system: &Declaration, name: &str) -> String {
    use seaworthy_engine::base::cluster::quorums::Quorum;
    use seaworthy_engine::base::fault::FaultKind;
    use seaworthy_engine::base::time::Span;
    const CRASH: Outage = Outage {
        action: "crash",
        repair: r#""restart": "all""#,
        fault_words: "crashes",
        repair_words: "starts again",
    };
    let capabilities = &system.capabilities;
    let design = &system.design;
    let nodes = system.voters_near(FOR_RAFT.nodes);
    let outages = [
        ([FaultKind::Isolate, FaultKind::Heal], &ISOLATION),
        ([FaultKind::Crash, FaultKind::Restart], &CRASH),
    ];
    let outage = outages
        .into_iter()
        .find_map(|(kinds, outage)| kinds.iter().all(|kind| system.supports(*kind)).then_some(outage));
    let hits_leader = system.has_clients && !system.converges;
    let others_can_elect = design.quorums.size(Quorum::Both, nodes as usize) < nodes as usize;
    // Stretch the outage by one factor for every 500 ms of the election timeout, so that it lasts for at least six timeouts.
    let slowness = design.timeouts.map_or(1, |own| own.election_max.0.div_ceil(Span::millis(500).0));
    let template = Template {
        nodes,
        has_loss: system.supports(FaultKind::Drop),
        has_clients: system.has_clients,
        outage,
        hits_leader,
        expects_new_leader: outage.is_some()
            && hits_leader
            && capabilities.shows_raft_state()
            && others_can_elect,
        seconds: FOR_RAFT.seconds * slowness,
    };
    template.text(name)
}

/// Derives a scenario's name from a file name, by dropping the folder and extension and converting it to lowercase with
/// dashes.
pub fn name_for(name: &str) -> String {
    let file = name.rsplit(['/', '\\']).next().unwrap_or(name);
    let stem = file.strip_suffix(".json").unwrap_or(file);
    let dashes = |c: char| if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { '-' };
    let slug: String = stem.chars().take(MAX_NAME).map(dashes).collect();
    let words: Vec<&str> = slug.split('-').filter(|word| !word.is_empty()).collect();
    if words.is_empty() { "scenario".into() } else { words.join("-") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::generators::sample_systems::{any_design, systems};
    use crate::scenarios::SystemDescription;

    #[test]
    fn the_scenario_for_each_kind_of_system_is_valid_for_it() {
        let mut claims = std::collections::BTreeSet::new();
        for (number, mut system) in (0..).zip(systems()) {
            let plain = system.declaration.clone();
            for declaration in plain.clone().with_design(any_design(number, true)).into_iter().chain([plain])
            {
                for (has_clients, converges) in [(true, false), (true, true), (false, false)] {
                    system.declaration = declaration.clone();
                    system.declaration.has_clients = has_clients;
                    system.declaration.converges = converges;
                    system.declaration = system.declaration.completed().unwrap();
                    let text = template_for(&system.declaration, "my.json");
                    let (scenario, found) =
                        system.parse("my.json", &text).unwrap_or_else(|all| panic!("{all}"));
                    assert!(found.warnings.is_empty(), "{found}");
                    claims.insert(scenario.claim);
                }
            }
        }
        for part in ["links is replaced", "crashes is replaced", "node that crashes", "keep running"] {
            assert!(claims.iter().any(|claim| claim.contains(part)), "{part}: {claims:#?}");
        }
        assert_eq!(template_for(&SystemDescription::default().declaration, "a"), template("a"));
    }
}
