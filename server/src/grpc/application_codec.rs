//! Converts the commands and answers of an application to protobuf and back.

use super::answer_pieces::{self, Pieces};
use super::client_codec;
use super::proto::{self, ExecuteRequest, answer, refusal::Reason};
use crate::application_name::ApplicationName;
use seaworthy_core::Application;
use seaworthy_core::encoding::Encoding;
use seaworthy_core::kv::{Command, Store};
use seaworthy_core::raft::ReadMode;
use seaworthy_core::state_machine::{Operation, Request};
use seaworthy_core::types::{Bytes, SessionId};
use std::any::Any;

/// How an application uses the protocol. The key-value store has messages of its own, for clients in any language. All
/// other applications send the bytes of their [`Encoding`].
#[derive(Clone)]
pub(super) struct Codec<A: Application> {
    encode_command: fn(&A::Command, &mut ExecuteRequest),
    decode_command: fn(&ExecuteRequest) -> Result<A::Command, String>,
    pub(super) encode_answer: fn(A::Answer) -> proto::Answer,
    pub(super) decode_answer: fn(proto::Answer) -> Option<A::Answer>,
    /// The approximate bytes of an answer in memory while it is sent.
    pub(super) answer_size: fn(&A::Answer) -> usize,
    /// Whether the command is a read that may take milliseconds.
    pub(super) is_long_read: fn(&A::Command) -> bool,
    /// Answers a read in pieces; `None` if the application cannot do that.
    pub(super) read_in_pieces: Option<ReadInPieces<A>>,
    /// A harmless operation whose outcome shows that the server has applied all acknowledged writes.
    barrier: fn() -> Operation<A::Command>,
}

type ReadInPieces<A> = fn(&A, &<A as Application>::Command) -> Pieces<<A as Application>::Answer>;

impl Codec<Store> {
    pub(super) const STORE: Self = Self {
        encode_command: |command, request| request.command = Some(command.to_string()),
        decode_command: |request| {
            let line = request.command.as_ref().ok_or("the key-value store takes its commands as text")?;
            Command::parse_typed(line).map_err(|error| error.to_string())
        },
        encode_answer: client_codec::encode_answer,
        decode_answer: client_codec::decode_answer,
        answer_size: client_codec::answer_size,
        is_long_read: |command| {
            matches!(command, Command::HGetAll { .. } | Command::SMembers { .. } | Command::Keys { .. })
        },
        read_in_pieces: Some(answer_pieces::of_store),
        barrier: || Operation::Command(Command::Exists { key: Bytes::default() }),
    };
}

impl<A: Application> Codec<A> {
    const ENCODED: Self = Self {
        encode_command: |command, request| request.encoded_command = Some(command.to_bytes()),
        decode_command: |request| {
            let bytes =
                request.encoded_command.as_ref().ok_or("this application takes no commands as text")?;
            decode_all(bytes).map_err(|reason| {
                format!(
                    "the command cannot be decoded ({reason}): do client and server have the same version?"
                )
            })
        },
        encode_answer: |answer| proto::Answer { answer: Some(answer::Answer::Encoded(answer.to_bytes())) },
        decode_answer: |answer| match answer.answer? {
            answer::Answer::Encoded(bytes) => decode_all(&bytes).ok(),
            _ => None,
        },
        answer_size: |answer| answer.to_bytes().len(),
        is_long_read: A::is_read,
        read_in_pieces: None,
        // No command is known to be harmless, so the barrier opens a session, which only the leader can do.
        barrier: || Operation::Register,
    };

    /// Selects the codec for `A` by its type. Nothing else identifies it: [`Application`] knows no protocol, and public
    /// functions such as `Service::new` take no codec.
    pub(super) fn new() -> Self {
        <dyn Any>::downcast_ref::<Self>(&Codec::STORE).cloned().unwrap_or(Self::ENCODED)
    }

    /// The request for [`barrier`](Self::barrier).
    pub(super) fn barrier_request(&self) -> Request<A::Command> {
        Request { session: SessionId::ZERO, sequence: 0, operation: (self.barrier)() }
    }

    pub(super) fn encode_request(
        &self,
        application: ApplicationName,
        request: &Request<A::Command>,
        mode: ReadMode,
    ) -> ExecuteRequest {
        let mut encoded = ExecuteRequest {
            session: request.session.0,
            sequence: request.sequence,
            mode: client_codec::encode_mode(mode),
            application: application.as_str().to_owned(),
            command: None,
            encoded_command: None,
        };
        if let Operation::Command(command) = &request.operation {
            (self.encode_command)(command, &mut encoded);
        }
        encoded
    }

    /// Decodes a request to `application`, or returns the refusal for the client.
    pub(super) fn decode_request(
        &self,
        application: ApplicationName,
        request: ExecuteRequest,
    ) -> Result<(Request<A::Command>, ReadMode), proto::Refusal> {
        application.check("the client", &request.application).map_err(|error| proto::Refusal {
            reason: Reason::OtherApplication.into(),
            text: format!("{error}, which this server runs"),
            leader: String::new(),
        })?;
        let operation = match (&request.command, &request.encoded_command) {
            (None, None) => Operation::Register,
            _ => Operation::Command((self.decode_command)(&request).map_err(client_codec::invalid)?),
        };
        let mode = client_codec::decode_mode(request.mode());
        Ok((Request { session: SessionId(request.session), sequence: request.sequence, operation }, mode))
    }
}

/// Decodes a value that must fill all of `bytes`. Leftover bytes are an error, because they may be a field that only
/// the sender's version has.
fn decode_all<T: Encoding>(bytes: &[u8]) -> Result<T, String> {
    let (value, rest) = T::decode(bytes).map_err(|error| error.to_string())?;
    if rest.is_empty() { Ok(value) } else { Err("bytes are left after its end".to_owned()) }
}
