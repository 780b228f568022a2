//! Programs see the same processor on every real machine.

use crate::compile;
use crate::simulator::{Host, run};

#[test]
fn the_model_and_the_run_are_the_same_whether_or_not_cpuid_can_trap() {
    for flags in [&[][..], &["-static"]] {
        let program = compile("processor", flags);
        let command = format!("'{program}'");
        let usual = run(&command, 1);
        let replaced = Host::launched_by(&program, &command).finish();
        let expected = [
            "Virtual processor @ 2.00GHz",
            "haswell 1, avx2 1, avx512f 0",
            "caches 32768 4194304",
            "90a20f90",
            "10 us take 10 readings",
        ];
        assert_eq!(usual.log, expected);
        assert_eq!((usual.log, &usual.last["hash"]), (replaced.log, &replaced.last["hash"]));
    }
}

#[test]
fn cpuinfo_describes_that_model() {
    let log = run(
        "grep -m1 'model name' /proc/cpuinfo; grep -m1 -owE 'sse4_2|avx2|avx512f|rdrand' /proc/cpuinfo",
        1,
    )
    .log;
    assert_eq!(log, ["model name\t: Virtual processor @ 2.00GHz", "sse4_2", "avx2"]);
}
