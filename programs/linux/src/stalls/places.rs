//! Aims each firing at the place that its rule names, even if the program has been rebuilt since.

use super::Stalls;
use crate::kernel::Kernel;
use seaworthy_shared_types::PlaceUse;
use seaworthy_wire::stalls::StallReport;

impl Kernel {
    /// Searches the current process's code for the places of the firings that aren't aimed yet.
    pub(super) fn find_places(&mut self) {
        let Stalls { sites, firings, .. } = &mut self.stalls;
        for firing in firings.iter_mut().filter(|firing| !firing.is_aimed()) {
            let Some(place) = firing.place.clone() else { continue };
            let code =
                self.memory.mappings().filter(|(_, mapping)| mapping.protection & libc::PROT_EXEC != 0);
            let mut files = code.filter_map(|(_, mapping)| mapping.file.as_ref());
            let found = files.find_map(|file| Some((file.inode, sites.in_function(file, &place)?)));
            let used = if found.is_some() { PlaceUse::Found } else { PlaceUse::Missing };
            if let Some((file, function)) = found {
                firing.aim(file, function, &place);
            }
            self.output.push_uncounted("stalls", &StallReport::Used(place, used));
        }
    }
}
