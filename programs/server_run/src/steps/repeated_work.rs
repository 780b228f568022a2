//! Shows the judge what the hosts of a server send and write, so that it can recognize a livelock.

use crate::ServerRun;
use seaworthy_core::types::NodeId;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::Call;

/// Datagrams belong to no stream, so they share this number.
const DATAGRAMS: u64 = u64::MAX;

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Shows a call to the livelock check, before the call is carried out.
    pub(crate) fn show_work(&mut self, host: HostId, call: &Call) {
        let Some(node) = host.node() else {
            if matches!(call, Call::Send { .. } | Call::Datagram { .. }) {
                self.servers().checks.work.on_request(host);
            }
            return;
        };
        let (judge, run) = self.judge();
        if !judge.checks.work.watches(&run) {
            return;
        }
        match call {
            Call::Send { stream, data } => {
                if let Some(peer) = self.servers().streams.peer(host, *stream) {
                    self.show_send(node, peer, *stream, data);
                }
            }
            Call::Datagram { to, data, .. } => self.show_send(node, *to, DATAGRAMS, data),
            Call::Write { file, offset, data } => {
                let path = self.files_with(position(node), *file).path(*file);
                let (judge, run) = self.judge();
                judge.checks.work.on_write(&run, node, (*file, &path), *offset, data);
            }
            _ => {}
        }
    }

    /// Answers to clients don't count, and neither do attempts to reach a node that is down.
    fn show_send(&mut self, from: NodeId, to: HostId, flow: u64, data: &[u8]) {
        let receiver =
            self.world.hosts.iter().find(|host| Some(host.id) == to.node() && host.replica.is_some());
        if let Some(to) = receiver.map(|host| host.id) {
            let (judge, run) = self.judge();
            judge.checks.work.on_send(&run, [from, to], flow, data);
        }
    }
}
