//! What a scenario needs to know about the commands of an application.

/// The commands of an application, as text.
pub trait CommandText: Send + Sync {
    /// Says why a text is no command.
    fn check(&self, text: &str) -> Result<(), String>;

    /// Says what a command looks like.
    fn help(&self) -> String;

    /// Whether they are those of the key-value store.
    fn are_of_the_store(&self) -> bool;

    /// The command to send where a random scenario has this one of the key-value store; `None` if it is the same.
    fn instead_of(&self, store_command: &str, seed: u64) -> Option<String>;
}
