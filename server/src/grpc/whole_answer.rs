//! Joins the pieces of a large HASH or SET into one reply, for clients that know only `Execute`.

use super::answer_pieces::Pieces;
use super::application_service::ApplicationService;
use super::listen::Caller;
use super::proto::answer::Answer;
use super::proto::{self, ExecuteReply, ExecuteRequest, execute_reply::Reply};
use super::reply_stream::LimitedReply;
use super::request_limits::UntilDelivered;
use prost::Message as _;
use seaworthy_core::kv::Command;
use std::sync::Arc;
use tokio::task::spawn_blocking;
use tonic::Status;

/// A call with this key in its metadata gets no joined answer: its client asks for the pieces by itself.
pub(super) const READS_PIECES: &str = "seaworthy-reads-pieces";

/// Like [`ApplicationService::reply`], but repeats a read in pieces if its answer is too large for the store. The
/// pieces are joined if they total at most `limit` bytes.
pub(super) async fn reply(
    server: Arc<dyn ApplicationService>,
    request: ExecuteRequest,
    caller: Option<Arc<Caller>>,
    limit: usize,
) -> Result<LimitedReply, Status> {
    let is_read = |line: &str| Command::parse(line).is_ok_and(|command| command.is_read());
    let read = request.command.as_deref().is_some_and(is_read).then(|| request.clone());
    let connection = caller.as_ref().map(|caller| caller.connection.clone());
    let mut first = Arc::clone(&server).reply(request, caller).await?;
    let (Some(read), Some(Answer::TooLarge(_))) = (read, answer(&mut first.0)) else { return Ok(first) };
    let (pieces, permit) = server.reply_in_pieces(read).await?;
    // Join on a separate thread, so that the server keeps sending heartbeats. The thread holds the permit for its
    // memory, even if the client gives up meanwhile.
    let joined = spawn_blocking(move || (join(pieces, limit), permit)).await;
    match joined.map_err(|_| Status::internal("the answer cannot be encoded"))? {
        (Some(whole), permit) => Ok((whole, permit.map(|permit| UntilDelivered::new(permit, connection)))),
        (None, _) => Ok(first),
    }
}

/// One reply with the elements of all pieces; `None` if the pieces have more than `limit` bytes.
fn join(mut pieces: Pieces<ExecuteReply>, limit: usize) -> Option<ExecuteReply> {
    let mut whole = pieces.next()?;
    let mut size = whole.encoded_len();
    for mut piece in pieces {
        size += piece.encoded_len();
        if limit < size {
            return None;
        }
        match (answer(&mut whole), answer(&mut piece)) {
            (Some(Answer::Pairs(all)), Some(Answer::Pairs(more))) => all.pairs.append(&mut more.pairs),
            (Some(Answer::Members(all)), Some(Answer::Members(more))) => {
                all.members.append(&mut more.members)
            }
            _ => unreachable!("only the elements of one HASH or SET come in several pieces"),
        }
    }
    Some(whole)
}

fn answer(reply: &mut ExecuteReply) -> Option<&mut Answer> {
    match &mut reply.reply {
        Some(Reply::Answer(proto::Answer { answer })) => answer.as_mut(),
        _ => None,
    }
}
