//! Opens several files as one history.
//!
//! One client's file does not show all the habits of the program that recorded it. For example, it may
//! contain no success, or no time with a fraction. So the files of one recorder are sampled together, and all
//! files share one clock.

use super::conventions::{Conventions, Sample};
use super::origins::Origins;
use super::role::Role;
use super::{Events, Format, ReadError, ReadOptions, Reader, Source};
use std::io::Read;

/// A program that recorded some of the files.
struct Recorder {
    fingerprint: Fingerprint,
    /// The indices of its files.
    files: Vec<usize>,
}

/// What the files of one recorder have in common.
#[derive(PartialEq)]
struct Fingerprint {
    format: Format,
    fields: Vec<String>,
}

impl<R: Read> Events<R> {
    /// Opens at least one file, given as pairs of a name and a reader. An error comes with the name of its
    /// file.
    pub(crate) fn joined(
        files: Vec<(String, R)>,
        options: &ReadOptions,
    ) -> Result<Self, (String, ReadError)> {
        let mut sources = Vec::new();
        let mut recorders: Vec<Recorder> = Vec::new();
        for (index, (name, reader)) in files.into_iter().enumerate() {
            let source = Source::new(reader, options).map_err(|error| (name.clone(), error))?;
            let (prepared, _) = source.reader.clone().prepared(&[source.start()], Sample::default());
            let fingerprint = prepared.fingerprint();
            match recorders.iter_mut().find(|recorder| recorder.fingerprint == fingerprint) {
                Some(recorder) => recorder.files.push(index),
                None => recorders.push(Recorder { fingerprint, files: vec![index] }),
            }
            sources.push(Source { name, ..source });
        }
        let mut clock = sources[0].reader.records.clock.clone();
        let mut times = sources[0].reader.records.times;
        let mut sample = Sample::default();
        let mut readers = Vec::new();
        // In the second round, the first recorder learns the units of the last one.
        for _ in 0..2 {
            sample = Sample::default();
            readers.clear();
            for recorder in &recorders {
                let mut reader = sources[recorder.files[0]].reader.clone();
                reader.records.clock = clock;
                reader.records.times = times;
                let starts = Vec::from_iter(recorder.files.iter().map(|index| sources[*index].start()));
                (reader, sample) = reader.prepared(&starts, sample);
                clock = reader.records.clock.clone();
                times = reader.records.times;
                readers.push(reader);
            }
        }
        for (recorder, prepared) in recorders.iter().zip(&readers) {
            for index in &recorder.files {
                let reader = &mut sources[*index].reader;
                reader.records = prepared.records.clone();
                reader.has_usual_names &= prepared.has_usual_names;
            }
        }
        // EDN's conventions apply only if all files with events are EDN.
        let formats = readers
            .iter()
            .filter(|reader| reader.records.has_whole_operations.is_some())
            .map(|reader| reader.records.format);
        let format = formats.min_by_key(|format| *format == Format::Edn).unwrap_or(readers[0].records.format);
        let mut conventions = Conventions::new(format, options, sample);
        conventions.origins = Some(Origins::joined());
        Ok(Self { sources, format, conventions, cut_off: None })
    }
}

impl Reader {
    /// Identifies the program that recorded a file, by the format and the names of its fields. For maps, only
    /// the fields that every record has count.
    fn fingerprint(&self) -> Fingerprint {
        let format = self.records.format;
        let names = &self.records.names;
        let is_in_each_record =
            |role| matches!(role, Role::Process | Role::Function | Role::Start | Role::Time);
        let in_each_record = names.roles().filter(|(role, _)| is_in_each_record(*role));
        let mut fields: Vec<String> = match format {
            Format::Csv => names.all().map(str::to_owned).collect(),
            _ => in_each_record.map(|(_, name)| name.to_owned()).collect(),
        };
        fields.sort_unstable();
        Fingerprint { format, fields }
    }
}
