//! The generator that makes every kind of message late across every change.

use crate::test_directory::{TestDirectory, json};

#[test]
fn clients_see_the_stale_read_that_a_late_message_causes() {
    let directory = TestDirectory::new();
    let sweep = "sweep late-messages --seeds 0..3000 --harms-only --max-failures 1 --format json";
    let output = directory.run(&format!("{sweep} --inject any_round_confirms")).expect(1, "").stdout;
    let failure = &json(output.lines().last().unwrap())["failures"][0];
    assert_eq!(failure["property"], "linearizability");
    directory.run(&format!("run late-messages --seed {}", failure["seed"])).expect(0, "");
}

#[test]
fn a_sweep_says_how_many_pairs_it_has_not_tried() {
    let directory = TestDirectory::new();
    let untried = |seeds: u64| {
        let output =
            directory.run(&format!("sweep late-messages --seeds {seeds} --format json")).expect(0, "");
        let result = json(output.stdout.lines().last().unwrap());
        let gaps = result["not_tested"].as_array().unwrap().iter().map(|gap| gap["what"].as_str().unwrap());
        gaps.filter(|what| what.contains("combine a late message")).map(str::to_owned).next()
    };
    let text = untried(10).unwrap();
    let numbers = Vec::from_iter(text.split(' ').filter_map(|word| word.parse::<u64>().ok()));
    assert_eq!(numbers[0] + 10, numbers[1], "{text}");
    assert_eq!(untried(numbers[1]), None);
}
