//! The public modules that re-export items from the engine. Each item is listed by name, because the engine makes more
//! public than users should rely on.

pub mod capabilities {
    //! Declare what a system exposes to the checkers, what it assumes about the network, and which features it
    //! supports.

    pub use crate::base::capabilities::{Activation, Capabilities, Feature, Shows};
}

pub mod history {
    //! The client history of a run: when each operation was invoked, and how it completed.

    pub use crate::base::history::{
        ClientId, CommandText, Completion, HistoryEvent, OperationId, RecordedEvent,
    };
}

pub mod randomness {
    //! The source of every random decision in a run. [`Randomness`] can pick one of several options, flip a coin or
    //! draw an amount. A draw of 0 always gives the least disruptive result: the first option, "no", or the smallest
    //! amount.

    pub use crate::base::randomness::{Randomness, Stream};
}

pub mod time {
    //! Virtual time, measured in nanoseconds since the start of a run. Each node's own clock may deviate from it.

    pub use crate::base::time::{Span, Time};
}

pub mod workloads {
    //! Workloads for servers. A workload is a set of operations, together with the checker for their answers. See
    //! `docs/workloads.md` for a guide.
    //!
    //! To use one, declare it with [`ServerDesign::workload`](crate::ServerDesign::workload), and make [`Workloads`]
    //! your replica's application. The simulator generates the operations and checks their answers, so your client only
    //! has to execute each [`Command`].

    pub use crate::base::workloads::{Access, Answer, Command, Entries, Entry, Start, Workload, Workloads};
}

pub mod specification {
    //! Describe how to test an application: which commands its clients send, how they are written as text, and what
    //! must hold.

    pub use crate::engine::specification::{
        DefaultSpecification, Specification, TestedApplication, TextForm,
    };
}

pub mod custom_property {
    //! The view of the cluster that your own properties receive.

    pub use crate::interface::custom_property::{ActiveFault, Cluster, Faults, PropertyResult, RunningNode};
}

pub mod host {
    //! The simulated machine that a *server* runs on. A server uses sockets and files instead of messages and records.
    //!
    //! To turn a [`Replica`](crate::Replica) into a server, declare [`Design::server`](crate::Design::server). The
    //! replica then starts from [`Boot::host`](crate::replica::Boot::host), makes [`Call`]s with
    //! [`Effects::call`](crate::replica::Effects::call), and receives [`HostEvent`]s in
    //! [`Replica::on_host_events`](crate::Replica::on_host_events). Each client is another replica on its own host, and
    //! receives its operations in [`Replica::perform`](crate::Replica::perform).
    //!
    //! `docs/hosts.md` describes how the network and the disk behave, and `docs/server-protocol.md` shows how these
    //! types are sent to another process.

    pub use crate::interface::host::{
        Call, Extent, FileKind, HostEvent, HostId, HostStart, LingeringPort, MemberStep, ROOT, SEND_BUFFER,
        StoredFile, StreamError, WINDOW,
    };
}

pub mod replica {
    //! The [`Replica`] trait, which a system under test implements. See [`crate::raft_replica`] for our own Raft's
    //! implementation.

    #[doc(hidden)]
    pub use crate::interface::replica::SparseFile;
    pub use crate::interface::replica::{
        BackgroundWork, Boot, DebugForms, DirectedScenario, Effects, InitialState, InjectedBug, Input,
        InputOf, Instruction, MessageFacts, MessageKind, MessageName, NoClients, Replica, ReplyOf, Service,
        StorageFormat, Work, WriteFacts,
    };

    pub mod guarantees {
        //! Declare what a system promises its clients: linearizability, or convergence with optional guarantees about
        //! each client's reads.

        pub use crate::interface::replica::guarantees::{
            ClientCommand, CommandAndAnswer, Guarantees, NodeRole, Reflects, Requests, WithoutModel,
        };
    }

    pub mod disk_content {
        //! Ready-made disk records and durable state for adapting a Raft library. They know how to describe themselves
        //! to the checkers.

        pub use crate::interface::replica::disk_content::{Disk, Entry, HardState, Snapshot, Write};
    }

    pub mod kv_service {
        //! A ready-made key-value service for adapting a Raft library. It manages the sessions, the store and the
        //! waiting clients.

        pub use crate::interface::replica::kv_service::{Consensus, KvService, Reply};
    }
}

pub mod raft_state {
    //! The imports that a Raft implementation needs, in addition to the [`prelude`](crate::prelude), to expose its
    //! state: `use seaworthy_sim::raft_state::*;`. See `docs/your-raft.md` for a guide.

    pub use crate::base::observation::{FollowerView, HardStateFact, LogFacts, Promise, SnapshotFact};
    pub use crate::interface::replica::{InitialState, MessageFacts, MessageKind, RaftMessage, WriteFacts};
    pub use seaworthy_core::membership::{Change, Membership};
    pub use seaworthy_core::types::{Bytes, EntryId, LogIndex};
}

pub mod raft_replica {
    //! The [`Replica`](crate::Replica) implementation for `seaworthy-core`, which lets the simulator run the same code
    //! as the real server.

    pub use crate::systems::builtin::raft_replica::{FromInjected, RaftReplica, SYSTEM};
}
