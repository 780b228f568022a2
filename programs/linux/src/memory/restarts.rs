//! Ends all programs of a node at once, and keeps the memory that its next start can [reuse](super::reuse).

use super::reuse::{Family, Remains};
use super::spaces::{Holder, Space};
use super::{Image, Memory};
use crate::real::turns::Handover;

impl Memory {
    /// Ends the current real process's programs, and hands over to the next process. Returns `None` once all are done.
    ///
    /// Only the remains of the `kept` families stay.
    pub(crate) fn end_programs(&mut self, kept: &[Family]) -> Option<Handover> {
        self.end_current_space(kept);
        for space in self.spaces.values_mut().filter(|space| matches!(space.holder, Holder::Nothing(_))) {
            *space = Space { holder: Holder::Nothing(Image::new()), ..Space::empty(space.turn, 0) };
        }
        let is_done = |remains: &Remains| kept.contains(&remains.family) && remains.of_node.is_empty();
        let unfinished = |space: &Space| 0 < space.users || !space.remains.iter().all(is_done);
        if let Some((&next, _)) = self.spaces.iter().find(|(_, space)| unfinished(space)) {
            return self.pass_to(next);
        }
        self.fingerprint = Default::default();
        self.written.clear();
        self.segments.clear();
        self.anonymous_files = 0;
        None
    }

    fn end_current_space(&mut self, kept: &[Family]) {
        let space = self.space_mut();
        let family = space.remains.as_ref().map(|remains| remains.family).or(space.layout.family);
        if !family.is_some_and(|family| kept.contains(&family)) {
            space.users = 0;
            return self.clear();
        }
        if 0 < space.users {
            space.users = 1;
            self.leave_space();
        }
        if let Some(remains) = &mut self.space_mut().remains {
            remains.unmap_files_of_node();
        }
    }
}
