//! What `new --system` writes and refuses. `.ci/starters` builds and runs the projects.

use crate::program::CommandResult;
use crate::test_directory::TestDirectory;
use std::fs;

#[test]
fn each_starter_has_a_short_node_with_the_name_of_its_folder() {
    let directory = TestDirectory::new();
    for language in ["rust", "python", "typescript", "go", "java"] {
        for (kind, protocol) in [("linearizable", "primary"), ("convergent", "counter")] {
            let name = format!("{language}-{kind}");
            let result = directory.run(&format!("new --system a/{name} --language {language} --kind {kind}"));
            let printed = result.expect(0, " has a bug").text();
            let node = printed.split_once("protocol in ").unwrap().1.split_once(' ').unwrap().0;
            let project = directory.path("a").join(&name);
            let text = fs::read_to_string(project.join(node)).unwrap();
            assert!(text.lines().count() <= 150 && text.contains(protocol) && text.contains(&name), "{text}");
            assert!(project.join(".gitignore").exists());
        }
    }
}

#[test]
fn the_server_in_rust_depends_on_the_crate_for_tokio() {
    let directory = TestDirectory::new();
    directory.run("new --system my-store --server").expect(0, "src/store.rs has a bug");
    let read = |path| fs::read_to_string(directory.path("my-store").join(path)).unwrap();
    let manifest = read("Cargo.toml");
    let folder = manifest.split_once("seaworthy-tokio = { path = \"").unwrap().1.split_once('"').unwrap().0;
    assert!(fs::read_to_string(format!("{folder}/Cargo.toml")).unwrap().contains("\"seaworthy-tokio\""));
    assert!(read("src/lib.rs").contains("\"my-store\""));
}

/// A folder that `new` takes for a clone of Seaworthy. `.ci/raft-starter` builds a crate in a real one.
fn directory_with_clone() -> TestDirectory {
    let directory = TestDirectory::new();
    fs::create_dir_all(directory.path("clone/sim/shared-build")).unwrap();
    fs::create_dir(directory.path("clone/mine")).unwrap();
    fs::write(directory.path("clone/sim/shared-build/Cargo.toml"), "").unwrap();
    directory
}

#[test]
fn a_crate_joins_the_workspace_of_a_clone_only_in_its_folder_mine() {
    let directory = directory_with_clone();
    for (path, is_member, has_hint) in [
        ("clone/mine/first", true, false),
        ("clone/sim/../mine/second", true, false),
        ("clone/mine/first/nested", false, true),
        ("clone/beside", false, true),
        ("mine/outside", false, false),
    ] {
        let result = directory.run(&format!("new --system {path} --kind raft"));
        assert_eq!(
            result.expect(0, "has a bug").text().contains("reuse the clone's build"),
            has_hint,
            "{path}"
        );
        let read = |file| fs::read_to_string(directory.path(path).join(file)).unwrap();
        assert_eq!(read("Cargo.toml").contains("seaworthy-small"), is_member, "{path}");
        assert_eq!(read("Cargo.toml").contains("\n[workspace]"), !is_member, "{path}");
        assert_eq!(read(".cargo/config.toml").contains("\n[profile.dev.package]"), !is_member, "{path}");
        assert!(read(".cargo/config.toml").contains("\n[profile.release.package]"), "{path}");
        assert_eq!(read("fuzz/Cargo.toml").contains(r#"{ path = "../../../sim","#), is_member, "{path}");
    }
}

#[test]
fn a_project_that_would_break_the_workspace_of_a_clone_is_refused() {
    let directory = directory_with_clone();
    for (arguments, message) in [
        ("clone/mine/a --language python", "Choose a place outside mine/"),
        ("clone/mine/a --program", "Choose a place outside mine/"),
        ("clone/mine/a/b --kind raft", "Choose a place outside mine/"),
        ("clone/mine/seaworthy --kind raft", "a reserved name"),
        ("clone/mine/seaworthy-core --kind raft", "a reserved name"),
    ] {
        directory.run(&format!("new {arguments}")).expect(2, message);
    }
    assert_eq!(fs::read_dir(directory.path("clone/mine")).unwrap().count(), 0);
}

#[test]
fn wrong_usage_writes_nothing() {
    let directory = TestDirectory::new();
    fs::create_dir(directory.path("mine")).unwrap();
    for (arguments, message) in [
        ("--system mine --language go", "already exists"),
        // Windows resolves `..` without looking at the folder before it.
        (
            "--system other/../mine --language go",
            if cfg!(windows) { "already exists" } else { "cannot create" },
        ),
        ("--system mine/a --language cobol", "rust, python, typescript, go, java"),
        ("--system mine/a --kind paxos", "linearizable, convergent, raft"),
        ("--system mine/a --kind raft --language go", "requires --language rust"),
        ("mine/a --program --seed 1", "cannot be used with"),
        ("mine/a --kind convergent --generator swarm", "cannot be used with"),
        ("--system mine/1st --language java", "not a valid project name"),
        ("--system mine/seaworthy_sim --language python", "reserved by the SDK"),
        ("--system mine/serde --kind convergent", "a reserved name"),
        ("--system mine/hyper_util --server", "a reserved name"),
        ("--system mine/a --server --language java", "rust, python or go"),
    ] {
        directory.run(&format!("new {arguments}")).expect(2, message);
    }
    assert_eq!(fs::read_dir(directory.path("mine")).unwrap().count(), 0);
}

#[test]
fn a_wrapper_names_itself_in_suggested_commands() {
    let directory = TestDirectory::new();
    for variable in ["SEAWORTHY_COMMAND", "SEAWORTHY_SYSTEM_COMMAND"] {
        let mut command = directory.command("run failing.json");
        CommandResult::of(command.env(variable, "my wrapper")).expect(1, "my wrapper replay ");
    }
}

#[test]
fn go_says_what_is_missing() {
    require!(unix);
    let directory = TestDirectory::new();
    let mut command = directory.command("go build");
    command.env("PATH", directory.path("empty")).env("XDG_CACHE_HOME", directory.path("cache"));
    CommandResult::of(&mut command).expect(2, "install Go");
    assert_eq!(fs::read_dir(directory.path("cache/seaworthy")).unwrap().count(), 0);
    directory.run("--without liveness go build").expect(2, "the first argument");
}
