//! Validates the `wait_until` action, and the uses of the names that it gives to nodes.

use super::Validator;
use crate::scenarios::diagnostic::json_path::Path;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::text::serialized_name::serialized_name;
use seaworthy_engine::base::text::short_text::is_name;
use seaworthy_engine::scenarios::message_wording::quoted;
use seaworthy_engine::scenarios::model::{Action, Wait};
use seaworthy_engine::scenarios::scalar::NodeName;

impl Validator<'_> {
    pub(super) fn wait(&mut self, path: &Path<'_>, wait: &Wait) {
        for (key, targets) in [("among", &wait.among), ("except", &wait.except)] {
            let path = path.key(key);
            for (position, target) in targets.iter().enumerate() {
                self.target(&path.index(position), *target);
            }
        }
        self.positive(&path.key("within"), wait.within);
        if let Some(name) = &wait.name
            && wait.named().is_none()
        {
            self.report(
                "E0106",
                &path.key("name"),
                format!("{} is not a valid name", quoted(name)),
                NodeName::RULE,
            );
        }
        match (wait.at_least, wait.situation.default_amount()) {
            (Some(amount), Some(_)) => self.range(&path.key("at_least"), amount, 1, u32::MAX.into()),
            (Some(_), None) => {
                let message = format!("the situation `{}` counts nothing", serialized_name(&wait.situation));
                self.report("E0216", &path.key("at_least"), message, "remove `at_least`");
            }
            (None, _) => {}
        }
        if wait.next_move.as_ref().is_some_and(|label| !is_name(label)) {
            self.report(
                "E0208",
                &path.key("next_move"),
                "this label is not valid",
                "use one line of 1 to 100 bytes",
            );
        }
    }

    /// Checks that an earlier `wait_until` defines every name that an action uses. A misspelled name would silently do
    /// nothing.
    pub(super) fn names_of_nodes(&mut self) {
        let root = Path::ROOT.key("timeline");
        let mut events = Vec::from_iter(self.scenario.timeline.iter().enumerate());
        events.sort_shared_by_key(|(_, event)| event.at);
        let mut given = Vec::new();
        for (position, event) in events {
            let mut unknown: Option<String> = None;
            // This only visits the targets, to find the first unknown name.
            event.action.map_targets(&mut |target| {
                if unknown.is_none() {
                    unknown = target.name().filter(|name| !given.contains(name));
                }
                vec![target]
            });
            if let Some(name) = unknown {
                let help = format!("add an earlier `wait_until` with `\"name\": \"{name}\"`");
                self.report(
                    "E0201",
                    &root.index(position).key("do"),
                    format!("no node is called {name} yet"),
                    help,
                );
            }
            if let Action::WaitUntil(wait) = &event.action {
                given.extend(wait.name.clone());
            }
        }
    }
}
