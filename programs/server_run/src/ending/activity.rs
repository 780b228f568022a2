//! Summarizes for the report what a server's clients, operator and faults really did in a run.

use crate::ServerRun;
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::control_runs::served_requests::FinalAnswers;
use seaworthy_engine::base::declarations::server_design::{DeclaredServer, named_setting};
use seaworthy_engine::base::fault::host_fault::HostFault;
use seaworthy_engine::base::fault::{FAULT_KINDS, FaultKind};
use seaworthy_engine::base::text::short_text::listed;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::host::Host;
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::model::Purpose;
use seaworthy_log_parsers::printable;
use seaworthy_shared_types::server_counts::tried_settings::{LIST_WIDTH, Values};
use seaworthy_shared_types::server_counts::{Activity, TriedSettings, Uptime};
use seaworthy_shared_types::{Milestone, Tries};
use std::collections::BTreeMap;

/// A node that serves is unreliable if it leaves more than `UNANSWERED_MIN` requests unanswered, and more than
/// `UNANSWERED_PER_ANSWER` for each one that it answers.
const UNANSWERED_MIN: u64 = 20;
const UNANSWERED_PER_ANSWER: u64 = 3;

impl<R: Replica> ServerRun<'_, '_, R> {
    pub(crate) fn server_activity(&self, final_answers: &FinalAnswers, stop: &Stop) -> Box<Activity> {
        let servers = &self.world.nodes;
        let counts = &servers.counts;
        let planned = self.world.scenario.enabled_faults();
        let largest = self.world.declaration.design.cluster_sizes.iter().copied().max().unwrap_or(u64::MAX);
        let is_unplanned = |(kind, least): &(FaultKind, u64)| {
            *least <= largest
                && self.world.declaration.supports(*kind)
                && !planned.contains(kind)
                && !self.world.counts.faults.contains_key(kind)
        };
        let absent_host_faults =
            HostFault::ALL.iter().filter(|fault| !self.world.scenario.host_faults.contains(fault));
        let main = FAULT_KINDS.iter().filter_map(|kind| Some((*kind, kind.facts().main_from_nodes?)));
        let faults = main.chain(absent_host_faults.map(|fault| (fault.kind(), 1)));
        let unplanned = faults.filter(is_unplanned).map(|(kind, _)| kind.name().to_owned());
        let machines = self.world.hosts.iter().zip(&servers.machines);
        let unready = machines.filter(|(_, machine)| machine.milestone < Some(Milestone::Ready));
        let unready =
            unready.filter_map(|(host, machine)| Some((host.id.to_string(), machine.failure_of_check()?)));
        let names = self.world.declaration.names_of_services(self.world.hosts.len() as u64);
        let server = self.world.declaration.server.as_ref();
        let mut activity = Activity {
            services: tree_of(self.world.hosts.iter().map(|host| host.id.to_string()).zip(names)),
            unready_nodes: tree_of(unready),
            operations: self.world.clients.tries(),
            operator_commands: tree_of(
                counts.operator_commands.iter().map(|(name, tries)| (name.clone(), *tries)),
            ),
            late_starts: (counts.has_started_late && !planned.is_empty()).into(),
            unplanned_faults: tree_of(unplanned),
            faults_of_services: self.faults_of_services(),
            test_hosts: self.test_hosts(),
            tests: self.test_counts(),
            late_answers: self.world.observers.judge.unjudged_late_answers(),
            exchanges: self.exchange_counts(),
            uptime: self.uptime(),
            settings: server.and_then(|server| tried_settings(server, &self.world.scenario.settings)),
            ..Activity::default()
        };
        // This matters only without clients, whose answers are checked while the faults last anyway.
        if let Some(is_in_time) = counts.has_asserted_in_time
            && !self.world.declaration.has_clients
            && !planned.is_empty()
            && !counts.has_started_test
        {
            activity.runs_with_assertions.count(is_in_time);
        }
        if let (Some(settings), Stop::Cutoff(_)) = (&mut activity.settings, stop) {
            note_undecided(settings);
        }
        for ((_, property), code) in
            counts.last_checks.iter().filter(|(_, code)| !matches!(code, Some(0 | 1)))
        {
            activity.unclear_checks.note(property, *code);
        }
        note_final_answers(&mut activity, final_answers);
        Box::new(activity)
    }

    /// How long the programs ran before the first fault, and their longest timer. Only the host of Linux programs
    /// reports timers.
    fn uptime(&self) -> Uptime {
        let scenario = &self.world.scenario;
        let faults = scenario
            .timeline
            .iter()
            .filter(|it| !matches!(it.action.facts().purpose, Purpose::Load | Purpose::Wait));
        let first = faults.map(|event| event.at).min().or(scenario.shared_start.map(|start| start.until));
        let reached = first
            .filter(|_| self.world.declaration.has_machine())
            .unwrap_or_default()
            .min(self.world.now.since_start());
        Uptime {
            before_first_fault: reached.0.div_ceil(Span::seconds(1).0),
            longest_timer: self.world.nodes.counts.longest_timer,
        }
    }

    /// The services that run tests, each with whether it also listens for connections although other nodes have no
    /// tests.
    fn test_hosts(&self) -> BTreeMap<String, bool> {
        let mut services = BTreeMap::<String, bool>::new();
        if !self.world.declaration.has_services() {
            return services;
        }
        let servers = &self.world.nodes;
        let has_tests = |host: &&Host<R>| servers.tests.are_at(host.id.into());
        // If every node has tests, another gap already says that none is killed.
        let is_exception = !self.world.hosts.iter().all(|host| has_tests(&host));
        for host in self.world.hosts.iter().filter(has_tests) {
            *services.entry(self.world.declaration.roles.of(host.id).name.to_owned()).or_default() |=
                is_exception && servers.streams.is_listening(host.id.into());
        }
        services
    }

    /// How often each kind of fault has hit each service.
    fn faults_of_services(&self) -> BTreeMap<String, BTreeMap<String, u64>> {
        let mut services = BTreeMap::<String, BTreeMap<String, u64>>::new();
        for host in self.world.hosts.iter().filter(|_| self.world.declaration.has_services()) {
            let faults =
                services.entry(self.world.declaration.roles.of(host.id).name.to_owned()).or_default();
            for ((_, kind), count) in
                self.world.counts.faults_of_nodes.iter().filter(|((node, _), _)| *node == host.id)
            {
                *faults.entry(kind.name().to_owned()).or_default() += count;
            }
        }
        services
    }
}

fn note_final_answers(activity: &mut Activity, final_answers: &FinalAnswers) {
    if final_answers.is_complete {
        for node in &final_answers.absent {
            activity.silent_nodes.insert(node.to_string(), 1);
        }
    }
    let tried = final_answers.later_requests;
    let succeeded = final_answers.later_answers;
    let unanswered = tried - succeeded;
    if UNANSWERED_MIN.max(UNANSWERED_PER_ANSWER * succeeded) < unanswered {
        activity.unreliable_runs = 1;
        activity.unreliable_requests = Tries { tried, succeeded };
    }
}

/// The values of a run whose scenario has `chosen` some of them. `None` if the server has no settings.
fn tried_settings(server: &DeclaredServer, chosen: &BTreeMap<String, String>) -> Option<TriedSettings> {
    let mut settings =
        TriedSettings { overridden: server.overridden_settings.clone(), ..TriedSettings::default() };
    let mut later = Values::new();
    for (name, values) in server.settings.iter().rev() {
        let value = chosen.get(name).or(values.first())?;
        settings.declared.insert(name.clone(), values.iter().cloned().collect());
        settings.tried.entry(name.clone()).or_default().insert(value.clone(), later.clone());
        later.entry(name.clone()).or_default().insert(value.clone());
    }
    (!later.is_empty()).then_some(settings)
}

/// Notes that the run is undecided. Its settings may be the cause, for example if they break a suite.
fn note_undecided(settings: &mut TriedSettings) {
    let used = settings
        .tried
        .iter()
        .flat_map(|(name, values)| values.keys().map(|value| named_setting(name, value)));
    settings.undecided.insert(printable(&listed(used), LIST_WIDTH));
}
