//! Pins a run and its hosts to one core. They take turns anyway, and waking another core costs more than most steps.

pub(super) use system::{OwnCore, allowed};

#[cfg(target_os = "linux")]
mod system {
    use rustix::thread::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity};
    use std::os::linux::net::SocketAddrExt;
    use std::os::unix::net::{SocketAddr, UnixDatagram};

    /// While it exists, this thread and the processes that it starts run on one core.
    pub(crate) struct OwnCore {
        before: CpuSet,
        /// A socket whose name reserves the core among all simulators on the machine. Linux frees it even after a kill.
        _claim: UnixDatagram,
    }

    impl OwnCore {
        /// Claims a core, preferably the one that Linux chose for the thread. Returns `None` if other jobs hold them
        /// all.
        pub(crate) fn claim() -> Option<Self> {
            // After a sleep, Linux wakes the thread on an idle core. Otherwise jobs in two containers could keep
            // sharing one.
            #[allow(clippy::disallowed_methods, reason = "no run sees this time")]
            std::thread::sleep(std::time::Duration::from_micros(100));
            let before = sched_getaffinity(None).ok()?;
            std::iter::once(sched_getcpu()).chain(allowed()).find_map(|core| {
                let name = SocketAddr::from_abstract_name(format!("seaworthy-core-{core}")).ok()?;
                let claim = UnixDatagram::bind_addr(&name).ok()?;
                let mut only = CpuSet::new();
                only.set(core);
                sched_setaffinity(None, &only).ok()?;
                Some(Self { before, _claim: claim })
            })
        }
    }

    impl Drop for OwnCore {
        fn drop(&mut self) {
            crate::host_traps::turn_off();
            // This fails only if the thread may no longer use any of those cores.
            let _ = sched_setaffinity(None, &self.before);
        }
    }

    /// The cores on which this thread may run.
    pub(crate) fn allowed() -> Vec<usize> {
        let cores = sched_getaffinity(None).unwrap_or_default();
        (0..CpuSet::MAX_CPU).filter(|core| cores.is_set(*core)).collect()
    }
}

#[cfg(not(target_os = "linux"))]
mod system {
    pub(crate) enum OwnCore {}

    impl OwnCore {
        pub(crate) fn claim() -> Option<Self> {
            None
        }
    }

    pub(crate) fn allowed() -> Vec<usize> {
        Vec::new()
    }
}
