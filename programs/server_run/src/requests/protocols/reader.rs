//! Splits a stream of bytes into messages, without keeping the long ones in memory.

#[derive(Debug, Default)]
pub(super) struct Reader {
    buffer: Vec<u8>,
    /// How much of the buffer was already taken.
    position: usize,
    /// How many bytes of the last message have yet to arrive. They are discarded.
    skipped: usize,
}

impl Reader {
    pub(super) fn push(&mut self, data: &[u8]) {
        let skipped = self.skipped.min(data.len());
        self.skipped -= skipped;
        self.buffer.drain(..std::mem::take(&mut self.position));
        self.buffer.extend_from_slice(&data[skipped..]);
    }

    pub(super) fn unread(&self) -> &[u8] {
        &self.buffer[self.position..]
    }

    /// Takes the next `length` bytes, and returns the first `kept` of them. `None` until those have arrived.
    pub(super) fn take(&mut self, length: usize, kept: usize) -> Option<Vec<u8>> {
        let beginning = self.unread().get(..length.min(kept))?.to_vec();
        let available = self.unread().len().min(length);
        self.position += available;
        self.skipped += length - available;
        Some(beginning)
    }
}
