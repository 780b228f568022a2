//! Clients that are too many, too large, too slow or silent: a server limits what they take, and serves the others.

#![cfg(target_os = "linux")]

mod server_process;

use http_body::{Body as _, Frame};
use seaworthy_core::kv;
use seaworthy_core::kv::state_machine::{Operation, Outcome, Request};
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::{Bytes, SessionId};
use seaworthy_server::client::{Client, Failure, Settings, Transport};
use seaworthy_server::grpc::Endpoints;
use server_process::{ServerProcess, free_addresses};
use std::collections::VecDeque;
use std::path::Path;
use std::pin::Pin;
use std::process::Child;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tonic::body::Body;
use tonic::codegen::{Service as _, http};
use tonic::transport::{Channel, Endpoint};

/// Longer than any step takes on the slowest machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A slow answer causes no second request, which would add to the load.
const SETTINGS: Settings = Settings { operation_timeout: TIMEOUT, attempt_timeout: TIMEOUT };

/// A server of its own cluster, with its data directory.
fn server() -> (tempfile::TempDir, ServerProcess) {
    let root = tempfile::tempdir().expect("the directory can be created");
    let server = ServerProcess::start(&root.path().join("data"), "1", &[]);
    (root, server)
}

fn client(server: &ServerProcess) -> Client<Endpoints> {
    Client::new(Endpoints::new(vec![server.address.clone()], None), SETTINGS)
}

async fn connect(server: &ServerProcess) -> Channel {
    let endpoint = Endpoint::from_shared(format!("http://{}", server.address)).expect("the address is valid");
    endpoint.connect().await.expect("the server accepts connections")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn idle_connections_keep_neither_clients_nor_operators_out() {
    let (_root, server) = server();
    client(&server)
        .execute(kv::Command::parse("SET a 1").expect("it is valid"))
        .await
        .expect("the server leads");
    let mut idle = Vec::new();
    for _ in 0..1_100 {
        idle.push(connect(&server).await);
    }
    let served = async {
        let answer = client(&server).execute(kv::Command::parse("GET a").expect("it is valid")).await;
        assert_eq!(answer.expect("the server answers").to_string(), "\"1\"");
        Endpoints::new(vec![], None).status(&server.address).await.expect("the server answers operators");
    };
    timeout(TIMEOUT, served).await.expect("the idle connections make room before they expire");
    drop(idle);
}

/// The body of a request, which may never end.
struct Parts {
    parts: VecDeque<Vec<u8>>,
    ends: bool,
}

impl http_body::Body for Parts {
    type Data = tonic::codegen::Bytes;
    type Error = tonic::Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Self::Data>, Self::Error>>> {
        match self.parts.pop_front() {
            Some(part) => Poll::Ready(Some(Ok(Frame::data(part.into())))),
            None if self.ends => Poll::Ready(None),
            None => Poll::Pending,
        }
    }
}

/// Calls a method of `Store` with these bytes. Returns when the headers of the answer have arrived.
async fn execute(
    mut channel: Channel,
    method: &str,
    parts: impl IntoIterator<Item = Vec<u8>>,
    ends: bool,
) -> Result<http::Response<Body>, tonic::transport::Error> {
    let request = http::Request::post(format!("/seaworthy.v1.Store/{method}"))
        .header("content-type", "application/grpc")
        .header("te", "trailers")
        .body(Body::new(Parts { parts: parts.into_iter().collect(), ends }))
        .expect("the request is valid");
    std::future::poll_fn(|context| channel.poll_ready(context)).await?;
    channel.call(request).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_that_never_end_take_a_limited_part_of_the_memory() {
    let (_root, server) = server();
    client(&server)
        .execute(kv::Command::parse("SET a 1").expect("it is valid"))
        .await
        .expect("the server leads");
    let channel = connect(&server).await;
    let mut requests = JoinSet::new();
    for method in ["Execute", "ExecuteStream"].repeat(250) {
        // The first five bytes announce a message of 8 MiB. Only 1.25 MiB of it follow, 625 MiB in total.
        let mut first = vec![b'x'; 16 << 10];
        first[..5].copy_from_slice(&[0, 0, 0x80, 0, 0]);
        let parts = std::iter::once(first).chain(std::iter::repeat_n(vec![b'x'; 16 << 10], 79));
        let answered = execute(channel.clone(), method, parts, false);
        requests.spawn(async move {
            let (head, mut body) = answered.await.ok()?.into_parts();
            // A stream has begun its answer by then, and reports the error at the end.
            let end = std::future::poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await;
            let trailers = end.and_then(|frame| frame.ok()?.into_trailers().ok());
            trailers.unwrap_or(head.headers).get("grpc-status").cloned()
        });
    }
    let mut statuses = Vec::new();
    while let Some(ended) = requests.join_next().await {
        statuses.push(ended.expect("no task panics"));
    }
    let count = |code: &str| statuses.iter().flatten().filter(|status| *status == code).count();
    assert!(1 <= count("8"), "some are refused, because there is no room for them: {statuses:?}");
    assert!(1 <= count("4"), "the others are too slow: {statuses:?}");
    assert!(peak_memory(&server.child) < 256 << 10, "{} KiB", peak_memory(&server.child));
    client(&server)
        .execute(kv::Command::parse("SET a 2").expect("it is valid"))
        .await
        .expect("the server answers");
}

/// Writes this number of fields of 1 MiB to a HASH.
async fn write_large_fields(writer: &mut Client<Endpoints>, key: &str, fields: usize) {
    for field in 0..fields {
        let pairs = vec![(Bytes::from(format!("{field}").as_str()), Bytes::from(vec![b'x'; 1 << 20]))];
        writer.execute(kv::Command::HSet { key: Bytes::from(key), pairs }).await.expect("the write succeeds");
    }
}

/// The gRPC message with a short command, which is field 3 of a request.
fn request(command: &str) -> Vec<u8> {
    [&[0, 0, 0, 0, 2 + command.len() as u8, 0x1a, command.len() as u8], command.as_bytes()].concat()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn answers_that_nobody_reads_make_room_for_others() {
    let (_root, server) = server();
    write_large_fields(&mut client(&server), "a", 3).await;
    let channel = connect(&server).await;
    let mut unread = JoinSet::new();
    for _ in 0..40 {
        unread.spawn(execute(channel.clone(), "Execute", [request("HGETALL a")], true));
    }
    // Keep the answers that have begun, without reading them. The others wait until the server closes the connection.
    let answers = unread.join_all().await;
    let begun = answers.iter().flatten().count();
    assert!((1..40).contains(&begun), "{begun} answers");
    let answer = client(&server).execute(kv::Command::HGetAll { key: Bytes::from("a") }).await;
    assert!(matches!(answer, Ok(kv::Answer::Pairs(pairs)) if pairs.len() == 3));
    assert!(peak_memory(&server.child) < 384 << 10, "{} KiB", peak_memory(&server.child));
}

/// Reads a HASH in pieces.
async fn count_fields(client: &mut Client<Endpoints>, key: &str) -> usize {
    let mut fields = 0;
    let count = |piece| match piece {
        kv::Answer::Pairs(pairs) => fields += pairs.len(),
        other => panic!("{other}"),
    };
    let read = client.execute_in_pieces(kv::Command::HGetAll { key: Bytes::from(key) }, count).await;
    read.expect("the server answers");
    fields
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pieces_that_are_not_read_make_room_for_other_readers() {
    let (_root, server) = server();
    write_large_fields(&mut client(&server), "a", 30).await;
    let before = peak_memory(&server.child);
    let channel = connect(&server).await;
    let mut unread = JoinSet::new();
    for _ in 0..40 {
        unread.spawn(execute(channel.clone(), "ExecuteInPieces", [request("HGETALL a")], true));
    }
    let answers = unread.join_all().await;
    let begun = answers.iter().flatten().count();
    assert!((1..40).contains(&begun), "{begun} answers");
    assert_eq!(count_fields(&mut client(&server), "a").await, 30);
    let more = peak_memory(&server.child) - before;
    assert!(more < 128 << 10, "{more} KiB more than before");
}

/// Reads of whole collections delay the leader's heartbeats, and the others would elect a new leader.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn readers_of_a_large_hash_take_a_limited_part_of_the_memory_and_keep_the_leader() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let addresses = free_addresses();
    let servers = [1, 2, 3].map(|node| ServerProcess::start_member(root.path(), node, &addresses));
    let endpoints = Endpoints::new(addresses.to_vec(), None);
    let mut writer = Client::new(endpoints.clone(), SETTINGS);
    write_large_fields(&mut writer, "large", 3).await;
    write_large_fields(&mut writer, "too-large", 30).await;
    let term = async || endpoints.status(&addresses[0]).await.expect("the server answers").0.term;
    let memory = || servers.iter().map(|server| peak_memory(&server.child)).max().expect("there are three");
    let before = (term().await, memory());
    let mut readers = JoinSet::new();
    for reader in 0..80 {
        let mut client = Client::new(Endpoints::new(addresses.to_vec(), None), SETTINGS);
        let (key, fields) = if reader % 2 == 0 { ("large", 3) } else { ("too-large", 30) };
        readers.spawn(async move { assert_eq!(count_fields(&mut client, key).await, fields) });
    }
    readers.join_all().await;
    let in_one_answer = writer.execute(kv::Command::HGetAll { key: Bytes::from("too-large") }).await;
    assert_eq!(in_one_answer, Ok(kv::Answer::TooLarge));
    let after = (term().await, memory());
    assert!(after.1 - before.1 < 256 << 10, "{} KiB more than before", after.1 - before.1);
    assert_eq!(after.0, before.0, "the leader has changed");
}

const REGISTER: Request = Request { session: SessionId::ZERO, sequence: 0, operation: Operation::Register };

async fn open_session(server: &ServerProcess) -> SessionId {
    loop {
        match Endpoints::new(vec![], None).execute(&server.address, REGISTER, ReadMode::Leader).await {
            Ok(Outcome::Registered(session)) => return session,
            // The server has not been elected yet.
            _ => sleep(Duration::from_millis(50)).await,
        }
    }
}

async fn assert_is_open(server: &ServerProcess, session: SessionId) {
    let operation = Operation::Command(kv::Command::parse("SET a 1").expect("it is valid"));
    let request = Request { session, sequence: 1, operation };
    let answer = Endpoints::new(vec![], None).execute(&server.address, request, ReadMode::Leader).await;
    assert_eq!(answer, Ok(Outcome::Answer(kv::Answer::Ok)), "the session has expired");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_burst_of_new_sessions_ends_none_from_the_same_address() {
    let (_root, server) = server();
    let endpoints = Endpoints::new(vec![], None);
    let session = open_session(&server).await;
    let mut attempts = JoinSet::new();
    for _ in 0..16 {
        let endpoints = endpoints.clone();
        let address = server.address.clone();
        attempts.spawn(async move {
            let mut opened = 0;
            for _ in 0..400 {
                opened += usize::from(endpoints.execute(&address, REGISTER, ReadMode::Leader).await.is_ok());
            }
            opened
        });
    }
    let opened: usize = attempts.join_all().await.into_iter().sum();
    assert!((1_000..4_096).contains(&opened), "{opened} sessions");
    assert_is_open(&server, session).await;
}

/// Opens this number of sessions from the address 127.0.0.`host`, and waits whenever the server refuses one.
async fn open_sessions(server: &ServerProcess, host: u8, sessions: usize) {
    let endpoint = Endpoint::from_shared(format!("http://{}", server.address)).expect("the address is valid");
    let endpoint = endpoint.local_address(Some([127, 0, 0, host].into()));
    let channel = endpoint.connect().await.expect("the server accepts connections");
    let open = |channel: Channel| async move {
        loop {
            // An empty request opens a session, which is field 1 of the reply.
            let reply = execute(channel.clone(), "Execute", [vec![0; 5]], true).await;
            let mut body = reply.expect("the server answers").into_body();
            let frame = std::future::poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await;
            match frame.and_then(|frame| frame.ok()?.into_data().ok()) {
                Some(reply) if reply.get(5) == Some(&0x08) => return,
                _ => sleep(Duration::from_millis(50)).await,
            }
        }
    };
    for batch in vec![channel; sessions].chunks(50) {
        batch.iter().cloned().map(open).collect::<JoinSet<_>>().join_all().await;
    }
}

/// The limit on the rate does not protect a session that is idle for long: the table is full at some time.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_that_keeps_opening_sessions_ends_its_own() {
    let (_root, server) = server();
    let idle = open_session(&server).await;
    let fill = async {
        // With the idle one these are a quarter of all sessions, so that the table becomes full.
        open_sessions(&server, 2, 1_023).await;
        open_sessions(&server, 3, 3_100).await;
    };
    timeout(TIMEOUT, fill).await.expect("the server opens all sessions");
    assert_is_open(&server, idle).await;
}

/// The peak memory of a process, in KiB.
#[cfg(target_os = "linux")]
fn peak_memory(child: &Child) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).expect("the process runs");
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).expect("Linux reports VmHWM");
    line.trim().trim_end_matches(" kB").parse().expect("the value is a number")
}

#[cfg(target_os = "linux")]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_overloaded_server_refuses_requests_limits_its_memory_and_recovers() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let server = ServerProcess::start(&root.path().join("data"), "1", &[]);
    let mut client = Client::new(Endpoints::new(vec![server.address.clone()], None), SETTINGS);
    // Sessions from this id on do not exist, so that requests in them have no effect.
    const UNKNOWN_SESSIONS: u64 = 1 << 40;
    let command = |value: Vec<u8>| kv::Command::Set { key: Bytes::from("a"), value: Bytes::from(value) };
    client.execute(command(vec![b'x'])).await.expect("the server answers");
    let mut tasks = tokio::task::JoinSet::new();
    let refused = Arc::new(AtomicU64::new(0));
    for connection in 0..8 {
        let endpoints = Endpoints::new(vec![], None);
        for sequence in 1..=300 {
            let endpoints = endpoints.clone();
            let address = server.address.clone();
            let refused = Arc::clone(&refused);
            let operation = Operation::Command(command(vec![b'x'; 4 << 10]));
            let request = Request { session: SessionId(UNKNOWN_SESSIONS + connection), sequence, operation };
            tasks.spawn(async move {
                for _ in 0..5 {
                    let answer = endpoints.execute(&address, request.clone(), ReadMode::Leader).await;
                    refused.fetch_add(
                        u64::from(matches!(answer, Err(Failure::RetryLater(_)))),
                        Ordering::Relaxed,
                    );
                }
            });
        }
    }
    tasks.join_all().await;
    assert!(1 <= refused.load(Ordering::Relaxed), "12,000 requests at once overload the server");
    assert!(peak_memory(&server.child) < 256 << 10, "{} KiB", peak_memory(&server.child));
    client.execute(command(vec![b'y'])).await.expect("the server has recovered");
    assert_eq!(server.terminate(), Some(0));
}

/// The total size of the files in a directory, in bytes.
#[cfg(target_os = "linux")]
fn size(directory: &Path) -> u64 {
    let files = std::fs::read_dir(directory).expect("the directory exists");
    files.map(|file| file.and_then(|file| file.metadata()).map_or(0, |metadata| metadata.len())).sum()
}

#[cfg(target_os = "linux")]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn large_values_do_not_fill_the_disk_or_the_memory_of_a_server() {
    const VALUE: u64 = 1_000_000;
    let root = tempfile::tempdir().expect("the directory can be created");
    let data = root.path().join("data");
    for bytes in [b'a'..b'm', b'm'..b'p'] {
        let server = ServerProcess::start(&data, "1", &["--snapshot-bytes", "4000000"]);
        let mut client = Client::new(Endpoints::new(vec![server.address.clone()], None), SETTINGS);
        for byte in bytes.flat_map(|byte| [byte; 10]) {
            let value = Bytes::from(vec![byte; usize::try_from(VALUE).expect("a million fits into usize")]);
            client
                .execute(kv::Command::Set { key: Bytes::from("a"), value })
                .await
                .expect("the write succeeds");
            // Snapshots are taken beside the writes. Without waiting for them, the sizes would depend on which is faster.
            let compacted = async {
                while let Ok((status, _)) = client.transport().status(&server.address).await
                    && status.snapshot.is_some_and(|last| last.index.0 + 6 < status.applied.0)
                {
                    sleep(Duration::from_millis(5)).await;
                }
            };
            timeout(TIMEOUT, compacted).await.expect("the server takes a snapshot");
            // Four segments and two spare ones, each as long as it ever was, and three snapshots: 120 values were written.
            assert!(size(&data) < 56 * VALUE, "{}", size(&data));
        }
        assert!(peak_memory(&server.child) < 64 << 10, "{} KiB", peak_memory(&server.child));
        assert_eq!(server.terminate(), Some(0));
    }
}
