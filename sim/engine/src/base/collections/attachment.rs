//! A slot for a value whose type the engine doesn't know.

use std::any::Any;
use std::fmt::Debug;

/// Carries one value through the engine, for the crate that runs another kind of node. Only that crate fills the slot and
/// reads it, always with the same type.
#[derive(Debug, Default)]
pub struct Attachment(Option<Box<dyn Attached>>);

/// A value that can be attached.
pub trait Attached: Any + Debug + Send + Sync {
    fn copy(&self) -> Box<dyn Attached>;
}

impl<T: Any + Clone + Debug + Send + Sync> Attached for T {
    fn copy(&self) -> Box<dyn Attached> {
        Box::new(self.clone())
    }
}

const ONE_TYPE: &str = "a slot is always used with one type";

impl Attachment {
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    pub fn get<T: Attached>(&self) -> Option<&T> {
        let value: &dyn Any = self.0.as_deref()?;
        Some(value.downcast_ref().expect(ONE_TYPE))
    }

    pub fn get_or_default<T: Attached + Default>(&mut self) -> &mut T {
        let value: &mut dyn Any = &mut **self.0.get_or_insert_with(|| Box::new(T::default()));
        value.downcast_mut().expect(ONE_TYPE)
    }
}

impl Clone for Attachment {
    fn clone(&self) -> Self {
        Self(self.0.as_deref().map(Attached::copy))
    }
}
