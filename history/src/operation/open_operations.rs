//! The operation that each process of a [`Recorder`](crate::Recorder) has open.

use rustc_hash::FxHashMap;

/// Maps each process to the index of its open operation. Most processes have small numbers, which need no
/// hashing.
#[derive(Clone, Debug, Default)]
pub(crate) struct OpenOperations {
    small: Vec<Option<usize>>,
    large: FxHashMap<u64, usize>,
}

/// The highest number of a process that counts as small.
const SMALL_MAX: u64 = 4_095;

impl OpenOperations {
    #[inline(always)]
    pub(crate) fn get(&self, process: u64) -> Option<usize> {
        match process {
            ..=SMALL_MAX => *self.small.get(process as usize)?,
            _ => self.large.get(&process).copied(),
        }
    }

    #[inline(always)]
    pub(crate) fn insert(&mut self, process: u64, index: usize) {
        if SMALL_MAX < process {
            self.large.insert(process, index);
            return;
        }
        if self.small.len() <= process as usize {
            self.small.resize(process as usize + 1, None);
        }
        self.small[process as usize] = Some(index);
    }

    #[inline(always)]
    pub(crate) fn remove(&mut self, process: u64) -> Option<usize> {
        match process {
            ..=SMALL_MAX => self.small.get_mut(process as usize)?.take(),
            _ => self.large.remove(&process),
        }
    }
}

#[test]
fn small_and_large_processes_keep_their_own_operations() {
    let mut open = OpenOperations::default();
    let processes = [1, SMALL_MAX, 0, SMALL_MAX + 1, u64::MAX];
    for (index, process) in processes.into_iter().enumerate() {
        assert_eq!(open.remove(process), None);
        open.insert(process, index);
    }
    for (index, process) in processes.into_iter().enumerate() {
        assert_eq!(
            [open.get(process), open.remove(process), open.get(process)],
            [Some(index), Some(index), None]
        );
    }
}
