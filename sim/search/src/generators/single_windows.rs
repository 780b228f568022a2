//! The names and descriptions of the windows: short runs of a server, each of which aims a few faults at one kind of moment.

use super::Generator;

/// A generator for each window. These are not part of the mix, so each runs only when the user names it.
pub static SINGLE_WINDOWS: [Generator; 15] = [
    Generator::for_servers(
        "windows/service-outage",
        "Each service of an application with tests suffers each kind of outage in turn.",
    ),
    Generator::for_servers(
        "windows/exchanges",
        "A request between two services is lost, its reply is lost or late, or its caller dies. Each request that the drivers cause is targeted in turn.",
    ),
    Generator::for_servers(
        "windows/long-outage",
        "One node is paused, cut off in some way, or has a hung sync or a full disk, often for longer than a lease.",
    ),
    Generator::for_servers(
        "windows/contention",
        "Clients compete for one key, while threads stall or syncs are slow.",
    ),
    Generator::for_servers(
        "windows/transactions",
        "Up to eight transactions begin at nearly the same moment, again and again. Often, each one reads a key that the next one changes.",
    ),
    Generator::for_servers(
        "windows/file-operation",
        "A fault hits a particular operation on one file, while clients write, a command runs, or the node stops or starts.",
    ),
    Generator::for_servers(
        "windows/catch-up",
        "A node misses writes, deletions and commands. As it returns, it is hit by a command or a fault, or its transfer is interrupted.",
    ),
    Generator::for_servers(
        "windows/rival-updates",
        "In a cluster without a leader, two nodes update one key through a third, while messages are late or lost and a node restarts.",
    ),
    Generator::for_servers(
        "windows/late-messages",
        "A node's messages arrive after the others have moved on without it.",
    ),
    Generator::for_servers(
        "windows/late-replies",
        "A single reply between two nodes is late, while clients keep writing and reading.",
    ),
    Generator::for_servers("windows/torn-record", "The power fails in the middle of a small write."),
    Generator::for_servers(
        "windows/relay",
        "Several nodes are away, and the only node with the newest writes loses power, or has only just caught up itself.",
    ),
    Generator::for_servers(
        "windows/damaged-disk",
        "Files of one node are damaged, and the leader is lost. The run does not check recovery.",
    ),
    Generator::for_servers(
        "windows/unsynced-data",
        "A node is killed before a sync, is read after its next start, and then loses power.",
    ),
    Generator::for_servers(
        "windows/growing-file",
        "Clients write large values, and the power fails before the first sync of a file that was made larger.",
    ),
];
