//! What tokio's types add to the calls of Linux.

use super::tokio;
use crate::Transcript;
use std::io;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

/// Adds the text of an expression and its result to a transcript.
macro_rules! note {
    ($transcript:ident, $result:expr) => {
        $transcript.push(format!("{}: {:?}", stringify!($result), $result.map_err(|error| error.kind())))
    };
}

pub(super) async fn listeners_and_halves() -> io::Result<Transcript> {
    let mut seen = Vec::new();
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    note!(seen, TcpListener::bind(address).await.map(drop));
    note!(seen, TcpListener::bind("no port").await.map(drop));

    let (mut reader, mut writer) = TcpStream::connect(address).await?.into_split();
    let (mut echo, peer) = listener.accept().await?;
    note!(seen, echo.peer_addr().map(|address| address == peer));
    let data = Vec::from_iter((0..1_000_000).map(|number| (number % 251) as u8));
    let mut echoed = Vec::new();
    let sent = &data;
    let (copied, ..) = tokio::try_join!(
        async move {
            let (mut reader, mut writer) = echo.split();
            tokio::io::copy(&mut reader, &mut writer).await
        },
        // Dropping the half ends the stream.
        async move { writer.write_all(sent).await },
        reader.read_to_end(&mut echoed),
    )?;
    seen.push(format!("{copied} bytes come back unchanged: {}", echoed == data));

    let mut reset = TcpStream::connect(address).await?;
    listener.accept().await?.0.set_zero_linger()?;
    note!(seen, reset.read(&mut [0; 1]).await);
    note!(seen, reset.shutdown().await);
    Ok(seen)
}
