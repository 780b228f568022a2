//! The limits on the memory, data and output of a server's host. Exceeding one ends a run as undecided, but never
//! changes its events.

use std::sync::LazyLock;

/// A number of bytes, which an environment variable can set in MiB.
#[derive(Clone, Copy, Debug)]
pub struct Limit {
    pub bytes: u64,
    variable: &'static str,
}

#[derive(Clone, Copy, Debug)]
pub struct ServerLimits {
    /// The memory of the processes of a host, with their files in memory.
    pub memory: Limit,
    /// The most data in a host's files, in one step, and in all sockets. Each is limited separately.
    pub data: Limit,
    /// What one start of a host prints.
    pub log: Limit,
}

static OF_ENVIRONMENT: LazyLock<Result<ServerLimits, String>> = LazyLock::new(|| {
    Ok(ServerLimits {
        memory: Limit::read("SEAWORTHY_MAX_MEMORY_MIB", 2_048)?,
        data: Limit::read("SEAWORTHY_MAX_DATA_MIB", 128)?,
        log: Limit::read("SEAWORTHY_MAX_LOG_MIB", 64)?,
    })
});

impl ServerLimits {
    /// Reads the limits from the environment. The error names the variable that is not valid.
    pub fn of_environment() -> Result<Self, String> {
        OF_ENVIRONMENT.clone()
    }

    /// The limits for a run. This panics on an invalid variable, but the command line has already checked them.
    pub fn in_force() -> Self {
        Self::of_environment().unwrap_or_else(|mistake| panic!("{mistake}"))
    }
}

impl Limit {
    fn read(variable: &'static str, default_mib: u32) -> Result<Self, String> {
        let mib = match std::env::var_os(variable).filter(|value| !value.is_empty()) {
            None => default_mib,
            Some(value) => {
                let mib = value.to_str().and_then(|text| text.parse().ok()).filter(|mib| 0 < *mib);
                mib.ok_or_else(|| format!("{variable} must be a whole number of MiB above 0, not {value:?}"))?
            }
        };
        Ok(Self { bytes: u64::from(mib) << 20, variable })
    }

    /// Describes an excess, as in `more than 128 MiB in its files (raise SEAWORTHY_MAX_DATA_MIB)`.
    pub fn exceeded(self, what: &str) -> String {
        format!("more than {} MiB {what} (raise {})", self.bytes >> 20, self.variable)
    }
}
