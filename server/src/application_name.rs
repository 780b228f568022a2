//! An application's name, which prevents the clients, servers and files of different applications from being mixed up.

use seaworthy_core::journal::Identity;
use seaworthy_core::types::NodeId;
use xxhash_rust::xxh3::xxh3_64;

/// The name of an application. Encoded commands and states carry no type information, so one application could misread
/// those of another. Requests, streams between servers, data directories and backups therefore carry this name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ApplicationName(&'static str);

/// A caller or a file belongs to another application.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{subject} belongs to {}, not to {}", describe(found), describe(expected.0))]
pub struct OtherApplication {
    subject: &'static str,
    found: String,
    expected: ApplicationName,
}

impl ApplicationName {
    /// The key-value store. Its name is empty, so that its messages and files need none.
    pub const STORE: Self = Self("");

    /// The maximum length of a name, in bytes.
    pub(crate) const LENGTH_MAX: usize = 40;

    /// Creates a name. It must stay the same for as long as the application's data exists.
    ///
    /// # Panics
    /// Panics unless the name has 1 to 40 visible ASCII characters.
    pub fn new(name: &'static str) -> Self {
        let valid =
            (1..=Self::LENGTH_MAX).contains(&name.len()) && name.bytes().all(|byte| byte.is_ascii_graphic());
        assert!(valid, "the name of an application has 1 to 40 visible ASCII characters, unlike {name:?}");
        Self(name)
    }

    /// The identity of a server in the cluster of this name. Clusters of different applications differ even if their
    /// names are equal.
    pub fn identity(self, cluster: &str, node: NodeId) -> Identity {
        let name = if self == Self::STORE { cluster.to_owned() } else { format!("{cluster}/{}", self.0) };
        Identity { cluster: xxh3_64(name.as_bytes()), node }
    }

    pub(crate) fn as_str(self) -> &'static str {
        self.0
    }

    /// Checks the name that was found in `subject`, such as "the backup".
    pub(crate) fn check(self, subject: &'static str, found: &str) -> Result<(), OtherApplication> {
        if found == self.0 {
            return Ok(());
        }
        // A caller can send a name of any length.
        Err(OtherApplication {
            subject,
            found: found.chars().take(Self::LENGTH_MAX).collect(),
            expected: self,
        })
    }
}

fn describe(name: &str) -> String {
    if name.is_empty() { "the key-value store".to_owned() } else { format!("the application {name:?}") }
}
