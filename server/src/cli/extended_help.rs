//! What `--help` prints after the options: examples, and what a command does in detail.

/// After the help of the program.
pub(super) const PROGRAM: &str = "\
Examples:
  seaworthy-server                three simulated servers, and a prompt
  seaworthy-server start rpc 5    five real servers on loopback, and a prompt
  printf 'SET a 1\\nGET a\\n' | seaworthy-server
  seaworthy-server client --endpoints 127.0.0.1:7101 --command 'GET a'";

/// After the help of `serve`.
pub(super) const SERVE: &str = "\
One of three servers. The same command starts it for the first time and later:
  seaworthy-server serve --id 1 --listen 127.0.0.1:7101 --data data/1 \\
    --peers 1=127.0.0.1:7101,2=127.0.0.1:7102,3=127.0.0.1:7103

The cluster begins when all three have started and have found that none of them
belongs to one. A server whose data directory was lost is refused by the others.

A fourth server, with all others in --peers, which an operator then adds:
  seaworthy-server serve --id 4 --listen 127.0.0.1:7104 --data data/4 \\
    --join --peers 1=127.0.0.1:7101,2=127.0.0.1:7102,3=127.0.0.1:7103
  seaworthy-server member --endpoints 127.0.0.1:7101 add 4

A configuration file is a JSON object whose fields are the long options, such
as {\"id\": 1, \"listen\": \"127.0.0.1:7101\", \"join\": true}. The command line
overrides the file, and the file overrides the environment variables.

Logs go to stderr; SEAWORTHY_LOG=debug shows more. SIGHUP reloads the
certificates, and does nothing without TLS. On SIGTERM or SIGINT a leader
transfers its leadership, and the server exits.

With TLS, the names of a certificate (subject alternative names of type DNS) say
what its owner may do. In a cluster with the name demo (--cluster demo):
  node-3.demo   exchange messages with other servers as server 3
  server.demo   accept connections; each server needs this and its node name
  client.demo   run commands
  admin.demo    read the status, change members, take snapshots
If a certificate has an extended key usage, that of a server needs serverAuth
and clientAuth, and that of a client or operator needs clientAuth.";

/// After the help of `backup`.
pub(super) const BACKUP: &str = "\
Save a backup while the cluster runs, and start a new cluster from it:
  seaworthy-server backup save --endpoints 10.0.0.1:7101 monday.backup
  seaworthy-server backup restore monday.backup --cluster demo-2 --id 1 \\
    --data /var/lib/seaworthy
  seaworthy-server serve --cluster demo-2 --id 1 --data /var/lib/seaworthy \\
    --join …

The new cluster has one server. Add the others with empty data directories:
start them with `serve --join`, and run `member add`.";

/// After the help of `torture`.
#[cfg(any(feature = "simulator", test))]
pub(super) const TORTURE: &str = "\
Starts three server processes on loopback, with their data in a temporary
directory, and clients that read and write all the time. Each round injects one
fault (kills servers, freezes one, or cuts connections between them) and waits
until the cluster serves again. As root, on a machine with loop devices,
mkfs.ext4 and xfs_io, it also cuts the power of servers, and breaks and fills
their disks. At the end it reads every key, and checks that everything that the
clients saw is linearizable.

Exit codes:
   0  no violation
   1  the answers are not linearizable, the cluster did not recover from a
      fault, a disconnected server raised its term, or an overloaded server
      used too much memory or recovered too slowly
   2  wrong usage
   3  undecided: the linearizability check exceeded its budget
   4  this machine does not support what was asked for
  70  the test itself failed, for example because a process did not start

Fifty failovers; a network that really loses packets; a minute of overload:
  seaworthy-server torture --rounds 50 --faults kill-leader
  seaworthy-server torture --rounds 90 --network kernel
  seaworthy-server torture --rounds 1 --faults overload

Two control experiments, which must report a violation: stale reads, and disks
that sync nothing (with the package eatmydata of Debian):
  seaworthy-server torture --rounds 9 --faults isolate-leader --reads stale
  export LD_PRELOAD=libeatmydata.so
  seaworthy-server torture --rounds 3 --faults cut-all-power";

/// After the help of `bench`.
pub(super) const BENCH: &str = "\
Starts two clusters of three server processes on loopback: one with its data on
the disk, where every write waits for syncs, and one with its data in /dev/shm,
where a sync costs nothing. Each client sends one operation after another:
writes of 100 bytes, and linearizable reads. Each round measures every cluster
with every number of clients; the report shows the medians of all rounds.

To compare with a running etcd cluster:
  seaworthy-server bench --etcd 127.0.0.1:2379,127.0.0.1:2479,127.0.0.1:2579";

#[cfg(test)]
mod tests {
    use super::*;

    /// Users copy the examples line by line.
    #[test]
    fn the_extended_help_fits_a_terminal_of_80_columns() {
        let texts = [PROGRAM, SERVE, BACKUP, TORTURE, BENCH];
        let lines = texts.iter().flat_map(|text| text.lines());
        let long: Vec<&str> = lines.filter(|line| 80 < line.chars().count()).collect();
        assert!(long.is_empty(), "{long:#?}");
    }
}
