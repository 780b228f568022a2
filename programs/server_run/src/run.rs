//! Builds the world of a server, and runs one scenario in it.

use crate::checking::Checks;
use crate::connections::Streams;
use crate::connections::exchanges::Exchanges;
use crate::counts::ServerCounts;
use crate::data_flow::known_values::KnownValues;
use crate::ending::last_checks::LastChecks;
use crate::ending::livelocks::LivelockBrake;
use crate::features::RunFeatures;
use crate::logs::RecentLogs;
use crate::machine::Machine;
use crate::machine::limits::ServerLimits;
use crate::operators::command_after_faults::CommandAfterFaults;
use crate::operators::members::Members;
use crate::requests::Requests;
use crate::server::{Program, Server};
use crate::test_commands::Tests;
use crate::workloads::WorkloadCommands;
use crate::{ServerRun, Servers, inspection};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::cluster::node_sets::NodeSet;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::engine::erased::Erased;
use seaworthy_engine::engine::host::Standing;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::run::{RunScenario, run_to_verdict};
use seaworthy_engine::engine::specification::Specification;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::engine::workload::CommandSource;
use seaworthy_engine::engine::world::{Settings, World};
use seaworthy_engine::interface::replica::{Replica, ReplicaType, Runtime};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_shared_types::server_counts::DroppedLines;
use std::any::Any;

/// The value of [`Replica::RUNTIME`] for the server `S`.
pub const fn runtime<S: Server>() -> Runtime {
    RunScenario::runtime(&const { RunScenario(run_erased::<S>) })
}

/// Runs the server with its type erased. All servers of an application share that code, so an edit to one recompiles
/// little.
fn run_erased<S: Server>(
    context: &dyn Any,
    specification: &Specification<S::Application>,
    scenario: &Scenario,
    random: &mut Randomness,
    settings: Settings<'_>,
) -> (RunReport, Recording) {
    run_program(
        Erased::type_of::<S>(),
        &Program::<S>::ERASED,
        context,
        specification,
        scenario,
        random,
        settings,
    )
}

/// Runs a scenario in a world of the server's own type.
pub fn run_server<S: Server>(
    context: &dyn Any,
    specification: &Specification<S::Application>,
    scenario: &Scenario,
    random: &mut Randomness,
    settings: Settings<'_>,
) -> (RunReport, Recording) {
    run_program(ReplicaType::<S>::OWN, &Program::<S>::OWN, context, specification, scenario, random, settings)
}

fn run_program<R: Replica>(
    replica_type: &'static ReplicaType<R>,
    program: &'static Program<R>,
    context: &dyn Any,
    specification: &Specification<R::Application>,
    scenario: &Scenario,
    random: &mut Randomness,
    settings: Settings<'_>,
) -> (RunReport, Recording) {
    run_to_verdict(scenario, random, settings, &mut |scenario, random, settings| {
        let commands: Box<dyn CommandSource<R::Application>> =
            match specification.carrier_for(settings.declaration) {
                Some(carrier) => Box::new(WorkloadCommands::new(carrier, scenario, settings.declaration)),
                None => specification.command_source(scenario),
            };
        let world_config = settings.world_config(replica_type, context, specification, scenario, random);
        let servers = Servers::new(program, scenario, settings);
        World::with_nodes(world_config, servers, commands, |world| ServerRun { world }.prepare())
            .observed(settings)
            .run_with(|world| ServerRun { world }.show_next_event())
    })
}

impl<R: Replica> Servers<R> {
    fn new(program: &'static Program<R>, scenario: &Scenario, settings: Settings<'_>) -> Self {
        let nodes = (1..=scenario.cluster.servers()).map(NodeId::new);
        Self {
            program,
            machines: nodes.map(|node| Machine::new(node, scenario, settings.declaration)).collect(),
            checks: Checks::default(),
            counts: ServerCounts::default(),
            inspector: inspection::begin_run(settings.options.record),
            followed: settings.options.record.then(Box::default),
            limits: ServerLimits::in_force(),
            unmeasured: 0,
            clients: SortedMap::new(),
            streams: Streams::new(&scenario.host_faults),
            volumes: Vec::new(),
            members: Members::founded_by(scenario.cluster.nodes),
            after_faults: CommandAfterFaults::default(),
            tests: Tests::of(scenario),
            last_checks: LastChecks::default(),
            livelock_brake: LivelockBrake::default(),
            client_cuts: Vec::new(),
            clogged: Vec::new(),
            absent: NodeSet::MAX,
            polls_leader_rarely: false,
            kept_extents: Default::default(),
            interruptions: SortedMap::new(),
            exchanges: Exchanges::default(),
            requests: Requests::default(),
            aims_at_exchanges: scenario.enabled_faults().contains(&FaultKind::InterruptExchange),
            awaited_exchanges: Vec::new(),
            unsupported: None,
            hides_refusals: settings.hides_refusals,
            keeps_unsynced_writes: settings.keeps_unsynced_writes,
            survey_events: Vec::new(),
            values: KnownValues::default(),
            logs: RecentLogs::default(),
            features: settings.collects_features.then(RunFeatures::default),
            dropped_lines: DroppedLines::default(),
        }
    }
}

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Adapts a new world, before any event is scheduled.
    fn prepare(&mut self) {
        for host in &mut self.world.hosts {
            host.disk.holds_only_faults = true;
            if self.world.scenario.cluster.nodes < host.id.get() {
                host.standing = Standing::Outside;
            }
        }
        self.hold_faults_for_tests();
        self.begin_shared_start();
    }
}
