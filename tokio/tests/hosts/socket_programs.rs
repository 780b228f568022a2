//! The ways in which connections end, and datagrams go wrong. No step relies on time.

use super::tokio;
use crate::Transcript;
use std::io;
use std::net::SocketAddr;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpSocket, TcpStream, UdpSocket};

/// Adds the text of an expression and its result to a transcript.
macro_rules! note {
    ($transcript:ident, $result:expr) => {
        $transcript.push(format!("{}: {:?}", stringify!($result), $result.map_err(|error| error.kind())))
    };
}

pub(crate) async fn tcp_on_loopback() -> io::Result<[Transcript; 2]> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    Ok(tokio::try_join!(answer(listener), ask(address))?.into())
}

/// Takes the connections of [`ask`], in its order.
pub(crate) async fn answer(listener: TcpListener) -> io::Result<Transcript> {
    let mut seen = Vec::new();
    note!(seen, TcpListener::bind(listener.local_addr()?).await.map(drop));
    note!(seen, TcpListener::bind("no port").await.map(drop));
    // The port is taken, but nothing listens there.
    let deaf = TcpSocket::new_v4()?;
    deaf.bind((listener.local_addr()?.ip(), 0).into())?;

    let (mut echo, peer) = listener.accept().await?;
    note!(seen, echo.peer_addr().map(|address| address == peer));
    echo.write_u16(deaf.local_addr()?.port()).await?;
    let (mut reader, mut writer) = echo.split();
    note!(seen, tokio::io::copy(&mut reader, &mut writer).await);
    drop(echo);

    let (unread, _) = listener.accept().await?;
    note!(seen, unread.peek(&mut [0; 1]).await);
    drop(unread);

    drop(listener.accept().await?);

    let (mut lingering, _) = listener.accept().await?;
    lingering.read_u8().await?;
    lingering.set_zero_linger()?;
    drop(lingering);

    let (_stalled, _) = listener.accept().await?;
    note!(seen, listener.accept().await?.0.read(&mut [0; 1]).await);
    Ok(seen)
}

pub(crate) async fn ask(address: SocketAddr) -> io::Result<Transcript> {
    let (mut seen, data) = (Vec::new(), Vec::from_iter((0..1_000_000).map(|number| (number % 251) as u8)));
    let (mut reader, mut writer) = TcpStream::connect(address).await?.into_split();
    let deaf = SocketAddr::new(address.ip(), reader.read_u16().await?);
    note!(seen, TcpStream::connect(deaf).await.map(drop));
    note!(seen, reader.try_read(&mut [0; 1]));
    let (mut echoed, sent) = (Vec::new(), &data);
    // Dropping the half ends the stream.
    tokio::try_join!(async move { writer.write_all(sent).await }, reader.read_to_end(&mut echoed))?;
    assert!(echoed == data);

    let mut unread = TcpStream::connect(address).await?;
    unread.write_u8(1).await?;
    note!(seen, unread.read(&mut [0; 1]).await);
    note!(seen, unread.read(&mut [0; 1]).await);
    note!(seen, unread.write(&[1]).await);
    note!(seen, unread.peer_addr());
    note!(seen, unread.shutdown().await);

    let mut closed = TcpStream::connect(address).await?;
    note!(seen, closed.read(&mut [0; 1]).await);
    note!(seen, closed.write(&[1]).await);
    note!(seen, tokio::io::copy(&mut tokio::io::repeat(0), &mut closed).await);

    let mut lingering = TcpStream::connect(address).await?;
    lingering.write_u8(1).await?;
    note!(seen, lingering.read(&mut [0; 1]).await);

    let mut stalled = TcpStream::connect(address).await?;
    stalled.writable().await?;
    note!(seen, std::iter::repeat_with(|| stalled.try_write(&data)).find(Result::is_err).unwrap());
    stalled.shutdown().await?;

    let mut ended = TcpStream::connect(address).await?;
    ended.shutdown().await?;
    note!(seen, ended.write(&[1]).await);
    Ok(seen)
}

pub(crate) async fn udp_on_loopback() -> io::Result<Transcript> {
    let (mut seen, mut buffer) = (Vec::new(), [0; 4]);
    let bind = || UdpSocket::bind("127.0.0.1:0");
    let (a, b, c) = (bind().await?, bind().await?, bind().await?);
    let (at_a, at_b) = (a.local_addr()?, b.local_addr()?);
    note!(seen, UdpSocket::bind(at_a).await.map(drop));
    note!(seen, a.peer_addr());
    note!(seen, a.send(b"1").await);
    note!(seen, a.send_to(&vec![0; 65_508], at_b).await);
    note!(seen, b.try_recv_from(&mut buffer));
    for data in [&b"too long"[..], b"", &vec![7; 65_507]] {
        note!(seen, a.send_to(data, at_b).await);
        note!(seen, b.peek_from(&mut buffer).await.map(|(count, from)| (count, from == at_a)));
        note!(seen, b.recv_from(&mut buffer).await.map(|(count, _)| buffer[..count].to_vec()));
    }
    // From here on, `b` takes only what `a` sends.
    b.connect(at_a).await?;
    c.connect(at_b).await?;
    note!(seen, c.send(b"c").await);
    note!(seen, c.recv(&mut buffer).await);
    note!(seen, a.send_to(b"a", at_b).await);
    note!(seen, b.recv(&mut buffer).await.map(|count| buffer[..count].to_vec()));
    Ok(seen)
}
