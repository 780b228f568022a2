//! The binary form of the session table, with which every snapshot begins.
//!
//! | item | parts, in order |
//! |---|---|
//! | state | version, limits, list of sessions, state of the application |
//! | version | the byte 1 |
//! | limits | maximum number of sessions, lifetime in entries |
//! | session | id, index of its last use, option of its newest request that ran: sequence, answer |
//!
//! Sessions ascend, so that each table has exactly one encoding.

use super::session::{LastRequest, Limits, Session, Sessions};
use crate::encoding::{DecodeError, Encoding, Problem, Reader, put_list, put_option, put_varint};
use crate::types::{LogIndex, SessionId};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::num::{NonZeroU32, NonZeroU64};

impl<R: Clone + Encoding> Sessions<R> {
    /// Appends the limits and the session table.
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        let limits = self.limits();
        put_varint(out, limits.max_sessions.get().into());
        put_varint(out, limits.session_lifetime.get());
        put_list(out, self.iter(), |out, (id, session)| {
            put_varint(out, id.0);
            put_varint(out, session.last_use.0);
            put_option(out, session.last.as_ref(), |out, last| last.encode(out));
        });
    }

    /// Reads the limits and the session table.
    pub(crate) fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let wrong = reader.problem(Problem::Limit);
        let max_sessions = u32::try_from(reader.varint()?).ok().and_then(NonZeroU32::new).ok_or(wrong)?;
        let wrong = reader.problem(Problem::Limit);
        let session_lifetime = NonZeroU64::new(reader.varint()?).ok_or(wrong)?;
        let mut sessions = Self::new(Limits { max_sessions, session_lifetime });
        let too_many = reader.problem(Problem::TooManySessions);
        for (id, session) in reader.list_in_order(Session::decode, |(id, _), (before, _)| id > before)? {
            if sessions.is_full() {
                return Err(too_many);
            }
            sessions.insert(id, session);
        }
        Ok(sessions)
    }
}

impl<R: Clone + Encoding> Session<R> {
    fn decode(reader: &mut Reader<'_>) -> Result<(SessionId, Self), DecodeError> {
        let id = SessionId(reader.varint()?);
        let unopened = reader.problem(Problem::UsedBeforeOpened);
        let last_use = LogIndex(reader.varint()?);
        if last_use.0 < id.0 {
            return Err(unopened);
        }
        Ok((
            id,
            Self { last_use, last: reader.option(|reader| LastRequest::decode(reader, id).map(Arc::new))? },
        ))
    }
}

impl<R: Clone + Encoding> LastRequest<R> {
    fn decode(reader: &mut Reader<'_>, id: SessionId) -> Result<Self, DecodeError> {
        let sequence = reader.varint()?;
        Ok(Self::new(id, sequence, reader.value()?))
    }
}
