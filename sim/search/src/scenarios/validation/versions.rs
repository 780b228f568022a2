//! Validates `old_nodes` and `late_nodes`, which say which nodes start on the old version, and which start late.

use super::Validator;
use crate::scenarios::diagnostic::json_path::Path;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;
use std::collections::BTreeSet;

impl Validator<'_> {
    pub(super) fn old_nodes(&mut self) {
        let root = Path::ROOT.key("old_nodes");
        let scenario = self.scenario;
        let mut seen = BTreeSet::new();
        for (position, target) in scenario.old_nodes.iter().enumerate() {
            let path = root.index(position);
            match *target {
                Target::Node(number) => {
                    self.node(&path, number);
                    self.once(&path, &mut seen, number);
                }
                Target::All => {}
                _ => {
                    let help = "list nodes by number, or write `\"all\"`";
                    self.report("E0205", &path, "no node has this role before the run begins", help);
                }
            }
        }
        let upgrade = scenario.timeline.iter().position(|event| matches!(event.action, Action::Upgrade(_)));
        // A system with one version does not support the action, which is reported as such.
        if let Some(position) = upgrade
            && self.system.declaration.design.upgrades
            && !scenario.has_old_version()
        {
            let timeline = Path::ROOT.key("timeline");
            let help = "add `\"old_nodes\": \"all\"` to the scenario";
            self.report("E0216", &timeline.index(position).key("do"), "no node runs the old version", help);
        }
    }

    pub(super) fn late_nodes(&mut self) {
        let root = Path::ROOT.key("late_nodes");
        let scenario = self.scenario;
        let mut seen = BTreeSet::new();
        for (position, number) in scenario.late_nodes.iter().enumerate() {
            self.node(&root.index(position), *number);
            self.once(&root.index(position), &mut seen, *number);
        }
        if !seen.is_empty() && scenario.cluster.servers() <= seen.len() as u64 {
            self.report(
                "E0216",
                &root,
                "no node would be running at the start",
                "leave a node out of this list",
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::scenarios::SystemDescription;

    #[test]
    fn each_mistake_about_versions_has_its_place_and_its_help() {
        let action = |name| format!(r#""timeline": [{{"at": "1s", "do": {{"{name}": 1}}}}]"#);
        for (upgrades, fields, parts) in [
            (false, r#""old_nodes": "all""#, ["it has only one version", "`Design::upgrades`"]),
            (false, &action("upgrade"), ["it has only one version", "E0220"]),
            (true, &action("upgrade"), ["no node runs the old version", r#""old_nodes": "all""#]),
            (true, &action("downgrade"), ["downgrading to the old version", "`downgrades`"]),
            (true, r#""old_nodes": "leader""#, ["no node has this role", "E0205"]),
            (true, r#""old_nodes": "$old""#, ["no node has this role", "E0205"]),
            (true, r#""old_nodes": [1, 4]"#, ["there is no node 4", "E0201"]),
            (false, r#""late_nodes": [1, 2, 3]"#, ["no node would be running", "E0216"]),
            (false, r#""late_nodes": [2, 2]"#, ["listed twice", "E0213"]),
        ] {
            let mut system = SystemDescription::default();
            system.declaration.design.upgrades = upgrades;
            let text = format!(r#"{{"name": "x", "claim": "It holds.", {fields}}}"#);
            let error = system.parse("x.json", &text).unwrap_err().to_string();
            assert!(parts.iter().all(|part| error.contains(part)), "{error}");
        }
    }
}
