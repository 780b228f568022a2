//! What `--help` prints after the options: examples, and what a command does in detail.

/// The text that follows the program's own help.
pub(super) const PROGRAM: &str = "\
Examples:
  seaworthy-server                three simulated servers, and a prompt
  seaworthy-server start rpc 5    five real servers on loopback, and a prompt
  printf 'SET a 1\\nGET a\\n' | seaworthy-server
  seaworthy-server client --endpoints 127.0.0.1:7101 --command 'GET a'";

/// The text that follows the help of `serve`.
pub(super) const SERVE: &str = "\
To run one of three servers, use the same command for every start:
  seaworthy-server serve --id 1 --listen 127.0.0.1:7101 --data data/1 \\
    --peers 1=127.0.0.1:7101,2=127.0.0.1:7102,3=127.0.0.1:7103

The cluster forms once all three servers have started, and have confirmed that
none of them already belongs to a cluster. If a server loses its data directory,
the others refuse it.

To add a fourth server, list the others in --peers, and then run `member add`:
  seaworthy-server serve --id 4 --listen 127.0.0.1:7104 --data data/4 \\
    --join --peers 1=127.0.0.1:7101,2=127.0.0.1:7102,3=127.0.0.1:7103
  seaworthy-server member --endpoints 127.0.0.1:7101 add 4

A configuration file is a JSON object whose fields are the long options, such
as {\"id\": 1, \"listen\": \"127.0.0.1:7101\", \"join\": true}. The command line
overrides the file, and the file overrides the environment variables.

Logs go to stderr; SEAWORTHY_LOG=debug shows more. SIGHUP reloads the
certificates, and does nothing without TLS. On SIGTERM or SIGINT, the server
transfers leadership if it is the leader, and then exits.

With TLS, a certificate's DNS subject alternative names determine what its owner
may do. For example, with --cluster demo:
  node-3.demo   exchange messages with other servers as server 3
  server.demo   accept connections; each server needs this and its node name
  client.demo   run commands
  admin.demo    read the status, change members, take snapshots
If your certificates set an extended key usage, servers need serverAuth and
clientAuth, while clients and operators need clientAuth.";

/// The text that follows the help of `backup`.
pub(super) const BACKUP: &str = "\
To back up a running cluster, and start a new cluster from the backup:
  seaworthy-server backup save --endpoints 10.0.0.1:7101 monday.backup
  seaworthy-server backup restore monday.backup --id 1 --data /var/lib/seaworthy
  seaworthy-server serve --id 1 --data /var/lib/seaworthy --join …

The new cluster consists of one server. To add more, start them with empty data
directories and `serve --join`, and then run `member add`.";

/// The text that follows the help of `torture`.
#[cfg(any(feature = "simulator", test))]
pub(super) const TORTURE: &str = "\
This command starts three server processes on loopback, with their data in a
temporary directory, and clients that read and write continuously. Each round
injects one fault, by killing servers, freezing one, or cutting the connections
between them, and then waits for the cluster to recover. If you run it as root
on a machine with loop devices, mkfs.ext4 and xfs_io, it also simulates power
losses, broken disks and full disks. Finally, it reads every key, and checks
that everything the clients saw is linearizable.

Exit codes:
   0  no violation
   1  the answers are not linearizable, the cluster did not recover from a
      fault, a disconnected server raised its term, or an overloaded server
      used too much memory or recovered too slowly
   2  invalid usage
   3  undecided: the linearizability check exceeded its budget
   4  this machine does not support the requested options
  70  the test itself failed, for example because a process did not start

To test fifty failovers, real packet loss, or a minute of overload:
  seaworthy-server torture --rounds 50 --faults kill-leader
  seaworthy-server torture --rounds 90 --network kernel
  seaworthy-server torture --rounds 1 --faults overload

These two control experiments must report a violation. The first uses stale
reads, and the second disables syncs with Debian's eatmydata package:
  seaworthy-server torture --rounds 9 --faults isolate-leader --reads stale
  export LD_PRELOAD=libeatmydata.so
  seaworthy-server torture --rounds 3 --faults cut-all-power";

/// The text that follows the help of `bench`.
pub(super) const BENCH: &str = "\
This command starts two clusters of three server processes on loopback. One
stores its data on disk, where every write waits for a sync, and the other in
/dev/shm, where syncs are free. Clients send 100-byte writes and linearizable
reads, one at a time. Each round measures every cluster with every number of
clients, and the report shows the medians across all rounds.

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
