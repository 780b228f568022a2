//! The imports that most applications, replicas and tests need: `use seaworthy_sim::prelude::*;`

pub use crate::base::observation::View;
pub use crate::interface::custom_property::ActiveFault;
pub use crate::interface::replica::guarantees::{
    ClientCommand, Guarantees, NodeRole, Requests, WithoutModel,
};
pub use crate::interface::replica::{Boot, DebugForms, Effects, Input, InputOf, Instruction, NoClients};
pub use crate::{Capabilities, Cluster, Design, Feature, Property, Replica, Service, Shows, Sweep, System};
pub use seaworthy_core::kv::{self, Store};
pub use seaworthy_core::raft::{ReadMode, Refusal};
pub use seaworthy_core::role::Role;
pub use seaworthy_core::state_machine::{Operation, Outcome, Request};
pub use seaworthy_core::types::{Instant, NodeId, SessionId, Term, Token, WriteSeq};
pub use seaworthy_core::{Application, Raft};
pub use seaworthy_history::Model;
