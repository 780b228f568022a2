//! On a machine that cannot run servers, the error says why, and what works instead.

use crate::program::CommandResult;
use crate::test_directory::TestDirectory;
use seaworthy_test_support::skip;
use std::fs;

/// Sweeps a system file, and runs `host` in place of the real host. The simulator starts its host through `sh`.
fn sweep_with_host(host: &str) -> CommandResult {
    let directory = TestDirectory::new();
    let shell = format!("#!/bin/sh\ncase $2 in *' linux-host '*) {host};; esac\nexec /bin/sh \"$@\"\n");
    fs::write(directory.path("shell"), shell).unwrap();
    fs::write(directory.path("idle.toml"), "name = 'idle'\nstart = 'exec sleep 1000'").unwrap();
    // A program that this process wrote could still be open in the child of another test, and would not start.
    directory
        .shell("cp shell sh && chmod +x sh && PATH=$PWD:$PATH seaworthy --system idle.toml sweep --runs 1")
}

#[test]
fn an_emulator_is_named() {
    require!(linux_host);
    if TestDirectory::new().shell("command -v qemu-x86_64").code != 0 {
        return skip::needs("qemu-x86_64");
    }
    // The command is `VARIABLES exec PROGRAM linux-host FILE`.
    let result = sweep_with_host(r#"eval "${2%exec *} exec qemu-x86_64 ${2##*exec }""#)
        .expect(2, "needs Linux on x86-64, and this is the emulator qemu-x86_64")
        .expect(2, "You can still test a protocol here");
    assert!(!result.stderr.contains("without threads"), "{}", result.stderr);
}

#[test]
fn the_user_sees_the_whole_rejection_of_a_host() {
    require!(bash);
    let rejection = seaworthy_wire::platform::rejection("the host needs Linux 5.9 or later");
    let result = sweep_with_host(&format!("echo '{rejection}' >&2; exit 2"));
    rejection.lines().fold(result, |result, line| result.expect(2, line));
}
