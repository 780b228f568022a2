//! Checks a system file with one run without faults, and a few short runs after it. Mistakes are described in terms of
//! the system file.

use super::CheckResult;
use super::transcribed_run::Run;
use crate::process::ProcessSystem;
use crate::process::line::quote;
use crate::process::system_file::SystemFile;
use crate::scenarios::fault_free::FaultFreeScenarios;
use crate::scenarios::suite::SuiteScenarios;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::cluster::deployment::Deployment;
use seaworthy_engine::base::cluster::quorums::MAX_NODES;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::text::short_text::listed;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::world::Settings;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Action, TimelineEvent};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_history::workloads::Rule;
use seaworthy_search::sweep::gap_of_readiness;
use seaworthy_shared_types::{ADVICE_ON_MARKS, HostId};
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

/// The time between operations that are sent while no node runs. It is longer than a client waits.
const HOPELESS_WAIT: Span = Span::seconds(60);

/// The first run is longer than a usual one by these factors, so that it draws the rarest operation of each workload.
const DURATION_FACTOR_MIN: u64 = 2;
const DURATION_FACTOR_PER_WORKLOAD: u64 = 3;

/// If the first run leaves operations unanswered, the next one gets this many times its duration in addition.
const LONGER_RUN_FACTOR: u64 = 4;

/// Makes the checks, and tells `report` the result of each as soon as it is known.
pub(super) fn check(
    system: &ProcessSystem,
    file: &SystemFile,
    report: &mut dyn FnMut(&'static str, CheckResult),
) {
    report("system file", CheckResult::Passed);
    let declaration = &system.description.declaration;
    let mut scenario = system.description.fault_free_scenario(3);
    let duration_factor =
        DURATION_FACTOR_MIN.max(DURATION_FACTOR_PER_WORKLOAD * declaration.workloads().len() as u64);
    scenario.duration = Span(scenario.duration.0 * duration_factor);
    let mut run = first_run(system, &scenario, report);
    // If a slow start has left no time for operations, a longer run follows.
    if run.report.violation.is_none() && run.report.cutoff.is_none() && !run.unanswered(system).is_empty() {
        scenario.duration = Span(run.report.virtual_time.0 + LONGER_RUN_FACTOR * scenario.duration.0);
        run = Run::new(system, &scenario);
    }
    for (mark, key, advice) in ADVICE_ON_MARKS {
        if run.report.reached.marks.contains_key(mark) {
            report(key, CheckResult::Warning(advice.into()));
        }
    }
    if run.report.fails()
        && let Some(paths) = run.hidden_paths()
    {
        report(
            "hidden files",
            CheckResult::Warning(format!(
                "simulated hosts cannot see the real {paths}; move any inputs next to the system file"
            )),
        );
    }
    let first = FirstRun { system, scenario: &scenario, run: &run };
    let checks: [(&str, &dyn Fn() -> CheckResult); 7] = [
        ("start", &|| first.start()),
        ("operations", &|| first.operations()),
        ("each node", &|| first.each_node()),
        ("errors of clients", &|| first.errors_of_clients()),
        ("leader", &|| first.leader()),
        ("operator's commands", &|| first.operator_commands()),
        ("determinism", &|| first.repetition(file)),
    ];
    let mut failed = None;
    for (name, check) in checks {
        let result = match failed {
            Some(failed) => CheckResult::after(failed),
            None => check(),
        };
        if matches!(result, CheckResult::Failed(_)) {
            failed = Some(name);
        }
        report(name, result);
    }
    if declaration.changes_members() {
        report("members", failed.map_or_else(|| first.members(), CheckResult::after));
    }
    if declaration.server.iter().flat_map(|server| server.settings.values()).any(|values| 1 < values.len()) {
        report(
            "settings",
            CheckResult::Skipped("only their first values were tried; a sweep tries the others".into()),
        );
    }
    let mut calls = run.steps.iter().flat_map(|step| step.list("calls"));
    // The service with the tests may start after the end of the first run.
    let is_application = !declaration.has_clients && !declaration.roles.0.is_empty();
    let mut reached = run.report.reached.clone();
    if failed.is_none() && (is_application || calls.any(|call| call["report"].get("found").is_some())) {
        super::test_commands::check(&system.simulator(), &mut reached, report);
    }
    for language in reached.sdk.iter().flat_map(|sdk| &sdk.languages) {
        // A check that passes has no text of its own, so its name says what was found.
        report(format!("heard from Antithesis's {language}").leak(), CheckResult::Passed);
    }
}

/// Makes the first run without supervisors, so that it ends at the first exit. A supervisor could keep restarting a
/// node for a minute. If a supervised node does exit, this reports it and repeats the run with supervisors.
fn first_run(
    system: &ProcessSystem,
    scenario: &Scenario,
    report: &mut dyn FnMut(&'static str, CheckResult),
) -> Run {
    let mut declaration = system.description.declaration.clone();
    let is_supervised = declaration.server.as_ref().is_some_and(|server| server.is_supervised)
        || declaration.roles.any_deployment(|deployment| deployment.supervised == Some(true));
    if let Some(server) = &mut declaration.server {
        server.is_supervised = false;
    }
    declaration.roles =
        declaration.roles.with_deployments(|deployment| Deployment { supervised: None, ..deployment });
    let run = Run::with(system, scenario, Settings::of(&declaration));
    match run.report.violation.as_ref().filter(|found| is_supervised && found.property == Property::NoPanic) {
        Some(found) => {
            let text = format!(
                "{}\n  This happened {} after the start, with no faults injected.",
                found.text(),
                run.report.virtual_time
            );
            // Don't warn about a clean exit in a system without clients, where a worker may exit again and again.
            if declaration.has_clients || run.report.evidence().exit_code != Some(0) {
                report("first exit", CheckResult::Warning(text));
            }
            Run::new(system, scenario)
        }
        None => run,
    }
}

/// The checks that are based on the first run.
struct FirstRun<'a> {
    system: &'a ProcessSystem,
    scenario: &'a Scenario,
    run: &'a Run,
}

impl FirstRun<'_> {
    fn start(&self) -> CheckResult {
        let violation = self.run.report.violation.as_ref();
        let has_started = |node| self.run.steps.iter().any(|step| step.host == NodeId::new(node).into());
        if let Some(found) = violation.filter(|found| found.property == Property::Liveness)
            && let Some(awaited) = found.node
            && !(1..=self.scenario.cluster.nodes).all(has_started)
        {
            return CheckResult::Failed(format!("{}{}", found.text(), self.run.last_lines(awaited.into())));
        }
        let has_ended_at_node = violation
            .is_some_and(|found| found.property == Property::NoPanic && found.node.is_some())
            || self.run.steps.last().is_none_or(|step| step.host.node().is_some());
        match self.run.ending() {
            Some(text) if has_ended_at_node => CheckResult::Failed(text),
            _ => self.readiness(),
        }
    }

    /// Checks the `ready` command. If the first run ended before it succeeded, a second run waits for it.
    fn readiness(&self) -> CheckResult {
        let gap = |run: &Run| gap_of_readiness(run.report.reached.activity.as_ref()?);
        if gap(self.run).is_none() {
            return CheckResult::Passed;
        }
        let run = Run::new(self.system, &self.system.description.scenario_until_setup(false));
        let Some(gap) = gap(&run) else { return CheckResult::Passed };
        let time = run.report.virtual_time;
        CheckResult::Failed(format!("within {time}, {gap}"))
    }

    /// Checks that the run has answered each kind of operation, and has no violation.
    fn operations(&self) -> CheckResult {
        let Self { system, run, .. } = *self;
        let unanswered = run.unanswered(system);
        let violation = run.report.violation.as_ref();
        // A wrong answer ends the run before the other operations have had their turn.
        let is_cut_short = violation.is_some_and(|found| found.property != Property::Liveness);
        if let Some(text) = run.ending() {
            return CheckResult::Failed(text);
        } else if !unanswered.is_empty() && !is_cut_short {
            let asked = run.steps.iter().rfind(|step| step.input["type"] == "request");
            let hosts = asked.into_iter().flat_map(|step| {
                [step.host, HostId::deserialize(&step.input["to"]).unwrap_or(NodeId::new(1).into())]
            });
            return CheckResult::Failed(format!(
                "no {} was answered within {}{}{}",
                unanswered.join(" and no "),
                run.report.virtual_time,
                run.closed_port().map_or_else(String::new, |text| format!("\n  {text}")),
                String::from_iter(hosts.map(|host| run.last_lines(host))),
            ));
        }
        match (violation, run.report.cutoff) {
            (Some(found), _) => CheckResult::Failed(format!(
                "a run without faults violates {}: {}{}{}",
                found.property,
                found.text(),
                run.last_answers(),
                self.hint_on_reads()
            )),
            (None, Some(cutoff)) => CheckResult::Failed(format!("the run is undecided: {}", cutoff.words())),
            (None, None) if system.description.declaration.has_clients => CheckResult::Passed,
            (None, None) => CheckResult::Skipped("the file has none".into()),
        }
    }

    /// A hint for a violation that a wrong `read` in the system file would explain. It is empty for any other.
    fn hint_on_reads(&self) -> &'static str {
        let mut reads = self.run.answers().filter(|(command, _)| command["type"] == "read").peekable();
        match self.run.report.evidence().anomaly {
            Some(Rule::RegisterPhantom) => {
                "\n  A read must return only the value, exactly as it was written, or nothing if there is no value. \
                 In a request, use `answer` to extract the value from JSON."
            }
            Some(_)
                if reads.peek().is_some() && reads.all(|(_, answer)| answer.is_null() || answer == "") =>
            {
                "\n  No read found a value, so `read` may be looking in a different place than `write`. In a request, \
                 a wrong path (404) and a wrong `answer` both count as no value."
            }
            _ => "",
        }
    }

    /// Checks that every node answers. The first run asked each node once, so a second run is needed only if one was
    /// silent.
    fn each_node(&self) -> CheckResult {
        let absent = |run: &Run| run.report.reached.server_ending.final_answers.absent.clone();
        if !self.system.description.declaration.has_clients || self.scenario.cluster.nodes == 1 {
            return CheckResult::Skipped("clients have no other node to contact".into());
        } else if absent(self.run).is_empty() {
            return CheckResult::Passed;
        }
        let declaration = self.system.description.demanding_every_service(self.scenario);
        let run = Run::with(self.system, self.scenario, Settings::of(&declaration));
        let nodes = absent(&run);
        let Some(first) = nodes.first() else { return CheckResult::Passed };
        CheckResult::Warning(format!(
            "{} never {}. Unless this is intended, as for a standby, the cluster did not form. A sweep cannot detect \
             when such a node fails to come back after a fault.{}{}",
            listed(&nodes),
            if nodes.len() == 1 { "answers" } else { "answer" },
            run.closed_port().map_or_else(String::new, |text| format!("\n  {text}")),
            run.last_lines((*first).into()),
        ))
    }

    /// Checks that clients report errors, by trying each operation while no node runs.
    fn errors_of_clients(&self) -> CheckResult {
        // The listed operations need no server. They are answered from what the client holds, or say that their
        // subscription has ended.
        let is_sent =
            |name: &&str| !["subscribe", "receive", "confirm", "renew", "release", "use"].contains(name);
        let named = self
            .run
            .answers()
            .filter_map(|(command, _)| Some((command["type"].as_str().filter(is_sent)?, command)));
        let commands = BTreeMap::from_iter(named);
        if commands.is_empty() {
            return CheckResult::Skipped("the file has no operations".into());
        }
        let invoke = |command: &Value| Action::Invoke {
            client: 1,
            command: command.to_string(),
            node: None,
            stay: true,
            read: None,
        };
        let actions = [Action::Kill(vec![Target::All])].into_iter().chain(commands.into_values().map(invoke));
        let run = self.unchecked_run(Span::micros(1), HOPELESS_WAIT, actions);
        let answers = Vec::from_iter(run.answers());
        if answers.is_empty() {
            return CheckResult::Passed;
        }
        let Some(last) = run.steps.last() else { return CheckResult::Passed };
        CheckResult::Warning(format!(
            "operations succeed even though no node is running, so a sweep would blame the server for their answers. \
             Make the client fail when it receives no answer. Note that a pipe, such as `curl … | jq`, hides the exit \
             code of its first command.{}{}",
            String::from_iter(
                answers.iter().map(|(command, answer)| quote("answer", &format!("{answer} to {command}")))
            ),
            run.last_lines(last.host),
        ))
    }

    fn leader(&self) -> CheckResult {
        let hello: Value = serde_json::from_str(&self.system.hello.line).expect("it has been parsed");
        let steps = &self.run.steps;
        if hello["system_file"]["has_leads"] != true {
            CheckResult::Skipped("optional: the file has no `leads`".into())
        } else if steps.iter().any(|step| step.output["leads"] == true) {
            CheckResult::Passed
        } else {
            let reasons =
                steps.iter().filter_map(|step| Some((step.host, step.output["why_not_leader"].as_str()?)));
            let mut last_reasons = BTreeMap::new();
            last_reasons.extend(reasons);
            let lines = String::from_iter(
                last_reasons.iter().map(|(host, why)| quote(&self.run.name_of(*host), why)),
            );
            CheckResult::Warning(format!("`leads` did not succeed on any node{lines}"))
        }
    }

    /// Checks the operator's commands. Each is tried at every node, because some work only at the leader.
    fn operator_commands(&self) -> CheckResult {
        let names = self.system.description.declaration.operator_commands();
        if names.is_empty() {
            return CheckResult::Skipped("optional: the file has none".into());
        }
        let cluster = &self.scenario.cluster;
        let at_each_node = |name: &String| {
            Vec::from_iter(
                (1..=cluster.nodes)
                    .map(|node| Action::Operate { command: name.clone(), node: Target::Node(node) }),
            )
        };
        let pause = cluster.election_timeout_max.max(Span::seconds(1));
        let ready = Span(self.run.first_answer().unwrap_or(pause).0 + pause.0);
        let run = self.unchecked_run(ready, pause, names.iter().flat_map(at_each_node));
        let results = run.report.reached.activity.iter().flat_map(|activity| &activity.operator_commands);
        let failed = Vec::from_iter(
            results.filter(|(_, tries)| tries.succeeded == 0).map(|(name, _)| format!("`{name}`")),
        );
        match (run.ending(), &failed[..]) {
            (Some(text), _) => CheckResult::Warning(text),
            (None, []) => CheckResult::Passed,
            (None, _) => CheckResult::Warning(format!(
                "{} {} succeeded at no node{}",
                listed(&failed),
                if failed.len() == 1 { "has" } else { "have" },
                run.last_lines(HostId::OPERATOR)
            )),
        }
    }

    /// Lets a new node join the cluster, and removes it again.
    fn members(&self) -> CheckResult {
        let joiner = self.scenario.cluster.nodes + 1;
        if MAX_NODES < joiner || !self.system.description.supports(FaultKind::ChangeMembership) {
            return CheckResult::Skipped("not tried, because no node can be added to this cluster".into());
        }
        let pause = self.scenario.cluster.election_timeout_max.max(Span::seconds(1));
        let at = Span(self.run.first_answer().unwrap_or(pause).0 + pause.0);
        let nodes = vec![Target::Node(joiner)];
        let action =
            Action::ChangeMembership { add: nodes.clone(), learn: Vec::new(), remove: nodes, node: None };
        let mut scenario = Scenario { duration: Span(at.0 + pause.0), ..self.scenario.clone() };
        scenario.cluster.spares = 1;
        scenario.timeline.push(TimelineEvent { at, action });
        let run = Run::new(self.system, &scenario);
        match (&run.report.violation, run.report.cutoff) {
            (Some(found), _) => CheckResult::Warning(format!(
                "adding and removing a node without any other fault violates {}: {}{}",
                found.property,
                found.text(),
                run.last_lines(HostId::OPERATOR)
            )),
            (None, Some(cutoff)) => CheckResult::Warning(format!("the run is undecided: {}", cutoff.words())),
            (None, None) => CheckResult::Passed,
        }
    }

    /// A run of the same cluster with only these actions, which goes on after a wrong answer.
    fn unchecked_run(&self, first: Span, pause: Span, actions: impl Iterator<Item = Action>) -> Run {
        let at = |count: usize| Span(first.0 + count as u64 * pause.0);
        let timeline = Vec::from_iter(
            actions.enumerate().map(|(count, action)| TimelineEvent { at: at(count), action }),
        );
        let mut scenario = Scenario {
            duration: at(timeline.len()),
            timeline,
            workload: None,
            read_back: Some(false),
            last_updates: Some(false),
            ..self.scenario.clone()
        };
        scenario.liveness.check = false;
        let mut declaration = self.system.description.declaration.clone();
        declaration.roles = declaration
            .roles
            .with_deployments(|deployment| Deployment { unsupported_faults: Vec::new(), ..deployment });
        let mut settings = Settings::of(&declaration);
        settings.options.check = false;
        Run::with(self.system, &scenario, settings)
    }

    /// Checks that a repetition of the first run is identical. System calls take much memory, so they are recorded only
    /// after a difference was found.
    fn repetition(&self, file: &SystemFile) -> CheckResult {
        let run = |system: &ProcessSystem| Run::new(system, self.scenario);
        let Some(difference) = self.run.difference(&run(self.system)) else { return CheckResult::Passed };
        let with_calls = SystemFile { traces_calls: true, ..file.clone() }.start().ok();
        CheckResult::Failed(
            with_calls.and_then(|system| run(&system).difference(&run(&system))).unwrap_or(difference),
        )
    }
}
