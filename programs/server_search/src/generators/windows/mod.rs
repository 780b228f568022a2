//! The table of windows. A window is a fixed series of faults and load, for a sequence that the random walk produces
//! too seldom.

pub(super) mod contention;
pub(crate) mod disks;
pub(super) mod returns;
pub(super) mod relay;
mod long_outage;
mod late_messages;
mod late_replies;
mod rival_updates;
mod services;
pub(super) mod exchanges;

use super::parts::ScenarioBuilder;
use super::parts::outages::*;

#[derive(Debug)]
pub(crate) struct Window {
    /// The argument that selects it.
    pub(crate) name: &'static str,
    /// The window's share of the `windows` generator's runs, relative to the other windows that apply to the system.
    pub(crate) weight: u64,
    /// The window's share for a cluster, where `situations` already does the work of some windows.
    pub(crate) cluster_weight: u64,
    /// Whether the window applies to a system.
    pub(super) needs: fn(&ScenarioBuilder<'_>) -> bool,
    pub(super) write: fn(&mut ScenarioBuilder<'_>),
}

/// All windows. Each also has its own generator in [`SINGLE_WINDOWS`](seaworthy_search::generators::SINGLE_WINDOWS).
pub(crate) static WINDOWS: [Window; 15] = [
    Window {
        name: "windows/service-outage",
        weight: 48,
        cluster_weight: 48,
        needs: services::has_services,
        write: services::service_outage,
    },
    Window {
        name: "windows/exchanges",
        weight: 64,
        cluster_weight: 64,
        needs: |builder| !exchanges::interruptions(builder).is_empty(),
        write: exchanges::some_exchanges,
    },
    Window {
        name: "windows/long-outage",
        weight: 3,
        cluster_weight: 2,
        needs: |builder| !builder.allowed(&long_outage::LASTING).is_empty(),
        write: long_outage::long_outage,
    },
    Window {
        name: "windows/contention",
        weight: 3,
        cluster_weight: 2,
        needs: |_| true,
        write: contention::contention,
    },
    Window {
        name: "windows/transactions",
        weight: 5,
        cluster_weight: 5,
        needs: contention::has_transactions,
        write: contention::transactions,
    },
    Window {
        name: "windows/file-operation",
        weight: 6,
        cluster_weight: 5,
        needs: |builder| !disks::file_faults(builder).is_empty(),
        write: disks::file_operation,
    },
    Window {
        name: "windows/catch-up",
        weight: 6,
        cluster_weight: 0,
        needs: |builder| builder.has_peers() && !builder.allowed(&ABSENCES).is_empty(),
        write: returns::catch_up,
    },
    Window {
        name: "windows/rival-updates",
        weight: 12,
        cluster_weight: 12,
        needs: |builder| builder.is_leaderless() && builder.tolerates_node_loss() && builder.allows(&BRIDGE),
        write: rival_updates::rival_updates,
    },
    Window {
        name: "windows/late-messages",
        weight: 1,
        cluster_weight: 3,
        needs: |builder| builder.allows(&LATE_PACKETS),
        write: late_messages::late_messages,
    },
    Window {
        name: "windows/late-replies",
        weight: 3,
        cluster_weight: 2,
        needs: late_replies::can_delay_replies,
        write: late_replies::late_replies,
    },
    Window {
        name: "windows/torn-record",
        weight: 2,
        cluster_weight: 2,
        needs: |builder| builder.allows(&TORN_WRITE),
        write: disks::torn_record,
    },
    Window {
        name: "windows/relay",
        weight: 2,
        cluster_weight: 2,
        needs: |builder| {
            builder.has_peers() && 2 < builder.replicas().len() && !builder.allowed(&ABSENCES).is_empty()
        },
        write: relay::relay,
    },
    Window {
        name: "windows/damaged-disk",
        weight: 2,
        cluster_weight: 2,
        needs: disks::may_damage_a_disk,
        write: disks::damaged_disk,
    },
    Window {
        name: "windows/unsynced-data",
        weight: 1,
        cluster_weight: 1,
        needs: |builder| {
            !builder.survey.start.lacks_syncs
                && builder.allows(&KILL_AT_FILE)
                && builder.allows(&POWER_LOSS_AT_FILE)
        },
        write: disks::unsynced_data,
    },
    Window {
        name: "windows/growing-file",
        weight: 1,
        cluster_weight: 1,
        needs: |builder| {
            let system = &builder.system.declaration;
            system.has_machine() && system.has_clients && builder.allows(&POWER_LOSS_AT_FILE)
        },
        write: disks::growing_file,
    },
];

/// The only window that a generator such as `windows/catch-up` writes.
pub(super) fn named(generator: &str) -> Option<&'static Window> {
    WINDOWS.iter().find(|window| window.name == generator)
}
