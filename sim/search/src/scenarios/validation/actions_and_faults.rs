//! Validates the timeline's actions, and the nemeses that inject faults at random.

use super::{MAX_CLIENT, MAX_NEMESES, MAX_TIMELINE_EVENTS, Validator, longest};
use crate::scenarios::diagnostic::json_path::Path;
use seaworthy_engine::base::fault::FaultProperties;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::message_wording::{count, quoted, shown};
use seaworthy_engine::scenarios::model::{Action, Fault, Field, Messages, Nemesis};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_shared_types::{TestKind, template_of};

/// The length to which a message shortens the application's reason for refusing a command.
const REASON_SHOWN_MAX: usize = 300;

impl Validator<'_> {
    pub(super) fn timeline(&mut self) {
        let root = Path::ROOT.key("timeline");
        let events = &self.scenario.timeline;
        self.at_most(&root, events.len(), MAX_TIMELINE_EVENTS);
        for (position, event) in events.iter().enumerate() {
            let path = root.index(position);
            self.within_run(&path.key("at"), event.at, "increase `duration`, or use an earlier `at`");
            self.action(&path.key("do"), &event.action);
        }
        self.names_of_nodes();
    }

    fn action(&mut self, path: &Path<'_>, action: &Action) {
        if action.facts().needs_files {
            self.files(path);
        }
        let name = action.key();
        let path = path.key(&name);
        for (key, field) in action.clone().fields() {
            // A field without a key is the action's whole value, as in `"crash": [1]`.
            let field_path = if key.is_empty() { path } else { path.key(key) };
            self.field(&field_path, field);
        }
        for mistake in action.mistakes() {
            let field = path.key(mistake.key);
            let place = mistake.position.map_or(field, |position| field.index(position));
            self.report(mistake.code, &place, mistake.message, mistake.help);
        }
    }

    fn field(&mut self, path: &Path<'_>, field: Field<'_>) {
        match field {
            Field::Node(node) | Field::FirstNode(node) | Field::PreferredNode(Some(node)) => {
                self.target(path, *node)
            }
            Field::PreferredNode(None) => {}
            Field::Nodes(nodes) => self.targets(path, nodes),
            Field::Groups(groups) => self.partition(path, groups),
            Field::Change(lists) => self.change(path, lists.map(|(key, list)| (key, &*list))),
            Field::Span(span) => self.positive(path, *span),
            Field::Distribution(distribution) => self.distribution(path, distribution),
            Field::NthCall(&mut nth) | Field::Nth(nth) => self.range(path, nth.into(), 1, u32::MAX.into()),
            Field::Number(number, min, max) => self.range(path, number, min, max),
            Field::TimelineClient(client) => self.client(path, client),
            Field::Client(client) => self.existing_client(path, client),
            Field::Command(command) => self.command(path, command),
            Field::LeaseRead => self.leases(path),
            Field::OperatorCommand(command) => self.operator_command(path, command),
            Field::TestCommand(command) => self.test_command(path, command),
            Field::Wait(wait) => self.wait(path, wait),
            Field::Messages(messages) => self.messages(path, messages),
        }
    }

    fn messages(&mut self, path: &Path<'_>, messages: &Messages) {
        for (key, nodes) in [("from", &messages.from), ("to", &messages.to)] {
            if !nodes.is_empty() {
                self.targets(&path.key(key), nodes);
            }
        }
        if let ([from], [to]) = (&messages.from[..], &messages.to[..]) {
            self.distinct_ends(path, *from, *to);
        }
        if let Some(nth) = messages.nth {
            self.range(&path.key("nth"), nth.into(), 1, u32::MAX.into());
        }
    }

    fn existing_client(&mut self, path: &Path<'_>, client: u32) {
        if !self.scenario.has_client(client) {
            let help = "use one of the workload's clients, or a client that has an `invoke` in the timeline";
            self.report("E0202", path, format!("there is no client {client}"), help);
        }
    }

    fn operator_command(&mut self, path: &Path<'_>, command: &str) {
        let declared = self.system.declaration.operator_commands();
        // If the system declares no commands, the action is reported elsewhere as unsupported.
        if !declared.is_empty() && !declared.iter().any(|name| name == command) {
            let message = format!("there is no operator command {}", quoted(command));
            let help = format!("{} declares: {}", self.system.name, declared.join(", "));
            self.report("E0203", path, message, help);
        }
    }

    fn test_command(&mut self, path: &Path<'_>, command: &str) {
        let first = self.scenario.test_commands().next().unwrap_or(command);
        if TestKind::of(command).is_none() {
            let message = format!("{} is not a valid name for a test command", quoted(command));
            self.report("E0203", path, message, TestKind::rule());
        } else if template_of(command) != template_of(first) {
            let message =
                format!("{} belongs to a different template than {}", quoted(command), quoted(first));
            self.report("E0203", path, message, "a run can use only one template");
        }
    }

    /// Rejects a file fault if the scenario's disks have no files.
    fn files(&mut self, path: &Path<'_>) {
        if !self.scenario.disk.files {
            let help = "remove `\"files\": false` from `disk`";
            self.report("E0216", path, "this fault needs disks with files", help);
        }
    }

    /// Refuses an empty membership change, and a node that is in two of its lists.
    fn change(&mut self, path: &Path<'_>, lists: [(&str, &Vec<Target>); 3]) {
        if lists.iter().all(|(_, targets)| targets.is_empty()) {
            let help = "list at least one node in `add`, `learn` or `remove`";
            self.report("E0216", path, "this changes nothing", help);
        }
        let mut seen: Vec<Target> = Vec::new();
        for (name, targets) in lists {
            let path = path.key(name);
            for (position, target) in targets.iter().enumerate() {
                let path = path.index(position);
                self.target(&path, *target);
                if seen.iter().any(|other| other.is_always(*target)) {
                    let message = format!("{} is listed twice", target.in_message());
                    let help = "list it in only one of `add`, `learn` and `remove`";
                    self.report("E0206", &path, message, help);
                }
                seen.push(*target);
            }
        }
    }

    /// Refuses lease reads in a cluster without leases.
    pub(super) fn leases(&mut self, path: &Path<'_>) {
        if self.scenario.cluster.lease_drift.is_none() {
            let help = "enable leases with `\"cluster\": { \"lease_drift\": 0.01 }`";
            self.report("E0219", path, "this cluster has no leases", help);
        }
    }

    /// Checks the client of a scripted operation. The lowest numbers are reserved for the workload's clients.
    fn client(&mut self, path: &Path<'_>, client: u32) {
        let workload_clients = self.scenario.workload.as_ref().map_or(0, |workload| workload.clients);
        let first_free = workload_clients.saturating_add(1);
        let help = || format!("use a number from {first_free} to {MAX_CLIENT}");
        if client == 0 || client > MAX_CLIENT {
            let message = format!("there is no client {client}");
            self.report("E0202", path, message, help());
        } else if client <= workload_clients {
            let message = format!("client {client} belongs to the workload");
            self.report("E0202", path, message, help());
        }
    }

    /// Refuses a role that no node can have in a cluster of this size.
    pub(super) fn target(&mut self, path: &Path<'_>, target: Target) {
        let nodes = self.scenario.cluster.servers();
        let (role, nodes_min): (&str, u64) = match target {
            Target::Node(number) => return self.node(path, number),
            Target::AFollower | Target::Followers => ("followers", 2),
            Target::AMinority => ("minority", 3),
            Target::Named(_) | Target::Leader | Target::Any | Target::AMajority | Target::All => return,
        };
        if nodes < nodes_min {
            let message = format!("a cluster of {} has no {role}", count(nodes, "node"));
            let help = format!("choose another target, or use at least {nodes_min} nodes");
            self.report("E0205", path, message, help);
        }
    }

    /// Refuses an empty list, and one that names a node twice.
    fn targets(&mut self, path: &Path<'_>, targets: &[Target]) {
        if targets.is_empty() {
            self.report(
                "E0205",
                path,
                "this list of nodes is empty",
                "list nodes by number or role, such as `[1]` or `[\"leader\"]`",
            );
        }
        for (position, target) in targets.iter().enumerate() {
            let path = path.index(position);
            self.target(&path, *target);
            if targets[..position].iter().any(|earlier| earlier.is_always(*target)) {
                let message = format!("{} is listed twice", target.in_message());
                self.report("E0206", &path, message, "remove one of them");
            }
        }
    }

    fn partition(&mut self, path: &Path<'_>, groups: &[Vec<Target>]) {
        if groups.is_empty() {
            let help = "list at least one group, such as `[[1, 2]]`; the remaining nodes form another group";
            self.report("E0205", path, "a partition needs groups", help);
        }
        for (position, group) in groups.iter().enumerate() {
            let path = path.index(position);
            self.targets(&path, group);
            for (member, target) in group.iter().enumerate() {
                let earlier = &groups[..position];
                if earlier.iter().flatten().any(|other| other.is_always(*target) || *other == Target::All) {
                    let message = format!("{} is already in an earlier group", target.in_message());
                    self.report("E0206", &path.index(member), message, "put each node in only one group");
                }
            }
        }
        if let [only] = groups
            && !only.is_empty()
            && (only.contains(&Target::All) || self.all_numbered(only))
        {
            let help = "leave some nodes out, or move them to a second group";
            self.report("E0216", path, "all nodes are in one group, so no link is cut", help);
        }
    }

    /// Whether `targets` lists every node of the cluster by its number.
    fn all_numbered(&self, targets: &[Target]) -> bool {
        (1..=self.scenario.cluster.servers()).all(|number| targets.contains(&Target::Node(number)))
    }

    pub(super) fn nemesis(&mut self) {
        let root = Path::ROOT.key("nemesis");
        let nemeses = &self.scenario.nemesis;
        self.at_most(&root, nemeses.len(), MAX_NEMESES);
        for (position, nemesis) in nemeses.iter().enumerate() {
            let Nemesis { fault, every, duration } = nemesis;
            let path = root.index(position);
            self.distribution(&path.key("every"), every);
            self.distribution(&path.key("for"), duration);
            if longest(every) == Span::ZERO && longest(duration) == Span::ZERO {
                let help = "make `every` or `for` longer than zero";
                self.report(
                    "E0218",
                    &path.key("every"),
                    "this fault would repeat forever without time advancing",
                    help,
                );
            }
            let FaultProperties { min_nodes, needs_files, .. } = fault.properties();
            if needs_files {
                self.files(&path.key("fault"));
            }
            if *fault == Fault::CutClient && self.scenario.workload.is_none() {
                self.report(
                    "E0216",
                    &path.key("fault"),
                    "this fault requires a workload with clients",
                    "add `\"workload\": {}`",
                );
            }
            let nodes = self.scenario.cluster.servers();
            if nodes < min_nodes {
                let message = format!("a cluster of {} is too small for this fault", count(nodes, "node"));
                self.report("E0216", &path.key("fault"), message, format!("use at least {min_nodes} nodes"));
            }
        }
    }

    fn command(&mut self, path: &Path<'_>, command: &str) {
        if !self.system.declaration.workloads().is_empty() {
            self.command_of_workload(path, command);
        } else if let Err(why) = self.system.commands.check(command) {
            self.report("E0203", path, shown(&why, REASON_SHOWN_MAX), self.system.commands.help());
        }
    }
}
