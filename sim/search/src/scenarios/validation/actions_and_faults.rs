//! Checks actions and faults, at fixed times and at random.

use super::{MAX_CLIENT, MAX_NEMESES, MAX_TIMELINE_EVENTS, Validator, longest};
use crate::base::fault::FaultProperties;
use crate::base::server_terms::{TestKind, template_of};
use crate::base::time::Span;
use crate::scenarios::diagnostic::json_path::Path;
use crate::scenarios::message_wording::{count, quoted, shown};
use crate::scenarios::model::{Action, Fault, Nemesis, ReadModeName};
use crate::scenarios::scalar::Target;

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
        match action {
            Action::Partition { groups } => self.partition(&path.key("partition").key("groups"), groups),
            Action::Cut { from, to } => self.cut(&path.key("cut"), from, to),
            Action::Sever { between, and } => self.sever(&path.key("sever"), between, and),
            Action::Heal {} | Action::Unclog {} => {}
            Action::Clog(target) => self.target(&path.key("clog"), *target),
            Action::Isolate(target) => self.target(&path.key("isolate"), *target),
            Action::CrashMidStep(target) => self.target(&path.key("crash_mid_step"), *target),
            Action::Pause(target) => self.target(&path.key("pause"), *target),
            Action::PauseFor { node, duration } => self.timed(&path.key("pause_for"), *node, *duration),
            Action::TearWrite { node, nth, .. } => self.counted(&path.key("tear_write"), *node, *nth),
            Action::HangSync { node, duration } => self.timed(&path.key("hang_sync"), *node, *duration),
            Action::LimitBandwidth { node, bytes_per_second, duration } => {
                self.limit_bandwidth(&path.key("limit_bandwidth"), *node, *bytes_per_second, *duration)
            }
            Action::ResetConnection { node, peers, nth } => {
                self.reset_connection(&path.key("reset_connection"), *node, peers, *nth)
            }
            Action::InterruptStart { node, nth, duration, .. } => {
                self.counted(&path.key("interrupt_start"), *node, *nth);
                self.positive(&path.key("interrupt_start").key("for"), *duration);
            }
            Action::InterruptExchange { callers, callees, nth, duration, .. } => {
                self.interrupt_exchange(&path.key("interrupt_exchange"), [callers, callees], *nth, *duration)
            }
            Action::Resume(target) => self.target(&path.key("resume"), *target),
            Action::Campaign(target) => self.target(&path.key("campaign"), *target),
            Action::Crash(targets) => self.targets(&path.key("crash"), targets),
            Action::Restart(targets) => self.targets(&path.key("restart"), targets),
            Action::JumpClock { node, by } => self.clock_step(&path.key("jump_clock"), *node, *by),
            Action::WallClockForward { node, by } => {
                self.clock_step(&path.key("wall_clock_forward"), *node, *by)
            }
            Action::WallClockBack { node, by } => self.clock_step(&path.key("wall_clock_back"), *node, *by),
            Action::SlowDisk { node, sync } => {
                let path = path.key("slow_disk");
                self.target(&path.key("node"), *node);
                self.distribution(&path.key("sync"), sync);
            }
            Action::Loss(_) | Action::Duplicate(_) | Action::StepDown {} => {}
            Action::ChangeMembership { add, learn, remove, node } => {
                let path = path.key("change_membership");
                self.change(&path, [("add", add), ("learn", learn), ("remove", remove)]);
                if let Some(node) = node {
                    self.target(&path.key("node"), *node);
                }
            }
            Action::TransferLeadership(target) => self.target(&path.key("transfer_leadership"), *target),
            Action::TakeSnapshot(target) => self.target(&path.key("take_snapshot"), *target),
            Action::Wipe(target) => self.target(&path.key("wipe"), *target),
            Action::BackUp(target) => self.target(&path.key("back_up"), *target),
            Action::RestoreBackup(target) => self.target(&path.key("restore_backup"), *target),
            Action::CrashAt { node, .. } => {
                self.files(path);
                self.target(&path.key("crash_at").key("node"), *node);
            }
            Action::KillAt { node, .. } => {
                self.files(path);
                self.target(&path.key("kill_at").key("node"), *node);
            }
            Action::FileFault { node, nth, .. } => self.counted(&path.key("file_fault"), *node, *nth),
            Action::FailSync(target) => self.disk_fault(path, "fail_sync", *target),
            Action::FillDisk(target) => self.disk_fault(path, "fill_disk", *target),
            Action::FreeDisk(target) => self.disk_fault(path, "free_disk", *target),
            Action::CorruptDisk(target) => self.disk_fault(path, "corrupt_disk", *target),
            Action::Latency(distribution) => self.distribution(&path.key("latency"), distribution),
            Action::Invoke { client, command, node, read, .. } => {
                self.invoke(&path.key("invoke"), *client, command, *node, *read)
            }
            Action::Kill(targets) => self.targets(&path.key("kill"), targets),
            Action::Stop(target) => self.target(&path.key("stop"), *target),
            Action::ResetConnections(target) => self.target(&path.key("reset_connections"), *target),
            Action::CutClient { client, from } => self.cut_client(&path.key("cut_client"), *client, from),
            Action::Test { command, node } => self.test(&path.key("test"), command, *node),
            Action::Operate { command, node } => self.operate(&path.key("operate"), command, *node),
            Action::WaitUntil(wait) => self.wait(&path.key("wait_until"), wait),
            Action::Upgrade(targets) => self.targets(&path.key("upgrade"), targets),
            Action::Downgrade(targets) => self.targets(&path.key("downgrade"), targets),
        }
    }

    fn invoke(
        &mut self,
        path: &Path<'_>,
        client: u32,
        command: &str,
        node: Option<Target>,
        read: Option<ReadModeName>,
    ) {
        if read == Some(ReadModeName::Lease) {
            self.leases(&path.key("read"));
        }
        self.client(&path.key("client"), client);
        if let Some(node) = node {
            self.target(&path.key("node"), node);
        }
        self.command(&path.key("command"), command);
    }

    fn timed(&mut self, path: &Path<'_>, node: Target, duration: Span) {
        self.target(&path.key("node"), node);
        self.positive(&path.key("for"), duration);
    }

    fn counted(&mut self, path: &Path<'_>, node: Target, nth: u32) {
        self.target(&path.key("node"), node);
        self.range(&path.key("nth"), nth.into(), 1, u32::MAX.into());
    }

    fn limit_bandwidth(&mut self, path: &Path<'_>, node: Target, bytes_per_second: u64, duration: Span) {
        self.timed(path, node, duration);
        self.range(&path.key("bytes_per_second"), bytes_per_second, 1_000, 1_000_000_000);
    }

    fn interrupt_exchange(
        &mut self,
        path: &Path<'_>,
        [callers, callees]: [&[Target]; 2],
        nth: u32,
        duration: Span,
    ) {
        self.targets(&path.key("callers"), callers);
        self.targets(&path.key("callees"), callees);
        self.range(&path.key("nth"), nth.into(), 1, u32::MAX.into());
        self.positive(&path.key("for"), duration);
    }

    fn reset_connection(&mut self, path: &Path<'_>, node: Target, peers: &[Target], nth: Option<u32>) {
        self.counted(path, node, nth.unwrap_or(1));
        self.targets(&path.key("peers"), peers);
    }

    fn clock_step(&mut self, path: &Path<'_>, node: Target, by: Span) {
        self.target(&path.key("node"), node);
        self.positive(&path.key("by"), by);
    }

    fn cut_client(&mut self, path: &Path<'_>, client: u32, from: &[Target]) {
        if !self.scenario.has_client(client) {
            let help = "use one of the workload's clients, or a client that has an `invoke` in the timeline";
            self.report("E0202", &path.key("client"), format!("there is no client {client}"), help);
        }
        self.targets(&path.key("from"), from);
    }

    fn operate(&mut self, path: &Path<'_>, command: &str, node: Target) {
        let declared = self.system.declaration.operator_commands();
        // A system without any does not support the action, which is reported as such.
        if !declared.is_empty() && !declared.iter().any(|name| name == command) {
            let message = format!("there is no operator command {}", quoted(command));
            let help = format!("{} declares: {}", self.system.name, declared.join(", "));
            self.report("E0203", &path.key("command"), message, help);
        }
        self.target(&path.key("node"), node);
    }

    fn test(&mut self, path: &Path<'_>, command: &str, node: Option<Target>) {
        let first = self.scenario.test_commands().next().unwrap_or(command);
        if TestKind::of(command).is_none() {
            let message = format!("{} is not a valid name for a test command", quoted(command));
            self.report("E0203", &path.key("command"), message, TestKind::rule());
        } else if template_of(command) != template_of(first) {
            let message =
                format!("{} belongs to a different template than {}", quoted(command), quoted(first));
            self.report("E0203", &path.key("command"), message, "a run can use only one template");
        }
        if let Some(node) = node {
            self.target(&path.key("node"), node);
        }
    }

    fn disk_fault(&mut self, path: &Path<'_>, name: &str, target: Target) {
        self.files(path);
        self.target(&path.key(name), target);
    }

    /// Refuses faults of files if disks have none.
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
                if seen.iter().any(|other| same(*other, *target)) {
                    let message = format!("{} is listed twice", self::name(*target));
                    self.report(
                        "E0206",
                        &path,
                        message,
                        "list it in only one of `add`, `learn` and `remove`",
                    );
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

    fn client(&mut self, path: &Path<'_>, client: u32) {
        let driven = self.scenario.workload.as_ref().map_or(0, |workload| workload.clients);
        let free = driven.saturating_add(1);
        if client == 0 || client > MAX_CLIENT {
            let message = format!("there is no client {client}");
            self.report("E0202", path, message, format!("use a number from {free} to {MAX_CLIENT}"));
        } else if client <= driven {
            let message = format!("client {client} belongs to the workload");
            let help = format!("use a number from {free} to {MAX_CLIENT}");
            self.report("E0202", path, message, help);
        }
    }

    /// Refuses a role that no node can have in a cluster of this size.
    pub(super) fn target(&mut self, path: &Path<'_>, target: Target) {
        let nodes = self.scenario.cluster.servers();
        let mut needs = |what: &str, least: u64| {
            if nodes < least {
                let message = format!("a cluster of {} has no {what}", count(nodes, "node"));
                self.report(
                    "E0205",
                    path,
                    message,
                    format!("choose another target, or use at least {least} nodes"),
                );
            }
        };
        match target {
            Target::Node(number) => self.node(path, number),
            Target::AFollower | Target::Followers => needs("followers", 2),
            Target::AMinority => needs("minority", 3),
            Target::Named(_) | Target::Leader | Target::Any | Target::AMajority | Target::All => {}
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
            if targets[..position].iter().any(|earlier| same(*earlier, *target)) {
                let message = format!("{} is listed twice", name(*target));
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
                if earlier.iter().flatten().any(|other| same(*other, *target) || *other == Target::All) {
                    let message = format!("{} is already in an earlier group", name(*target));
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

    fn all_numbered(&self, targets: &[Target]) -> bool {
        (1..=self.scenario.cluster.servers()).all(|number| targets.contains(&Target::Node(number)))
    }

    fn cut(&mut self, path: &Path<'_>, from: &[Target], to: &[Target]) {
        self.targets(&path.key("from"), from);
        self.targets(&path.key("to"), to);
        if let ([sender], [receiver]) = (from, to)
            && same(*sender, *receiver)
        {
            let message = format!("{} has no link to itself", name(*sender));
            self.report("E0216", &path.key("to"), message, "use different nodes in `from` and `to`");
        }
    }

    fn sever(&mut self, path: &Path<'_>, between: &[Target], and: &[Target]) {
        self.targets(&path.key("between"), between);
        self.targets(&path.key("and"), and);
        let side = path.key("and");
        for (position, target) in and.iter().enumerate() {
            if between.iter().any(|other| same(*other, *target)) {
                let message = format!("{} is on both sides", name(*target));
                self.report("E0206", &side.index(position), message, "put each node on only one side");
            }
        }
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
            self.report("E0203", path, shown(&why, 300), self.system.commands.help());
        }
    }
}

/// Whether two targets always resolve to the same nodes. Random roles may resolve to different ones.
fn same(left: Target, right: Target) -> bool {
    left == right && (left.is_fixed() || matches!(left, Target::Leader | Target::Followers | Target::All))
}

fn name(target: Target) -> String {
    match target {
        Target::Node(number) => format!("node {number}"),
        role => serde_json::to_string(&role).expect("a role is plain text"),
    }
}
