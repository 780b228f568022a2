//! The public modules. Each item is listed by name, because the layers below make more public than users should rely on.
//!
//! An item belongs here if the manual, a starter or an example uses it, or if such an item returns it. What only our own
//! crates need belongs in [`internal`](crate::internal).

pub mod by_hand {
    //! Drive a cluster by hand in a test, down to choosing each message.
    //!
    //! ```
    //! use seaworthy_sim::prelude::*;
    //!
    //! System::<Raft>::new().by_hand(3).assert_holds(|sim| {
    //!     sim.elect(1);
    //!     sim.request("SET a 1");
    //!
    //!     sim.hold(Messages::all().to(1).kind("AppendReply"));
    //!     let write = sim.send(1, "SET a 2");
    //!     sim.run_until(|sim| sim.view(2).last == sim.view(1).last);
    //!     assert_eq!(sim.answer(write), None);
    //!
    //!     sim.release(Messages::all());
    //!     sim.run_until(|sim| sim.answer(write).is_some());
    //! });
    //! ```
    //!
    //! The calls become the timeline of an ordinary scenario, and all checkers judge its run. When the test's body returns, all faults
    //! and holds end, and the cluster must recover.

    pub use crate::frontend::cargo_test::by_hand::{
        ByHand, IntoCommand, NextEvent, PendingMessage, SentRequest, Sim,
    };
    #[doc(no_inline)]
    pub use crate::scenario::model::Messages;
}

pub mod capabilities {
    //! Declare what a system exposes to the checkers, what it assumes about the network, and which features it
    //! supports.

    pub use seaworthy_engine::base::declarations::capabilities::{Activation, Capabilities, Feature, Shows};
}

pub mod randomness {
    //! The source of every random decision in a run. [`Randomness`] can pick one of several options, flip a coin or
    //! draw an amount. A draw of 0 always gives the least disruptive result: the first option, "no", or the smallest
    //! amount.

    pub use seaworthy_engine::base::randomness::{Randomness, Stream};
}

pub mod time {
    //! Virtual time, measured in nanoseconds since the start of a run. Each node's own clock may deviate from it.

    pub use seaworthy_engine::base::time::{Span, Time};
}

pub mod workloads {
    //! Workloads for servers. A workload is a set of operations, together with the checker for their answers. See
    //! `docs/workloads.md` for a guide.
    //!
    //! To use one, declare it with [`ServerDesign::workload`](crate::ServerDesign::workload), and make [`Workloads`]
    //! your replica's application. The simulator generates the operations and checks their answers, so your client only
    //! has to execute each [`Command`].

    pub use seaworthy_engine::base::workloads::{
        Access, Answer, Command, Entries, Entry, Start, Workload, Workloads,
    };
}

pub mod specification {
    //! Describe how to test an application: which commands its clients send, how they are written as text, and what
    //! must hold.

    pub use seaworthy_engine::engine::specification::{
        DefaultSpecification, Specification, TestedApplication, TextForm,
    };
}

pub mod custom_property {
    //! The view of the cluster that your own properties receive.

    pub use seaworthy_engine::interface::custom_property::{
        ActiveFault, Cluster, Faults, PropertyResult, RunningNode,
    };
}

#[cfg(feature = "servers")]
pub mod host {
    //! The simulated machine that a *server* runs on. A server uses sockets and files instead of messages and records.
    //!
    //! To turn a [`Replica`](crate::Replica) into a server, declare [`Design::server`](crate::Design::server), set
    //! [`Replica::RUNTIME`](crate::Replica::RUNTIME) to [`runtime`], and implement [`Server`]. The replica then starts from
    //! [`host_of`], makes [`Call`]s with [`HostCalls::call`], and receives [`HostEvent`]s in [`Server::on_host_events`].
    //! Each client is another replica on its own host, and receives its operations in [`Server::perform`].
    //!
    //! Testing a server needs the feature `servers`, which is on by default.
    //!
    //! `docs/faults.md` describes how the network and the disk behave, and `docs/process-protocol.md` shows how these
    //! types are sent to another process.

    pub use seaworthy_server_run::run::runtime;
    pub use seaworthy_server_run::server::{HostCalls, Server, host_of};
    pub use seaworthy_shared_types::{HostId, MemberStep};
    pub use seaworthy_wire::host::{
        Call, Extent, FileKind, HostEvent, HostStart, LingeringPort, ROOT, SEND_BUFFER, StoredFile,
        StreamError, WINDOW,
    };
}

pub mod replica {
    //! The [`Replica`] trait, which a system under test implements.

    pub use seaworthy_engine::interface::replica::{
        BackgroundWork, Boot, DebugForms, DirectedScenario, Effects, InitialState, InjectedBug, Input,
        InputOf, Instruction, MessageFacts, MessageKind, MessageName, NoClients, Replica, ReplyOf, Runtime,
        Service, SparseFile, StorageFormat, Work, WriteFacts,
    };

    pub mod guarantees {
        //! Declare what a system promises its clients: linearizability, or convergence with optional guarantees about
        //! each client's reads.

        pub use seaworthy_engine::interface::replica::guarantees::{
            ClientCommand, CommandAndAnswer, Guarantees, NodeRole, Reflects, Requests, WithoutModel,
        };
    }

    pub mod disk_content {
        //! Ready-made disk records and durable state for adapting a Raft library. They know how to describe themselves
        //! to the checkers.

        pub use seaworthy_engine::interface::replica::disk_content::{
            Disk, Entry, HardState, Snapshot, Write,
        };
    }

    pub mod kv_service {
        //! A ready-made key-value service for adapting a Raft library. It manages the sessions, the store and the
        //! waiting clients.

        pub use seaworthy_engine::interface::replica::kv_service::{Consensus, KvService, Reply};
    }
}

pub mod raft_state {
    //! The imports that a Raft needs, in addition to the [`prelude`](crate::prelude), if it implements
    //! [`Replica`](crate::Replica) itself. Most Rafts can use [`raft_library`](crate::raft_library) instead.

    #[doc(no_inline)]
    pub use crate::observation::{FollowerView, HardStateFact, LogFacts, Promise, SnapshotFact};
    #[doc(no_inline)]
    pub use crate::replica::{InitialState, MessageFacts, MessageKind, WriteFacts};
    pub use seaworthy_core::membership::{Change, Membership};
    pub use seaworthy_core::types::{Bytes, EntryId, LogIndex};
    pub use seaworthy_engine::interface::replica::RaftMessage;
}

pub mod observation {
    //! The parts of a node's state, writes and messages that a [`Replica`](crate::Replica) shows to the checkers.

    pub use seaworthy_engine::base::observation::{
        CarriedEntries, EntryFact, FollowerView, HardStateFact, LogFacts, Promise, ReportedUsage,
        SnapshotFact, View,
    };
}

pub mod property {
    //! The properties that Seaworthy checks. Some are variants of [`Property`], such as [`Property::Linearizability`], and
    //! the others are constants, such as [`Property::CATCH_UP`].

    pub use seaworthy_engine::base::property::{Property, PropertyName};
}

pub mod fault {
    //! The kinds of faults that a system can rule out, and that reports count. A fault is counted only if it takes
    //! effect, so crashing a node that is already down doesn't count.

    pub use seaworthy_engine::base::fault::FaultKind;
}

pub mod bug_catalogue {
    //! The deliberate bugs of the built-in Raft, for a [`Replica`](crate::Replica) that wraps `seaworthy-core`.

    #[doc(no_inline)]
    pub use crate::replica::InjectedBug;
    pub use seaworthy_engine::systems::builtin::bug_catalogue::{all, find};
}

pub mod scenario {
    //! Build a scenario in Rust, or parse one. A scenario describes a cluster, its faults and operations, and what must
    //! hold.
    //!
    //! The types in [`model`] have the same structure as a scenario file, and can express everything that a file can.
    //! Start from [`Scenario::named`], and pass the result to [`Sweep::scenario`](crate::Sweep::scenario):
    //!
    //! ```
    //! use seaworthy_sim::prelude::*;
    //! use seaworthy_sim::scenario::model::{Action, Scenario, TimelineEvent, Workload};
    //! use seaworthy_sim::scenario::scalar::Target;
    //! use seaworthy_sim::time::Span;
    //!
    //! let crash = TimelineEvent { at: Span::seconds(1), action: Action::Crash(vec![Target::Leader]) };
    //! let scenario = Scenario {
    //!     duration: Span::seconds(3),
    //!     workload: Some(Workload::default()),
    //!     timeline: vec![crash],
    //!     ..Scenario::named("leader-crashes", "The cluster survives the crash of its leader.")
    //! };
    //! Sweep::<Raft>::scenario(scenario).assert_holds();
    //! ```
    //!
    //! To read a scenario from JSON, use [`SystemDescription::parse`].

    #[doc(no_inline)]
    pub use model::Scenario;
    pub use seaworthy_search::scenarios::{Diagnostic, Diagnostics, Problem, SystemDescription};

    pub mod model {
        //! The types that make up a scenario file. Their doc comments also serve as the descriptions in the JSON Schema.
        //! Every field except `name` and `claim` has a default, and unknown fields are rejected.

        pub use seaworthy_engine::base::fault::host_fault::HostFault;
        pub use seaworthy_engine::base::workloads::Kind as WorkloadName;
        pub use seaworthy_engine::scenarios::model::{
            Action, Clock, Cluster, CommandName, CpuOfNode, Cpus, CrashPoint, Disk, Disks, Distribution,
            ExchangeFault, Expectation, Fault, FaultPointRule, FileFault, HoldsFor, InitialDisk, Link,
            Liveness, Messages, Nemesis, Network, NodeSituation, Operations, Predicate, ReadModeName, Rule,
            Scenario, Setup, SharedStart, StartFault, TimelineEvent, Verdict, Wait, Workload,
        };
        pub use seaworthy_shared_types::CodePlace;
    }

    pub mod scalar {
        //! The scalar values in scenario files: probabilities, and targets that select a node by number, role or name.

        pub use seaworthy_engine::scenarios::scalar::{NodeName, Ppm, Target};
    }
}

pub mod report {
    //! The verdict and the counts of a run.

    pub use seaworthy_engine::engine::report::{
        Cutoff, FoundViolation, MessageCounts, Missed, OperationCounts, RunReport, RunStatistics as Reached,
        Verdict,
    };
}
