//! The mistakes and the limits of Seaworthy are never a violation of the system.

use super::{Seaworthy, after_start};

const SERVER: &str = r#"{"protocol":1,"name":"sh","guarantee":"linearizability","server":{}}"#;

/// The command of a server whose hosts run this shell command for each input, which is in `$line`.
fn server(step: &str) -> String {
    format!(
        "while read -r line; do case $line in *hello*) echo '{SERVER}';; *'\"reset\"}}') echo {{}};; *) {step};; esac; done"
    )
}

#[test]
fn a_mistake_of_the_sdk_is_an_internal_error_with_its_seed() {
    let output =
        r#"printf '%s\n' '{"deadline":null,"error":"x","internal_error":"no table\n at kernel.go:7"}'"#;
    let parts = ["internal error in the SDK", "no table", "at kernel.go:7", "seed 4"];
    for system in [server(output), after_start(output)] {
        for command in ["run calm.json --seed 4", "replay calm.json --seed 4", "shrink calm.json --seed 4"] {
            assert!(!Seaworthy::new().expect(&system, command, 70, &parts).contains("VIOLATION"));
        }
    }
    let sweep = "sweep calm.json --seeds 3 --jobs 1 --format json";
    Seaworthy::new().expect(&server(output), sweep, 70, &[r#""violations":0"#, r#""panics":3"#]);
}
