//! Validates what the schema of a system file can't express, such as keys that require or exclude each other.

use super::conversion::move_up;
use super::declaration::{BUILT_IN, command_types, starts_processes};
use super::document::Document;
use super::keys::Keys;
use super::schema::{example, is_top_level_key};
use super::warnings::SHARED_VARIABLES;
use super::workloads::{declared, operation_named, with_commands};
use super::{Mistake, services};
use crate::process::hello::check_unchecked;
use seaworthy_engine::base::fault::FAULT_KINDS;
use seaworthy_engine::base::text::nearest_name::right_spelling;
use seaworthy_history::workloads::Operation;
use seaworthy_shared_types::{NAME_RULE, STALL_POINTS, is_name};
use seaworthy_wire::commands::services::SuiteCommand;
use seaworthy_wire::commands::{Commands, Guarantee, Role};
use std::ops::Range;

/// The longest value that can be passed to a command. Linux limits a variable to 128 KiB.
const VALUE_SIZE_MAX: u64 = 130_000;

/// The top-level keys that are rejected as names in tables such as `variables`, where they are probably misplaced.
/// Don't add to this list, because existing files may have a variable named `user`, for example.
const RESERVED_NAMES: &str = "after_faults client client_timeout date guarantee install leads name ready recovery_time requests root start value";

/// The variables that tell a node who it is.
const NODE_VARIABLES: &str = "ID IP ROLE FAULT_POINTS MEMBER_IDS MEMBER_IPS JOINS";

pub(super) fn check(document: &Document<'_>) -> Vec<Mistake> {
    let keys = &document.keys;
    let commands = &document.keys.host;
    let mut rules = Rules { document, keys, commands, mistakes: services::check(document) };
    rules.nodes();
    rules.clients();
    if commands.has_workloads {
        rules.workloads();
        rules.operations_of_workloads();
    } else {
        rules.types_of_commands();
    }
    rules.assertions();
    rules.environment();
    rules.settings();
    rules.names();
    rules.mistakes
}

struct Rules<'a> {
    document: &'a Document<'a>,
    keys: &'a Keys,
    commands: &'a Commands,
    mistakes: Vec<Mistake>,
}

impl Rules<'_> {
    /// Checks that every node has a command, and that the cluster has a size.
    fn nodes(&mut self) {
        let Commands { start, roles, guarantee, value, .. } = self.commands;
        if start.is_none() && roles.is_empty() {
            self.missing("start", "");
        }
        let lacks_command = |role: &Role| {
            start.is_none()
                && role.start.is_none()
                && !matches!(role.service.suite, Some(SuiteCommand::Beside(_)))
        };
        for (position, role) in roles.iter().enumerate().filter(|(_, role)| lacks_command(role)) {
            let message = format!("the role {:?} has no command", role.name);
            self.add(
                self.item("roles", position),
                message,
                "add `start` to the role, or at the top level of the file",
            );
        }
        if !self.commands.tests_itself()
            && self.keys.hello.cluster_sizes.is_none()
            && services::fixed_size(self.commands).is_none()
        {
            self.missing("cluster_sizes", ": it lists the cluster sizes that the system supports");
        }
        self.needs("recovery_time", "max_nodes_down");
        match (guarantee, value) {
            (Some(Guarantee::Convergence), None) => {
                self.missing("value", ": it prints the value that all nodes must converge on")
            }
            (Some(Guarantee::Convergence), Some(_)) | (_, None) => {}
            (_, Some(_)) => self.add(
                self.key("value"),
                "`value` is only for convergence",
                format!("add: {}", example("guarantee")),
            ),
        }
    }

    fn clients(&mut self) {
        let Commands { client, operations, guarantee, .. } = self.commands;
        if client.is_some() && !operations.is_empty() {
            self.add(self.key("client"), "the file has both `client` and `operations`", "remove one of them");
        }
        let client_keys =
            ["workloads", "commands", "requests", "client_timeout"].map(|key| (key, self.document.has(key)));
        let is_about_answers = matches!(guarantee, Some(Guarantee::Linearizability | Guarantee::None));
        for (key, is_set) in client_keys.into_iter().chain([("guarantee", is_about_answers)]) {
            if is_set && !self.commands.has_clients() {
                let help = format!("add a `client`, or: {}", example("operations"));
                self.add(self.key(key), format!("this `{key}` needs clients"), help);
            }
        }
        for key in ["session_guarantees", "unique_versions"] {
            if client.is_none() && self.document.has(key) {
                self.add(self.key(key), format!("`{key}` needs answers with `versions`"), "use a `client`");
            }
        }
        self.needs("max_value_size", "workloads");
        self.needs("power_loss_keeps_prefix", "workloads");
    }

    /// Checks that the declared workloads have all commands that they need, and no conflicting keys.
    fn workloads(&mut self) {
        let operations = &self.commands.operations;
        if self.keys.commands.is_some() {
            self.add(
                self.key("commands"),
                "the file has both `workloads` and `commands`",
                "remove `commands`",
            );
        }
        if self.commands.guarantee == Some(Guarantee::None) {
            self.add(
                self.key("guarantee"),
                "the answers to `workloads` are always checked",
                "remove `guarantee`",
            );
        }
        if operations.is_empty() {
            return;
        }
        if Some(VALUE_SIZE_MAX) < self.keys.server.max_value_size && starts_processes(self.commands) {
            let help = format!("write at most {VALUE_SIZE_MAX}, or use a `client`");
            self.add(self.key("max_value_size"), "a value this long does not fit in a variable", help);
        }
        let declared = declared(&self.keys.workloads, self.commands);
        let all = operation_names();
        let misspelled = operations.keys().filter(|name| operation_named(name).is_none());
        let meant = Vec::from_iter(misspelled.filter_map(|name| right_spelling(name, &all)));
        for operation @ Operation { name, workload, is_optional, .. } in with_commands() {
            let workload = workload.name();
            let Some(options) = declared.get(workload) else { continue };
            let is_needed = !is_optional || (*name == "tombstone" && options["tombstones"] == true);
            // A misspelled operation gets its own message, so don't also report it as missing.
            if is_needed && !operations.contains_key(*name) && !meant.contains(name) {
                let message = format!("the workload `{workload}` needs a command for `{name}`");
                let help =
                    format!("add it to `operations`, for example: {name} = '{}'", example_command(operation));
                self.add(self.key("operations"), message, help);
            }
        }
    }

    fn operations_of_workloads(&mut self) {
        let declared = declared(&self.keys.workloads, self.commands);
        let all = operation_names();
        for name in self.commands.operations.keys() {
            let unknown = format!("unknown operation `{name}`");
            let (message, help) = match operation_named(name).map(|operation| operation.workload.name()) {
                Some(workload) if declared.contains_key(workload) => continue,
                Some(workload) => (
                    format!("`{name}` belongs to the workload `{workload}`, which the file does not declare"),
                    format!("add `{workload}` to `workloads`, or remove `{name}`"),
                ),
                None if name == "receive" => (
                    "`receive` does not take a command".into(),
                    "remove it: `subscribe` keeps running and prints a line for each entry".into(),
                ),
                None if is_top_level_key(name) => (unknown, move_up(name)),
                None if let Some(right) = right_spelling(name, &all) => (unknown, format!("write `{right}`")),
                None => (unknown, format!("the operations are: {}", all.join(", "))),
            };
            self.add(self.inner_key("operations", name), message, help);
        }
    }

    fn assertions(&mut self) {
        const NO_NAME: &str = "this is not a valid assertion name";
        for (position, name) in self.keys.assertions.iter().enumerate() {
            if !is_name(name) {
                self.add(self.item("assertions", position), NO_NAME, NAME_RULE);
            }
        }
        for (name, text) in &self.commands.forbidden_lines {
            let span = self.inner_key("forbidden_lines", name);
            if !is_name(name) {
                self.add(span, NO_NAME, NAME_RULE);
            } else if text.contains('\n') {
                self.add(span, "this text contains a line break", "use text from a single line");
            }
        }
        for (position, path) in self.commands.log_files.iter().flatten().enumerate() {
            if !path.starts_with(['/', '*']) {
                let help = format!("write {:?}", format!("/data/{path}"));
                self.add(self.item("log_files", position), "this path is not absolute", help);
            }
        }
    }

    /// Checks that the entries of `commands` and the keys of `operations` are known, and match each other.
    fn types_of_commands(&mut self) {
        let Commands { operations, guarantee, .. } = self.commands;
        let built_in = BUILT_IN.map(|(name, _)| name);
        let listed = &self.keys.commands;
        let as_table =
            |name: &str| format!("commands = [\"read\", {{ type = {name:?}, value = \"$random\" }}]");
        let help_for_unknown = |name: &str| match right_spelling(name, &built_in) {
            Some(right) => format!("write `{right}`"),
            None if *guarantee == Some(Guarantee::Convergence) => {
                format!("describe it, for example: {}", as_table(name))
            }
            None if let Some(operation) = operation_named(name) => {
                format!("declare its workload, for example: workloads = [{:?}]", operation.workload.name())
            }
            None => format!(
                "the operations of a linearizable system are: {}. For others, add: guarantee = \"none\"",
                built_in.join(", ")
            ),
        };
        let allows_any_names = *guarantee == Some(Guarantee::None);
        let types = command_types(self.keys);
        for (position, (command, name)) in listed.iter().flatten().zip(&types).enumerate() {
            if command.is_string() && !allows_any_names && !built_in.contains(&name.as_str()) {
                self.add(
                    self.item("commands", position),
                    format!("unknown operation `{name}`"),
                    help_for_unknown(name),
                );
            } else if !operations.is_empty() && !operations.contains_key(name) {
                let help = format!("add `{name}` to `operations`");
                self.add(self.item("commands", position), format!("no command performs `{name}`"), help);
            }
        }
        let is_unknown = |name: &&String| {
            if allows_any_names {
                !self.document.has("guarantee") && is_reserved(name)
            } else {
                !built_in.contains(&name.as_str()) && !types.contains(name)
            }
        };
        for name in Vec::from_iter(operations.keys().filter(is_unknown)) {
            let help = if is_top_level_key(name) { move_up(name) } else { help_for_unknown(name) };
            self.add(self.inner_key("operations", name), format!("unknown operation `{name}`"), help);
        }
    }

    /// Checks the names of variables, and looks for top-level keys that have ended up in a table.
    fn environment(&mut self) {
        for name in self.commands.variables.keys() {
            let span = self.inner_key("variables", name);
            if name.is_empty() || name.contains(['=', '\0']) {
                self.add(
                    span,
                    format!("{name:?} is not a valid variable name"),
                    "use letters, digits and underscores",
                );
            }
        }
        // A top-level key that is written too far down would silently become a variable, an operator's command or a
        // forbidden line.
        let tables = [
            ("variables", Vec::from_iter(self.commands.variables.keys())),
            ("operator_commands", Vec::from_iter(self.commands.operator_commands.keys())),
            ("forbidden_lines", Vec::from_iter(self.commands.forbidden_lines.keys())),
        ];
        for (table, names) in tables {
            for name in names.into_iter().filter(|name| is_reserved(name)) {
                let message = format!("`{name}` is a top-level key, but appears in `{table}`");
                self.add(
                    self.inner_key(table, name),
                    message,
                    "move it above the first table header, or rename it",
                );
            }
        }
    }

    fn settings(&mut self) {
        for name in self.commands.settings.keys() {
            let is_name = name.starts_with(|first: char| !first.is_ascii_digit())
                && name.chars().all(|next| next.is_ascii_alphanumeric() || next == '_');
            let is_given = [SHARED_VARIABLES, NODE_VARIABLES]
                .iter()
                .any(|names| names.split_whitespace().any(|given| given == name));
            let (message, help) = if !is_name {
                (format!("{name:?} is not a valid variable name"), "use letters, digits and underscores")
            } else if self.commands.variables.contains_key(name) {
                (format!("`{name}` is both in `variables` and in `settings`"), "remove it from `variables`")
            } else if is_given {
                (format!("`{name}` is a variable that Seaworthy or the shell sets"), "choose another name")
            } else if is_top_level_key(name) {
                let help = "move it above the first table header, or rename it";
                (format!("`{name}` is a top-level key, but appears in `settings`"), help)
            } else {
                continue;
            };
            self.add(self.inner_key("settings", name), message, help);
        }
    }

    /// Checks the lists whose items must be names that the simulator knows.
    fn names(&mut self) {
        let faults = Vec::from_iter(FAULT_KINDS.iter().map(|kind| kind.name()).chain(STALL_POINTS));
        for (position, name) in self.commands.unsupported_faults.iter().enumerate() {
            if !faults.contains(&name.as_str()) {
                let span = self.item("unsupported_faults", position);
                let help = faults.join(", ");
                self.add(span, format!("unknown fault `{name}`"), format!("write one of {help}"));
            }
        }
        for (position, name) in self.keys.hello.unchecked.iter().flatten().enumerate() {
            if let Err(message) = check_unchecked(name) {
                self.add(
                    self.item("unchecked", position),
                    message,
                    "`seaworthy list properties rules` shows the names",
                );
            }
        }
    }

    fn needs(&mut self, key: &str, other: &str) {
        if self.document.has(key) && !self.document.has(other) {
            self.add(self.key(key), format!("`{key}` needs `{other}`"), format!("add: {}", example(other)));
        }
    }

    fn missing(&mut self, key: &str, purpose: &str) {
        self.add(0..0, format!("`{key}` is missing{purpose}"), format!("for example: {}", example(key)));
    }

    fn add(&mut self, span: Range<usize>, message: impl Into<String>, help: impl Into<String>) {
        self.mistakes.push(Mistake::at(span, message, help));
    }

    fn key(&self, key: &str) -> Range<usize> {
        self.document.key(&[key])
    }

    fn inner_key(&self, table: &str, key: &str) -> Range<usize> {
        self.document.key(&[table, key])
    }

    fn item(&self, list: &str, position: usize) -> Range<usize> {
        self.document.item(list, position)
    }
}

fn is_reserved(name: &str) -> bool {
    RESERVED_NAMES.split(' ').any(|key| key == name)
}

fn operation_names() -> Vec<&'static str> {
    with_commands().map(|operation| operation.name).collect()
}

/// An example of a command that uses this operation's variables.
fn example_command(Operation { name, fields, .. }: &Operation) -> String {
    let arguments = String::from_iter(fields.iter().map(|field| format!(" \"${}\"", field.to_uppercase())));
    format!("my-client $IP {name}{arguments}")
}
