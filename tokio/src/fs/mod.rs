//! Files on the simulated disk. The API mirrors `tokio::fs`, so see tokio's documentation for details.
//!
//! A blank disk contains `/data` and `/tmp`. Only syncs take time. Symbolic links, permissions and file times aren't
//! supported.
#![allow(missing_docs)]

mod file;
mod metadata;

pub use file::{File, OpenOptions};
pub use metadata::{DirEntry, FileType, Metadata, ReadDir};

use crate::kernel::{Kernel, SharedKernel};
use seaworthy_sim::host::FileKind;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::pin::{Pin, pin};
use std::task::{Context, Waker};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let mut data = Vec::new();
    File::open(path).await?.read_to_end(&mut data).await?;
    Ok(data)
}

pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path).await?).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

pub async fn write(path: impl AsRef<Path>, data: impl AsRef<[u8]>) -> io::Result<()> {
    let data = data.as_ref().to_vec();
    even_if_cancelled(async {
        let mut file = File::create(path).await?;
        file.write_all(&data).await?;
        file.flush().await
    })
    .await
}

pub async fn copy(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<u64> {
    even_if_cancelled(async {
        if metadata(from.as_ref()).await?.is_dir() {
            return Err(io::Error::new(ErrorKind::InvalidInput, "the source is not a regular file"));
        }
        tokio::io::copy(&mut File::open(from).await?, &mut File::create(to).await?).await
    })
    .await
}

pub async fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    in_background(|kernel| kernel.status_at(path.as_ref())).await.map(Metadata)
}

pub async fn try_exists(path: impl AsRef<Path>) -> io::Result<bool> {
    match metadata(path).await {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        result => result.map(|_| true),
    }
}

pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    in_background(|kernel| kernel.rename(from.as_ref(), to.as_ref())).await
}

pub async fn hard_link(original: impl AsRef<Path>, link: impl AsRef<Path>) -> io::Result<()> {
    in_background(|kernel| kernel.link(original.as_ref(), link.as_ref())).await
}

pub async fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    in_background(|kernel| kernel.remove(path.as_ref(), FileKind::File)).await
}

pub async fn create_dir(path: impl AsRef<Path>) -> io::Result<()> {
    in_background(|kernel| kernel.make_directory(path.as_ref())).await
}

pub async fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    in_background(|kernel| create_all(kernel, path.as_ref())).await
}

pub async fn remove_dir(path: impl AsRef<Path>) -> io::Result<()> {
    in_background(|kernel| kernel.remove(path.as_ref(), FileKind::Directory)).await
}

pub async fn remove_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    in_background(|kernel| remove_all(kernel, path.as_ref())).await
}

/// The entries come in the order of their names. Linux promises no order.
pub async fn read_dir(path: impl AsRef<Path>) -> io::Result<ReadDir> {
    let path = path.as_ref();
    in_background(|kernel| kernel.list(path)).await.map(|entries| ReadDir::new(path, entries))
}

fn create_all(kernel: &mut Kernel, path: &Path) -> io::Result<()> {
    match (kernel.make_directory(path), path.parent()) {
        _ if path.as_os_str().is_empty() => Ok(()),
        (Err(error), Some(parent)) if error.kind() == ErrorKind::NotFound => {
            create_all(kernel, parent)?;
            kernel.make_directory(path).or_else(|error| unless_directory(kernel, path, error))
        }
        (result, _) => result.or_else(|error| unless_directory(kernel, path, error)),
    }
}

/// Ignores an error from creating `path` if a directory exists there.
fn unless_directory(kernel: &mut Kernel, path: &Path, error: io::Error) -> io::Result<()> {
    if kernel.status_at(path).is_ok_and(|status| status.is_directory) { Ok(()) } else { Err(error) }
}

fn remove_all(kernel: &mut Kernel, path: &Path) -> io::Result<()> {
    for (name, is_directory) in kernel.list(path)? {
        if is_directory {
            remove_all(kernel, &path.join(name))?;
        } else {
            kernel.remove(&path.join(name), FileKind::File)?;
        }
    }
    kernel.remove(path, FileKind::Directory)
}

/// Performs an operation, and then yields. This mimics tokio, which runs it on another thread: other tasks run in the
/// meantime, and the operation takes effect even if this task is cancelled.
async fn in_background<T>(operation: impl FnOnce(&mut Kernel) -> io::Result<T>) -> io::Result<T> {
    let result = operation(&mut SharedKernel::current()?.lock());
    tokio::task::yield_now().await;
    result
}

/// Runs `operations` to the end even if the task is cancelled, because tokio runs them as one background job. They may
/// yield, but must not wait for a sync.
async fn even_if_cancelled<T>(operations: impl Future<Output = T>) -> T {
    struct FinishOnDrop<'a, F: Future> {
        future: Pin<&'a mut F>,
        is_pending: bool,
    }
    impl<F: Future> Drop for FinishOnDrop<'_, F> {
        fn drop(&mut self) {
            if self.is_pending && !std::thread::panicking() {
                let mut rest = pin!(tokio::task::coop::unconstrained(self.future.as_mut()));
                while rest.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending() {}
            }
        }
    }
    let mut guard = FinishOnDrop { future: pin!(operations), is_pending: true };
    let result = guard.future.as_mut().await;
    guard.is_pending = false;
    result
}
