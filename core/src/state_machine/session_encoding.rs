//! The binary form of the session table, with which every snapshot begins.
//!
//! | item | parts, in order |
//! |---|---|
//! | state | version, limits, list of sessions, state of the application |
//! | version | the byte 2 if sessions have origins, otherwise 1 |
//! | limits | maximum number of sessions, lifetime in entries, only in version 2: maximum per origin |
//! | session | id, only in version 2: origin, index of its last use, option of its newest request that ran: sequence, answer |
//!
//! Sessions ascend, so that each table has exactly one encoding.

use super::session::{LastRequest, Limits, Session, Sessions};
use crate::encoding::{DecodeError, Encoding, Problem, Reader, put_list, put_option, put_varint};
use crate::types::{LogIndex, SessionId};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::num::{NonZeroU32, NonZeroU64};

/// The first byte of an encoded state is the version of its encoding. Snapshots on disk keep it, so its meaning never
/// changes.
const WITHOUT_ORIGINS: u8 = 1;
const WITH_ORIGINS: u8 = 2;

impl<R: Clone + Encoding> Sessions<R> {
    /// Appends the version, the limits and the session table.
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        let limits = self.limits();
        out.push(if limits.max_sessions_per_origin.is_some() { WITH_ORIGINS } else { WITHOUT_ORIGINS });
        put_varint(out, limits.max_sessions.get().into());
        put_varint(out, limits.session_lifetime.get());
        limits.max_sessions_per_origin.iter().for_each(|sessions| put_varint(out, sessions.get().into()));
        put_list(out, self.iter(), |out, (id, session)| {
            put_varint(out, id.0);
            session.origin.iter().for_each(|origin| put_varint(out, *origin));
            put_varint(out, session.last_use.0);
            put_option(out, session.last.as_ref(), |out, last| last.encode(out));
        });
    }

    /// Reads the version, the limits and the session table.
    pub(crate) fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let has_origins = reader.version(WITH_ORIGINS)? == WITH_ORIGINS;
        let max_sessions = decode_number_of_sessions(reader)?;
        let wrong = reader.problem(Problem::Limit);
        let session_lifetime = NonZeroU64::new(reader.varint()?).ok_or(wrong)?;
        let max_sessions_per_origin = has_origins.then(|| decode_number_of_sessions(reader)).transpose()?;
        let mut sessions = Self::new(Limits { max_sessions, session_lifetime, max_sessions_per_origin });
        let too_many = reader.problem(Problem::TooManySessions);
        let decode = |reader: &mut Reader<'_>| Session::decode(reader, has_origins);
        for (id, session) in reader.list_in_order(decode, |(id, _), (before, _)| id > before)? {
            if sessions.is_full() {
                return Err(too_many);
            }
            sessions.insert(id, session);
        }
        Ok(sessions)
    }
}

fn decode_number_of_sessions(reader: &mut Reader<'_>) -> Result<NonZeroU32, DecodeError> {
    let wrong = reader.problem(Problem::Limit);
    u32::try_from(reader.varint()?).ok().and_then(NonZeroU32::new).ok_or(wrong)
}

impl<R: Clone + Encoding> Session<R> {
    fn decode(reader: &mut Reader<'_>, has_origin: bool) -> Result<(SessionId, Self), DecodeError> {
        let id = SessionId(reader.varint()?);
        let origin = has_origin.then(|| reader.varint()).transpose()?;
        let unopened = reader.problem(Problem::UsedBeforeOpened);
        let last_use = LogIndex(reader.varint()?);
        if last_use.0 < id.0 {
            return Err(unopened);
        }
        let last = reader.option(|reader| LastRequest::decode(reader, id).map(Arc::new))?;
        Ok((id, Self { origin, last_use, last }))
    }
}

impl<R: Clone + Encoding> LastRequest<R> {
    fn decode(reader: &mut Reader<'_>, id: SessionId) -> Result<Self, DecodeError> {
        let sequence = reader.varint()?;
        Ok(Self::new(id, sequence, reader.value()?))
    }
}
