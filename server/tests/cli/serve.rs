//! How a server starts, restarts and ends, and what it tells those who monitor it.

use crate::invocation::{run, stderr, stdout};
use crate::server_process::{ServerProcess, free_addresses, member, program};
use seaworthy_core::kv;
use seaworthy_server::client::{Client, Settings};
use seaworthy_server::grpc::Endpoints;
use std::io::Write;
use std::net::TcpListener;
use std::process::Stdio;
use std::time::Duration;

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
fn a_server_starts_in_a_directory_whose_parent_it_cannot_read() -> std::io::Result<()> {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
    use std::os::unix::process::CommandExt;
    use std::process::Command;
    const NOBODY: u32 = 65_534;

    let root = tempfile::tempdir()?;
    let copy = root.path().join("server");
    let data = root.path().join("data");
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
fn a_server_without_tls_survives_sighup() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let server = ServerProcess::start(&root.path().join("data"), "1", &[]);
    let sent = std::process::Command::new("kill").args(["-HUP", &server.child.id().to_string()]).status();
    assert!(sent.expect("`kill` is installed").success());
    assert_eq!(stdout(&run(&["client", "--endpoints", &server.address, "--command", "SET a 1"])), "OK\n");
    assert_eq!(server.terminate(), Some(0));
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
    let addresses = free_addresses();
    let [metrics, ..] = free_addresses();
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
