//! Starts to read several files as one history.
//!
//! The file of one client does not show all habits of its recorder: it may have no success, or no time with a fraction.
//! So the files of one recorder are sampled together, and all files share one clock.

use super::conventions::{Conventions, Sample};
use super::origins::Origins;
use super::role::Role;
use super::{Events, Format, ReadError, ReadOptions, Reader, Source};
use std::io::Read;

impl<R: Read> Events<R> {
    /// Takes at least one file, each after its name. An error has the name of its file.
    pub(crate) fn joined(
        files: Vec<(String, R)>,
        options: &ReadOptions,
    ) -> Result<Self, (String, ReadError)> {
        let (mut sources, mut recorders) = (Vec::new(), Vec::<(_, Vec<usize>)>::new());
        for (index, (name, reader)) in files.into_iter().enumerate() {
            let source = Source::new(reader, options).map_err(|error| (name.clone(), error))?;
            let recorder = source.reader.clone().prepared(&[source.start()], Sample::default()).0.recorder();
            match recorders.iter_mut().find(|(known, _)| *known == recorder) {
                Some((_, members)) => members.push(index),
                None => recorders.push((recorder, vec![index])),
            }
            sources.push(Source { name, ..source });
        }
        let mut clock = (sources[0].reader.records.clock.clone(), sources[0].reader.records.times);
        let (mut sample, mut readers) = (Sample::default(), Vec::new());
        // In the second round, the first recorder learns the units of the last one.
        for _ in 0..2 {
            (sample, readers) = (Sample::default(), Vec::new());
            for (_, members) in &recorders {
                let mut reader = sources[members[0]].reader.clone();
                (reader.records.clock, reader.records.times) = clock;
                (reader, sample) = reader
                    .prepared(&Vec::from_iter(members.iter().map(|index| sources[*index].start())), sample);
                clock = (reader.records.clock.clone(), reader.records.times);
                readers.push(reader);
            }
        }
        for ((_, members), prepared) in recorders.iter().zip(&readers) {
            for index in members {
                let reader = &mut sources[*index].reader;
                reader.records = prepared.records.clone();
                reader.has_usual_names &= prepared.has_usual_names;
            }
        }
        // The conventions of EDN hold only if all events are in it.
        let formats = readers
            .iter()
            .filter(|reader| reader.records.has_operations.is_some())
            .map(|reader| reader.records.format);
        let format = formats.min_by_key(|format| *format == Format::Edn).unwrap_or(readers[0].records.format);
        let mut conventions = Conventions::new(format, options, sample);
        conventions.origins = Some(Origins::joined());
        Ok(Self { sources, format, conventions, cut_off: None })
    }
}

impl Reader {
    /// What all files of one recorder have in common. A map may lack each of its other fields.
    fn recorder(&self) -> (Format, Vec<String>) {
        let (format, names) = (self.records.format, &self.records.names);
        let is_in_each_record =
            |role| matches!(role, Role::Process | Role::Function | Role::Start | Role::Time);
        let in_each_record = names.roles().filter(|(role, _)| is_in_each_record(*role));
        let mut fields: Vec<String> = match format {
            Format::Csv => names.all().map(str::to_owned).collect(),
            _ => in_each_record.map(|(_, name)| name.to_owned()).collect(),
        };
        fields.sort_unstable();
        (format, fields)
    }
}
