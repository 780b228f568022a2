//! Validates a scenario's `fault_points` rules: each must name a fault point that the system declares, and be able to
//! fire.

use super::{MAX_RULES, Validator};
use crate::scenarios::diagnostic::json_path::Path;
use seaworthy_engine::base::text::nearest_name::nearest;
use seaworthy_engine::scenarios::message_wording::{alternatives, quoted};
use seaworthy_engine::scenarios::scalar::Ppm;
use seaworthy_shared_types::STALL_POINTS;

impl Validator<'_> {
    pub(super) fn fault_points(&mut self) {
        let root = Path::ROOT.key("fault_points");
        let rules = &self.scenario.fault_points;
        self.at_most(&root, rules.len(), MAX_RULES);
        for (position, rule) in rules.iter().enumerate().take(MAX_RULES) {
            let path = root.index(position);
            self.fault_point_name(&path.key("name"), &rule.name);
            if let Some(node) = rule.node {
                self.node(&path.key("node"), node);
            }
            if rule.nth == Some(0) {
                let help = "use 1 for the first time the fault point is reached, or leave `nth` out to match every time";
                self.report("E0215", &path.key("nth"), "`nth` counts from 1", help);
            }
            if rule.probability == Some(Ppm::ZERO) {
                let help = "remove it: a fault point without a rule is off";
                self.report("E0215", &path.key("probability"), "this rule never applies", help);
            }
            if rule.place.is_some() && !STALL_POINTS.contains(&&*rule.name) {
                self.report(
                    "E0215",
                    &path.key("place"),
                    "only `stall` and `short_stall` take a `place`",
                    "remove it",
                );
            }
            self.time_window(&path, rule.after, rule.before);
        }
    }

    fn fault_point_name(&mut self, path: &Path<'_>, name: &str) {
        let declared = self.system.fault_points.iter().copied();
        if self.system.fault_points.contains(&name) {
            return;
        }
        let help = match nearest(name, declared.clone()) {
            Some(near) => format!("did you mean {}?", quoted(near)),
            None if self.system.fault_points.is_empty() => format!(
                "{} declares none: add them to `Replica::FAULT_POINTS`, or to `fault_points` in a process's `hello`",
                self.system.name
            ),
            None => format!("use {}", alternatives(declared)),
        };
        self.report("E0221", path, format!("there is no fault point {}", quoted(name)), help);
    }
}
