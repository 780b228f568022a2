//! Distinguishes the two kinds of programs, Rafts and all others, and starts the right kind of simulation for each.

use super::any_system::AnyReplica;
use super::connection::Connection;
use super::hello::Hello;
use super::json_commands::{self, Commands};
use super::replica::ProcessReplica;
use super::workloads;
use seaworthy_core::kv::Store;
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::run::{run_replica, run_world};
use seaworthy_engine::engine::specification::{Specification, TestedApplication};
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::engine::world::Settings;
use seaworthy_engine::interface::replica::ReplicaType;
use seaworthy_engine::scenarios::{CommandText, Scenario};
use seaworthy_server_run::run::run_server;
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

/// The kind of a program, with the specification that it is tested against.
#[derive(Clone)]
pub enum Kind {
    Raft(Specification<Store>),
    Other(Specification<Commands>),
}

impl Kind {
    /// Determines the kind from what a process declared.
    pub fn of(hello: &Hello) -> Self {
        let mut kind = match &hello.promises {
            None => Self::Raft(Store::specification()),
            Some(promises) if hello.workloads().is_empty() => {
                Self::Other(json_commands::specification(promises.templates(), promises.has_own_commands()))
            }
            Some(_) => Self::Other(workloads::specification()),
        };
        for own in &hello.properties {
            match &mut kind {
                Self::Raft(store) => store.properties.push(own.checked_on(ProcessReplica::unmet)),
                Self::Other(commands) => commands.properties.push(own.checked_on(AnyReplica::unmet)),
            }
        }
        kind
    }

    pub fn commands(&self) -> Arc<dyn CommandText> {
        match self {
            Self::Raft(store) => Arc::new(store.clone()),
            Self::Other(commands) => Arc::new(commands.clone()),
        }
    }

    /// Runs a scenario on the nodes behind `connection`.
    pub fn run(
        &self,
        connection: &Rc<RefCell<Connection>>,
        scenario: &Scenario,
        random: &mut Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        match self {
            Self::Raft(store) => run_replica::<ProcessReplica>(connection, store, scenario, random, settings),
            Self::Other(commands) if settings.declaration.server.is_some() => {
                run_server::<AnyReplica>(connection, commands, scenario, random, settings)
            }
            Self::Other(commands) => {
                run_world(ReplicaType::<AnyReplica>::OWN, connection, commands, scenario, random, settings)
            }
        }
    }
}
