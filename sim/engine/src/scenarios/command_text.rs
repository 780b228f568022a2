//! The [`CommandText`] trait, through which scenario code validates and adapts commands without knowing the application.

/// The commands of an application, as text.
pub trait CommandText: Send + Sync {
    /// Checks that `text` is a valid command, and otherwise explains why not.
    fn check(&self, text: &str) -> Result<(), String>;

    /// Describes the syntax of the commands.
    fn help(&self) -> String;

    /// Whether these are the key-value store's commands.
    fn are_of_the_store(&self) -> bool;

    /// The command to send in place of a key-value command in a random scenario, or `None` to keep it.
    fn instead_of(&self, store_command: &str, seed: u64) -> Option<String>;
}
