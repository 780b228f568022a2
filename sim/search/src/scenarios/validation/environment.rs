//! Validates the nodes' environment in a scenario: the network, disks, CPUs, clocks and the rules for messages.

use super::{MAX_RULES, Validator};
use crate::scenarios::diagnostic::json_path::Path;
use seaworthy_engine::interface::replica::MessageKind;
use seaworthy_engine::scenarios::model::{Link, Rule};
use seaworthy_engine::scenarios::scalar::Target;
use std::collections::BTreeSet;

/// The lowest and highest drift of a clock, in parts per million.
const MIN_DRIFT: i64 = -500_000;
const MAX_DRIFT: i64 = 1_000_000;

/// The largest sector in bytes. Every batch of records takes at least one sector.
const MAX_SECTOR: u64 = 64 << 10;

/// The largest factor by which a host may be slowed down.
const MAX_SLOWDOWN: u64 = 100_000;

/// The largest `state_scale`, which is how many bytes each byte of a snapshot counts as.
const MAX_STATE_SCALE: u64 = 100_000_000;

impl Validator<'_> {
    pub(super) fn network(&mut self) {
        let network = &self.scenario.network;
        let root = Path::ROOT.key("network");
        self.distribution(&root.key("latency"), &network.latency);
        self.distribution(&root.key("client_latency"), &network.client_latency);
        if let Some(capacity) = network.capacity {
            self.range(&root.key("capacity"), capacity.into(), 1, u32::MAX.into());
        }
        let root = root.key("links");
        let mut seen = BTreeSet::new();
        for (position, link) in network.links.iter().enumerate() {
            let path = root.index(position);
            self.link(&path, link);
            if !seen.insert((link.from, link.to)) {
                let message = format!("the link from node {} to node {} is listed twice", link.from, link.to);
                self.report("E0213", &path, message, "keep one entry per link");
            }
        }
    }

    fn link(&mut self, path: &Path<'_>, link: &Link) {
        let Link { from, to, latency, loss, duplicate } = link;
        self.node(&path.key("from"), *from);
        self.node(&path.key("to"), *to);
        if from == to {
            let message = format!("node {from} has no link to itself");
            self.report("E0216", &path.key("to"), message, "use a different node");
        }
        if let Some(latency) = latency {
            self.distribution(&path.key("latency"), latency);
        }
        if latency.is_none() && loss.is_none() && duplicate.is_none() {
            let help = "set `latency`, `loss` or `duplicate`, or remove the link";
            self.report("E0216", path, "this link does not differ from the others", help);
        }
    }

    pub(super) fn disks(&mut self) {
        let root = Path::ROOT.key("disk");
        self.distribution(&root.key("sync"), &self.scenario.disk.sync);
        self.range(&root.key("sector_size"), self.scenario.disk.sector_size.into(), 1, MAX_SECTOR);
        self.range(&root.key("segment_size"), self.scenario.disk.segment_size, 1, u64::MAX);
        let root = root.key("nodes");
        let mut seen = BTreeSet::new();
        for (position, disk) in self.scenario.disk.nodes.iter().enumerate() {
            let path = root.index(position);
            self.node(&path.key("node"), disk.node);
            self.once(&path.key("node"), &mut seen, disk.node);
            self.distribution(&path.key("sync"), &disk.sync);
        }
    }

    pub(super) fn cpus(&mut self) {
        let root = Path::ROOT.key("cpu");
        let cpus = &self.scenario.cpu;
        self.range(&root.key("slowdown"), cpus.slowdown.into(), 0, MAX_SLOWDOWN);
        self.range(&root.key("state_scale"), cpus.state_scale.into(), 1, MAX_STATE_SCALE);
        let root = root.key("nodes");
        let mut seen = BTreeSet::new();
        for (position, cpu) in cpus.nodes.iter().enumerate() {
            let path = root.index(position);
            self.node(&path.key("node"), cpu.node);
            self.once(&path.key("node"), &mut seen, cpu.node);
            self.range(&path.key("slowdown"), cpu.slowdown.into(), 0, MAX_SLOWDOWN);
        }
    }

    pub(super) fn clocks(&mut self) {
        let root = Path::ROOT.key("clocks");
        let mut seen = BTreeSet::new();
        for (position, clock) in self.scenario.clocks.iter().enumerate() {
            let path = root.index(position);
            self.node(&path.key("node"), clock.node);
            self.once(&path.key("node"), &mut seen, clock.node);
            self.bounded(&path.key("offset"), clock.offset);
            if !(MIN_DRIFT..=MAX_DRIFT).contains(&clock.drift_ppm) {
                let message = format!("`drift_ppm` cannot be {}", clock.drift_ppm);
                let help = format!("use a value from {MIN_DRIFT} (half speed) to {MAX_DRIFT} (double speed)");
                self.report("E0208", &path.key("drift_ppm"), message, help);
            }
        }
    }

    pub(super) fn rules(&mut self) {
        let rules = &self.scenario.rules;
        let root = Path::ROOT.key("rules");
        self.at_most(&root, rules.len(), MAX_RULES);
        for (position, rule) in rules.iter().enumerate().take(MAX_RULES) {
            let path = root.index(position);
            self.rule(&path, rule);
            if let Some(earlier) = rules[..position].iter().position(|earlier| earlier.covers(rule)) {
                let message =
                    format!("this rule never applies: `rules[{earlier}]` matches all of its messages");
                let help = "the first matching rule wins, so put the more specific rule first";
                self.report("E0215", &path, message, help);
            }
        }
    }

    /// Checks a rule's `from` or `to`. A rule is matched against each message afresh, so it cannot use a random choice
    /// of nodes.
    fn sender_or_receiver(&mut self, path: &Path<'_>, target: Target) {
        // Only a random choice can select other nodes than the same target does elsewhere.
        let is_random_choice = !target.is_always(target);
        if is_random_choice {
            let message = format!("a rule cannot select {}, which is a random choice", target.in_message());
            let help = "use a node number, \"leader\", \"followers\" or a name from `wait_until`";
            return self.report("E0215", path, message, help);
        }
        self.target(path, target);
        let is_given = |name: &String| self.scenario.waits().any(|wait| wait.name.as_ref() == Some(name));
        if let Some(name) = target.name().filter(|name| !is_given(name)) {
            let help = format!("add a `wait_until` with `\"name\": \"{name}\"`");
            self.report("E0201", path, format!("no node is called {name}"), help);
        }
    }

    /// Refuses a selection of messages from one node to itself.
    pub(super) fn distinct_ends(&mut self, path: &Path<'_>, from: Target, to: Target) {
        if from == to && (from.is_fixed() || from == Target::Leader) {
            let message = format!("{} sends no messages to itself", from.in_message());
            self.report("E0215", &path.key("to"), message, "leave out `from` or `to` to match any node");
        }
    }

    fn rule(&mut self, path: &Path<'_>, rule: &Rule) {
        use seaworthy_engine::scenarios::model::Verdict;
        let Rule { from, to, kind, term, with_entries, nth, after, before, verdict } = rule;
        for (name, node) in [("from", from), ("to", to)] {
            if let Some(node) = node {
                self.sender_or_receiver(&path.key(name), *node);
            }
        }
        if let (Some(from), Some(to)) = (from, to) {
            self.distinct_ends(path, *from, *to);
        }
        if *term == Some(0) {
            let message = "no message has term 0, which is before the first election";
            self.report("E0215", &path.key("term"), message, "terms start at 1");
        }
        if *nth == Some(0) {
            let help = "use 1 for the first message, or leave `nth` out to match all";
            self.report("E0215", &path.key("nth"), "messages are counted from 1", help);
        }
        let may_have_entries =
            matches!(kind, None | Some(MessageKind::AppendEntries | MessageKind::Other(_)));
        if *with_entries == Some(true) && !may_have_entries {
            let help = "only `AppendEntries` carries entries";
            self.report("E0215", &path.key("with_entries"), "messages of this kind have no entries", help);
        }
        self.time_window(path, *after, *before);
        match verdict {
            Verdict::Delay(span) => self.bounded(&path.key("verdict").key("delay"), *span),
            Verdict::Duplicate(span) => self.bounded(&path.key("verdict").key("duplicate"), *span),
            Verdict::Deliver | Verdict::Drop => {}
        }
    }
}
