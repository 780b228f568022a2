//! Measures the CPU time and the activity of a group of processes, by reading `/proc`.

use std::fs;
use std::time::Duration;

/// The unit of the times in `/proc`.
const TICK: Duration = Duration::from_millis(10);

/// One sample of a process group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Usage {
    /// The CPU time since the processes started, including that of the children they have waited for.
    pub(super) cpu: Duration,
    /// Whether any thread is running, or waiting only for a core or a disk.
    pub(super) is_active: bool,
    /// The ids of the group's processes.
    pub(super) processes: Vec<u32>,
}

impl Usage {
    /// Measures the members of `group` and all their descendants. Without `/proc`, they appear to use nothing.
    ///
    /// A `launcher` may have to run before the group can. Because it serves other groups too, only its activity is
    /// counted.
    pub(super) fn of_group(group: u32, launcher: Option<u32>) -> Self {
        let mut usage = Self::default();
        let related = processes_below(&[group, launcher.unwrap_or(group)]);
        let mut others =
            Vec::from_iter(related.into_iter().filter_map(|id| Status::parse(id, &read(id, "stat"))));
        let mut members = Vec::from_iter(others.extract_if(.., |process| process.group == group));
        while let Some(member) = members.pop() {
            usage.cpu += member.cpu;
            usage.processes.push(member.id);
            usage.is_active = usage.is_active || has_active_thread(member.id);
            members.extend(others.extract_if(.., |process| process.parent == member.id));
        }
        let mut of_launcher = others.iter().filter(|process| Some(process.group) == launcher);
        usage.is_active = usage.is_active || of_launcher.any(|process| has_active_thread(process.id));
        usage
    }
}

/// The simulator's children in these groups, and their descendants. If Linux does not list children, returns all
/// processes.
fn processes_below(groups: &[u32]) -> Vec<u32> {
    if !fs::exists("/proc/thread-self/children").unwrap_or(false) {
        return numbers_in("/proc").collect();
    }
    let mut found = children_of(std::process::id());
    let mut searched = 0;
    found.retain(|child| {
        Status::parse(*child, &read(*child, "stat")).is_some_and(|status| groups.contains(&status.group))
    });
    while let Some(parent) = found.get(searched) {
        found.extend(children_of(*parent));
        searched += 1;
    }
    found
}

fn children_of(process: u32) -> Vec<u32> {
    let threads = numbers_in(&format!("/proc/{process}/task"));
    // Each number ends with a space.
    let lists = String::from_iter(threads.map(|thread| read(process, &format!("task/{thread}/children"))));
    lists.split_ascii_whitespace().filter_map(|number| number.parse().ok()).collect()
}

/// The fields that we need from a process's `stat` file.
#[derive(Debug, PartialEq, Eq)]
struct Status {
    id: u32,
    parent: u32,
    group: u32,
    cpu: Duration,
}

impl Status {
    fn parse(id: u32, stat: &str) -> Option<Self> {
        // The positions of the fields after the program's name.
        const PARENT: usize = 1;
        const GROUP: usize = 2;
        // `utime`, `stime`, `cutime` and `cstime`.
        const CPU_TIMES: std::ops::Range<usize> = 11..15;
        let fields = Vec::from_iter(fields(stat).take(CPU_TIMES.end));
        let number = |position: usize| fields.get(position)?.parse::<u32>().ok();
        let cpu = CPU_TIMES.map(|position| Some(TICK * number(position)?)).sum::<Option<_>>()?;
        Some(Self { id, parent: number(PARENT)?, group: number(GROUP)?, cpu })
    }
}

/// The CPU time of this process, and of the children that it has waited for.
pub fn cpu_time_with_children() -> Duration {
    let id = std::process::id();
    Status::parse(id, &read(id, "stat")).map_or(Duration::ZERO, |status| status.cpu)
}

/// Reads a file in a process's `/proc` folder. The text is empty if the process has ended.
pub(super) fn read(process: u32, file: &str) -> String {
    String::from_utf8_lossy(&fs::read(format!("/proc/{process}/{file}")).unwrap_or_default()).into_owned()
}

fn numbers_in(folder: &str) -> impl Iterator<Item = u32> + use<> {
    fs::read_dir(folder)
        .into_iter()
        .flatten()
        .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok())
}

fn has_active_thread(process: u32) -> bool {
    numbers_in(&format!("/proc/{process}/task")).any(|thread| {
        matches!(fields(&read(process, &format!("task/{thread}/stat"))).next(), Some("R" | "D"))
    })
}

/// The fields of `stat` after the name of the program, which may contain anything.
fn fields(stat: &str) -> impl Iterator<Item = &str> {
    stat.rsplit_once(')').map_or("", |(_, rest)| rest).split_ascii_whitespace()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(target_os = "linux")]
    #[test]
    fn a_group_includes_the_descendants_of_its_members_and_no_other_process() {
        use std::io::{BufRead, BufReader};
        use std::os::unix::process::CommandExt;
        use std::process::{Command, Stdio};
        let shells = [(); 2].map(|()| {
            let mut shell = Command::new("sh");
            shell.args(["-c", "sh -c 'echo $$; read -r line'; true"]).process_group(0);
            shell.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap()
        });
        for mut shell in shells {
            let inner = BufReader::new(shell.stdout.take().unwrap()).lines().next().unwrap().unwrap();
            let found = std::collections::BTreeSet::from_iter(Usage::of_group(shell.id(), None).processes);
            assert_eq!(found, [shell.id(), inner.parse().unwrap()].into());
            shell.wait().unwrap();
        }
    }

    #[test]
    fn the_time_of_a_process_includes_that_of_its_ended_children() {
        let stat = "7 (a) R (b) S 1 6 5 0 -1 4194304 90 91 92 93 100 20 3 4 20 0 1 0 555 8192 200";
        let status = Status { id: 7, parent: 1, group: 6, cpu: Duration::from_millis(1_270) };
        assert_eq!((fields(stat).next(), Status::parse(7, stat)), (Some("S"), Some(status)));
        assert_eq!(Status::parse(7, ""), None);
    }
}
