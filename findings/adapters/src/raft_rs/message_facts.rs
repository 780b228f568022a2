//! Describes the messages of the library for the checkers: above all, what a sender promises with a message.

use raft::eraftpb::{Message, MessageType};
use seaworthy_sim::raft_library::{EntryId, LogIndex, RaftMessage};

pub(crate) fn describe(message: &Message) -> RaftMessage {
    let entry = EntryId::new(message.log_term, message.index);
    let granted = !message.reject;
    match message.get_msg_type() {
        MessageType::MsgRequestPreVote => RaftMessage::PreVote { last: entry },
        MessageType::MsgRequestPreVoteResponse => RaftMessage::PreVoteReply { granted },
        MessageType::MsgRequestVote => RaftMessage::RequestVote { last: entry },
        MessageType::MsgRequestVoteResponse => RaftMessage::VoteReply { granted },
        MessageType::MsgAppend => {
            RaftMessage::AppendEntries { previous: entry, entries: message.entries.len() }
        }
        MessageType::MsgAppendResponse => {
            RaftMessage::AppendReply { matched: granted.then_some(entry.index) }
        }
        MessageType::MsgHeartbeat => RaftMessage::AppendEntries { previous: EntryId::ZERO, entries: 0 },
        MessageType::MsgHeartbeatResponse => RaftMessage::HeartbeatReply,
        MessageType::MsgSnapshot => {
            let metadata = message.get_snapshot().get_metadata();
            RaftMessage::InstallSnapshot { last: EntryId::new(metadata.term, metadata.index) }
        }
        MessageType::MsgTimeoutNow => RaftMessage::TimeoutNow,
        MessageType::MsgReadIndex => RaftMessage::ReadIndex,
        MessageType::MsgReadIndexResp => RaftMessage::ReadIndexReply { index: Some(LogIndex(message.index)) },
        local => unreachable!("{local:?} is sent only by followers that forward proposals or transfers"),
    }
}
