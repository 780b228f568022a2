//! The imports that most applications, replicas and tests need: `use seaworthy_sim::prelude::*;`

pub use seaworthy_core::kv::Store;
pub use seaworthy_core::raft::{ReadMode, Refusal};
pub use seaworthy_core::role::Role;
pub use seaworthy_core::state_machine::{Operation, Outcome, Request};
pub use seaworthy_core::types::{Instant, NodeId, SessionId, Term, Token, WriteSeq};
pub use seaworthy_core::{Application, Raft};
pub use seaworthy_history::Model;

#[doc(no_inline)]
pub use crate::{
    Capabilities, Cluster, Design, Feature, Property, Replica, Service, Shows, Sweep, System,
    custom_property::ActiveFault,
    observation::View,
    replica::guarantees::{ClientCommand, Guarantees, NodeRole, Requests, WithoutModel},
    replica::{Boot, DebugForms, Effects, Input, InputOf, Instruction, NoClients},
    scenario::model::Messages,
};
#[doc(no_inline)]
pub use seaworthy_core::kv;
