//! Accepts connections, and drops those that do not complete their handshake in time.

use super::Tls;
use super::connections::{Connection, Connections, Limits};
use super::session_rate::Origin;
use rustls_pki_types::CertificateDer;
use std::io;
use std::net::IpAddr;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, oneshot};
use tokio::time;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::server::Connected;
use xxhash_rust::xxh3::xxh3_64;

/// How long the TLS handshake may take, or without TLS the first bytes.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

/// How often to check for idle connections.
const IDLE_CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// Length of the preface with which every HTTP/2 connection begins (RFC 9113 §3.4).
const PREFACE_LENGTH: usize = 24;

/// An accepted connection.
pub(super) struct Socket {
    stream: Stream,
    caller: Caller,
    /// Completes when the connection must be closed; `None` after that.
    closed: Option<oneshot::Receiver<()>>,
}

enum Stream {
    Plain(TcpStream),
    Tls(Box<tokio_rustls::server::TlsStream<TcpStream>>),
}

/// The other end of a connection. Handlers find it in the extensions of a request.
#[derive(Clone, Debug)]
pub(super) struct Caller {
    /// The caller's certificate, or `None` without TLS.
    pub(super) certificate: Option<CertificateDer<'static>>,
    pub(super) address: IpAddr,
    pub(super) connection: Connection,
}

impl Caller {
    /// Identifies the caller on all its connections.
    pub(super) fn origin(&self) -> Origin {
        Origin(match (&self.certificate, self.address.to_canonical()) {
            // Hash only the public key. The holder could vary the whole certificate by turning its ECDSA signature into
            // a second valid one.
            (Some(certificate), _) => webpki::EndEntityCert::try_from(certificate)
                .map_or(0, |certificate| xxh3_64(&certificate.subject_public_key_info())),
            (None, IpAddr::V4(address)) => xxh3_64(&address.octets()),
            // A single host usually owns a whole /64 network.
            (None, IpAddr::V6(address)) => xxh3_64(&address.octets()[..8]),
        })
    }
}

impl Connected for Socket {
    type ConnectInfo = Caller;

    fn connect_info(&self) -> Caller {
        self.caller.clone()
    }
}

/// Accepts connections until the returned stream is dropped.
pub(super) fn accept(listener: TcpListener, tls: Option<Tls>) -> ReceiverStream<io::Result<Socket>> {
    let (sockets, incoming) = mpsc::channel(16);
    tokio::spawn(async move {
        let connections = Connections::new(Limits::DEFAULT);
        let mut idle_check = time::interval(IDLE_CHECK_INTERVAL);
        loop {
            let accepted = tokio::select! {
                accepted = listener.accept() => accepted,
                () = sockets.closed() => return,
                _ = idle_check.tick() => {
                    connections.close_idle();
                    continue;
                }
            };
            let Ok((stream, address)) = accepted else {
                // Probably too many files are open. Try again when another connection has made room.
                connections.close_oldest();
                time::sleep(Duration::from_millis(50)).await;
                continue;
            };
            let sockets = sockets.clone();
            let tls = tls.clone();
            let (connection, mut closed) = connections.open();
            tokio::spawn(async move {
                let finished = tokio::select! {
                    finished = time::timeout(HANDSHAKE_TIMEOUT, handshake(stream, tls)) => finished,
                    _ = &mut closed => return,
                };
                if let Ok(Ok((stream, certificate))) = finished {
                    let caller = Caller { certificate, address: address.ip(), connection };
                    // Fails only if the service has ended.
                    let _ = sockets.send(Ok(Socket { stream, caller, closed: Some(closed) })).await;
                }
            });
        }
    });
    ReceiverStream::new(incoming)
}

async fn handshake(
    stream: TcpStream,
    tls: Option<Tls>,
) -> io::Result<(Stream, Option<CertificateDer<'static>>)> {
    stream.set_nodelay(true)?;
    let Some(tls) = tls else {
        let mut preface = [0; PREFACE_LENGTH];
        while stream.peek(&mut preface).await? < PREFACE_LENGTH {
            time::sleep(Duration::from_millis(5)).await;
        }
        return Ok((Stream::Plain(stream), None));
    };
    let acceptor = tls.acceptor().map_err(io::Error::other)?;
    let stream = acceptor.accept(stream).await?;
    let certificate = stream.get_ref().1.peer_certificates().and_then(|chain| chain.first());
    let certificate = certificate.map(|certificate| certificate.clone().into_owned());
    Ok((Stream::Tls(Box::new(stream)), certificate))
}

impl Socket {
    /// Fails once the connection must be closed, and arranges for the task to be woken when that happens.
    fn check_open(&mut self, context: &mut Context<'_>) -> io::Result<()> {
        if self.closed.as_mut().is_some_and(|closed| Pin::new(closed).poll(context).is_ready()) {
            self.closed = None;
        }
        match self.closed {
            Some(_) => Ok(()),
            None => Err(io::ErrorKind::ConnectionAborted.into()),
        }
    }
}

impl AsyncRead for Socket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.check_open(context)?;
        match &mut self.stream {
            Stream::Plain(stream) => Pin::new(stream).poll_read(context, buffer),
            Stream::Tls(stream) => Pin::new(stream.as_mut()).poll_read(context, buffer),
        }
    }
}

impl AsyncWrite for Socket {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        match &mut self.stream {
            Stream::Plain(stream) => Pin::new(stream).poll_write(context, bytes),
            Stream::Tls(stream) => Pin::new(stream.as_mut()).poll_write(context, bytes),
        }
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut self.stream {
            Stream::Plain(stream) => Pin::new(stream).poll_flush(context),
            Stream::Tls(stream) => Pin::new(stream.as_mut()).poll_flush(context),
        }
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut self.stream {
            Stream::Plain(stream) => Pin::new(stream).poll_shutdown(context),
            Stream::Tls(stream) => Pin::new(stream.as_mut()).poll_shutdown(context),
        }
    }
}
