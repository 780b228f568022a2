//! The read and write halves of a [`TcpStream`]. Each half dereferences to the stream, and so has its methods.

use super::stream::{TcpStream, readable, writable};
use std::io::{self, IoSlice};
use std::ops::Deref;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::{error, fmt};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// The borrowed read half that [`TcpStream::split`] returns.
#[derive(Debug)]
pub struct ReadHalf<'a>(&'a TcpStream);

/// The borrowed write half that [`TcpStream::split`] returns.
#[derive(Debug)]
pub struct WriteHalf<'a>(&'a TcpStream);

/// The owned read half that [`TcpStream::into_split`] returns.
#[derive(Debug)]
pub struct OwnedReadHalf(Arc<TcpStream>);

/// The owned write half that [`TcpStream::into_split`] returns. When it is dropped, the peer sees the end of the stream.
#[derive(Debug)]
pub struct OwnedWriteHalf(Arc<TcpStream>, /** Whether to shut the stream down on drop. */ bool);

/// The error from trying to reunite halves of different streams.
#[derive(Debug)]
pub struct ReuniteError(pub OwnedReadHalf, pub OwnedWriteHalf);

#[allow(missing_docs)]
impl TcpStream {
    pub fn split(&mut self) -> (ReadHalf<'_>, WriteHalf<'_>) {
        (ReadHalf(self), WriteHalf(self))
    }

    pub fn into_split(self) -> (OwnedReadHalf, OwnedWriteHalf) {
        let stream = Arc::new(self);
        (OwnedReadHalf(Arc::clone(&stream)), OwnedWriteHalf(stream, true))
    }
}

#[allow(missing_docs)]
impl OwnedReadHalf {
    pub fn reunite(self, other: OwnedWriteHalf) -> Result<TcpStream, ReuniteError> {
        if !Arc::ptr_eq(&self.0, &other.0) {
            return Err(ReuniteError(self, other));
        }
        other.forget();
        Ok(Arc::into_inner(self.0).expect("a stream has two halves"))
    }
}

#[allow(missing_docs)]
impl OwnedWriteHalf {
    pub fn reunite(self, other: OwnedReadHalf) -> Result<TcpStream, ReuniteError> {
        other.reunite(self)
    }

    pub fn forget(mut self) {
        let Self(_, shuts_down_on_drop) = &mut self;
        *shuts_down_on_drop = false;
    }
}

impl Drop for OwnedWriteHalf {
    fn drop(&mut self) {
        let Self(stream, shuts_down_on_drop) = self;
        if *shuts_down_on_drop {
            stream.shut_down();
        }
    }
}

impl fmt::Display for ReuniteError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the halves are not of the same stream")
    }
}

impl error::Error for ReuniteError {}

/// Implements `Deref`, `AsRef`, and either `AsyncRead` or `AsyncWrite` for a half.
macro_rules! half {
    ($type:ty, $direction:ident) => {
        $direction!($type);

        impl Deref for $type {
            type Target = TcpStream;

            fn deref(&self) -> &TcpStream {
                &self.0
            }
        }

        impl AsRef<TcpStream> for $type {
            fn as_ref(&self) -> &TcpStream {
                self
            }
        }
    };
}

half!(ReadHalf<'_>, readable);
half!(WriteHalf<'_>, writable);
half!(OwnedReadHalf, readable);
half!(OwnedWriteHalf, writable);
