//! Checks the values that a scenario gives to the settings of a system file.

use super::Validator;
use crate::scenarios::diagnostic::json_path::Path;
use seaworthy_engine::scenarios::message_wording::quoted;

impl Validator<'_> {
    /// Checks the scenario's `settings`. Any value is allowed, not only those from which random scenarios draw.
    pub(super) fn settings(&mut self) {
        let root = Path::ROOT.key("settings");
        let scenario = self.scenario;
        let system = self.system;
        let declared = Vec::from_iter(system.declaration.server.iter().flat_map(|it| it.settings.keys()));
        for (name, value) in &scenario.settings {
            if !system.is_file() {
                let message = "the system does not support `settings`, which is only for system files";
                return self.report("E0220", &root, message, "remove it");
            } else if !declared.contains(&name) {
                let names = Vec::from_iter(declared.iter().map(|name| quoted(name))).join(", ");
                let help = if names.is_empty() {
                    "remove it, or add it to the `settings` of the system file".to_owned()
                } else {
                    format!("the system file declares: {names}")
                };
                self.report(
                    "E0220",
                    &root.key(name),
                    format!("the system has no setting {}", quoted(name)),
                    help,
                );
            } else if value.contains('\0') {
                self.report(
                    "E0220",
                    &root.key(name),
                    "a variable cannot contain a null character",
                    "remove it",
                );
            }
        }
    }
}
