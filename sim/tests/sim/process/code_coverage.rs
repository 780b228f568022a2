//! The code of a native program that a sweep has reached. `programs/linux/tests/coverage` compares it with other tools, also for Go.

use super::system_files::{system, write_scenario};
use crate::program::PROGRAM;
use crate::test_directory::{TestDirectory, json};
use seaworthy_test_support::skip;
use serde_json::Value;
use std::fs;

const SOURCE: &str = include_str!("code_coverage.c");

const RESTART: &str =
    r#""timeline": [{"at": "300ms", "do": {"kill": [1]}}, {"at": "400ms", "do": {"restart": 1}}]"#;

fn server(keys: &str) -> TestDirectory {
    let directory = system(keys);
    fs::write(directory.path("server.c"), SOURCE).unwrap();
    directory.shell("cc -g -O2 -pthread -Wl,--build-id server.c -o server").expect(0, "");
    write_scenario(&directory, RESTART);
    directory
}

fn sweep(directory: &TestDirectory, options: &str) -> Value {
    json(&directory.run(&format!("sweep x.json --format json {options}")).expect(0, "").stdout)
}

fn names(functions: &Value) -> Vec<&str> {
    functions.as_array().unwrap().iter().map(|function| function["name"].as_str().unwrap()).collect()
}

#[test]
fn the_report_has_the_code_that_never_ran_and_the_code_that_needs_a_fault() {
    require!(linux_host);
    let directory = server("start = 'exec ./server'");
    let result = sweep(&directory, "--seeds 2 --jobs 1 --html page.html --lcov lines.info");
    let program = &result["code"]["programs"][0];
    assert_eq!(names(&program["unreached"]), ["send_snapshot", "small"]);
    let whole = program["under_faults"].as_array().unwrap().iter().filter(|it| it["is_whole"] == true);
    assert_eq!(names(&whole.cloned().collect()), ["recover"]);
    let lcov = fs::read_to_string(directory.path("lines.info")).unwrap();
    for (mark, count) in [("// never", 0), ("// always", 1)] {
        let line = SOURCE.lines().position(|line| line.ends_with(mark)).unwrap() + 1;
        assert!(lcov.contains(&format!("\nDA:{line},{count}\n")), "{lcov}");
    }
    let page = fs::read_to_string(directory.path("page.html")).unwrap();
    assert!(
        page.contains(">send_snapshot</td>") && page.contains("are unlikely to reach new code"),
        "{page}"
    );
    directory.run("sweep x.json --lcov server.c").expect(2, "is not an unedited file from --lcov");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn observing_changes_no_run_and_merged_shards_equal_the_whole_sweep() {
    require!(linux_host);
    let directory = server("start = 'exec ./server'");
    let stalls = r#""fault_points": [{"name": "short_stall", "probability": 0.5, "after": "200ms"}]"#;
    write_scenario(
        &directory,
        &format!(r#"{RESTART}, {stalls}, "shared_start": {{"seed": 1, "until": "150ms"}}"#),
    );
    let whole = sweep(&directory, "--seeds 6 --jobs 2 --coverage --lcov whole.info");
    assert!(0 < whole["fault_points_fired"]["short_stall"].as_u64().unwrap());
    assert_eq!(whole["fingerprint"], sweep(&directory, "--seeds 6 --jobs 1")["fingerprint"]);
    let shards = "for k in 2 1; do seaworthy sweep x.json --seeds 6 --jobs 1 --coverage --format json --shard $k/2; done";
    let merged = directory.shell(&format!("{shards} | seaworthy merge - --format json --lcov merged.info"));
    assert_eq!(json(&merged.expect(0, "send_snapshot").stdout)["code"], whole["code"]);
    directory.shell("cmp whole.info merged.info").expect(0, "");
}

#[test]
fn a_stripped_program_gets_its_names_from_a_separate_debug_file() {
    require!(linux_host);
    let directory = server("start = 'exec ./server'");
    let split = "objcopy --only-keep-debug --compress-debug-sections=zlib server kept && \
                 cp kept server.debug && objcopy --strip-all --add-gnu-debuglink=server.debug server && rm server.debug";
    directory.shell(split).expect(0, "");
    let command = "sweep x.json --seeds 1 --coverage";
    directory.run(command).expect(0, "It has no debug information").expect(0, "stripped");
    directory.shell("mv kept server.debug").expect(0, "");
    directory.run(command).expect(0, "send_snapshot  server.c:");
}

#[test]
fn a_sweep_says_of_which_programs_it_sees_only_the_logs() {
    require!(linux_host);
    let directory = server("start = 'exec ./server checks'");
    let command = "sweep x.json --seeds 1 --coverage";
    directory.run(command).expect(0, "breakpoints changed a run");
    for (keys, message) in [
        (
            "start = 'exec ./server checks'\ncode_coverage = false",
            "the system file has `code_coverage = false`",
        ),
        ("start = 'cp server /tmp; /tmp/server'", "Only logs are used for server: a command wrote to"),
        ("start = 'exec ./python3.11'", "Only logs are used for python3.11"),
        ("start = 'exec ./node1'", "code of node1: reached"),
        ("start = 'sleep 1'", "System tools are not counted: sleep."),
    ] {
        directory
            .shell("cp server node1; (cat server; echo Py_BytesMain) >python3.11; chmod +x python3.11")
            .expect(0, "");
        fs::write(directory.path("seaworthy.toml"), format!("name = 'test'\n{keys}")).unwrap();
        directory.run(command).expect(0, message);
    }
}

/// A system whose node runs `./server`, which `build` makes from these files. `None` if the compiler is missing.
fn built(files: &[(&str, &str)], build: &str) -> Option<TestDirectory> {
    let directory = system("start = 'echo always true it starts >/proc/seaworthy; exec ./server'");
    let compiler = build.split(' ').next().unwrap();
    if directory.shell(&format!("command -v {compiler}")).code != 0 {
        skip::needs(compiler);
        return None;
    }
    for (name, text) in files {
        fs::create_dir_all(directory.path(name).parent().unwrap()).unwrap();
        fs::write(directory.path(name), text).unwrap();
    }
    directory.shell(build).expect(0, "");
    write_scenario(&directory, "");
    Some(directory)
}

#[test]
fn overloads_and_lambdas_are_separate_functions() {
    require!(linux_host);
    let source = "
        volatile int state;
        void handle(int) { state += 1; }
        void handle(char) { state += 2; }
        namespace {
        struct Reader { void close() { state += 3; } };
        struct Writer { void close() { state += 4; } };
        }
        int main(int count, char **) {
            auto answer = [] { state += 5; };
            auto timeout = [] { state += 6; };
            handle(1), Reader().close(), answer();
            if (5 < count) handle('a'), Writer().close(), timeout();
        }";
    for options in ["", "-g", "-g -O2", "-g -O2 -flto"] {
        let Some(directory) =
            built(&[("server.cpp", source)], &format!("g++ {options} server.cpp -o server"))
        else {
            return;
        };
        directory.run("sweep x.json --seeds 1 --coverage").expect(0, "reached 4 of 7 functions");
        for (kind, parts) in [("code", [true, false]), ("protocol", [false, true])] {
            let stdout =
                directory.run(&format!("sweep x.json --seeds 1 --coverage={kind}")).expect(0, "").stdout;
            assert_eq!(["code of ", "  received"].map(|part| stdout.contains(part)), parts, "{stdout}");
        }
    }
}

#[test]
fn code_after_a_call_that_never_returns_is_unreached() {
    require!(linux_host);
    let source = "
        #include <unistd.h>
        volatile int stops;
        __attribute__((noinline)) void serve(void) { while (!stops) sleep(1); }
        static void flush(void) { sync(); }
        int main(void) { serve(); flush(); }";
    let Some(directory) = built(&[("server.c", source)], "cc -g -O2 server.c -o server") else { return };
    assert_eq!(
        names(&sweep(&directory, "--seeds 1 --coverage")["code"]["programs"][0]["unreached"]),
        ["flush"]
    );
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_go_program_that_is_built_by_file_includes_the_packages_of_its_module() {
    require!(linux_host);
    let files = [
        ("go.mod", "module example.com/kv\ngo 1.21\n"),
        ("main.go", "package main\nimport \"example.com/kv/store\"\nfunc main() { store.Run(false) }\n"),
        (
            "store/store.go",
            "package store\n//go:noinline\nfunc Run(fails bool) { if fails { Recover() } }\n//go:noinline\nfunc Recover() { println() }\n",
        ),
    ];
    let Some(directory) = built(&files, "go build -o server main.go") else { return };
    let result = sweep(&directory, "--seeds 1 --coverage");
    assert_eq!(names(&result["code"]["programs"][0]["unreached"]), ["example.com/kv/store.Recover"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn an_ordinary_go_build_lists_the_functions_that_were_inlined() {
    require!(linux_host);
    let main = r#"package main
        import ("os"; "strings"; "example.com/kv/store")
        type Log struct{ name string; size int }
        func (log Log) Flush() { println(log.name) }
        var flusher interface{ Flush() } = Log{"log", 1}
        func greet() { println("up") }
        func warn() { println("down") }
        func repair() { warn() }
        func main() {
            greet()
            flusher.Flush()
            if strings.HasPrefix(os.Args[0], "never") {
                greet()
                repair()
                store.Recover()
            }
        }"#;
    let files = [
        ("go.mod", "module example.com/kv\ngo 1.16\n"),
        ("main.go", main),
        ("store/store.go", "package store\nfunc Recover() { println() }\n"),
    ];
    for options in ["", "-trimpath -ldflags=-s"] {
        let Some(directory) = built(&files, &format!("go build {options} -o server .")) else { return };
        let program = &sweep(&directory, "--seeds 1 --coverage")["code"]["programs"][0];
        let mut unreached = names(&program["unreached"]);
        unreached.sort_unstable();
        assert_eq!(unreached, ["example.com/kv/store.Recover", "main.repair", "main.warn"], "{options}");
        assert_eq!(program["functions"]["reached"], 3, "{options}");
    }
}

#[test]
fn the_report_names_the_code_that_it_leaves_out() {
    require!(linux_host);
    let files = [
        (
            "server.c",
            "void store(void), parse(void), pack(void); int main(void) { store(); parse(); pack(); }",
        ),
        ("store.c", "void store(void) {}"),
        ("parse.c", "void parse(void) {}"),
        ("vendor/pack.c", "void pack(void) {}"),
    ];
    let build = "cc -shared -fPIC store.c -o libstore.so && cc -c parse.c && \
                 cc -g server.c vendor/pack.c parse.o -L. -lstore '-Wl,-rpath,$ORIGIN' -o server";
    let Some(directory) = built(&files, build) else { return };
    directory
        .run("sweep x.json --seeds 1 --coverage")
        .expect(0, "Shared libraries are not counted: libstore.so.")
        .expect(0, "1 function without debug information (parse)")
        .expect(0, "1 function from dependencies or generated files (pack)");
}

#[test]
fn a_named_dependency_counts_and_a_name_without_code_is_reported() {
    require!(linux_host);
    let files = [
        ("server.c", "void elect(void), pack(void); int main(void) { elect(); pack(); }"),
        ("vendor/raft/raft.c", "void elect(void) {}\nvoid compact(void) {}"),
        ("vendor/zip/pack.c", "void pack(void) {}\nvoid unpack(void) {}"),
    ];
    let Some(directory) = built(&files, "cc -g server.c vendor/*/*.c -o server") else { return };
    directory.replace("seaworthy.toml", "start =", "covered_dependencies = ['raft', 'paxos']\nstart =");
    let code = &sweep(&directory, "--seeds 1 --coverage")["code"];
    assert_eq!(names(&code["programs"][0]["unreached"]), ["compact"]);
    assert_eq!(code["unmatched_dependencies"], serde_json::json!(["paxos"]));
    let message = "`covered_dependencies` names `paxos`, but the programs contain no such code";
    directory.run("sweep x.json --seeds 1 --coverage").expect(0, message);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_named_go_module_counts() {
    require!(linux_host);
    let library = |name: &str| {
        format!(
            "package {name}\n//go:noinline\nfunc Run(fails bool) {{ if fails {{ Recover() }} }}\n//go:noinline\nfunc Recover() {{ println() }}\n"
        )
    };
    let main = "package main\nimport (\"a.org/raft\"; \"b.org/zip\")\nfunc main() { raft.Run(false); zip.Run(false) }\n";
    let files = [
        ("go.mod", "module example.com/kv\ngo 1.21\nrequire a.org/raft v1.0.0\nrequire b.org/zip v1.0.0\n"),
        ("main.go", main),
        (
            "vendor/modules.txt",
            "# a.org/raft v1.0.0\n## explicit\na.org/raft\n# b.org/zip v1.0.0\n## explicit\nb.org/zip\n",
        ),
        ("vendor/a.org/raft/raft.go", &library("raft")),
        ("vendor/b.org/zip/zip.go", &library("zip")),
    ];
    let Some(directory) = built(&files, "go build -o server .") else { return };
    directory.replace("seaworthy.toml", "start =", "covered_dependencies = ['a.org/raft']\nstart =");
    let code = &sweep(&directory, "--seeds 1 --coverage")["code"];
    assert_eq!(names(&code["programs"][0]["unreached"]), ["a.org/raft.Recover"]);
    assert_eq!(code["programs"][0]["functions"]["reached"], 2);
    assert!(code["unmatched_dependencies"].is_null());
}

#[test]
fn breakpoints_never_make_a_run_fail() {
    require!(linux_host);
    // It checks its code only in its third start, which the first comparison of a sweep does not reach.
    let source = r#"
        #include <fcntl.h>
        #include <unistd.h>
        void unused(void) {}
        int main(void) {
            int starts = open("/data/starts", O_CREAT | O_APPEND | O_WRONLY, 0600);
            write(starts, "x", 1);
            if (lseek(starts, 0, SEEK_END) == 3 && *(volatile unsigned char *)unused == 0xcc) return 1;
            pause();
        }"#;
    let Some(directory) = built(&[("server.c", source)], "cc -g server.c -o server") else { return };
    let events = [(300, "kill"), (400, "restart"), (700, "kill"), (800, "restart")]
        .map(|(time, action)| format!(r#"{{"at": "{time}ms", "do": {{"{action}": [1]}}}}"#));
    write_scenario(&directory, &format!(r#""timeline": [{}]"#, events.join(",")));
    directory.run("sweep x.json --seeds 2 --html page.html").expect(0, "breakpoints changed a run");
    assert!(fs::read_to_string(directory.path("page.html")).unwrap().contains("breakpoints changed a run"));
}

#[test]
fn a_full_disk_is_an_error_for_lcov() {
    require!(linux_host);
    let directory = server("start = 'exec ./server'");
    if directory.shell("mkdir small && unshare -rm mount -t tmpfs none small").code != 0 {
        return skip::needs("the permission to mount a tmpfs");
    }
    let sweep = "mount -t tmpfs -o size=4k none small && TMPDIR=$PWD/small \"$0\" sweep x.json --seeds 1 --lcov lines.info";
    directory.shell(&format!("unshare -rm sh -c '{sweep}' {PROGRAM}")).expect(2, "No space left on device");
    assert!(!directory.path("lines.info").exists());
}

#[test]
fn a_sweep_removes_the_copies_of_a_killed_sweep_but_not_those_of_a_running_one() {
    require!(linux_host);
    let directory = server("start = 'exec ./server'");
    let locks = ["killed", "running"].map(|name| {
        let folder = directory.path(&format!("tmp/seaworthy-coverage-{name}"));
        fs::create_dir_all(&folder).unwrap();
        fs::File::create(folder.join("lock")).unwrap()
    });
    locks[1].lock().unwrap();
    let left = directory
        .shell("TMPDIR=$PWD/tmp seaworthy sweep x.json --seeds 1 --coverage >&2 && ls tmp")
        .expect(0, "");
    assert_eq!(left.stdout, "seaworthy-coverage-running\n");
}
