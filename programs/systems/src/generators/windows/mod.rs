//! The table of windows. A window is a fixed series of parts, for a sequence that the walk makes too seldom.

pub(super) mod contention;
pub(crate) mod disks;
pub(super) mod returns;
mod long_outage;
mod late_messages;
mod late_replies;
mod rival_updates;
mod services;
pub(super) mod exchanges;

use super::parts::ServerRun;
use super::parts::outages::*;

#[derive(Debug)]
pub(crate) struct Window {
    /// The argument that selects it.
    pub(crate) name: &'static str,
    /// For `seaworthy list` and the manual.
    pub(crate) description: &'static str,
    /// The window's share of the `windows` generator's runs, relative to the other windows that apply to the system.
    pub(crate) weight: u64,
    /// The same for a cluster, where `situations` already does the work of some windows.
    pub(crate) cluster_weight: u64,
    pub(super) needs: fn(&ServerRun<'_>) -> bool,
    pub(super) write: fn(&mut ServerRun<'_>),
}

pub(crate) static WINDOWS: [Window; 15] = [
    Window {
        name: "windows/service-outage",
        description: "Each service of an application with tests suffers each kind of outage in turn.",
        weight: 48,
        cluster_weight: 48,
        needs: services::has_services,
        write: services::service_outage,
    },
    Window {
        name: "windows/exchanges",
        description: "A request between two services is lost, its reply is lost or late, or its caller dies. Each request that the drivers cause is targeted in turn.",
        weight: 64,
        cluster_weight: 64,
        needs: |run| !exchanges::interruptions(run).is_empty(),
        write: exchanges::some_exchanges,
    },
    Window {
        name: "windows/long-outage",
        description: "One node is paused, cut off in some way, or has a hung sync or a full disk, often for longer than a lease.",
        weight: 3,
        cluster_weight: 2,
        needs: |run| !run.allowed(&long_outage::LASTING).is_empty(),
        write: long_outage::long_outage,
    },
    Window {
        name: "windows/contention",
        description: "Clients compete for one key, while threads stall or syncs are slow.",
        weight: 3,
        cluster_weight: 2,
        needs: |_| true,
        write: contention::contention,
    },
    Window {
        name: "windows/transactions",
        description: "Up to eight transactions begin at nearly the same moment, again and again. Often, each one reads a key that the next one changes.",
        weight: 5,
        cluster_weight: 5,
        needs: contention::has_transactions,
        write: contention::transactions,
    },
    Window {
        name: "windows/file-operation",
        description: "A fault hits a particular operation on one file, while clients write, a command runs, or the node stops or starts.",
        weight: 6,
        cluster_weight: 5,
        needs: |run| !disks::file_faults(run).is_empty(),
        write: disks::file_operation,
    },
    Window {
        name: "windows/catch-up",
        description: "A node misses writes, deletions and commands. As it returns, it is hit by a command or a fault, or its transfer is interrupted.",
        weight: 6,
        cluster_weight: 0,
        needs: |run| run.has_peers() && !run.allowed(&ABSENCES).is_empty(),
        write: returns::catch_up,
    },
    Window {
        name: "windows/rival-updates",
        description: "In a cluster without a leader, two nodes update one key through a third, while messages are late or lost and a node restarts.",
        weight: 12,
        cluster_weight: 12,
        needs: |run| run.is_leaderless() && run.tolerates_node_loss() && run.allows(&BRIDGE),
        write: rival_updates::rival_updates,
    },
    Window {
        name: "windows/late-messages",
        description: "A node's messages arrive after the others have moved on without it.",
        weight: 1,
        cluster_weight: 3,
        needs: |run| run.allows(&LATE_PACKETS),
        write: late_messages::late_messages,
    },
    Window {
        name: "windows/late-replies",
        description: "A single reply between two nodes is late, while clients keep writing and reading.",
        weight: 3,
        cluster_weight: 2,
        needs: late_replies::can_delay_replies,
        write: late_replies::late_replies,
    },
    Window {
        name: "windows/torn-record",
        description: "The power fails in the middle of a small write.",
        weight: 2,
        cluster_weight: 2,
        needs: |run| run.allows(&TORN_WRITE),
        write: disks::torn_record,
    },
    Window {
        name: "windows/relay",
        description: "Several nodes are away, and the only node with the newest writes loses power, or has only just caught up itself.",
        weight: 2,
        cluster_weight: 2,
        needs: |run| run.has_peers() && 2 < run.replicas().len() && !run.allowed(&ABSENCES).is_empty(),
        write: returns::relay,
    },
    Window {
        name: "windows/damaged-disk",
        description: "Files of one node are damaged, and the leader is lost. The run does not check recovery.",
        weight: 2,
        cluster_weight: 2,
        needs: disks::may_damage_a_disk,
        write: disks::damaged_disk,
    },
    Window {
        name: "windows/unsynced-data",
        description: "A node is killed before a sync, is read after its next start, and then loses power.",
        weight: 1,
        cluster_weight: 1,
        needs: |run| {
            !run.survey.start.lacks_syncs && run.allows(&KILL_AT_FILE) && run.allows(&POWER_LOSS_AT_FILE)
        },
        write: disks::unsynced_data,
    },
    Window {
        name: "windows/growing-file",
        description: "Clients write large values, and the power fails before the first sync of a file that was made larger.",
        weight: 1,
        cluster_weight: 1,
        needs: |run| {
            let system = &run.system.declaration;
            system.has_machine() && system.has_clients && run.allows(&POWER_LOSS_AT_FILE)
        },
        write: disks::growing_file,
    },
];
