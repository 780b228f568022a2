//! Measures the memory that a group of processes holds, counting each shared page once.

use std::fs;

/// The unit in which Linux counts the blocks of a file.
#[cfg(unix)]
const BLOCK_BYTES: u64 = 512;

/// Whether these processes hold more than `max` bytes, in their address spaces and their open in-memory files.
pub(super) fn exceeds(processes: &[u32], max: u64) -> bool {
    let texts = |file: &str| Vec::from_iter(processes.iter().map(|id| super::usage::read(*id, file)));
    let sum = |texts: &[String], field: &str| texts.iter().map(|text| bytes_of(text, field)).sum::<u64>();
    // The exact figure makes Linux walk all pages, so two cheap upper bounds are tried first.
    let resident = sum(&texts("status"), "VmRSS:");
    if resident + bytes_of(&fs::read_to_string("/proc/meminfo").unwrap_or_default(), "Shmem:") <= max {
        return false;
    }
    let file_bytes = bytes_of_files_in_memory(processes);
    if resident + file_bytes <= max {
        return false;
    }
    // Pss gives each process its share of a page. Mapped pages of in-memory files are already counted with those
    // files.
    let shares = texts("smaps_rollup");
    let mapped = sum(&shares, "Pss_Shmem:");
    // Some sandboxes have no such file.
    let in_address_spaces = if shares.iter().all(String::is_empty) { resident } else { sum(&shares, "Pss:") };
    max < in_address_spaces + file_bytes.saturating_sub(mapped)
}

#[cfg(not(unix))]
fn bytes_of_files_in_memory(_: &[u32]) -> u64 {
    0
}

#[cfg(unix)]
fn bytes_of_files_in_memory(processes: &[u32]) -> u64 {
    use seaworthy_server_run::machine::files::extent_store;
    use std::os::unix::fs::MetadataExt;
    let descriptors =
        processes.iter().flat_map(|id| fs::read_dir(format!("/proc/{id}/fd"))).flatten().flatten();
    let mut by_inode = std::collections::BTreeMap::new();
    for path in descriptors.map(|entry| entry.path()) {
        // The extent store is not counted, because it belongs to the simulator and holds the disks of all runs.
        if let Ok(target) = path.read_link()
            && target
                .to_string_lossy()
                .strip_prefix("/memfd:")
                .is_some_and(|name| !name.starts_with(extent_store::NAME))
            && let Ok(file) = path.metadata()
        {
            by_inode.insert(file.ino(), file.blocks() * BLOCK_BYTES);
        }
    }
    by_inode.into_values().sum()
}

/// The amount on a line such as `VmRSS:  2048 kB`; 0 without that line.
fn bytes_of(text: &str, field: &str) -> u64 {
    let line = text.lines().find_map(|line| line.strip_prefix(field)).unwrap_or_default();
    line.trim_end_matches("kB").trim().parse().unwrap_or(0) << 10
}

#[cfg(test)]
mod tests {
    #[test]
    fn an_amount_is_read_from_its_own_line() {
        let text = "Pss_Shmem:\t 9 kB\nPss:\t    2048 kB\n";
        assert_eq!(["Pss:", "Shmem:"].map(|field| super::bytes_of(text, field)), [2 << 20, 0]);
    }
}
