//! The interpreter of plans.

use super::calls::{self, Object};
use super::{file_programs, socket_programs, tokio};
use serde_json::{Value as Json, json};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

/// An argument or a result.
#[derive(Clone)]
pub(super) enum Value {
    Plain(Json),
    Data(Arc<[u8]>),
    Object(Arc<tokio::sync::Mutex<Object>>),
}

#[derive(Clone, Copy)]
pub(super) enum Failure {
    Error(i32),
    NoCall,
}

pub(super) type Outcome = Result<Value, Failure>;

pub(crate) async fn follow(plan: &str, report: fn(u64, String)) {
    let starts: Vec<Vec<Vec<Json>>> = serde_json::from_str(plan).unwrap();
    let mut start = 0;
    while tokio::fs::create_dir(format!("start-{start}")).await.is_err() {
        start += 1;
    }
    let mut outcomes = BTreeMap::<String, Outcome>::new();
    for step in &starts[start] {
        let resolve = |word: &Json| {
            let earlier = word.as_str().and_then(|text| outcomes.get(text));
            earlier.cloned().unwrap_or_else(|| Ok(Value::Plain(word.clone())))
        };
        let outcome = match step[1..].iter().map(resolve).collect() {
            Ok(words) => perform(words).await,
            Err(failure) => Err(failure),
        };
        if let Err(Failure::Error(_)) = outcome {
            // A host gives an error for what it refuses, and ends the run with this step. Then the error does not count.
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        report(step[0].as_u64().unwrap(), shown(&outcome).to_string());
        if let Err(Failure::NoCall) = outcome {
            return;
        }
        outcomes.insert(format!("${}", step[0]), outcome);
    }
}

/// Takes the name of a call and its arguments.
fn perform(words: Vec<Value>) -> Pin<Box<dyn Future<Output = Outcome> + Send>> {
    Box::pin(async move {
        let name = words[0].text();
        let arguments = &words[1..];
        match (name, arguments) {
            ("start", _) => Ok(Object::Task(tokio::spawn(perform(arguments.to_vec()))).into()),
            ("until_error", _) => loop {
                perform(arguments.to_vec()).await?;
                tokio::time::sleep(Duration::from_millis(1)).await;
            },
            ("library", _) => {
                let mut seen = socket_programs::listeners_and_halves().await?;
                for seed in [1, 2] {
                    seen.extend(file_programs::random_operations(seed.to_string().as_ref(), seed).await?);
                }
                Ok(Value::Plain(json!(seen)))
            }
            (_, [Value::Object(object), rest @ ..]) => {
                calls::on_object(name, &mut *object.lock().await, rest).await
            }
            _ => calls::without_object(name, arguments).await,
        }
    })
}

fn shown(outcome: &Outcome) -> Json {
    match outcome {
        Ok(Value::Plain(value)) => value.clone(),
        Ok(Value::Data(data)) => json!(text_of(data)),
        Ok(Value::Object(_)) => Json::Null,
        Err(Failure::Error(number)) => json!({ "error": number }),
        Err(Failure::NoCall) => json!({}),
    }
}

pub(super) fn text_of(data: &[u8]) -> String {
    const CRC: crc::Crc<u32> = crc::Crc::<u32>::new(&crc::CRC_32_ISO_HDLC);
    match data.len() {
        ..=64 => String::from_utf8_lossy(data).into_owned(),
        length => format!("{length} bytes with the CRC {}", CRC.checksum(data)),
    }
}

impl Value {
    pub(super) fn number(&self) -> i64 {
        let Self::Plain(value) = self else { panic!("the argument is no number") };
        value.as_i64().unwrap()
    }

    pub(super) fn text(&self) -> &str {
        let Self::Plain(value) = self else { panic!("the argument is no text") };
        value.as_str().unwrap()
    }

    pub(super) fn bytes(&self) -> &[u8] {
        if let Self::Data(data) = self { data } else { self.text().as_bytes() }
    }
}

impl From<Object> for Value {
    fn from(object: Object) -> Self {
        Self::Object(Arc::new(object.into()))
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        // tokio makes this one itself, if it knows that a socket is not ready.
        let would_block = (error.kind() == ErrorKind::WouldBlock).then_some(libc::EAGAIN);
        Self::Error(error.raw_os_error().or(would_block).unwrap_or_else(|| panic!("{error}")))
    }
}
