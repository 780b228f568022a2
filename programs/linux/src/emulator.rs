//! Recognizes a user-mode emulator such as QEMU or Rosetta, which is what runs an amd64 container on an arm64 machine.
//!
//! The host cannot work there: its seccomp filter would see the emulator's system calls instead of the program's.

use std::fs;
use std::path::PathBuf;

/// The error for the user, if this process is emulated.
pub(crate) fn explanation() -> Option<String> {
    let emulator = Signs::of_this_process().emulator()?;
    Some(format!(
        "a system file needs Linux on x86-64, and this is {emulator}. \
         Seaworthy cannot intercept a server's system calls under an emulator"
    ))
}

/// The evidence from which an emulator can be recognized.
#[derive(Default)]
struct Signs {
    /// `/proc/self/exe`, which emulators replace with the emulated program.
    claimed_program: Option<PathBuf>,
    /// `/proc/thread-self/exe`, which QEMU does not replace.
    real_program: Option<PathBuf>,
    /// `/proc/cpuinfo`.
    processor: String,
    /// `/proc/sys/kernel/arch`, which exists since Linux 6.1. Unlike `uname`, it is not emulated.
    kernel_architecture: String,
}

impl Signs {
    fn of_this_process() -> Self {
        Self {
            claimed_program: fs::read_link("/proc/self/exe").ok(),
            real_program: fs::read_link("/proc/thread-self/exe").ok(),
            processor: fs::read_to_string("/proc/cpuinfo").unwrap_or_default(),
            kernel_architecture: fs::read_to_string("/proc/sys/kernel/arch").unwrap_or_default(),
        }
    }

    fn emulator(&self) -> Option<String> {
        if self.processor.contains("VirtualApple") {
            return Some("the emulator Rosetta on Apple Silicon".to_owned());
        }
        if let (Some(claimed), Some(real)) = (&self.claimed_program, &self.real_program)
            && claimed != real
        {
            return Some(format!("the emulator {}", real.file_name()?.display()));
        }
        match self.kernel_architecture.trim() {
            "" | "x86_64" => None,
            other => Some(format!("an emulator on {other}")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_sign_alone_reveals_an_emulator() {
        let native = || Signs {
            claimed_program: Some("/bin/seaworthy".into()),
            real_program: Some("/bin/seaworthy".into()),
            // A whole virtual machine is fine.
            processor: "model name\t: QEMU Virtual CPU version 2.5+\n".into(),
            kernel_architecture: "x86_64\n".into(),
        };
        assert_eq!(native().emulator(), None);
        assert_eq!(Signs::default().emulator(), None);
        for (signs, emulator) in [
            (Signs { real_program: Some("/bin/qemu-x86_64".into()), ..native() }, "the emulator qemu-x86_64"),
            (
                Signs { processor: "vendor_id\t: VirtualApple\n".into(), ..native() },
                "the emulator Rosetta on Apple Silicon",
            ),
            (Signs { kernel_architecture: "aarch64\n".into(), ..native() }, "an emulator on aarch64"),
        ] {
            assert_eq!(signs.emulator().as_deref(), Some(emulator));
        }
    }
}
