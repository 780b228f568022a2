//! How a file is read where its text leaves a choice.

use super::{EventKind, Format, Function, Intervals, Role, Rounding, Unit, ValueMeaning};

/// Controls how a file is interpreted. `None` selects the default for the file's format.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ReadOptions {
    /// The file's format, which is detected by default.
    pub format: Option<Format>,
    /// Assigns roles to columns or fields by name. An empty name means that no field has that role. Unlisted roles are
    /// found by their usual names.
    pub columns: Vec<(Role, String)>,
    /// Whether a read of nil means that the answer is unknown. By default, this applies only to registers and counters
    /// in EDN files and Jepsen logs. It never applies if the record says that the read found nothing.
    pub is_nil_unknown: Option<bool>,
    /// Whether to order events by their times rather than by their lines. Times are used by default, with two
    /// exceptions: EDN files use them only if they decrease somewhere, and Jepsen's files never do, because Jepsen
    /// writes events in their exact order.
    pub uses_times: Option<bool>,
    /// Whether the text `"4"` differs from the number `4`. In a table it never does.
    pub are_digits_text: bool,
    /// Whether to keep the spaces around keys and values in a table.
    pub keeps_spaces: bool,
    /// Whether a failed compare-and-set counts as having found a different value. This applies to one that fails
    /// without an error in a Jepsen log, or that a field such as `success` marks as unsuccessful.
    pub has_failed_cas_compared: bool,
    /// Whether a record that reports both a failure and a timeout or lost connection has an unknown outcome. By default
    /// it does, unless the event's `type` is `fail`.
    pub is_failed_timeout_unknown: Option<bool>,
    /// Extra words for event types. In tables and maps, `*` matches any word whose meaning is unknown or ambiguous.
    pub outcomes: Vec<(EventKind, String)>,
    /// Extra words for operations.
    pub operations: Vec<(Function, String)>,
    /// Whether line order decides between an operation's end and the same client's next start when they have the same
    /// time. This keeps all operations in memory.
    pub orders_same_time: bool,
    /// The time units of fields, by name. `*` matches any field whose unit isn't stated. If you set this, all times are
    /// converted to nanoseconds.
    pub units: Vec<(String, Unit)>,
    /// How the times were rounded. By default, they count as rounded down if their precisions differ.
    pub rounding: Option<Rounding>,
    /// The meanings of special words that appear as values.
    pub values: Vec<(ValueMeaning, String)>,
    /// Whether words such as `(nil)` are nil until they are written. The caller must handle wrong guesses.
    pub(crate) guesses_nil: bool,
    /// Whether the file is judged by [`Rules`](crate::report::Rules). It may then have the commands of workloads, and the
    /// line of each operation is kept.
    pub(crate) is_for_rules: bool,
    /// How to widen the times, if an earlier pass over the file found that their precisions differ.
    pub(crate) intervals: Option<Intervals>,
    /// Whether a last line without a line break counts as cut off.
    pub(crate) distrusts_last_line: bool,
}
