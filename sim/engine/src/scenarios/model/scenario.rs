//! The fields of a scenario. Those before `added:` are also the fields of the [`frozen::Scenario`], which is released.

use super::{
    Action, Clock, Cluster, Cpus, Disks, Expectation, FaultPointRule, HoldsFor, Liveness, Nemesis, Network,
    Operations, Predicate, ReadModeName, Rule, SharedStart, TimelineEvent, Workload,
};
use crate::base::capabilities::Feature;
use crate::base::host_fault::HostFault;
use crate::base::property::Property;
use crate::base::safe_text::Shell;
use crate::base::service::CalmCluster;
use crate::base::short_text::printable;
use crate::base::time::Span;
use crate::scenarios::scalar::{MAX_SPAN, Ppm, Target};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Declares both forms of [`Scenario`].
macro_rules! scenario {
    (frozen: $($(#[$about:meta])* $field:ident: $type:ty,)* ; added: $($added:tt)*) => {
        scenario!(declare: $($(#[$about])* $field: $type,)* $($added)*);

        pub(super) mod frozen {
            use super::super::actions_and_faults::frozen::{Nemesis, TimelineEvent};
            use super::*;

            scenario!(declare: $($(#[$about])* $field: $type,)*);
        }
    };
    (declare: $($(#[$about:meta])* $field:ident: $type:ty,)*) => {
        /// A cluster, its environment, the faults and operations of a run, and what must hold.
        #[derive(Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        #[serde(deny_unknown_fields)]
        pub struct Scenario {
            $($(#[$about])* pub $field: $type,)*
        }

        // A derived `clone` is inline, and would be compiled again for each module that calls it.
        impl Clone for Scenario {
            fn clone(&self) -> Self {
                Self { $($field: self.$field.clone(),)* }
            }
        }
    };
}

scenario! {
    frozen:
    /// The path or address of the JSON Schema, for editors. Nothing else reads it.
    #[serde(rename = "$schema", default, skip_serializing_if = "Option::is_none")]
    schema: Option<String>,
    /// A short name in lower case with dashes. A bundled scenario has the name of its file.
    name: String,
    /// What this scenario shows, in one or two sentences.
    claim: String,
    /// The systems for which the claim holds. A sweep without arguments runs the bundled scenarios that hold for its
    /// system.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    holds_for: Option<HoldsFor>,
    /// Features without which the claim does not hold, although the scenario can be run. A sweep leaves out a bundled
    /// scenario if the system lacks one of them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    needs_features: Vec<Feature>,
    /// Seeds at which this scenario has failed. Every sweep runs them first, whatever its range of seeds.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    seeds: Vec<u64>,
    /// The length of the run before the liveness phase. Nothing in the scenario is scheduled later.
    #[serde(default = "default_duration")]
    duration: Span,
    /// The nodes and their settings.
    #[serde(default)]
    cluster: Cluster,
    /// Latency, loss and duplication of messages.
    #[serde(default)]
    network: Network,
    /// How disks work, and how fast they are.
    #[serde(default)]
    disk: Disks,
    /// How long nodes work on what they receive. By default work takes no time.
    #[serde(default, skip_serializing_if = "Cpus::is_default")]
    cpu: Cpus,
    /// Nodes whose clocks are wrong.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    clocks: Vec<Clock>,
    /// Clients that issue operations at random. Without a workload, only the timeline issues operations.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    workload: Option<Workload>,
    /// Actions at fixed times.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    timeline: Vec<TimelineEvent>,
    /// Rules for single messages. The first rule that matches a message decides.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    rules: Vec<Rule>,
    /// Faults at random times.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    nemesis: Vec<Nemesis>,
    /// When the fault points in the code of the system fire. A point fires if any of its rules says so, and is off
    /// without one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    fault_points: Vec<FaultPointRule>,
    /// The check after `duration`: all faults are healed, and the cluster must make progress in time.
    #[serde(default)]
    liveness: Liveness,
    /// What must hold at given times, or at the end of the run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    expect: Vec<Expectation>,
    /// Custom properties that the scenario is about. A program that lacks one refuses the scenario, instead of passing it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    needs_properties: Vec<String>,
    /// Injected bugs, by their names in the catalogue (`seaworthy bugs`).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    injected: Vec<String>,
    ;
    added:
    /// Whether faults begin only once the system serves. The faults of `timeline` and `nemesis` that are due before a client
    /// has had an answer are left out, and no fault point fires until then. A system without clients ignores it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    faults_after_first_answer: bool,
    /// Makes the start the same for every seed, so that a sweep of a system file can begin its runs from checkpoints. Faults that are
    /// due in it are left out. Only for a server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    shared_start: Option<SharedStart>,
    /// The nodes that begin as the old version of the system: their numbers, or `"all"`. The others begin as the new one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    old_nodes: Vec<Target>,
    /// The nodes that are down at the beginning. `restart` starts them for the first time.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    late_nodes: Vec<u64>,
    /// The behaviours of Linux that the hosts have besides their default ones. Only for a server.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    host_faults: Vec<HostFault>,
    /// Values for the `settings` of a system file, by their names. A setting that is left out has its first value.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    settings: BTreeMap<String, String>,
    /// What the clients of `workload` ask. Only for a server that declares workloads.
    #[serde(default, skip_serializing_if = "Operations::is_default")]
    operations: Operations,
    /// Whether the run ends by reading back what was acknowledged, through every node, after all faults are healed. The faults
    /// end early if an answer has missed an update. Only for a server.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    read_back: bool,
    /// Whether clients update old keys again after the final reads, and ask each node for each kind of request. Only for a server.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    last_updates: bool,
    /// Faults are left out, and test commands wait, until the setup is complete. With a `test` on the timeline, the default is `{}`.
    /// Only for a system file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    setup: Option<super::Setup>,
    /// Whether a fault is left out if it could take more nodes down than the server's `max_nodes_down`. Other systems ignore it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    limits_nodes_down: bool,
    /// Whether the times of events vary at each seed that is not in `seeds`. Such a test still finds its bug after a change of the timing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    varied_times: bool,
    /// The suspects that fail the run, each given by its id or by the name of its rule, such as `suspect.failed_stop`. The saved run of
    /// a suspect lists that suspect here.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    fail_on_suspects: Vec<String>,
}

fn default_duration() -> Span {
    Span::seconds(10)
}

impl Scenario {
    /// The name at each start of a test command on the timeline.
    pub fn test_commands(&self) -> impl Iterator<Item = &str> {
        self.timeline.iter().filter_map(|event| match &event.action {
            super::Action::Test { command, .. } => Some(command.as_str()),
            _ => None,
        })
    }

    /// Each as `NAME=value`, as the server's shell would take it.
    pub fn named_settings(&self) -> Vec<String> {
        let named = |(name, value): (&String, &String)| {
            printable(&format!("{name}={}", Shell::Posix.word(value)), 200)
        };
        self.settings.iter().map(named).collect()
    }

    /// Whether its faults wait for a setup.
    pub fn has_setup(&self) -> bool {
        self.setup.is_some() || self.test_commands().next().is_some()
    }

    /// A scenario with every default: three nodes, no clients, no faults.
    pub fn named(name: &str, claim: &str) -> Self {
        Self {
            schema: None,
            name: name.into(),
            claim: claim.into(),
            holds_for: None,
            needs_features: Vec::new(),
            seeds: Vec::new(),
            duration: default_duration(),
            cluster: Cluster::default(),
            network: Network::default(),
            disk: Disks::default(),
            cpu: Cpus::default(),
            clocks: Vec::new(),
            workload: None,
            timeline: Vec::new(),
            rules: Vec::new(),
            nemesis: Vec::new(),
            fault_points: Vec::new(),
            liveness: Liveness::default(),
            expect: Vec::new(),
            needs_properties: Vec::new(),
            injected: Vec::new(),
            faults_after_first_answer: false,
            shared_start: None,
            old_nodes: Vec::new(),
            late_nodes: Vec::new(),
            host_faults: Vec::new(),
            settings: BTreeMap::new(),
            operations: Operations::default(),
            read_back: false,
            last_updates: false,
            setup: None,
            limits_nodes_down: false,
            varied_times: false,
            fail_on_suspects: Vec::new(),
        }
    }

    /// The same scenario with correct code: without its injected bugs, and without the violations that it expects from
    /// them.
    pub fn without_bugs(&self) -> Self {
        let mut scenario = self.clone();
        scenario.injected.clear();
        scenario.expect.retain(|expectation| !expectation.is_violation());
        scenario
    }

    /// The cluster whose run without faults shows what the nodes of this one serve. A node that joins needs another to compare with.
    pub fn calm_cluster(&self) -> CalmCluster {
        (self.cluster.nodes.max(2), self.injected.clone())
    }

    /// The same operations and test commands in a world without faults.
    #[must_use]
    pub fn without_faults(mut self) -> Self {
        // A node that is down at the beginning needs its `restart`.
        self.timeline.retain(|event| {
            matches!(event.action, Action::Invoke { .. } | Action::Test { .. })
                || matches!(event.action, Action::Restart(_)) && !self.late_nodes.is_empty()
        });
        self.nemesis.clear();
        self.rules.clear();
        self.fault_points.clear();
        self.expect.clear();
        let network = &mut self.network;
        (network.loss, network.duplicate, network.client_loss) = (Ppm::ZERO, Ppm::ZERO, Ppm::ZERO);
        network.capacity = None;
        network.links.iter_mut().for_each(|link| (link.loss, link.duplicate) = (None, None));
        self
    }

    /// Whether it has the expectation and the claim that shrinking gives the scenario of a violation.
    pub(crate) fn is_shrunk(&self) -> bool {
        self.expect.iter().any(Expectation::is_violation) && self.claim.contains(" Result: ")
    }

    /// The scenario that shows that an expected violation comes from the injected bugs.
    ///
    /// With the bugs, the run ends before the cluster has to recover. So its author had no reason to set a time for that,
    /// and the default may be too short for even one election. A time that is set, or that the expected violation is
    /// about, stays.
    pub fn control(&self) -> Self {
        const ELECTIONS: u64 = 10;
        let mut control = self.without_bugs();
        let (within, timeout) = (self.liveness.within, self.cluster.election_timeout_max);
        let ends_early =
            control.expect.len() < self.expect.len() && !self.expects_violation_of(Property::Liveness);
        if ends_early && within == Liveness::default().within && within < timeout {
            control.liveness.within = Span(timeout.0.saturating_mul(ELECTIONS)).min(MAX_SPAN);
        }
        control
    }

    /// Whether clients use stale reads.
    pub(crate) fn has_stale_reads(&self) -> bool {
        let stale = ReadModeName::Stale;
        let draws = self.workload.as_ref().is_some_and(|workload| workload.reads.contains_key(&stale));
        let asks =
            |action: &Action| matches!(action, Action::Invoke { read: Some(read), .. } if *read == stale);
        draws || self.timeline.iter().any(|moment| asks(&moment.action))
    }

    /// Whether the timeline may change the members of a server that declares such changes.
    pub(crate) fn may_change_members(&self) -> bool {
        self.timeline
            .iter()
            .any(|event| matches!(event.action, Action::ChangeMembership { .. } | Action::Wipe(_)))
    }

    /// Whether the workload or the timeline has this client.
    pub fn has_client(&self, number: u32) -> bool {
        let invokes =
            |event: &TimelineEvent| matches!(event.action, Action::Invoke { client, .. } if client == number);
        self.workload.as_ref().is_some_and(|workload| (1..=workload.clients).contains(&number))
            || self.timeline.iter().any(invokes)
    }

    pub fn expects_violation_of(&self, property: Property) -> bool {
        self.expect.iter().any(|expected| expected.that == Predicate::Violated(property))
    }
}
