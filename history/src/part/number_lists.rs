//! Millions of short lists, without an allocation for each.

/// Lists of numbers, one after another.
#[derive(Debug, Default)]
pub(crate) struct NumberLists {
    numbers: Vec<u32>,
    /// The end of each list in `numbers`.
    ends: Vec<u32>,
}

impl NumberLists {
    /// Builds `count` lists from pairs of a list and a number. The numbers keep their order.
    pub(crate) fn grouped(count: usize, pairs: impl Iterator<Item = (u32, u32)> + Clone) -> Self {
        // This is a counting sort. `ends` first holds the length of each list, then its start, and finally
        // its end.
        let mut ends = vec![0_u32; count];
        pairs.clone().for_each(|(list, _)| ends[list as usize] += 1);
        let mut total = 0;
        for end in &mut ends {
            let length = *end;
            *end = total;
            total += length;
        }
        let mut numbers = vec![0; total as usize];
        for (list, number) in pairs {
            numbers[ends[list as usize] as usize] = number;
            ends[list as usize] += 1;
        }
        Self { numbers, ends }
    }

    #[inline]
    pub(crate) fn get(&self, list: u32) -> &[u32] {
        let start = list.checked_sub(1).map_or(0, |before| self.ends[before as usize]);
        &self.numbers[start as usize..self.ends[list as usize] as usize]
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &[u32]> {
        (0..self.ends.len() as u32).map(|list| self.get(list))
    }
}

impl<List: AsRef<[u32]>> FromIterator<List> for NumberLists {
    fn from_iter<I: IntoIterator<Item = List>>(lists: I) -> Self {
        let mut all = Self::default();
        for list in lists {
            all.numbers.extend_from_slice(list.as_ref());
            all.ends.push(all.numbers.len() as u32);
        }
        all
    }
}
