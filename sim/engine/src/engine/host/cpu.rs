//! How long a step keeps its host busy.
//!
//! The time is computed rather than measured, so that a run depends only on its scenario and seed. It grows with the
//! work that the step did, and with the host's slowdown. A simulated state takes kilobytes where a real one takes
//! gigabytes, so a scenario can also scale up the size of the state.

use crate::base::time::Span;
use crate::interface::replica::Work;
use crate::scenarios::model::Cpus;
use seaworthy_core::types::NodeId;

/// The speed of one host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cpu {
    /// How many times as long work takes as on the machine on which costs were measured. 0 means that work takes no time.
    slowdown: u64,
    /// How many bytes each byte of a snapshot counts as.
    state_scale: u64,
}

impl Cpu {
    /// The speed of the host of `node`.
    pub fn of(cpus: &Cpus, node: NodeId) -> Self {
        let own = cpus.nodes.iter().find(|cpu| cpu.node == node.get());
        let slowdown = own.map_or(cpus.slowdown, |cpu| cpu.slowdown);
        Self { slowdown: slowdown.into(), state_scale: cpus.state_scale.into() }
    }

    /// Whether work takes time.
    #[inline]
    pub fn takes_time(self) -> bool {
        0 < self.slowdown
    }

    /// How long a step with this work keeps the host busy.
    pub fn duration(self, work: Work) -> Span {
        Span(nanos(work).saturating_mul(self.slowdown))
    }

    /// How long it takes to encode or decode a state of this size, if nothing else happens meanwhile.
    pub fn state_duration(self, bytes: u64) -> Span {
        /// The nanoseconds per byte, measured in the same way as the costs in `nanos`.
        const STATE_BYTE: u64 = 5;
        Span(STATE_BYTE.saturating_mul(bytes).saturating_mul(self.state_scale).saturating_mul(self.slowdown))
    }
}

/// The time that a step takes on the machine on which costs were measured, a virtual server of 2026.
///
/// `cargo bench -p seaworthy-core --bench state_machine_and_journal` measured `APPLIED` and `BYTE`.
fn nanos(work: Work) -> u64 {
    /// The base cost of any step. The real server's main thread spends 28 µs on a write, which takes six steps at the
    /// leader, with their messages between threads.
    const STEP: u64 = 4_000;
    /// The cost of applying an entry with a 100-byte value.
    const APPLIED: u64 = 900;
    /// The cost of encoding, hashing and copying one byte of the log.
    const BYTE: u64 = 5;
    STEP + APPLIED * work.applied + BYTE * work.bytes
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenarios::model::CpuOfNode;

    #[test]
    fn a_step_takes_longer_with_more_work_and_on_a_slower_host() {
        let cpus = Cpus { slowdown: 10, state_scale: 1_000, nodes: vec![CpuOfNode { node: 2, slowdown: 0 }] };
        let cpu = Cpu::of(&cpus, NodeId::new(1));
        let step = cpu.duration(Work::default());
        assert!(Span::ZERO < step);
        let more = [Work { applied: 1, ..Work::default() }, Work { bytes: 1, ..Work::default() }];
        assert!(more.into_iter().all(|work| step < cpu.duration(work)));
        let slower = Cpu::of(&Cpus { slowdown: 20, ..cpus.clone() }, NodeId::new(1));
        assert_eq!(slower.duration(Work::default()).0, 2 * step.0);
        assert!(!Cpu::of(&cpus, NodeId::new(2)).takes_time());
        assert!(cpu.state_duration(1) < slower.state_duration(1));
    }
}
