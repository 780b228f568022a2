use super::*;
use crate::frontend::cli::description::sections::{cost, marks};
use crate::frontend::cli::terminal::output::tests::printed;
use seaworthy_engine::engine::report::RunStatistics;
use seaworthy_search::simulator::cpu_part::CpuPart;

#[test]
fn only_a_part_with_more_than_half_of_the_cpu_time_gets_advice() {
    let text = |part, seconds| {
        let section = cost::cpu_time(&[(CpuPart::Nodes, 1.0), (part, seconds)].into());
        printed(|output| Layout::WHOLE.print(output, &section))
    };
    assert_eq!(text(CpuPart::Commands, 1.0), "CPU time 2.0s: nodes 50%, clients 50%\n");
    assert_eq!(text(CpuPart::Clients, 3.0), "CPU time 4.0s: nodes 25%, clients 75%\n");
    assert!(text(CpuPart::Commands, 3.0).contains("clients 75%\n  clients take the most: replace commands"));
}

#[test]
fn a_list_that_is_cut_says_what_shows_the_rest() {
    let mut reached = RunStatistics::default();
    reached
        .marks
        .extend([("a", 1), ("b", 0), ("c\nd", 2), ("e", 3)].map(|(name, count)| (name.to_owned(), count)));
    let text = |layout: Layout| printed(|output| layout.print(output, &marks::of_sweep(&reached)));
    assert_eq!(text(Layout::WHOLE), "marks: a (1), c d (2), e (3)\n");
    assert_eq!(text(Layout::WHOLE.at_most(1, "--all")), "marks: a (1), and 2 more (see --all)\n");
}
