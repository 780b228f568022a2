//! The calls of Linux for which the simulated `tokio` has a function.

use super::plans::{Failure, Outcome, Value, text_of};
use super::tokio;
use libc::{IPPROTO_TCP, MSG_DONTWAIT, MSG_PEEK, SOL_SOCKET, TCP_NODELAY};
use serde_json::json;
use std::io::SeekFrom;
use std::time::{Duration, Instant, SystemTime};
use tokio::fs::{self, File};
use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpSocket, TcpStream, UdpSocket, UnixSocket, UnixStream};

/// What a descriptor or another handle stands for.
pub(super) enum Object {
    Closed,
    File(File),
    Unconnected(TcpSocket),
    Listener(TcpListener),
    Stream(TcpStream),
    /// tokio makes a UDP socket only when it binds it.
    Unbound,
    Udp(UdpSocket),
    MonotonicWatch(Instant),
    WallWatch(SystemTime),
    Task(tokio::task::JoinHandle<Outcome>),
}

fn plain(value: impl serde::Serialize) -> Outcome {
    Ok(Value::Plain(json!(value)))
}

/// The numbers at the start of the arguments, as flags and constants.
fn constants(arguments: &[Value]) -> Vec<i32> {
    arguments.iter().map(|argument| argument.number() as i32).collect()
}

pub(super) async fn without_object(name: &str, arguments: &[Value]) -> Outcome {
    match (name, arguments) {
        ("open", [path, flags]) => open(path.text(), flags.number() as i32).await,
        ("mkdir", [path]) => plain(fs::create_dir(path.text()).await?),
        ("rmdir", [path]) => plain(fs::remove_dir(path.text()).await?),
        ("unlink", [path]) => plain(fs::remove_file(path.text()).await?),
        ("rename", [from, to]) => plain(fs::rename(from.text(), to.text()).await?),
        ("link", [from, to]) => plain(fs::hard_link(from.text(), to.text()).await?),
        ("stat", [path, name]) => {
            fs::metadata(path.text()).await.map(|found| field(name, found.is_dir(), found.len()))?
        }
        ("list", [path]) => {
            let mut entries = fs::read_dir(path.text()).await?;
            let mut names = Vec::new();
            while let Some(entry) = entries.next_entry().await? {
                names.push(entry.file_name().into_string().unwrap());
            }
            names.sort();
            plain(names)
        }
        ("socket", _) => match constants(arguments)[..] {
            [libc::AF_INET, libc::SOCK_STREAM] => Ok(Object::Unconnected(TcpSocket::new_v4()?).into()),
            [libc::AF_INET, libc::SOCK_DGRAM] => Ok(Object::Unbound.into()),
            _ => refused_by_a_host(UnixSocket::new_stream()?),
        },
        ("socketpair", _) => refused_by_a_host(UnixStream::pair()?),
        ("pipe", _) => refused_by_a_host(tokio::net::unix::pipe::pipe()?),
        ("repeat", [text, times]) => Ok(Value::Data(text.bytes().repeat(times.number() as usize).into())),
        ("length", [data]) => plain(data.bytes().len()),
        ("sleep", [length]) => {
            tokio::time::sleep(Duration::from_millis(length.number() as u64)).await;
            plain(())
        }
        ("stopwatch", _) => match constants(arguments)[..] {
            [libc::CLOCK_REALTIME] => Ok(Object::WallWatch(SystemTime::now()).into()),
            _ => Ok(Object::MonotonicWatch(Instant::now()).into()),
        },
        _ => Err(Failure::NoCall),
    }
}

/// A simulated run has ended before this, so the calls on such an object would never be compared.
fn refused_by_a_host<T>(_: T) -> Outcome {
    Err(Failure::NoCall)
}

async fn open(path: &str, flags: i32) -> Outcome {
    use libc::{O_ACCMODE, O_APPEND, O_CREAT, O_EXCL, O_RDONLY, O_TRUNC, O_WRONLY};
    if flags & !(O_ACCMODE | O_APPEND | O_CREAT | O_EXCL | O_TRUNC) != 0 {
        return Err(Failure::NoCall);
    }
    let mut options = File::options();
    options.read(flags & O_ACCMODE != O_WRONLY).write(flags & O_ACCMODE != O_RDONLY);
    options.append(flags & O_APPEND != 0).truncate(flags & O_TRUNC != 0);
    options.create(flags & O_CREAT != 0).create_new(flags & O_EXCL != 0);
    Ok(Object::File(options.open(path).await?).into())
}

fn field(name: &Value, is_directory: bool, size: u64) -> Outcome {
    match name.text() {
        "kind" => plain(if is_directory { "directory" } else { "file" }),
        "size" => plain(size),
        _ => Err(Failure::NoCall),
    }
}

pub(super) async fn on_object(name: &str, object: &mut Object, arguments: &[Value]) -> Outcome {
    match (name, &mut *object) {
        ("close", _) => *object = Object::Closed,
        ("bind", Object::Unbound) => *object = Object::Udp(UdpSocket::bind(arguments[0].text()).await?),
        ("listen" | "connect", Object::Unconnected(_)) => {
            let Object::Unconnected(socket) = std::mem::replace(object, Object::Closed) else {
                unreachable!()
            };
            *object = match arguments {
                [to] => Object::Stream(socket.connect(to.text().parse().unwrap()).await?),
                _ => Object::Listener(socket.listen(16)?),
            };
        }
        ("accept", Object::Listener(listener)) => {
            return Ok(Object::Stream(listener.accept().await?.0).into());
        }
        ("join", Object::Task(task)) => return task.await.unwrap(),
        ("elapsed", Object::MonotonicWatch(start)) => return plain(start.elapsed().as_micros() as i64),
        ("elapsed", Object::WallWatch(start)) => {
            let (ahead, back) = start
                .elapsed()
                .map_or_else(|error| (Duration::ZERO, error.duration()), |ahead| (ahead, Duration::ZERO));
            return plain(ahead.as_micros() as i64 - back.as_micros() as i64);
        }
        (_, Object::File(file)) => return on_file(name, file, arguments).await,
        (_, Object::Unconnected(socket)) => return on_unconnected(name, socket, arguments),
        (_, Object::Stream(stream)) => return on_stream(name, stream, arguments).await,
        (_, Object::Udp(socket)) => return on_udp(name, socket, arguments).await,
        _ => return Err(Failure::NoCall),
    }
    plain(())
}

async fn on_file(name: &str, file: &mut File, arguments: &[Value]) -> Outcome {
    match (name, arguments) {
        ("read", [size]) => {
            let mut buffer = vec![0; size.number() as usize];
            let count = file.read(&mut buffer).await?;
            Ok(Value::Data(buffer[..count].into()))
        }
        ("write", [data]) => {
            file.write_all(data.bytes()).await?;
            // Only this waits for the write, and has its error.
            file.flush().await?;
            plain(data.bytes().len())
        }
        ("lseek", [offset, whence]) => match whence.number() as i32 {
            libc::SEEK_SET => plain(file.seek(SeekFrom::Start(offset.number() as u64)).await?),
            libc::SEEK_CUR => plain(file.seek(SeekFrom::Current(offset.number())).await?),
            libc::SEEK_END => plain(file.seek(SeekFrom::End(offset.number())).await?),
            _ => Err(Failure::NoCall),
        },
        ("ftruncate", [size]) => plain(file.set_len(size.number() as u64).await?),
        ("fsync", []) => plain(file.sync_all().await?),
        ("fdatasync", []) => plain(file.sync_data().await?),
        ("fstat", [name]) => file.metadata().await.map(|found| field(name, found.is_dir(), found.len()))?,
        ("dup", []) => Ok(Object::File(file.try_clone().await?).into()),
        _ => Err(Failure::NoCall),
    }
}

fn on_unconnected(name: &str, socket: &TcpSocket, arguments: &[Value]) -> Outcome {
    match (name, arguments) {
        ("bind", [address]) => plain(socket.bind(address.text().parse().unwrap())?),
        ("getsockname", []) => plain(socket.local_addr()?.to_string()),
        ("setsockopt", _) => match constants(arguments)[..] {
            [SOL_SOCKET, libc::SO_REUSEADDR, value] => plain(socket.set_reuseaddr(value != 0)?),
            _ => Err(Failure::NoCall),
        },
        _ => Err(Failure::NoCall),
    }
}

async fn on_stream(name: &str, stream: &mut TcpStream, arguments: &[Value]) -> Outcome {
    match (name, arguments) {
        ("send", [data]) => plain(stream.write_all(data.bytes()).await.map(|()| data.bytes().len())?),
        ("send", [data, flags]) if flags.number() == i64::from(MSG_DONTWAIT) => {
            plain(stream.try_write(data.bytes())?)
        }
        ("recv", [size, flags @ ..]) => {
            let mut buffer = vec![0; size.number() as usize];
            let count = match constants(flags)[..] {
                [] => stream.read(&mut buffer).await?,
                [MSG_PEEK] => stream.peek(&mut buffer).await?,
                [MSG_DONTWAIT] => stream.try_read(&mut buffer)?,
                _ => return Err(Failure::NoCall),
            };
            Ok(Value::Data(buffer[..count].into()))
        }
        ("read_to_end", []) => {
            let mut data = Vec::new();
            stream.read_to_end(&mut data).await?;
            Ok(Value::Data(data.into()))
        }
        ("getsockname", []) => plain(stream.local_addr()?.to_string()),
        ("getpeername", []) => plain(stream.peer_addr()?.to_string()),
        ("shutdown" | "setsockopt" | "getsockopt", _) => match constants(arguments)[..] {
            [libc::SHUT_WR] => plain(stream.shutdown().await?),
            [SOL_SOCKET, libc::SO_LINGER, 1, 0] => plain(stream.set_zero_linger()?),
            [IPPROTO_TCP, TCP_NODELAY, value] => plain(stream.set_nodelay(value != 0)?),
            [IPPROTO_TCP, TCP_NODELAY] => plain(u8::from(stream.nodelay()?)),
            _ => Err(Failure::NoCall),
        },
        _ => Err(Failure::NoCall),
    }
}

async fn on_udp(name: &str, socket: &UdpSocket, arguments: &[Value]) -> Outcome {
    match (name, arguments) {
        ("connect", [to]) => plain(socket.connect(to.text()).await?),
        ("send", [data]) => plain(socket.send(data.bytes()).await?),
        ("sendto", [data, to]) => plain(socket.send_to(data.bytes(), to.text()).await?),
        ("recv" | "recvfrom", [size, flags @ ..]) => {
            let mut buffer = vec![0; size.number() as usize];
            let (count, from) = match constants(flags)[..] {
                [] => socket.recv_from(&mut buffer).await?,
                [MSG_PEEK] => socket.peek_from(&mut buffer).await?,
                [MSG_DONTWAIT] => socket.try_recv_from(&mut buffer)?,
                _ => return Err(Failure::NoCall),
            };
            let data = text_of(&buffer[..count]);
            if name == "recv" { plain(data) } else { plain([data, from.to_string()]) }
        }
        ("getsockname", []) => plain(socket.local_addr()?.to_string()),
        ("getpeername", []) => plain(socket.peer_addr()?.to_string()),
        _ => Err(Failure::NoCall),
    }
}
