//! Validates a scenario whose structure is already correct: its numbers must name existing nodes and clients, its times
//! must lie within the run, its bounds must be in order, and its expectations must be possible to meet.

mod cluster;
mod expectations;
mod actions_and_faults;
mod waits;
mod workload;
mod environment;
mod fault_points;
mod versions;
mod settings;

#[cfg(test)]
mod server_tests;

use super::SystemDescription;
use super::diagnostic::json_path::Path;
use super::diagnostic::{LIMIT, Problem};
use seaworthy_engine::base::cluster::quorums::MAX_NODES;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::message_wording::{count, quoted};
use seaworthy_engine::scenarios::model::{Distribution, Scenario};
use seaworthy_engine::scenarios::restrictions::{Need, remove_unsupported};
use seaworthy_engine::scenarios::scalar::MAX_SPAN;
use std::collections::BTreeSet;

/// The maximum length of a scenario's name, in characters. The name becomes part of file names.
pub(super) const MAX_NAME: usize = 80;

/// The maximum length of a claim, in characters.
const MAX_CLAIM: usize = 2_000;

/// The maximum number of rules. Every message is compared with every rule.
const MAX_RULES: usize = 1_000;

/// The maximum number of timeline events, and also of expectations.
pub const MAX_TIMELINE_EVENTS: usize = 10_000;

/// The maximum number of nemeses, each of which needs its own random stream.
const MAX_NEMESES: usize = 48;

/// The highest client number. Each client needs its own random stream.
pub const MAX_CLIENT: u32 = 200;

/// The maximum number of seeds that a scenario may list.
const MAX_SEEDS: usize = 100;

impl SystemDescription {
    /// Validates a scenario that was built in Rust, with the same checks that [`parse`](Self::parse) applies to files.
    ///
    /// # Errors
    /// Returns up to 100 problems.
    pub fn validate(&self, scenario: &Scenario) -> Result<(), Vec<Problem>> {
        let (problems, _) = problems(scenario, self);
        if problems.is_empty() { Ok(()) } else { Err(problems) }
    }
}

/// Returns the first 100 problems of a scenario, and how many more there are.
pub(super) fn problems(scenario: &Scenario, system: &SystemDescription) -> (Vec<Problem>, usize) {
    let mut validator = Validator { scenario, system, problems: Vec::new(), omitted: 0 };
    validator.top_level_fields();
    validator.cluster();
    validator.old_nodes();
    validator.late_nodes();
    validator.network();
    validator.disks();
    validator.cpus();
    validator.clocks();
    validator.workload();
    validator.operations();
    validator.timeline();
    validator.rules();
    validator.nemesis();
    validator.fault_points();
    validator.settings();
    validator.expectations();
    validator.injected();
    validator.seeds();
    validator.capabilities();
    (validator.problems, validator.omitted)
}

/// Collects a scenario's problems. Most methods check the section or the kind of value that they are named after.
struct Validator<'s> {
    scenario: &'s Scenario,
    system: &'s SystemDescription,
    problems: Vec<Problem>,
    omitted: usize,
}

impl Validator<'_> {
    fn report(
        &mut self,
        code: &'static str,
        path: &Path<'_>,
        message: impl Into<String>,
        help: impl Into<String>,
    ) {
        if self.problems.len() == LIMIT {
            self.omitted += 1;
            return;
        }
        let message = message.into();
        let path = path.to_string();
        let help = help.into();
        self.problems.push(Problem { code, message, path, help });
    }

    /// Checks the fields `name`, `claim`, `duration` and `liveness`.
    fn top_level_fields(&mut self) {
        let Scenario { name, claim, duration, liveness, .. } = self.scenario;
        let is_name_char = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        let has_outer_dash = name.starts_with('-') || name.ends_with('-');
        if name.is_empty() || name.len() > MAX_NAME || has_outer_dash || !name.chars().all(is_name_char) {
            let help = format!(
                "use up to {MAX_NAME} lowercase letters, digits and inner dashes, such as `split-vote`"
            );
            self.report(
                "E0217",
                &Path::ROOT.key("name"),
                format!("{} is not a valid name", quoted(name)),
                help,
            );
        }
        let printable = |c: char| !c.is_control() || c == '\n';
        if claim.trim().is_empty() || claim.chars().count() > MAX_CLAIM || !claim.chars().all(printable) {
            let message = "the claim is empty, is too long, or contains control characters";
            let help = format!(
                "say in one or two sentences what this scenario shows, in at most {MAX_CLAIM} characters"
            );
            self.report("E0217", &Path::ROOT.key("claim"), message, help);
        }
        self.positive(&Path::ROOT.key("duration"), *duration);
        if liveness.check
            && let Some(within) = liveness.within
        {
            self.positive(&Path::ROOT.key("liveness").key("within"), within);
        }
    }

    /// Rejects whatever the system under test does not support.
    fn capabilities(&mut self) {
        let name = &self.system.name;
        let capabilities = &self.system.declaration.capabilities;
        let cluster = &self.scenario.cluster;
        // Both checks skip a cluster without voters. That is wrong for every system, and is reported elsewhere.
        let voters = cluster.nodes.saturating_sub(cluster.learners.len() as u64);
        if (1..capabilities.min_voters).contains(&voters) {
            let message = format!("{name} needs at least {}", count(capabilities.min_voters, "voter"));
            self.report("E0220", &Path::ROOT.key("cluster").key("nodes"), message, "add nodes");
        } else if 0 < voters && !self.system.declaration.supports_voters(voters) {
            let message = format!("{name} does not support {}", count(voters, "voter"));
            let help = format!("its `cluster_sizes` are {:?}", self.system.declaration.design.cluster_sizes);
            self.report("E0220", &Path::ROOT.key("cluster").key("nodes"), message, help);
        }
        let unsupported = remove_unsupported(&mut self.scenario.clone(), &self.system.declaration);
        let room = LIMIT - self.problems.len();
        self.omitted += unsupported.len().saturating_sub(room);
        for part in unsupported.into_iter().take(room) {
            let (what, help) = self.refusal(part.needs);
            let message = format!("{name} does not support {what}");
            self.problems.push(Problem { code: "E0220", message, path: part.path, help: help.into() });
        }
    }

    /// Names something that the system does not support, and suggests a fix.
    fn refusal(&self, needs: Need) -> (String, &'static str) {
        let server = self.system.declaration.server.as_ref();
        let is_server = server.is_some();
        let design = &self.system.declaration.design;
        let help = if is_server {
            "remove this, or change what the server declares"
        } else {
            "remove this, or change the `CAPABILITIES` of the replica"
        };
        match needs {
            Need::Fault(FaultKind::Upgrade | FaultKind::Downgrade) | Need::OldVersion if !design.upgrades => {
                let help = if self.system.declaration.is_linked {
                    "declare `Design::upgrades` in the `design` of the replica"
                } else {
                    "specify the old program with `--upgrade-from OLD`"
                };
                ("upgrades: it has only one version".into(), help)
            }
            Need::Fault(FaultKind::Downgrade) if !design.downgrades => (
                "downgrading to the old version".into(),
                "remove this, or declare `downgrades` in the new version",
            ),
            Need::OldVersion => unreachable!("a system with upgrades has an old version"),
            Need::Fault(kind) if kind.facts().needs_server() && !is_server => {
                let help = match kind {
                    FaultKind::Kill | FaultKind::Stop => r#"`{ "crash": 1 }` stops a node of any system"#,
                    _ => "remove this; only a server has its own host, connections and operator commands",
                };
                (format!("the fault `{}`, which is only for servers", kind.name()), help)
            }
            Need::Fault(kind) if !self.system.declaration.has_machine() && kind.facts().needs_machine() => {
                (format!("the fault `{}`, which is only for a system file", kind.name()), "remove this")
            }
            // `None` sorts first, so a fault that names no revision never matches here.
            Need::Fault(kind) if kind.facts().first_revision > server.map(|server| server.revision) => (
                format!("the fault `{}`, which its SDK does not implement", kind.name()),
                "remove this, or rebuild the server with this version's SDK",
            ),
            Need::Fault(FaultKind::Wipe) if server.is_some_and(|server| !server.survives_lost_disk) => (
                "the fault `wipe`".into(),
                "remove this, or have the server declare `survives_lost_disk` or how to change its membership",
            ),
            Need::Fault(FaultKind::ChangeMembership)
                if server.is_some_and(|server| !server.changes_members) =>
            {
                (
                    "membership changes".into(),
                    "remove this, or have the server declare how to change its membership",
                )
            }
            Need::Fault(kind @ FaultKind::RestoreBackup) if is_server => {
                (format!("the fault `{}`, which is not available for servers", kind.name()), "remove this")
            }
            Need::Fault(kind) => (format!("the fault `{}`", kind.name()), help),
            Need::Other(what) => (what, help),
        }
    }

    fn seeds(&mut self) {
        let root = Path::ROOT.key("seeds");
        let seeds = &self.scenario.seeds;
        if MAX_SEEDS < seeds.len() {
            let help = format!("keep at most {MAX_SEEDS}, because every sweep runs all of them");
            self.report("E0208", &root, format!("too many seeds ({})", seeds.len()), help);
        } else if let Some(position) =
            (1..seeds.len()).find(|position| seeds[..*position].contains(&seeds[*position]))
        {
            let message = format!("seed {} is listed twice", seeds[position]);
            self.report("E0213", &root.index(position), message, "remove one of them");
        }
    }

    fn injected(&mut self) {
        let root = Path::ROOT.key("injected");
        let mut seen = BTreeSet::new();
        for (position, name) in self.scenario.injected.iter().enumerate() {
            let path = root.index(position);
            if self.system.bug(name).is_none() {
                let help = self.system.help_for_bug(name, quoted);
                self.report("E0214", &path, format!("there is no injected bug {}", quoted(name)), help);
            } else if !seen.insert(name) {
                self.report(
                    "E0213",
                    &path,
                    format!("{} is injected twice", quoted(name)),
                    "remove one of them",
                );
            }
        }
    }

    /// Refuses the number of a node that does not exist.
    fn node(&mut self, path: &Path<'_>, number: u64) {
        let nodes = self.scenario.cluster.servers();
        if number == 0 || number > nodes {
            let mut help = match nodes {
                1 => "the cluster has one node, number 1".to_owned(),
                _ => format!("the cluster has {}, numbered from 1 to {nodes}", count(nodes, "node")),
            };
            let spares_needed = number.saturating_sub(self.scenario.cluster.nodes);
            let can_grow =
                self.system.has(Feature::MembershipChanges) || self.system.declaration.changes_members();
            if can_grow && (1..=MAX_NODES).contains(&number) {
                help += &format!(
                    "; for a node that joins later, write `\"spares\": {spares_needed}` in `cluster`"
                );
            }
            self.report("E0201", path, format!("there is no node {number}"), help);
        }
    }

    /// Refuses a node that is in the list already.
    fn once(&mut self, path: &Path<'_>, seen: &mut BTreeSet<u64>, number: u64) {
        if !seen.insert(number) {
            let message = format!("node {number} is listed twice");
            self.report("E0213", path, message, "keep one entry per node");
        }
    }

    /// Refuses a time after the end of the run.
    fn within_run(&mut self, path: &Path<'_>, at: Span, help: &str) {
        let duration = self.scenario.duration;
        if at > duration {
            let message = format!("{at} is after the end of the run, which lasts {duration}");
            self.report("E0204", path, message, help);
        }
    }

    /// Refuses the `after` and `before` of a rule if no time of the run lies between them.
    fn time_window(&mut self, rule: &Path<'_>, after: Option<Span>, before: Option<Span>) {
        if let Some(after) = after {
            self.within_run(&rule.key("after"), after, "use a time within `duration`");
        }
        if let Some(before) = before
            && before <= after.unwrap_or_default()
        {
            let message = format!("no time is both after {} and before {before}", after.unwrap_or_default());
            self.report("E0215", &rule.key("before"), message, "`after` must be earlier than `before`");
        }
    }

    /// Refuses a duration of zero, or above the maximum.
    fn positive(&mut self, path: &Path<'_>, span: Span) {
        if span == Span::ZERO {
            let message = format!("{} must be longer than zero", path.name());
            self.report("E0208", path, message, "use a duration such as \"150ms\" or \"2.5s\"");
        }
        self.bounded(path, span);
    }

    /// Refuses a duration above the maximum.
    fn bounded(&mut self, path: &Path<'_>, span: Span) {
        if span > MAX_SPAN {
            let message = format!("{span} is too long");
            self.report(
                "E0208",
                path,
                message,
                format!("use at most {MAX_SPAN}, the maximum length of a run"),
            );
        }
    }

    /// Refuses a number outside of `min..=max`.
    fn range(&mut self, path: &Path<'_>, number: u64, min: u64, max: u64) {
        if number < min || number > max {
            let message = format!("{} cannot be {number}", path.name());
            // A maximum near the limit of a 32-bit number or above only prevents overflow, so the hint leaves it out.
            let has_real_maximum = max < u64::from(u32::MAX) - 1;
            let help = if has_real_maximum {
                format!("use a value from {min} to {max}")
            } else {
                format!("use at least {min}")
            };
            self.report("E0208", path, message, help);
        }
    }

    /// Refuses more than `max` elements.
    fn at_most(&mut self, path: &Path<'_>, length: usize, max: usize) {
        if length > max {
            self.report("E0208", path, format!("too many elements ({length})"), format!("use at most {max}"));
        }
    }

    fn distribution(&mut self, path: &Path<'_>, distribution: &Distribution) {
        match distribution {
            Distribution::Constant(_) => {}
            Distribution::Uniform { min, max } => {
                self.ascending(&path.key("uniform"), &[("min", *min), ("max", *max)])
            }
            Distribution::LogNormal { median, p99 } => {
                let path = path.key("log_normal");
                self.ascending(&path, &[("median", *median), ("p99", *p99)]);
                if *median == Span::ZERO {
                    let message = "`median` must be longer than zero";
                    self.report("E0208", &path.key("median"), message, "for example, \"2ms\"");
                }
            }
            Distribution::HeavyTail { min, max, tail, .. } => {
                self.ascending(&path.key("heavy_tail"), &[("min", *min), ("max", *max), ("tail", *tail)]);
            }
        }
        self.bounded(path, longest(distribution));
    }

    /// Refuses the named bounds of a distribution unless they are in ascending order.
    fn ascending(&mut self, path: &Path<'_>, bounds: &[(&str, Span)]) {
        for pair in bounds.windows(2) {
            let [(low_name, low), (high_name, high)] = pair else { unreachable!("windows of two") };
            if low > high {
                let message = format!("`{low_name}` ({low}) is greater than `{high_name}` ({high})");
                let help = format!("`{low_name}` must not exceed `{high_name}`; are they swapped?");
                self.report("E0209", &path.key(low_name), message, help);
            }
        }
    }
}

/// The largest duration in a distribution, even if its bounds are in the wrong order.
fn longest(distribution: &Distribution) -> Span {
    match distribution {
        Distribution::Constant(span) => *span,
        Distribution::Uniform { min, max } => *min.max(max),
        Distribution::LogNormal { median, p99 } => *median.max(p99),
        Distribution::HeavyTail { min, max, tail, .. } => *min.max(max).max(tail),
    }
}

#[cfg(test)]
mod tests {
    use crate::scenarios::parse;
    use serde_json::json;

    #[test]
    fn unsupported_actions_beyond_the_limit_are_counted() {
        let action = json!({"at": "1s", "do": {"test": {"command": "eventually_x"}}});
        let scenario = json!({"name": "a", "claim": "It holds.", "timeline": vec![action; 150]});
        let diagnostics = parse("a.json", &scenario.to_string()).unwrap_err();
        assert_eq!((diagnostics.problems.len(), diagnostics.omitted), (100, 50));
    }
}
