//! Reports the faults that a sweep's random scenarios never applied to a server, or to some of its services.

use crate::sweep::Summary;
use crate::sweep::results::ruled_out_faults::RuledOutFaults;
use seaworthy_engine::base::fault::{FAULT_KINDS, FaultKind};
use seaworthy_engine::base::text::short_text::listed;
use seaworthy_engine::engine::report::Gap;
use seaworthy_shared_types::server_counts::Activity;
use std::collections::BTreeMap;

/// The plain ways to end a process.
const ENDINGS: [FaultKind; 3] = [FaultKind::Crash, FaultKind::Kill, FaultKind::Stop];

impl Summary {
    /// The gaps for services that no run stopped or killed.
    pub(crate) fn spared_nodes(&self) -> Vec<Gap> {
        let Some((activity, ruled_out)) = self.random_runs_of_server() else { return Vec::new() };
        let never_ended = never_ended(activity, ruled_out, self.remedy_for_faults());
        services_with_tests(activity).into_iter().chain(never_ended).collect()
    }

    /// The gaps for faults that the system's configuration rules out.
    pub(crate) fn ruled_out_faults(&self) -> Vec<Gap> {
        let Some((activity, ruled_out)) = self.random_runs_of_server() else { return Vec::new() };
        ruled_out_for_roles(activity, ruled_out).into_iter().chain(ruled_out_for_system(ruled_out)).collect()
    }

    /// Returns `None` unless the sweep ran random scenarios on a server. The author of a handwritten scenario knows its
    /// faults.
    fn random_runs_of_server(&self) -> Option<(&Activity, &RuledOutFaults)> {
        if !self.has_random_scenarios() {
            return None;
        }
        let activity = self.reached.activity.as_deref()?;
        Some((activity, &self.checks.as_ref()?.ruled_out))
    }
}

/// The gap for services that cannot be stopped because the tests run there. A node that runs only tests is not part of
/// the application, so it is left out.
fn services_with_tests(activity: &Activity) -> Option<Gap> {
    let servers = activity.test_hosts.iter().filter(|(_, is_listening)| **is_listening);
    let names = Vec::from_iter(servers.map(|(name, _)| name));
    (!names.is_empty()).then(|| Gap {
        what: format!("no fault can stop or kill {}, because the tests run there", listed(names)),
        remedy: "Move the tests to a role of their own.".into(),
    })
}

/// The gap for services that could have been stopped, killed or crashed, but never were.
fn never_ended(activity: &Activity, ruled_out: &RuledOutFaults, remedy: &str) -> Option<Gap> {
    let is_spared = |(service, faults): &(&String, &BTreeMap<String, u64>)| {
        let aimed_endings = FAULT_KINDS.iter().filter(|kind| kind.facts().is_aimed_ending);
        let runs_tests = activity.test_hosts.contains_key(*service);
        let may_be_ended = !runs_tests && ENDINGS.iter().any(|fault| !ruled_out.covers(service, *fault));
        let was_ended = ENDINGS.iter().chain(aimed_endings).any(|fault| faults.contains_key(fault.name()));
        may_be_ended && !was_ended
    };
    let names = Vec::from_iter(activity.faults_of_services.iter().filter(is_spared).map(|(name, _)| name));
    (!names.is_empty()).then(|| Gap {
        what: format!("no run aimed a kill, a stop or a power loss at {}", listed(names)),
        remedy: remedy.into(),
    })
}

fn ruled_out_for_roles(activity: &Activity, ruled_out: &RuledOutFaults) -> Option<Gap> {
    let mut roles_by_faults = BTreeMap::<&[String], Vec<&str>>::new();
    for (role, faults) in &ruled_out.of_roles {
        if !activity.test_hosts.contains_key(role) {
            roles_by_faults.entry(faults).or_default().push(role);
        }
    }
    let groups =
        roles_by_faults.iter().map(|(faults, roles)| format!("{} for {}", in_words(faults), listed(roles)));
    let groups = Vec::from_iter(groups);
    (!groups.is_empty()).then(|| Gap {
        what: format!("the system file rules out {}", groups.join("; ")),
        remedy:
            "If a service should survive such a fault, remove it from the `unsupported_faults` of its role."
                .into(),
    })
}

fn ruled_out_for_system(ruled_out: &RuledOutFaults) -> Option<Gap> {
    (!ruled_out.of_system.is_empty()).then(|| Gap {
        what: format!("the system rules out {}", in_words(&ruled_out.of_system)),
        remedy: "If it should survive such a fault, remove the fault wherever `unsupported_faults` lists it."
            .into(),
    })
}

fn in_words(faults: &[String]) -> String {
    listed(faults.iter().map(|name| RuledOutFaults::in_words(name)))
}
