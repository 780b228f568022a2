//! The ways in which Linux is harder than the default host of a server. A scenario switches each on for a whole run.

use crate::base::fault::FaultKind;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Declares [`HostFault`] from its table. Each has a [`FaultKind`] of the same name.
macro_rules! host_faults {
    ($($fault:ident: $words:literal,)*) => {
        /// A behaviour of Linux that the host of a server has only if the scenario lists it.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
        #[serde(rename_all = "snake_case")]
        pub enum HostFault {
            $(#[doc = $words] $fault,)*
        }

        impl HostFault {
            pub const ALL: &[Self] = &[$(Self::$fault),*];

            /// The kind under which reports count it, and by which a server rules it out.
            pub const fn kind(self) -> FaultKind {
                match self {
                    $(Self::$fault => FaultKind::$fault,)*
                }
            }

            /// What Linux does, as a sentence.
            pub const fn words(self) -> &'static str {
                match self {
                    $(Self::$fault => $words,)*
                }
            }
        }
    };
}

host_faults! {
    RenameBeforeData: "A file that is renamed over another can get its name before its data, and then lacks that data after a power loss.",
    SyncWithoutNames: "A sync that changes no size or other metadata of its file makes no name durable.",
    RangeSync: "`msync` and a write with `O_DSYNC` make only their own pages durable.",
    ZeroTail: "A file can keep its new size without the new data, and then ends in zeros after a power loss.",
    SplitRead: "A write of more than 1,448 bytes to a stream can arrive in several reads.",
    ShortWrite: "A write to a stream that does not block takes at most 32 KiB.",
    TimeWait: "Without `SO_REUSEADDR`, a port cannot be bound for 60 s after one of its connections was closed.",
    RefusedDatagram: "A datagram to a closed port makes the next call on a connected socket fail.",
    KeepAliveProbes: "Keep-alive uses the interval and the count of its socket.",
    LateTimers: "After a pause, a process can handle waiting requests before its overdue timers.",
    RealMachine: "Process ids go on after a kill, files keep their times and inode numbers, and a TCP connection buffers 3.75 MiB.",
    Leftovers: "`/run`, `/tmp`, `/var/tmp` and shared memory keep their contents until a power loss.",
    UptimeReset: "The monotonic clock starts again after a power loss.",
    DistinctHosts: "Each host has its own uptime and process ids, and lists the files of a directory in its own order.",
    SmallBuffers: "A TCP connection can buffer as little as 256 KiB before its writer blocks.",
    CoarseFileTimes: "The times of files advance in steps of 4 ms, so two changes can have the same time.",
    ReusedInodes: "A new file can get the inode number of a removed one.",
    UnorderedNames: "As on btrfs, a sync makes only the names of its own file or directory durable, and other names can be lost for 30 s.",
    ContainerDns: "As under Docker, the names of a service in an application resolve only to those of its nodes that run.",
}

/// The revision of the protocol of servers that adds the machine of a host. Only Linux programs have one.
pub(crate) const MACHINE_REVISION: u32 = 4;

impl HostFault {
    /// Whether only a host with a machine has it.
    pub const fn needs_machine(self) -> bool {
        matches!(self.kind().first_revision(), Some(MACHINE_REVISION))
    }

    /// Whether a host without it can fail a correct program. Then no search for a simpler scenario takes it away.
    pub const fn prevents_false_alarms(self) -> bool {
        matches!(self, Self::RealMachine | Self::ContainerDns)
    }

    /// Whether the kernel of a program must know it, or the program can notice it, before any power loss or pause.
    pub const fn can_reach_a_running_host(self) -> bool {
        !matches!(
            self,
            Self::RenameBeforeData
                | Self::SyncWithoutNames
                | Self::RangeSync
                | Self::ZeroTail
                | Self::LateTimers
                | Self::UnorderedNames
        )
    }
}

impl FaultKind {
    /// The first revision of the protocol of servers with which it can be simulated; `None` if it is no fault of a host or of its
    /// wall clock.
    pub const fn first_revision(self) -> Option<u32> {
        match self {
            Self::RenameBeforeData
            | Self::SyncWithoutNames
            | Self::ZeroTail
            | Self::SplitRead
            | Self::ClockDrift => Some(1),
            Self::RangeSync
            | Self::ShortWrite
            | Self::TimeWait
            | Self::RefusedDatagram
            | Self::KeepAliveProbes
            | Self::LateTimers
            | Self::WallClockForward
            | Self::WallClockBack => Some(2),
            Self::RealMachine
            | Self::Leftovers
            | Self::UptimeReset
            | Self::DistinctHosts
            | Self::SmallBuffers
            | Self::CoarseFileTimes
            | Self::ReusedInodes
            | Self::UnorderedNames
            | Self::ContainerDns => Some(MACHINE_REVISION),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::serialized_name::serialized_name;

    #[test]
    fn a_host_fault_has_the_same_name_in_scenarios_and_in_declarations() {
        for fault in HostFault::ALL {
            assert_eq!(serialized_name(fault), fault.kind().name());
            assert!(fault.kind().needs_server(), "{fault:?}");
        }
    }
}
