//! Takes a backup of a running server, and divides it into pieces.

use super::application_codec::Codec;
use super::proto::BackupPiece;
use crate::application_name::ApplicationName;
use crate::backup::Backup;
use crate::driver::{FrozenState, RequestError, ServerHandle};
use crate::half_pace::HalfPace;
use seaworthy_core::Application;
use seaworthy_core::raft::ReadMode;
use std::sync::Arc;
use tokio::sync::OwnedSemaphorePermit;
use tokio::task::spawn_blocking;
use tokio_stream::Stream;

/// Takes a backup that includes every write acknowledged before the call.
pub(super) async fn take<A: Application>(
    handle: &ServerHandle<A>,
    application: ApplicationName,
    cluster: u64,
) -> Result<Backup, RequestError> {
    let barrier = Codec::<A>::new().barrier_request();
    let FrozenState { last, state } = handle.freeze_after(barrier, ReadMode::Follower).await?;
    // The thread notices by its weak reference that the caller has gone.
    let caller = Arc::new(());
    let waiting = Arc::downgrade(&caller);
    let encoded = spawn_blocking(move || {
        let mut pace = HalfPace::begin();
        let mut bytes = Vec::new();
        for piece in state.encode_in_pieces() {
            bytes.extend(piece);
            pace.pause();
            waiting.upgrade()?;
        }
        Some(Backup { application: application.as_str().to_owned(), cluster, last, state: bytes.into() })
    });
    // The thread fails only when the runtime shuts down, and gives up only if the caller has gone.
    encoded.await.ok().flatten().ok_or(RequestError::Stopped)
}

/// Streams the bytes of the backup file, and keeps the permit until they are sent.
pub(super) fn pieces<E>(
    backup: Backup,
    permit: OwnedSemaphorePermit,
) -> impl Stream<Item = Result<BackupPiece, E>> {
    let header = BackupPiece { piece: backup.header() };
    let parts: Vec<_> = backup.state.parts().collect();
    let state = parts.into_iter().map(move |part| {
        let _until_the_end = &permit;
        let piece = part.read();
        BackupPiece { piece: piece.expect("the state of a backup is in memory") }
    });
    tokio_stream::iter([header].into_iter().chain(state).map(Ok))
}
