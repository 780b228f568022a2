//! The command line: what users type, and what the program prints.

mod server_process;

use seaworthy_core::kv;
use seaworthy_server::client::{Client, Settings};
use seaworthy_server::grpc::Endpoints;
use server_process::{ServerProcess, free_addresses, member, program};
use std::io::Write;
use std::net::TcpListener;
use std::path::Path;
use std::process::{Output, Stdio};
use std::time::Duration;

/// Runs the program with these lines as stdin.
fn piped(arguments: &[&str], lines: &str) -> Output {
    let mut command = program();
    command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("the program starts");
    let mut stdin = child.stdin.take().expect("stdin is piped");
    stdin.write_all(lines.as_bytes()).expect("the program reads stdin");
    drop(stdin);
    child.wait_with_output().expect("the program ends")
}

fn stdout(output: &Output) -> &str {
    std::str::from_utf8(&output.stdout).expect("stdout is UTF-8")
}

fn stderr(output: &Output) -> &str {
    std::str::from_utf8(&output.stderr).expect("stderr is UTF-8")
}

#[test]
#[cfg(feature = "simulator")]
fn piped_commands_are_answered_in_order() {
    let output = piped(&[], "SET a 1\nGET a\n");
    assert_eq!((stdout(&output), stderr(&output)), ("OK\n\"1\"\n", ""));
    assert!(output.status.success());
}

#[test]
#[cfg(feature = "simulator")]
fn the_prompt_answers_what_the_book_shows() {
    let session = include_str!("../../docs/store.md").split("```").nth(1).expect("the page has a block");
    let (typed, shown): (Vec<&str>, Vec<&str>) =
        session.lines().skip(1).partition(|line| line.starts_with("> "));
    for protocol in ["memory", "rpc"] {
        let output = piped(&["start", protocol], &typed.join("\n").replace("> ", ""));
        assert_eq!(Vec::from_iter(stdout(&output).lines()), shown, "{protocol}");
    }
}

/// The book's commands need several machines, so we append `--help` to only parse them.
#[test]
fn the_commands_in_the_book_have_valid_options() {
    let page = include_str!("../../docs/store.md").replace("\\\n", "").replace('…', "");
    let commands: Vec<&str> =
        page.lines().filter_map(|line| line.trim().strip_prefix("$ seaworthy-server ")).collect();
    assert!(!commands.is_empty());
    for command in commands {
        let mut shell = std::process::Command::new("sh");
        shell.args(["-c", &format!("\"$0\" {command} --help")]).arg(program().get_program());
        let output = shell.output().expect("the shell starts");
        assert!(output.status.success(), "{command}\n{}", stderr(&output));
    }
}

#[test]
#[cfg(feature = "simulator")]
fn a_saved_session_is_a_scenario_with_the_same_answers() {
    use seaworthy_sim::internal::built_in::parse;
    use seaworthy_sim::internal::built_in::run_recorded;
    use seaworthy_sim::internal::history::{Completion, HistoryEvent};
    use seaworthy_sim::report::Verdict;

    let root = tempfile::tempdir().expect("the directory can be created");
    let path = root.path().join("session.json");
    let path = path.to_str().expect("the path is UTF-8");
    let lines = format!(
        "SET a 1\nISOLATE leader\nAPPEND a 2\nHEAL\nCRASH leader\nGET a\nADD 4\nDEL a\nSAVE {path}\n"
    );
    let output = piped(&["start", "memory"], &lines);
    let (answers, command) = stdout(&output).trim_end().rsplit_once('\n').expect("there are several lines");
    assert_eq!(answers, "OK\nOK\n(integer) 2\nOK\nOK\n\"12\"\nOK\n(integer) 1", "{command}");
    let seed = command.strip_prefix(&format!("seaworthy run {path} --seed "));
    let seed = seed.expect("SAVE prints the command that repeats the session");
    let text = std::fs::read_to_string(path).expect("SAVE has written the file");
    let scenario = parse("session.json", &text).expect("the scenario is valid");
    let (report, recording) = run_recorded(&scenario, seed.parse().expect("the seed is a number"));
    assert_eq!(report.verdict, Verdict::Ok, "{report:?}");
    let answers = recording.history.iter().filter_map(|event| match event {
        HistoryEvent::Completed { completion: Completion::Ok(answer), .. } => Some(answer.to_string()),
        _ => None,
    });
    assert_eq!(answers.collect::<Vec<_>>(), ["OK", "(integer) 2", "\"12\"", "(integer) 1"]);
    let again = piped(&["start", "memory"], &format!("SAVE {path}\n"));
    assert!(stdout(&again).starts_with("(error)"), "an existing file is not replaced: {}", stdout(&again));
}

#[test]
#[cfg(feature = "simulator")]
fn a_simulated_cluster_refuses_large_requests_and_goes_on() {
    let value = "x".repeat(750_000);
    let large = format!("HSET h a:{value} b:{value} c:{value}\n").repeat(3);
    let output = piped(&["start", "memory"], &format!("SET a 1\n{large}GET a\n"));
    let answers = Vec::from_iter(stdout(&output).lines());
    assert_eq!(answers.len(), 5, "{answers:?}");
    assert!(answers[1..4].iter().all(|answer| answer.contains("the request is larger")), "{answers:?}");
    assert_eq!([answers[0], answers[4]], ["OK", "\"1\""]);
}

#[test]
fn real_servers_answer_all_commands_and_wrong_arguments_with_the_usage() {
    let session = [
        ("SET key 'a value'", "OK"),
        ("GET key", "\"a value\""),
        ("GET nothing", "(nil)"),
        ("HSET h f:v:w g:x", "(integer) 2"),
        ("HGET h f", "\"v:w\""),
        ("HDEL h f g", "(integer) 2"),
        ("SSET s m n", "(integer) 2"),
        ("SHAS s m", "true"),
        ("SDEL s m", "(integer) 1"),
        ("DEL key", "(integer) 1"),
        ("CAS c nil 1", "OK"),
        ("APPEND c 23", "(integer) 3"),
        ("SMEMBERS s", "[\"n\"]"),
        ("EXISTS c", "true"),
        ("TYPE s", "SET"),
        ("GET s", "(error) WRONGTYPE key holds a SET"),
        ("SET c \"\\x1b[2J\"", "OK"),
        ("GET c", "\"\\x1b[2J\""),
        ("SET a", "(error) usage: SET key value"),
        ("ISOLATE", "(error) usage: ISOLATE node|leader"),
        ("HELP LOSS", "LOSS percent  drops a share of the messages between servers, e.g. 10%"),
        ("HELP RAIN", "(error) there is no command RAIN: HELP lists all commands"),
        ("RAIN", "(error) unknown command \"RAIN\": HELP lists all commands"),
        ("SNAPSHOT 9", "(error) there is no server n9: STATUS lists the servers"),
        ("TRANSFER 9", "(error) n9 is not a voter of the cluster: STATUS lists the members"),
    ];
    let lines: String = session.iter().map(|(line, _)| format!("{line}\n")).collect();
    let expected: String = session.iter().map(|(_, answer)| format!("{answer}\n")).collect();
    let output = piped(&["start", "RPC", "3"], &lines);
    assert_eq!(stdout(&output), expected, "{}", stderr(&output));
    assert_eq!(output.status.code(), Some(1), "some commands have failed");
}

#[test]
fn injected_faults_lose_no_acknowledged_write() {
    let simulated = cfg!(feature = "simulator").then_some("memory");
    for protocol in simulated.into_iter().chain(["rpc"]) {
        let lines = "SET a 1\nCRASH leader\nGET a\nRESTART 1\nRESTART 2\nRESTART 3\nADD 4\nREMOVE 1\nSET a 2\n\
            ISOLATE leader\nSET a 3\nDELAY 1ms\nLOSS 1%\nHEAL\nSNAPSHOT 4\nTRANSFER 4\nGET a\nADD 1\nCRASH 9\nEXIT\nGET a\n";
        let output = piped(&["start", protocol], lines);
        let expected = "OK\nOK\n\"1\"\nOK\nOK\nOK\nOK\nOK\nOK\nOK\nOK\nOK\nOK\nOK\nOK\nOK\n\"3\"\n\
            (error) n1 was removed, and its id cannot be used again: ADD a new id\n\
            (error) there is no server n9: STATUS lists the servers\n";
        assert_eq!(stdout(&output), expected, "{protocol}: {}", stderr(&output));
    }
}

fn run(arguments: &[&str]) -> Output {
    program().args(arguments).stdin(Stdio::null()).output().expect("the program starts")
}

#[test]
#[cfg(not(feature = "simulator"))]
fn commands_that_need_the_simulator_say_so() {
    for words in [&[][..], &["start", "memory"], &["torture"], &["torture", "--rounds", "1"]] {
        let output = run(words);
        assert_eq!(output.status.code(), Some(2), "{words:?}");
        assert!(stderr(&output).contains("build it with the feature `simulator`"), "{}", stderr(&output));
    }
}

#[test]
fn a_cluster_can_be_extended_and_recovers_from_its_disks() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let [one, two] = ["one", "two"].map(|name| root.path().join(name));
    let first = found_and_restart_with_join(&one);
    let endpoints = first.address.clone();
    let execute = |line: &str| {
        let output = run(&["client", "--endpoints", &endpoints, "--command", line]);
        assert!(output.status.success(), "{}{}", stdout(&output), stderr(&output));
        stdout(&output).to_owned()
    };
    assert_eq!(execute("SET ship Beagle"), "OK\n");
    let peers = format!("1={endpoints}");
    // This server becomes leader below, with two threads.
    let second = ServerProcess::start(&two, "2", &["--join", "--peers", &peers, "--threads", "2"]);
    let added = run(&["member", "--endpoints", &endpoints, "add", "2"]);
    assert_eq!((stdout(&added), added.status.code()), ("OK\n", Some(0)));
    let table = run(&["status", "--endpoints", &endpoints]);
    let mut roles: Vec<&str> =
        stdout(&table).lines().skip(1).filter_map(|line| line.split_whitespace().nth(1)).collect();
    roles.sort();
    assert_eq!(roles, ["follower", "leader"], "{}", stdout(&table));
    let transferred = run(&["transfer", "--endpoints", &endpoints, "2"]);
    assert_eq!(stdout(&transferred), "OK\n", "{}", stderr(&transferred));
    assert_eq!(execute("GET ship"), "\"Beagle\"\n");
    assert_eq!(stdout(&run(&["snapshot", "--endpoints", &endpoints, "1"])), "OK\n");
    assert_eq!(stdout(&run(&["member", "--endpoints", &endpoints, "remove", "2"])), "OK\n");
    assert_eq!(second.terminate(), Some(0));
    assert_eq!(execute("APPEND ship !"), "(integer) 7\n");
    assert_eq!(first.terminate(), Some(0));
    let again = ServerProcess::start(&one, "1", &[]);
    let output = run(&["client", "--endpoints", &again.address, "--command", "GET ship"]);
    assert_eq!(stdout(&output), "\"Beagle!\"\n", "{}", stderr(&output));
}

/// A cluster of one server, to which others can be added.
fn found_and_restart_with_join(data: &Path) -> ServerProcess {
    assert_eq!(ServerProcess::start(data, "1", &[]).terminate(), Some(0));
    ServerProcess::start(data, "1", &["--join"])
}

/// Without `--peers` and `--join`, a server that has lost its disk founds a cluster at once. If it had been one of several,
/// clients would then read an empty store, and lose what they write there.
#[test]
fn options_that_found_a_cluster_without_asking_never_run_one_of_several_servers() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let [one, two] = ["one", "two"].map(|name| root.path().join(name));
    let add = |first: &ServerProcess| run(&["member", "--endpoints", &first.address, "add", "2"]);
    let alone = ServerProcess::start(&one, "1", &[]);
    let refused = add(&alone);
    assert!(stdout(&refused).contains("restart it with --join"), "{}{}", stdout(&refused), stderr(&refused));
    assert_eq!(alone.terminate(), Some(0));
    let first = ServerProcess::start(&one, "1", &["--join"]);
    let second = ServerProcess::start(&two, "2", &["--join", "--peers", &format!("1={}", first.address)]);
    assert_eq!(stdout(&add(&first)), "OK\n");
    drop((first, second));
    let data = one.to_str().expect("the path is UTF-8");
    let refused =
        run(&["serve", "--id", "1", "--listen", "127.0.0.1:0", "--until-stdin-ends", "--data", data]);
    assert!(stderr(&refused).contains("n1 is in a cluster with n2, but"), "{}", stderr(&refused));
    assert_eq!(refused.status.code(), Some(1));
}

#[test]
fn a_watch_of_the_health_gets_only_changes_and_ends_with_the_server() -> Result<(), Box<dyn std::error::Error>>
{
    use tonic_health::pb::health_check_response::ServingStatus;
    use tonic_health::pb::{HealthCheckRequest, health_client::HealthClient};
    let root = tempfile::tempdir()?;
    let server = ServerProcess::start(&root.path().join("data"), "1", &[]);
    assert_eq!(stdout(&run(&["client", "--endpoints", &server.address, "--command", "SET a 1"])), "OK\n");
    tokio::runtime::Runtime::new()?.block_on(async {
        let channel =
            tonic::transport::Endpoint::new(format!("http://{}", server.address))?.connect().await?;
        let request = HealthCheckRequest { service: "seaworthy.v1.Store".to_owned() };
        let mut watch = HealthClient::new(channel).watch(request).await?.into_inner();
        let mut next = async || watch.message().await.map(|reply| reply.map(|reply| reply.status()));
        while next().await? == Some(ServingStatus::NotServing) {}
        // Long enough for two updates of the status.
        tokio::time::sleep(Duration::from_millis(1_100)).await;
        assert_eq!(server.terminate(), Some(0));
        assert_eq!([next().await?, next().await?], [Some(ServingStatus::NotServing), None]);
        Ok(())
    })
}

#[test]
fn a_founder_serves_metrics_while_it_waits() -> std::io::Result<()> {
    let root = tempfile::tempdir()?;
    let (addresses, [metrics, ..]) = (free_addresses(), free_addresses());
    let child =
        member(root.path(), 1, &addresses).args(["--metrics", &metrics]).stderr(Stdio::null()).spawn()?;
    let mut server = ServerProcess { child, address: addresses[0].clone() };
    let mut stream = loop {
        if let Ok(stream) = std::net::TcpStream::connect(&metrics) {
            break stream;
        }
        assert_eq!(server.child.try_wait()?, None);
        std::thread::sleep(Duration::from_millis(10));
    };
    stream.set_read_timeout(Some(Duration::from_secs(60)))?;
    stream.write_all(b"GET /metrics HTTP/1.1\r\nHost: here\r\n\r\n")?;
    let page = std::io::read_to_string(stream)?;
    assert!(page.starts_with("HTTP/1.1 200") && page.ends_with("\nseaworthy_founding 1\n"), "{page}");
    Ok(())
}

#[test]
fn a_server_without_tls_survives_sighup() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let server = ServerProcess::start(&root.path().join("data"), "1", &[]);
    let sent = std::process::Command::new("kill").args(["-HUP", &server.child.id().to_string()]).status();
    assert!(sent.expect("`kill` is installed").success());
    assert_eq!(stdout(&run(&["client", "--endpoints", &server.address, "--command", "SET a 1"])), "OK\n");
    assert_eq!(server.terminate(), Some(0));
}

#[test]
fn a_server_starts_in_a_directory_whose_parent_it_cannot_read() -> std::io::Result<()> {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
    use std::os::unix::process::CommandExt;
    use std::process::Command;
    const NOBODY: u32 = 65_534;

    let root = tempfile::tempdir()?;
    let (copy, data) = (root.path().join("server"), root.path().join("data"));
    // Another user may not reach the program where it was built.
    assert!(Command::new("cp").arg(program().get_program()).arg(&copy).status()?.success());
    fs::set_permissions(&copy, Permissions::from_mode(0o755))?;
    fs::create_dir(&data)?;
    let mut command = Command::new(copy);
    // Root can read every directory.
    if data.metadata()?.uid() == 0 {
        chown(&data, Some(NOBODY), Some(NOBODY))?;
        command.uid(NOBODY).gid(NOBODY);
    }
    fs::set_permissions(root.path(), Permissions::from_mode(0o111))?;
    command.env_clear().args([
        "serve",
        "--id",
        "1",
        "--listen",
        "127.0.0.1:0",
        "--until-stdin-ends",
        "--data",
    ]);
    let started = command.arg(data).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
    let mut line = String::new();
    let ended = started.and_then(|mut child| {
        let mut stdout = std::io::BufReader::new(child.stdout.take().expect("stdout is piped"));
        std::io::BufRead::read_line(&mut stdout, &mut line)?;
        child.wait()
    });
    fs::set_permissions(root.path(), Permissions::from_mode(0o700))?;
    assert!(ended?.success() && line.starts_with("n1 listens on"), "{line}");
    Ok(())
}

#[test]
fn an_impossible_membership_change_is_refused_with_the_reason() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let only = found_and_restart_with_join(&root.path().join("one"));
    let change = |change: [&str; 2]| {
        let output = run(&[&["member", "--endpoints", &only.address][..], &change].concat());
        assert_eq!(output.status.code(), Some(1), "{}", stderr(&output));
        stdout(&output).trim_end().to_owned()
    };
    // Wait until the server leads.
    let started = run(&["client", "--endpoints", &only.address, "--command", "SET a 1"]);
    assert_eq!(stdout(&started), "OK\n", "{}", stderr(&started));
    assert_eq!(change(["remove", "1"]), "(error) n1 is the only voter: ADD another server first");
    let unknown = "(error) n9 is not a member of the cluster";
    assert_eq!(change(["remove", "9"]), format!("{unknown}: STATUS lists the members"));
    assert_eq!(change(["promote", "9"]), format!("{unknown}: start it with --join, then ADD it"));
    assert_eq!(change(["add", "1"]), "(error) n1 is already a voter of the cluster");
    // A member that was never started is listed as well, since it counts as a member.
    let added = change(["add", "7"]);
    assert!(added.contains("n7 has not caught up with the log yet"), "{added}");
    let table = run(&["status", "--endpoints", &only.address]);
    let unreachable =
        |line: &str| line.starts_with("n7 ") && line.ends_with("unreachable: no server knows its address");
    assert!(stdout(&table).lines().any(unreachable), "{}", stdout(&table));
}

#[test]
fn a_server_that_cannot_start_reports_the_reason() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let data = root.path().join("data");
    let data = data.to_str().expect("the path is UTF-8");
    let serve = |more: &[&str]| {
        let output = run(&[&["serve", "--data", data, "--listen", "127.0.0.1:0"], more].concat());
        assert_eq!(output.status.code(), Some(1));
        stderr(&output).to_owned()
    };
    let running = ServerProcess::start(data.as_ref(), "1", &[]);
    assert!(serve(&["--id", "1"]).contains("is in use by another process"));
    drop(running);
    assert!(serve(&["--id", "2"]).contains("belongs to n1, not to n2: correct --id or --data"));
    assert!(serve(&["--id", "1", "--cluster", "other"]).contains("--cluster must be the name"));
    let exposed = run(&["serve", "--data", data, "--id", "1", "--listen", "0.0.0.0:0"]);
    assert!(stderr(&exposed).contains("--insecure"), "{}", stderr(&exposed));
}

#[test]
fn one_command_line_founds_a_cluster_restarts_it_and_refuses_a_server_that_lost_its_disk() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let addresses = free_addresses();
    let start = |node: usize| ServerProcess::start_member(root.path(), node, &addresses);
    let execute = |line: &str| {
        let settings = Settings { operation_timeout: Duration::from_secs(60), ..Settings::default() };
        let mut client = Client::new(Endpoints::new(addresses.to_vec(), None), settings);
        let command = kv::Command::parse(line).expect("the command is valid");
        let runtime = tokio::runtime::Runtime::new().expect("a runtime can be created");
        runtime.block_on(client.execute(command)).expect("the cluster answers").to_string()
    };
    let mut servers = vec![start(1), start(2)];
    // Two of three are a majority, but the third could know an older cluster.
    let early = run(&["client", "--endpoints", &addresses[0], "--command", "GET ship"]);
    assert!(stdout(&early).contains("begins when all its servers have started"), "{}", stdout(&early));
    assert!(servers.iter_mut().all(|server| matches!(server.child.try_wait(), Ok(None))), "they wait");
    servers.push(start(3));
    assert_eq!(execute("SET ship Beagle"), "OK");
    drop(servers);
    let mut servers: Vec<ServerProcess> = (1..=3).map(start).collect();
    assert_eq!(execute("GET ship"), "\"Beagle\"");
    drop(servers.remove(0));
    std::fs::remove_dir_all(root.path().join("1")).expect("the test owns the directory");
    let refused = member(root.path(), 1, &addresses).output().expect("the program starts");
    assert_eq!(refused.status.code(), Some(1));
    let why = "if it has lost its data, remove n1 from the cluster";
    assert!(stderr(&refused).contains(why), "{}", stderr(&refused));
    assert_eq!(execute("GET ship"), "\"Beagle\"", "the others continue");
}

/// The data directory can be created only once, so all errors must be found before that.
#[test]
fn the_first_start_can_be_repeated_after_an_error() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let data = root.path().join("data");
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port is free");
    let taken = listener.local_addr().expect("the socket is bound").to_string();
    let mistakes: [(&[&str], &str); 5] = [
        (&["--listen", &taken], "in use"),
        (&["--metrics", &taken], "in use"),
        (&["--heartbeat", "1000"], "election timeout"),
        (&["--peers", "2=a:1,2=b:1"], "--peers has n2 twice"),
        (&["--listen", "0.0.0.0:0", "--insecure"], "add --advertise"),
    ];
    let path = data.to_str().expect("the path is UTF-8");
    for (mistake, why) in mistakes {
        let first = ["serve", "--id", "1", "--data", path, "--listen", "127.0.0.1:0"];
        let output = run(&[&first, mistake].concat());
        assert_eq!(output.status.code(), Some(1), "{mistake:?}");
        assert!(stderr(&output).contains(why) && stdout(&output).is_empty(), "{}", stderr(&output));
    }
    assert_eq!(ServerProcess::start(&data, "1", &[]).terminate(), Some(0));
    let output = run(&["serve", "--id", "1", "--data", path, "--listen", "127.0.0.1:0", "--storage", "json"]);
    assert!(stderr(&output).contains("choose the other value of --storage"), "{}", stderr(&output));
}

#[test]
fn wrong_usage_and_failures_have_different_exit_codes() {
    assert_eq!(run(&["start", "memory", "0"]).status.code(), Some(2));
    assert_eq!(run(&["start", "memory", "--data", "d"]).status.code(), Some(2));
    assert_eq!(run(&["client"]).status.code(), Some(2));
    let threadless = ["serve", "--id", "1", "--listen", "127.0.0.1:0", "--data", "d", "--threads", "0"];
    assert_eq!(run(&threadless).status.code(), Some(2));
    let unreachable = run(&["status", "--endpoints", "127.0.0.1:1"]);
    assert_eq!(unreachable.status.code(), Some(1));
    assert!(stdout(&unreachable).starts_with("(error) no server can be reached"), "{}", stdout(&unreachable));
    let log = program().arg("start").env("SEAWORTHY_LOG", "x=y=z").output().expect("the program starts");
    assert_eq!(log.status.code(), Some(2));
    assert!(stderr(&log).starts_with("error: SEAWORTHY_LOG=x=y=z"), "{}", stderr(&log));
    let failed = run(&["client", "--endpoints", "127.0.0.1:1", "--command", "SET a 1"]);
    assert_eq!(failed.status.code(), Some(1));
    assert!(stdout(&failed).starts_with("(error) failed without effect: 127.0.0.1:1 cannot be reached"));
}

#[test]
fn bench_reports_every_cluster_operation_and_number_of_clients() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let data = root.path().to_str().expect("the path is UTF-8");
    let clients = ["bench", "--rounds", "1", "--duration", "500", "--clients", "1,4", "--data", data];
    let large = ["--keys", "100", "--mixed", "2", "--format", "json"];
    let output = run(&[&clients[..], &large].concat());
    assert!(output.status.success(), "{}", stderr(&output));
    let report: serde_json::Value = serde_json::from_str(stdout(&output)).expect("the output is JSON");
    assert_eq!(report["schema_version"], 1);
    let is_positive = |value: &serde_json::Value| value.as_u64().is_some_and(|number| 0 < number);
    assert!(is_positive(&report["calls_per_second"]), "{report}");
    let figures = report["figures"].as_array().expect("`figures` is a list");
    let of_disk = figures.iter().filter(|figure| figure["cluster"] == "disk");
    let names = of_disk.map(|figure| format!("{} {}", figure["kind"], figure["clients"]));
    assert_eq!(names.collect::<Vec<_>>(), [r#""write" 1"#, r#""write" 4"#, r#""read" 1"#, r#""read" 4"#]);
    assert!(figures.iter().all(|figure| is_positive(&figure["median_us"]) && is_positive(&figure["p99_us"])));
    assert!(figures.iter().any(|figure| figure["cluster"] == "filled"), "{report}");
    let writes = |cluster: &str| -> u64 {
        let own = figures.iter().filter(|figure| figure["cluster"] == cluster && figure["kind"] == "write");
        own.filter_map(|figure| figure["per_second"].as_u64()).sum()
    };
    assert_eq!(
        report["filled_writes_percent"].as_u64(),
        (100 * writes("filled")).checked_div(writes("disk"))
    );
    let mixed = &report["mixed_load"];
    let names = ["per_second", "longest_pause_us", "peak_memory_bytes", "restart_entries", "restart_us"];
    assert!(names.iter().all(|name| is_positive(&mixed[name])), "{mixed}");
    assert_eq!(mixed["keys"], 100);
    // A busy machine may stall during one measurement, but not during all of them.
    assert!(figures.iter().any(|figure| is_positive(&figure["per_second"])), "{report}");
}

#[test]
fn the_prompt_refuses_quotes_that_it_would_drop() {
    let output = piped(&["start", "rpc", "1"], "SET j {\"a\":1}\nGET j\nSET j '{\"a\":1}'\nGET j\n");
    let (refusal, rest) = stdout(&output).split_once('\n').expect("there are several answers");
    assert!(refusal.starts_with("(error) the quote at column 8 is inside a value"), "{refusal}");
    assert_eq!(rest, "(nil)\nOK\n\"{\\\"a\\\":1}\"\n");
}

#[test]
#[cfg(feature = "simulator")]
fn a_simulated_cluster_has_at_most_15_servers() {
    assert_eq!(stdout(&piped(&["start", "memory", "15"], "SET a 1\n")), "OK\n");
    let output = run(&["start", "memory", "16"]);
    assert!(stderr(&output).contains("at most 15 servers"), "{output:?}");
    assert_eq!(output.status.code(), Some(2));
}

#[test]
fn the_prompt_keeps_its_cluster_when_the_founders_are_replaced_and_in_a_later_session() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let data = root.path().to_str().expect("the path is UTF-8");
    let first = piped(&["start", "rpc", "1", "--data", data], "SET a 1\nADD 2\nREMOVE 1\nGET a\n");
    assert_eq!(stdout(&first), "OK\nOK\nOK\n\"1\"\n");
    for servers in ["1", "5"] {
        assert_eq!(stdout(&piped(&["start", "rpc", servers, "--data", data], "GET a\n")), "\"1\"\n");
    }
}

#[test]
fn a_client_keeps_its_cluster_after_it_has_removed_the_only_server_that_it_was_given() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let first = found_and_restart_with_join(&root.path().join("one"));
    let peers = format!("1={}", first.address);
    let _second = ServerProcess::start(&root.path().join("two"), "2", &["--join", "--peers", &peers]);
    let output = piped(&["client", "--endpoints", &first.address], "SET a 1\nADD 2\nREMOVE 1\nGET a\n");
    assert_eq!(stdout(&output), "OK\nOK\nOK\n\"1\"\n");
}
