//! Clients that share a connection also share its streams, and their retries give no wrong answer.

use crate::lossy_proxy::{Fault, Proxy};
use crate::start_single_server::server_of;
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::membership::Change;
use seaworthy_core::types::{Bytes, NodeId};
use seaworthy_history::models::{Register, RegisterAnswer, RegisterCommand};
use seaworthy_history::{Budget, Outcome, Recorder, Value, Verdict, check};
use seaworthy_server::client::{Client, ClientError, Failure, Settings};
use seaworthy_server::grpc::Endpoints;
use std::time::Duration;
use tokio::task::{JoinSet, yield_now};
use tonic::Code;

/// There are more clients than streams, and some values end their stream or are too large for one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_client_gets_its_own_answers_while_others_stop_waiting() {
    let (_server, address) = server_of(7, 1, None).await;
    let endpoints = Endpoints::new(vec![address], None);
    let mut clients = JoinSet::new();
    for number in 0..80 {
        let settings = Settings { operation_timeout: Duration::from_secs(60), ..Settings::default() };
        let mut client = Client::new(endpoints.clone(), settings);
        clients.spawn(async move {
            let key = Bytes::from(format!("{number:02}").as_str());
            for length in (1..900).step_by(100).chain([40_000, 1]) {
                let value = Bytes::from(key.repeat(length));
                let set = Command::Set { key: key.clone(), value: value.clone() };
                assert_eq!(client.execute(set).await, Ok(Answer::Ok));
                if number < 8 {
                    tokio::select! {
                        biased;
                        _ = client.execute(Command::Exists { key: key.clone() }) => {}
                        () = yield_now() => {}
                    }
                }
                assert_eq!(client.execute(Command::Get { key: key.clone() }).await, Ok(Answer::Value(value)));
            }
        });
    }
    clients.join_all().await;
}

/// Appends to a new key through the proxy, and reads the key. Returns the outcome of the write, and whether the history is
/// linearizable.
async fn append_and_read(proxy: &Proxy, key: Bytes, text: &str) -> (Outcome<RegisterAnswer>, bool) {
    let minute = Duration::from_secs(60);
    let settings = Settings { operation_timeout: minute, attempt_timeout: minute };
    let mut client = Client::new(Endpoints::new(vec![proxy.address.clone()], None), settings);
    let mut history = Recorder::new();
    let why_valid = "each process has one operation";
    history.call(1, RegisterCommand::Append(text.into())).expect(why_valid);
    let outcome = match client.execute(Command::Append { key: key.clone(), value: Bytes::from(text) }).await {
        Ok(_) => Outcome::Ok(RegisterAnswer::Ok),
        Err(ClientError::Unavailable { .. } | ClientError::Refused { .. }) => Outcome::Failed,
        Err(ClientError::Unknown { .. }) => Outcome::Unknown,
    };
    history.end(1, outcome.clone()).expect(why_valid);
    history.call(2, RegisterCommand::Read).expect(why_valid);
    let value = match client.execute(Command::Get { key }).await.expect("reads pass the proxy") {
        Answer::Value(value) => Value::Text(String::from_utf8_lossy(&value).as_ref().into()),
        _ => Value::Nil,
    };
    history.end(2, Outcome::Ok(RegisterAnswer::Value(value))).expect(why_valid);
    let verdict = check(&Register::new(Value::Nil), &history.finish(), Budget::default());
    (outcome, matches!(verdict, Ok(Verdict::Linearizable(_))))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retries_behind_a_proxy_that_loses_replies_leave_a_linearizable_history() {
    let (_server, address) = server_of(7, 1, None).await;
    let proxy = Proxy::start(&address).await;
    let done = Outcome::Ok(RegisterAnswer::Ok);
    let mut cases = vec![(vec![Fault::Damage], Outcome::Failed)];
    for code in (1..=16).map(Code::from_i32) {
        cases.extend([
            (vec![Fault::LoseReply(code)], done.clone()),
            // After UNIMPLEMENTED, one attempt sends the request twice: on a stream, and as a single call.
            (vec![Fault::LoseReply(code), Fault::Damage, Fault::Damage], Outcome::Unknown),
            (vec![Fault::LoseReply(Code::Unavailable), Fault::Reject(code)], done.clone()),
        ]);
    }
    let mut violations = Vec::new();
    let mut outcomes = Vec::new();
    // A small request uses a stream, and a large one a single call.
    for length in [1, 4 << 10] {
        for (number, (faults, expected)) in cases.iter().enumerate() {
            proxy.set_faults(faults);
            let key = Bytes::from(format!("{length}/{number}").as_str());
            let (outcome, linearizable) = append_and_read(&proxy, key, &"x".repeat(length)).await;
            if !linearizable {
                violations.push((length, faults));
            }
            outcomes.push((faults, outcome, expected));
        }
    }
    assert!(violations.is_empty(), "{} histories are not linearizable: {violations:?}", violations.len());
    for (faults, outcome, expected) in outcomes {
        assert_eq!(outcome, *expected, "{faults:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operator_learns_that_a_refused_retry_leaves_the_outcome_unknown() {
    let (_server, address) = server_of(7, 1, None).await;
    let proxy = Proxy::start(&address).await;
    // Wait until the server leads.
    append_and_read(&proxy, Bytes::from("a"), "x").await;
    let denied = Fault::LoseReply(Code::PermissionDenied);
    for (faults, unknown) in [(vec![Fault::Damage], ""), (vec![denied, Fault::Damage], "unknown outcome: ")] {
        proxy.set_faults(&faults);
        let mut command = tokio::process::Command::new(env!("CARGO_BIN_EXE_seaworthy-server"));
        command.env_clear().args(["member", "--endpoints", &proxy.address, "add", "2"]);
        let output = command.output().await.expect("the program starts");
        let expected = format!("(error) {unknown}{}: ", proxy.address);
        assert!(output.stdout.starts_with(expected.as_bytes()), "{output:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_status_of_a_proxy_leaves_the_outcome_of_each_instruction_unknown() {
    use Code::{InvalidArgument, OutOfRange, PermissionDenied, ResourceExhausted, Unimplemented};
    let (_server, address) = server_of(7, 1, None).await;
    let proxy = Proxy::start(&address).await;
    let endpoints = Endpoints::new(Vec::new(), None);
    let node = NodeId::new(2);
    let mut results = vec![
        endpoints.transfer_leadership(&proxy.address, node).await,
        endpoints.take_snapshot(&proxy.address).await,
    ];
    for code in [PermissionDenied, InvalidArgument, OutOfRange, Unimplemented, ResourceExhausted] {
        proxy.set_faults(&[Fault::LoseReply(code)]);
        results.push(endpoints.change_membership(&proxy.address, vec![Change::Remove(node)]).await);
    }
    assert!(results.iter().all(|result| matches!(result, Err(Failure::Unknown { .. }))), "{results:?}");
}
