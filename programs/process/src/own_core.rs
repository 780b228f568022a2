//! Keeps a run and its hosts on one core. They take turns anyway, and waking another core costs more than most steps.

pub(super) use system::{OwnCore, allowed};

#[cfg(target_os = "linux")]
mod system {
    use rustix::thread::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity};
    use std::os::linux::net::SocketAddrExt;
    use std::os::unix::net::{SocketAddr, UnixDatagram};

    /// While it exists, this thread and the processes that it starts run on one core.
    pub(crate) struct OwnCore {
        before: CpuSet,
        /// A name that only one job of all simulators on the machine can have. Linux frees it also after a kill.
        _claim: UnixDatagram,
    }

    impl OwnCore {
        /// Prefers the core that Linux has chosen for the thread. `None` if other jobs have all.
        pub(crate) fn claim() -> Option<Self> {
            // Linux wakes a thread on an idle core. Without that, jobs in two containers could keep sharing one core.
            #[allow(clippy::disallowed_methods, reason = "no run sees this time")]
            std::thread::sleep(std::time::Duration::from_micros(100));
            let before = sched_getaffinity(None).ok()?;
            std::iter::once(sched_getcpu()).chain(allowed()).find_map(|core| {
                let name = SocketAddr::from_abstract_name(format!("seaworthy-core-{core}")).ok()?;
                let (claim, mut only) = (UnixDatagram::bind_addr(&name).ok()?, CpuSet::new());
                only.set(core);
                sched_setaffinity(None, &only).ok()?;
                Some(Self { before, _claim: claim })
            })
        }
    }

    impl Drop for OwnCore {
        fn drop(&mut self) {
            crate::host_traps::turn_off();
            // It fails only if the thread may no longer use any of them.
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
