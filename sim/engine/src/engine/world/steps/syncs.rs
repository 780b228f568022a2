//! Begins and ends the syncs of a node's disk, and sends the messages that were waiting for them.

use super::{Nodes, Stop, World};
use crate::base::randomness::Stream;
use crate::base::time::Time;
use crate::checking::{Observation, STORM_PERIOD};
use crate::engine::duration_sampler::Sampler;
use crate::engine::event::Event;
use crate::engine::host::position;
use crate::engine::trace::Record;
use crate::interface::replica::{Input, Replica, WriteFacts};

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    pub(super) fn begin_sync(&mut self, node: usize) -> Result<(), Stop> {
        let host = &mut self.hosts[node];
        if !host.disk.begin_sync() {
            return Ok(());
        }
        if host.holds_syncs {
            host.sync_due = Time::NEVER;
            return Ok(());
        }
        let takes = host.disk.sync.draw(self.random, Stream::Disk(host.id));
        host.sync_due = self.now.max(host.busy_until) + takes;
        let event = Event::Synced { node: host.id, incarnation: host.incarnation };
        self.queue.schedule(host.sync_due, event);
        self.observers.judge.on_sync(host, takes)
    }

    /// Changes how long the syncs of a node take. A sync in progress does not take longer than the next one may.
    pub(crate) fn change_disk_latency(&mut self, node: usize, sync: Sampler) {
        let host = &mut self.hosts[node];
        host.disk.sync = sync;
        let latest = self.now + sync.longest();
        if host.disk.is_syncing() && !host.holds_syncs && latest < host.sync_due {
            host.sync_due = latest;
            let event = Event::Synced { node: host.id, incarnation: host.incarnation };
            self.queue.schedule(latest, event);
        }
    }

    /// Ends a sync. A message that waits for a write is sent as soon as that write is durable, and before the next one
    /// is: a later write of the same sync may remove from the log what the message asserts, which would then be false
    /// when the message is sent.
    pub(super) fn synced(&mut self, node: usize) -> Result<(), Stop> {
        let covered = match self.hosts[node].disk.end_sync() {
            Ok(covered) => covered,
            Err(failure) => return self.on_disk_failure(node, failure),
        };
        let long_held = self.hosts[node].held.partition_point(|held| held.since + STORM_PERIOD <= self.now);
        if 0 < long_held {
            self.observers
                .judge
                .observe(&Observation::LongHeldMessages { at: self.now, count: long_held as u64 })?;
        }
        for _ in 0..covered {
            self.persist_next(node)?;
            let host = &mut self.hosts[node];
            let durable = host.disk.synced();
            self.observers.note(Record::Synced { node: host.id, seq: durable });
            let released = host.held.extract_if(.., |held| held.after <= durable);
            self.buffers.outgoing.extend(released.map(|held| (held.to, held.message)));
            self.send_outgoing(node)?;
        }
        let seq = self.hosts[node].disk.synced();
        self.step_node(node, Input::Persisted { seq })
    }

    /// Makes the oldest pending write of a node durable.
    pub(crate) fn persist_next(&mut self, node: usize) -> Result<(), Stop> {
        let host = &mut self.hosts[node];
        if let Some(descriptions) = &mut self.descriptions {
            descriptions.on_durable(host, &mut self.observers);
        }
        let node = host.id;
        self.buffers.log.clear();
        let log = &mut self.buffers.log;
        let observers = &mut self.observers;
        let mut is_snapshot = false;
        host.disk.persist_next(|write| {
            let facts = R::describe_write(write, log);
            observers.observe(&match facts {
                WriteFacts::HardState(hard_state) => Observation::DurableHardState { node, hard_state },
                WriteFacts::Other => return Ok(()),
                WriteFacts::Truncate { after } => {
                    log.base.index = after;
                    Observation::DurableAppend { node, log }
                }
                WriteFacts::Append => Observation::DurableAppend { node, log },
                WriteFacts::Snapshot { snapshot, compacted } => {
                    is_snapshot = true;
                    Observation::DurableSnapshot { node, snapshot, compacted }
                }
            })
        })?;
        if is_snapshot {
            observers
                .judge
                .observe(&Observation::SnapshotStored { bytes: R::state_size(host.disk.durable()) })?;
        }
        if host.held_facts.is_empty() { Ok(()) } else { self.count_durable_facts(position(node)) }
    }
}
