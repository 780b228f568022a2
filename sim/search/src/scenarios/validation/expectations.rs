//! Validates a scenario's expectations. Each must be checkable on this system, and possible to meet.

use super::{MAX_CLIENT, MAX_TIMELINE_EVENTS, Validator};
use crate::scenarios::diagnostic::json_path::Path;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::property::rule::{OF_SUSPECTS, is_name_of_suspects};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::interface::replica::MessageKind;
use seaworthy_engine::scenarios::message_wording::{count, quoted};
use seaworthy_engine::scenarios::model::{Action, Expectation, Predicate};
use std::collections::BTreeSet;

impl Validator<'_> {
    pub(super) fn expectations(&mut self) {
        for (position, name) in self.scenario.needs_properties.iter().enumerate() {
            self.custom_property(&Path::ROOT.key("needs_properties").index(position), name);
        }
        for (position, name) in self.scenario.fail_on_suspects.iter().enumerate() {
            self.suspect(&Path::ROOT.key("fail_on_suspects").index(position), name);
        }
        let root = Path::ROOT.key("expect");
        let expectations = &self.scenario.expect;
        self.at_most(&root, expectations.len(), MAX_TIMELINE_EVENTS);
        let mut expects_violation_already = false;
        for (position, expectation) in expectations.iter().enumerate() {
            let path = root.index(position);
            if let Some(at) = expectation.at {
                self.within_run(
                    &path.key("at"),
                    at,
                    "use a time within `duration`, or leave `at` out to mean the end of the run",
                );
            }
            self.predicate(&path, expectation);
            if let Predicate::Violated(property) = expectation.that {
                self.violated(&path, expectation.at, property, expects_violation_already);
                expects_violation_already = true;
            }
        }
    }

    fn predicate(&mut self, path: &Path<'_>, expectation: &Expectation) {
        let that = path.key("that");
        match &expectation.that {
            Predicate::Leads(node) => self.node(&that.key("leads"), *node),
            Predicate::DoesNotLead(node) => self.node(&that.key("does_not_lead"), *node),
            Predicate::VotedFor { node, candidate } => {
                let that = that.key("voted_for");
                self.node(&that.key("node"), *node);
                self.node(&that.key("candidate"), *candidate);
            }
            Predicate::Log { node, terms } => {
                let that = that.key("log");
                self.node(&that.key("node"), *node);
                let terms_path = that.key("terms");
                if let Some(position) =
                    (1..terms.len()).find(|position| terms[position - 1] > terms[*position])
                {
                    let help = "terms never decrease within a log";
                    self.report("E0211", &terms_path.index(position), "no log can look like this", help);
                } else if terms.first() == Some(&0) {
                    let help = "entry terms start at 1";
                    self.report("E0211", &terms_path.index(0), "no log can look like this", help);
                }
            }
            Predicate::Voters(nodes) => self.nodes(&that.key("voters"), nodes),
            Predicate::Learners(nodes) => self.nodes(&that.key("learners"), nodes),
            Predicate::SnapshotAtLeast { node, .. } => {
                self.node(&that.key("snapshot_at_least").key("node"), *node);
            }
            Predicate::AnsweredAtLeast(operations) => {
                self.number_of_answers(&that.key("answered_at_least"), expectation.at, *operations);
            }
            Predicate::Answered { client, .. } => {
                self.answered_client(&that.key("answered").key("client"), expectation.at, *client);
            }
            Predicate::AnsweredWithin(_)
                if self.scenario.workload.is_none() && self.invocations(expectation.at).next().is_none() =>
            {
                let help = "add `invoke` actions or a `workload`";
                self.report("E0211", &that.key("answered_within"), "no operation is issued by then", help);
            }
            Predicate::LeaderlessAtMost(_) if !self.system.shows_raft_state() => {
                let message = format!("{} does not report which node is the leader", self.system.name);
                self.report("E0220", &that.key("leaderless_at_most"), message, "use `answered_within`");
            }
            Predicate::InstalledSnapshot(node) => {
                self.installed_snapshot(&that.key("installed_snapshot"), *node)
            }
            Predicate::Delivered(kind)
                if !matches!(kind, MessageKind::Other(_)) && !self.system.shows_raft_state() =>
            {
                let message = format!("{} does not support the Raft message {kind}", self.system.name);
                let help =
                    format!("for one of the system's own message kinds, write `{{ \"other\": \"{kind}\" }}`");
                self.report("E0220", &that.key("delivered"), message, help);
            }
            Predicate::Marked(_)
            | Predicate::Delivered(_)
            | Predicate::LeaderExists(_)
            | Predicate::LeaderlessAtMost(_)
            | Predicate::AnsweredWithin(_)
            | Predicate::TermAtMost(_)
            | Predicate::TermAtLeast(_)
            | Predicate::ElectionsAtMost(_)
            | Predicate::ElectionsAtLeast(_)
            | Predicate::Converged(_)
            | Predicate::CommitAtLeast(_)
            | Predicate::CommitAtMost(_)
            | Predicate::AnsweredAtMost(_)
            | Predicate::Violated(_) => {}
        }
    }

    fn installed_snapshot(&mut self, path: &Path<'_>, node: u64) {
        self.node(path, node);
        let capabilities = &self.system.declaration.capabilities;
        if !capabilities.shows_raft_state() || !capabilities.has(Feature::Snapshots) {
            let message = format!("{} does not report snapshots", self.system.name);
            self.report("E0220", path, message, "use `marked` with a mark in its code, or `delivered`");
        }
    }

    fn nodes(&mut self, path: &Path<'_>, nodes: &[u64]) {
        let mut seen = BTreeSet::new();
        for (position, number) in nodes.iter().enumerate() {
            self.node(&path.index(position), *number);
            self.once(&path.index(position), &mut seen, *number);
        }
    }

    /// Rejects an expectation of more answers than the scenario issues operations.
    fn number_of_answers(&mut self, path: &Path<'_>, at: Option<Span>, operations: u64) {
        let asked = self.invocations(at).count() as u64;
        if self.scenario.workload.is_none() && operations > asked {
            let message = format!("{} cannot be answered", count(operations, "operation"));
            let how_many = match asked {
                0 => "no operation is".into(),
                1 => "only one operation is".into(),
                _ => format!("only {asked} operations are"),
            };
            let help = format!("{how_many} issued by then: add `invoke` actions or a `workload`");
            self.report("E0211", path, message, help);
        }
    }

    /// Rejects an expected answer for a client that has issued no operation.
    fn answered_client(&mut self, path: &Path<'_>, at: Option<Span>, client: u32) {
        let workload_clients = self.scenario.workload.as_ref().map_or(0, |workload| workload.clients);
        if client == 0 || client > MAX_CLIENT {
            let message = format!("there is no client {client}");
            self.report("E0202", path, message, format!("use a number from 1 to {MAX_CLIENT}"));
        } else if client > workload_clients && !self.invocations(at).any(|invoker| invoker == client) {
            let message = format!("client {client} has issued no operation by then");
            self.report(
                "E0211",
                path,
                message,
                "add an `invoke` action for this client earlier in the `timeline`",
            );
        }
    }

    /// Yields the client of each operation that the timeline issues up to time `at`, or during the whole run.
    fn invocations(&self, at: Option<Span>) -> impl Iterator<Item = u32> {
        let until = at.unwrap_or(self.scenario.duration);
        self.scenario.timeline.iter().filter(move |event| event.at <= until).filter_map(|event| {
            match event.action {
                Action::Invoke { client, .. } => Some(client),
                _ => None,
            }
        })
    }

    /// Checks a name in `fail_on_suspects`. A misspelled one would match nothing, and the run would pass.
    fn suspect(&mut self, path: &Path<'_>, name: &str) {
        if !is_name_of_suspects(name) {
            let rules = Vec::from_iter(OF_SUSPECTS.iter().map(|rule| rule.name)).join(", ");
            let help =
                format!("copy the id that a sweep prints after `Suspect:`, or name one of the rules {rules}");
            self.report("E0211", path, format!("there is no suspect {}", quoted(name)), help);
        }
    }

    fn custom_property(&mut self, path: &Path<'_>, name: &str) {
        if self.system.when(Property::custom(name)).is_none() {
            let help =
                "run this with the `System` that defines it; in a test, add `.system(…)` to the `Sweep`";
            self.report("E0211", path, format!("this system has no property {}", quoted(name)), help);
        }
    }

    fn violated(&mut self, path: &Path<'_>, at: Option<Span>, property: Property, is_second_violation: bool) {
        let that = path.key("that");
        let that = that.key("violated");
        if at.is_some() {
            let help = "leave `at` out: a run ends when it violates a property";
            self.report("E0211", &path.key("at"), "a violation cannot be expected at a given time", help);
        }
        if let Some(name) = property.custom_name() {
            self.custom_property(&that, name);
        }
        if is_second_violation {
            let help = "expect only one violation per scenario: a run ends at its first violation";
            self.report("E0211", &that, "a run cannot have two violations", help);
        }
        if property == Property::Liveness && !self.scenario.liveness.check {
            let help = "remove `\"check\": false` from `liveness`";
            self.report("E0211", &that, "liveness is not checked in this scenario", help);
        }
    }
}
