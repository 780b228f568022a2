//! Parsers for the values of options. Each error message says what a valid value looks like.

pub(crate) use crate::frontend::seed_text::{seed, seeds};
use seaworthy_core::types::NodeId;
use seaworthy_search::sweep::{Shard, ShardError};

/// A number that must not be zero.
pub(crate) fn positive<N: std::str::FromStr>(text: &str) -> Result<N, String> {
    text.parse().map_err(|_| "this must be a whole number, at least 1".to_owned())
}

/// A shard: `K/N`, or `auto/N` with the index that a scheduler has put into the environment.
pub(crate) fn shard(text: &str) -> Result<Shard, String> {
    let parse = |text: &str| text.parse().map_err(|error: ShardError| error.to_string());
    let Some(total) = text.strip_prefix("auto/") else { return parse(text) };
    let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
    // We don't subtract the array's smallest index, so that `--array=3` repeats shard 3.
    let array_starts_at_zero = variable("SLURM_ARRAY_TASK_MIN").is_some_and(|smallest| smallest == "0");
    let schedulers = [
        ("SLURM_ARRAY_TASK_ID", array_starts_at_zero),
        ("JOB_COMPLETION_INDEX", true),
        ("PARALLEL_SEQ", false),
    ];
    let mut set = schedulers
        .into_iter()
        .filter_map(|(name, is_zero_based)| Some((name, variable(name)?, is_zero_based)));
    match (set.next(), set.next()) {
        (None, _) => {
            Err(format!("none of {} is set; write K/N", schedulers.map(|(name, _)| name).join(", ")))
        }
        (Some((one, ..)), Some((other, ..))) => Err(format!("both {one} and {other} are set; write K/N")),
        (Some((name, index, is_zero_based)), None) => {
            let index: u32 =
                index.parse().map_err(|_| format!("{name} is {index:?}, which is not an index"))?;
            let number = u64::from(index) + u64::from(is_zero_based);
            parse(&format!("{number}/{total}")).map_err(|error| format!("{name} is {index}, but {error}"))
        }
    }
}

/// A node: `1` or `n1`.
pub(crate) fn node(text: &str) -> Result<NodeId, String> {
    let number = text.strip_prefix('n').unwrap_or(text).parse().ok().and_then(NodeId::try_new);
    number.ok_or_else(|| "a node is a number starting at 1, such as 1 or n1".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_range_of_seeds_is_answered_with_the_right_form() {
        let cases =
            ["0..20", "5..5", "3..=7", "7", "0x10..0x20", "5..2", "abc", "1..", "..2", "-1..3", "1.5", ""];
        let last = format!("0..={}", u64::MAX);
        let lines: Vec<String> = cases
            .into_iter()
            .chain([last.as_str()])
            .map(|text| match seeds(text) {
                Ok(range) => format!("{text:?} is {range:?}"),
                Err(error) => format!("{text:?}: {error}"),
            })
            .collect();
        insta::assert_snapshot!(lines.join("\n"), @r#"
            "0..20" is 0..20
            "5..5" is 5..5
            "3..=7" is 3..8
            "7" is 0..7
            "0x10..0x20" is 16..32
            "5..2": 5 is greater than 2; did you mean 2..5?
            "abc": a range of seeds is written A..B, such as 0..100 for the seeds 0 to 99, or N for the first N
            "1..": a range of seeds is written A..B, such as 0..100 for the seeds 0 to 99, or N for the first N
            "..2": a range of seeds is written A..B, such as 0..100 for the seeds 0 to 99, or N for the first N
            "-1..3": a range of seeds is written A..B, such as 0..100 for the seeds 0 to 99, or N for the first N
            "1.5": a range of seeds is written A..B, such as 0..100 for the seeds 0 to 99, or N for the first N
            "": a range of seeds is written A..B, such as 0..100 for the seeds 0 to 99, or N for the first N
            "0..=18446744073709551615": the last seed of a range is at most 18446744073709551614
        "#);
    }

    #[test]
    fn a_node_is_written_as_in_the_trace_or_as_a_number() {
        assert_eq!(node("n3"), Ok(NodeId::new(3)));
        assert_eq!(node("3"), Ok(NodeId::new(3)));
        for wrong in ["0", "n", "leader", "-1", "nn1"] {
            assert!(node(wrong).is_err(), "{wrong}");
        }
    }
}
