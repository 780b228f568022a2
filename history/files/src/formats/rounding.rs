//! Times of different precision.
//!
//! A time that was rounded to seconds stands for a whole second. That makes no difference as long as all times are rounded
//! alike, because rounding keeps their order. But an end at `5` may well come after a start at `5.1`.

/// How a recorder dropped the digits that it didn't write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rounding {
    /// It dropped none, so `5` means `5.000`.
    None,
    /// It cut them off, so `5` means any time from 5 until just before 6.
    Down,
    /// It chose the nearest time, so `5` means any time from 4.5 until just before 5.5.
    Nearest,
}

impl Rounding {
    /// The value of `--rounding`.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Down => "down",
            Self::Nearest => "nearest",
        }
    }
}

/// A time as it is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Timestamp {
    pub(super) time: u64,
    /// The value of the last written digit, in the unit of `time`. This is at least 1.
    pub(super) step: u64,
}

impl Timestamp {
    pub(super) fn whole(time: u64) -> Self {
        Self { time, step: 1 }
    }

    /// A time with this many digits after the point, where the last digit before the point is worth `unit`.
    pub(super) fn with_digits(time: u64, unit: u64, digits: usize) -> Self {
        let parts = 10_u64.saturating_pow(digits.try_into().unwrap_or(u32::MAX));
        Self { time, step: (unit / parts).max(1) }
    }

    /// Adds a duration to a start time. The rounding errors of both numbers add up.
    pub(super) fn plus(self, duration: Self) -> Self {
        Self {
            time: self.time.saturating_add(duration.time),
            step: self.step.saturating_add(duration.step) - 1,
        }
    }
}

/// Replaces each time by the edge of the interval that it stands for: the first moment for a start, and the last for an end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Intervals {
    pub(crate) rounding: Rounding,
    /// See [`Precisions::padded_step`].
    pub(crate) padded_step: Option<u64>,
}

impl Intervals {
    pub(super) fn edge(self, Timestamp { time, step }: Timestamp, is_end: bool) -> u64 {
        let step = match self.padded_step {
            Some(padded) if time.is_multiple_of(padded) => padded.max(step),
            _ => step,
        };
        let before = if self.rounding == Rounding::Nearest { step / 2 } else { 0 };
        if is_end { time.saturating_add(step - 1 - before) } else { time.saturating_sub(before) }
    }
}

/// Fewer round times than this could be a coincidence, or written by hand.
const ROUND_ENDS_MIN: u64 = 10;

/// Without rounding, each further trailing zero is a tenth as common. If it is this many times more common
/// instead, the times are rounded.
const ROUND_ENDS_RATIO: u64 = 4;

/// Zeros that are written out count as rounding only if they make up a whole unit, such as seconds in milliseconds.
const PADDED_ZEROS_MIN: u32 = 3;

/// The precisions of the times in a file.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Precisions {
    /// The finest and the coarsest [step](Timestamp::step).
    steps: Option<(u64, u64)>,
    /// For each number of trailing zeros, how many ends have it.
    ends_by_zeros: [u64; 20],
}

impl Precisions {
    #[inline(always)]
    pub(super) fn add(&mut self, Timestamp { mut time, step }: Timestamp, is_end: bool) {
        let (finest, coarsest) = self.steps.unwrap_or((step, step));
        self.steps = Some((finest.min(step), coarsest.max(step)));
        if is_end && time != 0 {
            let mut zeros = 0;
            while time.is_multiple_of(10) {
                time /= 10;
                zeros += 1;
            }
            self.ends_by_zeros[zeros] += 1;
        }
    }

    /// Whether some times are coarser than others.
    pub(crate) fn differ(&self) -> bool {
        self.steps.is_some_and(|(finest, coarsest)| finest < coarsest) || self.padded_step().is_some()
    }

    /// Whether the coarser times are too many to be exact times that were printed without their last zeros.
    pub(crate) fn is_rounding_evident(&self) -> bool {
        self.frequent_step().is_some() && self.padded_step().is_none()
    }

    /// The step to which a client seems to round, although it writes as many digits as the others.
    pub(crate) fn padded_step(&self) -> Option<u64> {
        let (finest, coarsest) = self.steps?;
        let step = self.frequent_step()?;
        let is_coarser_than_written = coarsest < step;
        let pads_whole_unit = 10_u64.pow(PADDED_ZEROS_MIN) <= step / finest;
        (is_coarser_than_written && pads_whole_unit).then_some(step)
    }

    /// The coarsest step on which far more ends fall than the finer ends would suggest.
    fn frequent_step(&self) -> Option<u64> {
        let counts = &self.ends_by_zeros;
        let finest = counts.iter().position(|count| 0 < *count)?;
        let is_frequent = |zeros: &usize| {
            ROUND_ENDS_MIN <= counts[*zeros] && ROUND_ENDS_RATIO * counts[zeros - 1] < counts[*zeros]
        };
        (finest + 1..counts.len()).rfind(is_frequent).map(|zeros| 10_u64.pow(zeros as u32))
    }
}
