//! Large answers and requests, as a plain gRPC client sees them.

mod proto {
    #![allow(dead_code, missing_docs, unreachable_pub, clippy::all)]
    tonic::include_proto!("seaworthy.v1");
}

use crate::server_process::ServerProcess;
use proto::answer::Answer;
use seaworthy_core::kv::{self, Command};
use seaworthy_core::types::Bytes;
use seaworthy_server::client::{Client, Settings};
use seaworthy_server::grpc::Endpoints;
use std::time::Duration;

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

const MINUTE: Duration = Duration::from_secs(60);
const MEBIBYTE: usize = 1 << 20;

fn client(server: &ServerProcess) -> Client<Endpoints> {
    let settings = Settings { operation_timeout: MINUTE, attempt_timeout: MINUTE };
    Client::new(Endpoints::new(vec![server.address.clone()], None), settings)
}

/// Writes a HASH of this many fields with a mebibyte each, and returns them.
async fn write_hash(server: &ServerProcess, key: &str, fields: u8) -> Result<Vec<proto::Pair>> {
    let pairs =
        (0..fields).map(|number| proto::Pair { field: vec![number], value: vec![b'a' + number; MEBIBYTE] });
    let pairs = Vec::from_iter(pairs);
    let mut client = client(server);
    for pair in &pairs {
        let pairs = vec![(Bytes::new(&pair.field), Bytes::new(&pair.value))];
        client.execute(Command::HSet { key: Bytes::from(key), pairs }).await?;
    }
    Ok(pairs)
}

/// Reads as a client does that only uses `Execute`.
async fn read_in_one_call(server: &ServerProcess, line: &str) -> Result<Answer> {
    let client = proto::store_client::StoreClient::connect(format!("http://{}", server.address)).await?;
    let request = proto::ExecuteRequest { command: Some(line.to_owned()), ..Default::default() };
    match client.max_decoding_message_size(256 * MEBIBYTE).execute(request).await?.into_inner().reply {
        Some(proto::execute_reply::Reply::Answer(proto::Answer { answer: Some(answer) })) => Ok(answer),
        other => Err(format!("{line}: {other:?}").into()),
    }
}

#[tokio::test]
async fn a_large_collection_comes_in_one_answer_up_to_the_chosen_limit() -> Result {
    let root = tempfile::tempdir()?;
    let limit = (7 * MEBIBYTE).to_string();
    let server = ServerProcess::start(&root.path().join("data"), "1", &["--max-answer-bytes", &limit]);
    let pairs = write_hash(&server, "six", 6).await?;
    assert!(read_in_one_call(&server, "HGETALL six").await? == Answer::Pairs(proto::Pairs { pairs }));

    let members = Vec::from_iter((0..70_000).map(|number| format!("{number:05}").into_bytes()));
    for some in members.chunks(1_000) {
        let members = some.iter().map(|member| Bytes::new(member)).collect();
        client(&server).execute(Command::SSet { key: Bytes::from("set"), members }).await?;
    }
    assert_eq!(client(&server).execute(Command::parse("SMEMBERS set")?).await?, kv::Answer::TooLarge);
    assert!(read_in_one_call(&server, "SMEMBERS set").await? == Answer::Members(proto::Members { members }));

    write_hash(&server, "seven", 7).await?;
    assert!(matches!(read_in_one_call(&server, "HGETALL seven").await?, Answer::TooLarge(_)));
    Ok(())
}

#[tokio::test]
async fn without_the_option_a_large_collection_is_too_large() -> Result {
    let root = tempfile::tempdir()?;
    let server = ServerProcess::start(&root.path().join("data"), "1", &[]);
    write_hash(&server, "six", 6).await?;
    assert!(matches!(read_in_one_call(&server, "HGETALL six").await?, Answer::TooLarge(_)));
    Ok(())
}

/// Our client accepts replies of 8 MiB. It sends a long request through `Execute`, as a plain client does.
#[tokio::test]
async fn a_client_that_reads_pieces_gets_no_joined_answer() -> Result {
    let root = tempfile::tempdir()?;
    let server = ServerProcess::start(&root.path().join("data"), "1", &["--max-answer-bytes", "268435456"]);
    let key = "\0".repeat(kv::NAME_MAX);
    write_hash(&server, &key, 9).await?;
    let mut pieces = 0;
    let read = Command::HGetAll { key: Bytes::from(key.as_str()) };
    client(&server).execute_in_pieces(read, |_| pieces += 1).await?;
    assert_eq!(pieces, 9);
    Ok(())
}

/// A client of any language needs the mark to tell the server's status from that of a proxy.
#[tokio::test]
async fn a_status_within_a_stream_is_marked_as_that_of_the_server() -> Result {
    let root = tempfile::tempdir()?;
    let server = ServerProcess::start(&root.path().join("data"), "1", &[]);
    let mut client = proto::store_client::StoreClient::connect(format!("http://{}", server.address)).await?;
    // The first request is so large that the stream has no room for the second.
    let request = proto::ExecuteRequest { command: Some("x".repeat(16 << 10)), ..Default::default() };
    let mut replies =
        client.execute_stream(tokio_stream::iter([request.clone(), request])).await?.into_inner();
    assert!(replies.message().await?.is_some_and(|reply| reply.last));
    let status = replies.message().await.expect_err("the stream has ended");
    assert_eq!(status.code(), tonic::Code::ResourceExhausted);
    assert!(status.metadata().contains_key("seaworthy-own-status"), "{status:?}");
    Ok(())
}
