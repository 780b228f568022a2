//! The Rust code in `docs` is compiled: it is part of an example, of its tests, of the crate of `new --system`, or of this file.

use seaworthy_examples::bank::{Bank, system};
use seaworthy_sim::prelude::*;
use std::fs;

#[test]
fn the_documents_show_code_that_is_compiled() {
    let without_spaces = |code: &str| code.split_whitespace().collect::<String>();
    let compiled = without_spaces(concat!(
        include_str!("../../src/bank.rs"),
        include_str!("../../src/batching.rs"),
        include_str!("../../src/gossip_counter.rs"),
        include_str!("../../src/bin/gossip_set.rs"),
        include_str!("../../src/raft_starter/mod.rs"),
        include_str!("../../src/full_raft/mod.rs"),
        include_str!("raft_library.rs"),
        include_str!("leaders_of_terms.rs"),
        include_str!("proptest_and_insta.rs"),
        include_str!("convergent_counter.rs"),
        include_str!("marks_and_fault_points.rs"),
        include_str!("../../../sim/tests/sim/without_clients/detector.rs"),
        include_str!("../../../sim/src/frontend/cargo_test/by_hand/tests/famous_bugs.rs"),
        include_str!("../../../sim/src/frontend/cargo_test/by_hand/tests/orders.rs"),
        include_str!("../../fuzz/fuzz_targets/chosen_order.rs"),
        include_str!("../../../.ci/new-crate"),
        include_str!("../../../sim/included/template/fuzz/message_orders.rs"),
        include_str!("../../../tokio/tests/hosts/documentation.rs"),
        include_str!("documentation.rs")
    ))
    .replace("MODULE", "my_protocol");
    let paths = fs::read_dir("../docs").unwrap().map(|entry| entry.unwrap().path());
    let mut blocks = 0;
    for path in paths.filter(|path| path.extension().is_some_and(|extension| extension == "md")) {
        for block in fs::read_to_string(&path).unwrap().split("```").filter(|block| block.starts_with("rust"))
        {
            let (_, code) = block.split_once('\n').unwrap();
            assert!(
                compiled.contains(&without_spaces(code)),
                "copy this from {path:?} to {}:\n{code}",
                file!()
            );
            blocks += 1;
        }
    }
    assert!(5 <= blocks, "only {blocks} blocks were found");
}

#[expect(dead_code, reason = "it only has to compile")]
mod your_application {
    use super::*;

    fn main() -> std::process::ExitCode {
        seaworthy_sim::main::<Raft<Bank>>()
    }

    #[test]
    fn survives_faults() {
        Sweep::random().system(system()).seeds(0..1).assert_holds();
    }
}

#[expect(dead_code, reason = "it only has to compile")]
mod your_protocol {
    use super::*;

    const CAPABILITIES: Capabilities = Capabilities {
        assumes_ordered_links: true, // messages may still be lost
        assumes_no_duplicates: true,
        min_voters: 3,
        features: &[Feature::MinorityDown], // demands progress while a minority stays down
        unchecked: &[Property::ExactlyOnce], // or `.without(…)` on one System or Sweep
        ..Capabilities::BASIC
    };
}

#[expect(dead_code, reason = "it only has to compile")]
mod your_raft {
    use super::*;

    fn design() -> Design {
        Design::new().blocking_sync()
    }
}

#[expect(dead_code, reason = "it only has to compile")]
mod operations {
    use super::*;

    fn main() -> std::process::ExitCode {
        seaworthy_server::main::<Bank>("bank", std::env::args_os())
    }
}
