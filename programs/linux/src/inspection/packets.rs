//! Sends and receives the packets of gdb's remote protocol. The socket is reliable, so checksums aren't verified and
//! nothing is resent.

use std::io::{BufRead, BufReader, Read, Write};
use std::os::unix::net::UnixStream;

/// gdb sends this byte for Ctrl-C.
const INTERRUPT: u8 = 3;

pub(super) struct Packets {
    stream: BufReader<UnixStream>,
    pub(super) acknowledges: bool,
}

impl Packets {
    pub(super) fn new(stream: UnixStream) -> Self {
        Self { stream: BufReader::new(stream), acknowledges: true }
    }

    /// Waits for the next packet. Returns `None` if gdb has disconnected.
    pub(super) fn receive(&mut self) -> Option<String> {
        let mut packet = Vec::new();
        let mut checksum = [0; 2];
        self.stream.skip_until(b'$').ok()?;
        self.stream.read_until(b'#', &mut packet).ok()?;
        self.stream.read_exact(&mut checksum).ok()?;
        packet.pop();
        if self.acknowledges {
            self.stream.get_mut().write_all(b"+").ok()?;
        }
        Some(String::from_utf8_lossy(&packet).into_owned())
    }

    pub(super) fn send(&mut self, content: impl AsRef<[u8]>) {
        let mut packet = vec![b'$'];
        for byte in content.as_ref() {
            match byte {
                b'$' | b'#' | b'}' | b'*' => packet.extend([b'}', byte ^ 0x20]),
                _ => packet.push(*byte),
            }
        }
        let checksum = packet[1..].iter().copied().fold(0, u8::wrapping_add);
        packet.extend(format!("#{checksum:02x}").bytes());
        // The next `receive` finds out that gdb is gone.
        let _ = self.stream.get_mut().write_all(&packet);
    }

    /// Whether the user has pressed Ctrl-C. It does not wait.
    pub(super) fn is_interrupted(&mut self) -> bool {
        let mut byte = [0];
        let has_byte =
            self.stream.get_ref().set_nonblocking(true).is_ok() && self.stream.read_exact(&mut byte).is_ok();
        self.stream.get_ref().set_nonblocking(false).is_ok() && has_byte && byte == [INTERRUPT]
    }
}

/// Parses exactly `COUNT` comma-separated hexadecimal numbers.
pub(super) fn numbers<const COUNT: usize>(text: &str) -> Option<[u64; COUNT]> {
    let all: Option<Vec<u64>> = text.split(',').map(|word| u64::from_str_radix(word, 16).ok()).collect();
    all?.try_into().ok()
}
