//! An operation in the compact form that the checker works on, with numbers for states.

/// The number of a state in [`Part::states`](crate::part::Part::states).
pub(crate) type StateNumber = u32;

/// An operation that may change the state, or whose answer restricts the order. It takes 40 bytes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Item {
    pub(crate) call: u64,
    /// The latest time at which the operation can take effect, or [`u64::MAX`] if there is no limit.
    pub(crate) end: u64,
    pub(crate) effect: NumberedEffect,
    /// The index of the operation in the history.
    pub(crate) operation: u32,
    /// Whether the operation certainly took effect. Otherwise it is *optional*.
    pub(crate) is_required: bool,
    /// Whether the order must explain the recorded answer.
    pub(crate) is_answered: bool,
}

/// An [`Effect`](crate::Effect) with numbers for the states. `Any` also stands for `Update`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NumberedEffect {
    Read(StateNumber),
    ReadOther(StateNumber),
    ReadAny,
    Write(StateNumber),
    ConditionalWrite(StateNumber),
    Replace(StateNumber, StateNumber),
    Any,
}

impl NumberedEffect {
    /// The only state in which the operation is possible, if there is one.
    pub(crate) fn need(self) -> Option<StateNumber> {
        match self {
            Self::Read(state) | Self::Replace(state, _) => Some(state),
            _ => None,
        }
    }

    /// The state that the operation writes, if that is always the same.
    pub(crate) fn result(self) -> Option<StateNumber> {
        match self {
            Self::Write(state) | Self::ConditionalWrite(state) | Self::Replace(_, state) => Some(state),
            _ => None,
        }
    }

    /// The state after the operation, if that is always the same. Unlike [`result`](Self::result), this
    /// includes reads.
    pub(crate) fn state_after(self) -> Option<StateNumber> {
        match self {
            Self::Read(state)
            | Self::Write(state)
            | Self::ConditionalWrite(state)
            | Self::Replace(_, state) => Some(state),
            Self::ReadOther(_) | Self::ReadAny | Self::Any => None,
        }
    }

    /// Whether the operation may be possible in this state, and does not simply overwrite it.
    pub(crate) fn may_depend_on(self, state: StateNumber) -> bool {
        match self {
            Self::Read(need) | Self::Replace(need, _) => need == state,
            Self::ReadOther(other) => other != state,
            Self::Write(_) => false,
            Self::ReadAny | Self::ConditionalWrite(_) | Self::Any => true,
        }
    }

    pub(crate) fn is_read(self) -> bool {
        matches!(self, Self::Read(_) | Self::ReadOther(_) | Self::ReadAny)
    }
}
