//! TCP's TIME_WAIT state: the end that closes a connection first keeps its port for a while, even after its process has
//! ended.

use super::packet::EndId;
use super::{Output, State, Streams};
use seaworthy_engine::base::fault::host_fault::HostFault;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::LingeringPort;
use std::collections::BTreeMap;

/// Linux's `TCP_TIMEWAIT_LEN`.
const TIME_WAIT: Span = Span::seconds(60);

impl Streams {
    pub(super) fn begin_time_wait(&mut self, now: Time, id: EndId) {
        if self.faults.contains(&HostFault::TimeWait) && !self.ends[id.peer().0].has_shut_down {
            self.ends[id.0].lingers_until = now + TIME_WAIT;
            self.outputs.push_back(Output::Count(HostFault::TimeWait));
        }
    }

    /// The ports that a new process finds taken. A reset and a power loss free them.
    pub(crate) fn lingering_ports(&self, now: Time, host: HostId) -> Vec<LingeringPort> {
        let mut ports = BTreeMap::new();
        let is_lingering =
            |end: &&super::End| end.host == host && end.state != State::Gone && now < end.lingers_until;
        for end in self.ends.iter().filter(is_lingering) {
            let until = ports.entry(end.port).or_insert(now);
            *until = end.lingers_until.max(*until);
        }
        ports.into_iter().map(|(port, until)| LingeringPort::new(port, (until - now).0 / 1_000)).collect()
    }
}
