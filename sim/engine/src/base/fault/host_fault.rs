//! Linux behaviours that a server's simulated host leaves out by default. A scenario enables each one for a whole run.

use crate::base::fault::FaultKind;
use serde::{Deserialize, Serialize};

/// Declares [`HostFault`] from its table. Each has a [`FaultKind`] of the same name.
macro_rules! host_faults {
    ($($fault:ident: $words:literal,)*) => {
        /// A Linux behaviour that a scenario can enable on a server's hosts.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        #[cfg_attr(test, derive(schemars::JsonSchema))]
        #[serde(rename_all = "snake_case")]
        pub enum HostFault {
            $(#[doc = $words] $fault,)*
        }

        #[doc(hidden)]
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
    RenameBeforeData: "A rename over another file can become durable before the file's data does, so a power loss can leave the name without \
     the data.",
    SyncWithoutNames: "Syncing a file makes pending directory changes durable only if that file's size or other metadata changed.",
    RangeSync: "`msync` and writes with `O_DSYNC` make only their own pages durable.",
    ZeroTail: "After a power loss, a file can have its new size but not its new data, so that it ends in zeros.",
    SplitRead: "A write of more than 1,448 bytes to a stream can arrive in several reads.",
    ShortWrite: "A non-blocking write to a stream accepts at most 32 KiB.",
    TimeWait: "Without `SO_REUSEADDR`, a port cannot be bound for 60 s after one of its connections was closed.",
    RefusedDatagram: "Sending a datagram to a closed port makes the next call on a connected socket fail.",
    KeepAliveProbes: "Keep-alive uses the probe interval and count that are set on the socket.",
    LateTimers: "After a pause, a process can handle waiting requests before its overdue timers.",
    RealMachine: "Process ids keep increasing after a kill, files keep their times and inode numbers, and a TCP connection buffers 3.75 MiB.",
    Leftovers: "`/run`, `/tmp`, `/var/tmp` and shared memory keep their contents until a power loss.",
    UptimeReset: "The monotonic clock resets after a power loss.",
    DistinctHosts: "Each host has its own uptime and process ids, and lists a directory's files in its own order.",
    SmallBuffers: "A TCP connection can buffer as little as 256 KiB before its writer blocks.",
    CoarseFileTimes: "File timestamps advance in steps of 4 ms, so two changes can have the same timestamp.",
    ReusedInodes: "A new file can reuse the inode number of a deleted one.",
    UnorderedNames: "As on btrfs, syncing a file or directory makes only its own directory entries durable. A power loss can undo changes to other entries for up to 30 s.",
    ContainerDns: "As with Docker, looking up a service's hostname returns only the nodes that are running.",
    InterruptedCalls: "After a pause, a waiting `epoll_wait`, `sigtimedwait` or socket call with a timeout fails with `EINTR`, and a \
     half-finished transfer on a socket or a pipe returns a short count.",
}

#[doc(hidden)]
impl HostFault {
    /// Whether the behaviour requires a host that simulates a whole machine.
    pub const fn needs_machine(self) -> bool {
        self.kind().facts().needs_machine()
    }

    /// Whether a correct program can fail without this behaviour. Shrinking never removes such a behaviour.
    pub const fn prevents_false_alarms(self) -> bool {
        matches!(self, Self::RealMachine | Self::ContainerDns)
    }

    /// Whether the behaviour is enabled in a handwritten scenario that doesn't list it.
    pub const fn is_on_by_default(self) -> bool {
        self.prevents_false_alarms() || matches!(self, Self::InterruptedCalls)
    }

    /// Whether the behaviour matters to a program or its kernel even before the first power loss or pause.
    pub const fn can_reach_a_running_host(self) -> bool {
        !matches!(
            self,
            Self::RenameBeforeData
                | Self::SyncWithoutNames
                | Self::RangeSync
                | Self::ZeroTail
                | Self::LateTimers
                | Self::UnorderedNames
                | Self::InterruptedCalls
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::text::serialized_name::serialized_name;

    #[test]
    fn a_host_fault_has_the_same_name_in_scenarios_and_in_declarations() {
        for fault in HostFault::ALL {
            assert_eq!(serialized_name(fault), fault.kind().name());
            assert!(fault.kind().facts().needs_server(), "{fault:?}");
        }
    }
}
