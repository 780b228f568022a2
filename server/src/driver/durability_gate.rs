//! Holds messages back until the disk has what they depend on. This is the contract of [`seaworthy_core::effect`]:
//!
//! *Writes form one ordered queue; a message leaves only when the write that it names is durable.*

use seaworthy_core::effect::{Record, Send, Write};
use seaworthy_core::message::Message;
use seaworthy_core::types::WriteSeq;

/// The write queue of one server, and the messages that wait for it.
///
/// - `durable <= syncing <= written`;
/// - the disk has one batch at a time. Writes that arrive meanwhile form the next batch (group commit);
/// - every held message waits for a write after `durable`.
#[derive(Debug, Default)]
pub(super) struct DurabilityGate {
    /// The next batch.
    batch: Vec<Record>,
    /// The last write of the queue.
    written: WriteSeq,
    /// The last write that was given to the disk.
    syncing: WriteSeq,
    /// The last write that is durable.
    durable: WriteSeq,
    held: Vec<Send>,
}

impl DurabilityGate {
    /// Adds the effects of a step. Returns the messages that may leave now.
    pub(super) fn take(&mut self, writes: &mut Vec<Write>, sends: &mut Vec<Send>) -> Vec<Message> {
        for write in writes.drain(..) {
            assert_eq!(write.seq, self.written.next(), "the write queue has no gaps");
            self.written = write.seq;
            self.batch.push(write.record);
        }
        self.held.append(sends);
        self.release()
    }

    /// The next batch for the disk; `None` while the disk is busy, or if there is nothing to write.
    pub(super) fn next_batch(&mut self) -> Option<Vec<Record>> {
        let disk_is_idle = self.syncing == self.durable;
        (disk_is_idle && !self.batch.is_empty()).then(|| {
            self.syncing = self.written;
            std::mem::take(&mut self.batch)
        })
    }

    /// Records that the batch of the disk is durable. Returns the messages that waited for it, which leave before the
    /// state machine learns of [`durable`](Self::durable).
    pub(super) fn on_durable(&mut self) -> Vec<Message> {
        assert!(self.durable < self.syncing, "the disk has a batch");
        self.durable = self.syncing;
        self.release()
    }

    /// Every write up to this one is durable.
    pub(super) fn durable(&self) -> WriteSeq {
        self.durable
    }

    fn release(&mut self) -> Vec<Message> {
        let durable = self.durable;
        self.held.extract_if(.., |send| send.after <= durable).map(|send| send.message).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_core::effect::HardState;
    use seaworthy_core::message::Body;
    use seaworthy_core::types::{NodeId, Term};

    /// Runs steps, separated by spaces:
    /// - `w`: the state machine writes a record;
    /// - `s3`: it sends message 3, which depends on the last write;
    /// - `f4`: it sends message 4, which depends on nothing;
    /// - `b`: the disk asks for a batch;
    /// - `d`: the batch is durable.
    ///
    /// Returns the result of each step: the messages that leave, `.` for none, `+2` for a batch of two records, and `-`
    /// for no batch.
    fn run(steps: &str) -> String {
        let mut gate = DurabilityGate::default();
        let mut log = vec![];
        for step in steps.split(' ') {
            let mut writes = vec![];
            let mut sends = vec![];
            let number = || Term(step[1..].parse().expect("a message has a number"));
            let message = |term| Message {
                from: NodeId::new(1),
                to: NodeId::new(2),
                term,
                body: Body::VoteReply { granted: true },
            };
            let released = match &step[..1] {
                "w" => {
                    let record = Record::HardState(HardState::default());
                    writes.push(Write { seq: gate.written.next(), record });
                    gate.take(&mut writes, &mut sends)
                }
                "s" => {
                    sends.push(Send { after: gate.written, message: message(number()) });
                    gate.take(&mut writes, &mut sends)
                }
                "f" => {
                    sends.push(Send { after: WriteSeq::ZERO, message: message(number()) });
                    gate.take(&mut writes, &mut sends)
                }
                "b" => {
                    log.push(gate.next_batch().map_or("-".to_owned(), |batch| format!("+{}", batch.len())));
                    continue;
                }
                "d" => gate.on_durable(),
                _ => panic!("unknown step {step}"),
            };
            let released: Vec<String> = released.iter().map(|message| message.term.to_string()).collect();
            log.push(if released.is_empty() { ".".to_owned() } else { released.join(",") });
        }
        log.join(" ")
    }

    #[test]
    fn a_message_leaves_only_when_the_write_that_it_names_is_durable() {
        let cases = [
            ("a message without a write leaves at once", "s1", "1"),
            ("a message leaves when its write is durable", "w s1 b d", ". . +1 1"),
            ("a message that depends on nothing overtakes one that waits", "w s1 f2 b d", ". . 2 +1 1"),
            ("writes during a sync form the next batch", "w b w w s1 b d b d", ". +1 . . . - . +2 1"),
            ("a sync does not release messages of later writes", "w s1 b w s2 d b d", ". . +1 . . 1 +1 2"),
            ("waiting messages leave in their order", "w s1 s2 w s3 b d", ". . . . . +2 1,2,3"),
            ("a message that names a durable write leaves at once", "w b d s1", ". +1 . 1"),
            ("there is no batch without writes", "b f1 b", "- 1 -"),
        ];
        for (claim, steps, expected) in cases {
            assert_eq!(run(steps), expected, "{claim}: {steps}");
        }
    }
}
