//! The simulated versions of tokio's `File` and `OpenOptions`.

use super::in_background;
use super::metadata::Metadata;
use crate::kernel::{Event, SharedKernel, fail};
use seaworthy_sim::host::Call;
use std::io::{self, ErrorKind, SeekFrom};
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

/// The most bytes that tokio reads or writes at once.
const PIECE_MAX: usize = 2 << 20;

/// An open file on the simulated disk.
///
/// As in tokio, a write returns before its result is known. The next write or `flush` reports its error, but a sync doesn't.
#[derive(Debug)]
pub struct File {
    description: Arc<Description>,
    /// Whether real tokio would still be running the last operation in the background. If so, the next poll yields once.
    is_busy: bool,
    /// The error from the last write, until it has been reported.
    write_error: Option<io::Error>,
    /// The result of a seek, until it has been asked for.
    sought: Option<io::Result<u64>>,
    /// What the last read has returned, until its task takes it.
    read: Option<io::Result<Vec<u8>>>,
}

/// The open file description, which all clones of a file share.
#[derive(Debug)]
struct Description {
    kernel: SharedKernel,
    file: u64,
    options: OpenOptions,
    offset: AtomicU64,
}

/// The simulated `tokio::fs::OpenOptions`.
#[derive(Clone, Debug, Default)]
pub struct OpenOptions {
    read: bool,
    write: bool,
    append: bool,
    truncate: bool,
    create: bool,
    create_new: bool,
}

macro_rules! setters {
    ($($name:ident),*) => {$(
        pub fn $name(&mut self, $name: bool) -> &mut Self {
            self.$name = $name;
            self
        }
    )*};
}

impl OpenOptions {
    pub fn new() -> Self {
        Self::default()
    }

    setters!(read, write, append, truncate, create, create_new);

    /// The process is root, for which permissions have no effect.
    pub fn mode(&mut self, _: u32) -> &mut Self {
        self
    }

    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let flags = self.flags()?;
        let kernel = SharedKernel::current()?;
        let open = |locked: &mut crate::kernel::Kernel| {
            let file = locked.open(path.as_ref(), flags)?;
            Ok(Description { kernel, file, options: self.clone(), offset: AtomicU64::new(0) })
        };
        in_background(open).await.map(|description| File::new(Arc::new(description)))
    }

    fn writes(&self) -> bool {
        self.write || self.append
    }

    /// Checks the options, and converts them to flags for the system call `open`.
    fn flags(&self) -> io::Result<i32> {
        let Self { read, append, truncate, create, create_new, .. } = *self;
        // These are the rules of the standard library.
        let truncates_old_file = truncate && !create_new;
        let needs_write_access = truncate || create || create_new;
        let is_valid =
            if self.writes() { !(append && truncates_old_file) } else { read && !needs_write_access };
        if !is_valid {
            return Err(io::Error::new(ErrorKind::InvalidInput, "these options cannot be combined"));
        }
        let flags = [
            (self.writes(), libc::O_WRONLY),
            (truncate, libc::O_TRUNC),
            (create || create_new, libc::O_CREAT),
            (create_new, libc::O_EXCL),
        ];
        Ok(flags.iter().filter(|(is_set, _)| *is_set).map(|(_, flag)| flag).sum())
    }
}

impl File {
    fn new(description: Arc<Description>) -> Self {
        Self { description, is_busy: false, write_error: None, sought: None, read: None }
    }

    pub fn options() -> OpenOptions {
        OpenOptions::new()
    }

    pub async fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::options().read(true).open(path).await
    }

    pub async fn create(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::options().write(true).create(true).truncate(true).open(path).await
    }

    pub async fn create_new<P: AsRef<Path>>(path: P) -> io::Result<Self> {
        Self::options().read(true).write(true).create_new(true).open(path).await
    }

    pub async fn try_clone(&self) -> io::Result<Self> {
        Ok(Self::new(Arc::clone(&self.description)))
    }

    pub async fn sync_all(&self) -> io::Result<()> {
        self.sync(|file, id| Call::Sync { file, id }).await
    }

    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync(|file, id| Call::SyncData { file, id, offset: 0, length: 0 }).await
    }

    pub async fn set_len(&self, size: u64) -> io::Result<()> {
        let Description { file, options, .. } = &*self.description;
        let is_valid = options.writes() && i64::try_from(size).is_ok();
        in_background(|kernel| if is_valid { kernel.resize_file(*file, size) } else { fail(libc::EINVAL) })
            .await
    }

    pub async fn metadata(&self) -> io::Result<Metadata> {
        in_background(|kernel| Ok(Metadata(kernel.status(self.description.file)))).await
    }

    async fn sync(&self, call: fn(u64, u64) -> Call) -> io::Result<()> {
        let Description { kernel, file, .. } = &*self.description;
        let id = kernel.lock().begin_sync(|id| call(*file, id));
        kernel.wait(Event::Synced(id), |kernel| kernel.take_sync_result(id)).await
    }

    /// Yields once after each operation, as if waiting for tokio's background thread.
    fn poll_idle(&mut self, context: &mut Context<'_>) -> Poll<()> {
        if std::mem::take(&mut self.is_busy) {
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        Poll::Ready(())
    }

    /// Discards data that was read but never taken by the task, and moves the offset back.
    fn undo_read(&mut self) {
        if let Some(Ok(data)) = self.read.take() {
            self.description.offset.fetch_sub(data.len() as u64, Relaxed);
        }
    }
}

impl Description {
    fn read(&self, limit: usize) -> io::Result<Vec<u8>> {
        if !self.options.read {
            return fail(libc::EBADF);
        }
        let mut data = vec![0; limit.min(PIECE_MAX)];
        let count = self.kernel.lock().read_file(self.file, self.offset.load(Relaxed), &mut data)?;
        self.offset.fetch_add(count as u64, Relaxed);
        data.truncate(count);
        Ok(data)
    }

    fn write(&self, data: &[u8]) -> io::Result<()> {
        if data.is_empty() {
            return Ok(());
        }
        if !self.options.writes() {
            return fail(libc::EBADF);
        }
        let mut kernel = self.kernel.lock();
        let mut offset =
            if self.options.append { kernel.status(self.file).size } else { self.offset.load(Relaxed) };
        let result = kernel.write_file(self.file, &mut offset, data);
        self.offset.store(offset, Relaxed);
        result
    }

    fn seek(&self, position: SeekFrom) -> io::Result<u64> {
        let offset = match position {
            SeekFrom::Start(offset) => Some(offset),
            SeekFrom::Current(change) => self.offset.load(Relaxed).checked_add_signed(change),
            SeekFrom::End(change) => self.kernel.lock().status(self.file).size.checked_add_signed(change),
        };
        let Some(offset) = offset.filter(|offset| i64::try_from(*offset).is_ok()) else {
            return fail(libc::EINVAL);
        };
        self.offset.store(offset, Relaxed);
        Ok(offset)
    }
}

impl Drop for Description {
    fn drop(&mut self) {
        self.kernel.lock().release(self.file);
    }
}

impl AsyncRead for File {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.read.is_none() {
            self.read = Some(self.description.read(buffer.remaining()));
            self.is_busy = true;
        }
        ready!(self.poll_idle(context));
        let mut data = self.read.take().expect("it has begun")?;
        // The buffer may be smaller than when the read began, so keep what doesn't fit for the next call.
        let rest = data.split_off(data.len().min(buffer.remaining()));
        self.read = (!rest.is_empty()).then_some(Ok(rest));
        buffer.put_slice(&data);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for File {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        data: &[u8],
    ) -> Poll<io::Result<usize>> {
        ready!(self.as_mut().poll_flush(context))?;
        self.undo_read();
        let data = &data[..data.len().min(PIECE_MAX)];
        self.write_error = self.description.write(data).err();
        self.is_busy = true;
        Poll::Ready(Ok(data.len()))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_idle(context));
        Poll::Ready(self.write_error.take().map_or(Ok(()), Err))
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(context)
    }
}

impl AsyncSeek for File {
    fn start_seek(mut self: Pin<&mut Self>, position: SeekFrom) -> io::Result<()> {
        if self.is_busy {
            return Err(io::Error::other("another operation is pending: call poll_complete first"));
        }
        self.undo_read();
        self.sought = Some(self.description.seek(position));
        self.is_busy = true;
        Ok(())
    }

    fn poll_complete(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<u64>> {
        ready!(self.poll_idle(context));
        Poll::Ready(self.sought.take().unwrap_or_else(|| Ok(self.description.offset.load(Relaxed))))
    }
}
