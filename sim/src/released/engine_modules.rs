//! The documented modules whose items are all in the engine. They are listed, because more is public there than users may rely on.

pub mod capabilities {
    //! What a system under test shows to the checkers, assumes of its links, and supports.

    pub use crate::base::capabilities::{Activation, Capabilities, Feature, Shows};
}

pub mod history {
    //! What clients saw: invocations and completions.

    pub use crate::base::history::{
        ClientId, CommandText, Completion, HistoryEvent, OperationId, RecordedEvent,
    };
}

pub mod randomness {
    //! The only source of random decisions: [`Randomness`] draws one of n, yes or no, or an amount. A draw of 0 is always
    //! the answer that disturbs least: the first, no, the least amount.

    pub use crate::base::randomness::{Randomness, Stream};
}

pub mod time {
    //! Virtual time: nanoseconds since the start of a run. The clocks of nodes differ from it.

    pub use crate::base::time::{Span, Time};
}

pub mod workloads {
    //! The workloads of a server: kinds of operations, each with its checker. `docs/workloads.md` is the guide.
    //!
    //! A server declares each with [`ServerDesign::workload`](crate::ServerDesign::workload), and has the application [`Workloads`]. The
    //! simulator draws the operations and judges their answers, so the server's client only carries out each [`Command`].

    pub use crate::base::workloads::{Access, Answer, Command, Entries, Entry, Start, Workload, Workloads};
}

pub mod specification {
    //! How an application is tested: the commands that clients send, their text form, and what must hold.

    pub use crate::engine::specification::{
        DefaultSpecification, Specification, TestedApplication, TextForm,
    };
}

pub mod custom_property {
    //! Properties that a user writes, and the cluster as they see it.

    pub use crate::interface::custom_property::{ActiveFault, Cluster, Faults, PropertyResult, RunningNode};
}

pub mod host {
    //! The host of a *server*: a program with sockets and files instead of messages and records.
    //!
    //! A [`Replica`](crate::Replica) becomes a server with [`Design::server`](crate::Design::server). It starts from
    //! [`Boot::host`](crate::replica::Boot::host), makes [`Call`]s with [`Effects::call`](crate::replica::Effects::call), and hears
    //! [`HostEvent`]s in [`Replica::on_host_events`](crate::Replica::on_host_events). Each client is a further replica on a host of its
    //! own, which gets its operations in [`Replica::perform`](crate::Replica::perform).
    //!
    //! `docs/hosts.md` says what the network and the disk do. These types are also the lines of `docs/server-protocol.md`.

    pub use crate::interface::host::{
        Call, Extent, FileKind, HostEvent, HostId, HostStart, LingeringPort, MemberStep, ROOT, SEND_BUFFER,
        StoredFile, StreamError, WINDOW,
    };
}

pub mod replica {
    //! The trait that a system under test implements. [`crate::raft_replica`] implements it for `seaworthy-core`.

    #[doc(hidden)]
    pub use crate::interface::replica::SparseFile;
    pub use crate::interface::replica::{
        BackgroundWork, Boot, DebugForms, DirectedScenario, Effects, InitialState, InjectedBug, Input,
        InputOf, Instruction, MessageFacts, MessageKind, MessageName, NoClients, Replica, ReplyOf, Service,
        StorageFormat, Work, WriteFacts,
    };

    pub mod guarantees {
        //! What a system promises: linearizability, or convergence with optional guarantees for the reads of each client.

        pub use crate::interface::replica::guarantees::{
            ClientCommand, CommandAndAnswer, Guarantees, NodeRole, Reflects, Requests, WithoutModel,
        };
    }

    pub mod disk_content {
        //! Records and durable state for the adapter of any Raft library, with their description for the checkers.

        pub use crate::interface::replica::disk_content::{Disk, Entry, HardState, Snapshot, Write};
    }

    pub mod kv_service {
        //! The service on top of consensus: sessions, the key-value store, and the waiting clients. For the adapter of
        //! any Raft library.

        pub use crate::interface::replica::kv_service::{Consensus, KvService, Reply};
    }
}

pub mod raft_state {
    //! All that a Raft needs besides the [`prelude`](crate::prelude) to show its state: `use seaworthy_sim::raft_state::*;`.
    //! `docs/your-raft.md` is the guide.

    pub use crate::base::observation::{FollowerView, HardStateFact, LogFacts, Promise, SnapshotFact};
    pub use crate::interface::replica::{InitialState, MessageFacts, MessageKind, RaftMessage, WriteFacts};
    pub use seaworthy_core::membership::{Change, Membership};
    pub use seaworthy_core::types::{Bytes, EntryId, LogIndex};
}

pub mod raft_replica {
    //! `seaworthy-core` as a [`Replica`](crate::Replica): the simulator runs the same code as the real server.

    pub use crate::systems::builtin::raft_replica::{FromInjected, RaftReplica, SYSTEM};
}
