//! An item of each kind, for the changes in `changes.toml`. After an edit, run `../record control`.

pub use inner::Moved;
mod inner {
    pub struct Moved;
}

#[doc(hidden)]
pub mod hidden {
    pub use crate::Moved;

    pub enum Level {
        Low,
    }
}

pub enum Event {
    Start,
    Crash(u8),
    Send { to: u8 },
}

#[non_exhaustive]
pub enum Cause {
    Timeout { after: u8 },
}

#[derive(Clone)]
pub struct Options {
    pub seed: u64,
}

pub struct Pair(pub u8, pub u8);

pub struct Queue<T: Clone = u8> {
    items: Vec<T>,
}

impl<T: Clone> Queue<T> {
    pub const LIMIT: usize = 1;

    pub const fn clear(&mut self) {}

    pub fn find(&self, name: &str) -> Option<&T> {
        None
    }

    pub fn visit(&self, visitor: impl FnMut(&T)) {}

    pub fn sizes(&self) -> impl ExactSizeIterator<Item = u8> {
        std::iter::empty()
    }
}

impl<T: Copy> std::str::FromStr for Queue<T> {
    type Err = u8;

    fn from_str(_: &str) -> Result<Self, Self::Err> {
        Err(0)
    }
}

pub trait Replica: Send {
    type Message: Clone;
    const NAME: &'static str = "";

    fn step(&mut self, message: Self::Message);

    fn stop<R: Copy>(&self, reason: R) {}
}

pub trait Observer {}

impl<T: Replica> Observer for T {}

pub type Seed = u64;

pub const NODES: u8 = 3;

pub fn sweep<R: Replica>(seeds: &Vec<u64>) {}

pub async fn connect(port: u16) {}
