//! The operations of a counterexample are found in their file.

use seaworthy_history_files::report::{FileOptions, NamedFile, ReportedVerdict, check_file, check_joined};
use std::io::Cursor;

fn quoting() -> FileOptions {
    let mut options = FileOptions::default();
    options.quotes_operations = true;
    options
}

/// The line and the time of each event of the conflicting operations. Each quoted text must be that line of the file.
fn events(file: &str, options: &FileOptions) -> String {
    let result = check_file(&mut || Ok(Box::new(Cursor::new(file.to_owned()))), true, options).unwrap();
    let ReportedVerdict::NotLinearizable(found) = &result.report.verdict else { panic!("{file} passes") };
    let involved = found.operations.iter().zip(&result.quotations).filter(|(shown, _)| shown.is_involved);
    let events = involved.flat_map(|(_, events)| events).map(|event| {
        let line = file.lines().nth(event.place.line as usize - 1).unwrap();
        assert_eq!(event.text, line.trim_end_matches(','));
        format!("{}@{}", event.place.line, event.time.as_deref().unwrap_or("-"))
    });
    events.collect::<Vec<_>>().join(" ")
}

#[test]
fn each_layout_gives_its_own_lines_and_times() {
    let write = r#"{"process":"a","f":"write","value":1"#;
    let read = r#"{"process":"b","f":"read","value":2"#;
    for (file, expected) in [
        (
            "1,invoke,write,1,10\r\n\r\n1,ok,write,1,20\r\n2,invoke,read,,30\r\n2,ok,read,2,40\r\n",
            "4@30 5@40",
        ),
        ("client;op;value;start;end\n1;write;1;0,5;1,25\n2;read;2;2,5;3,75\n", "3@2,5 3@3,75"),
        ("client,op,value,start_ms,latency_us\n1,write,1,1,500\n2,read,2,7,250\n", "3@7 3@7 + 250"),
        (
            "client,op,value,start,end\n2,read,2,2030-01-02 03:04:05.5,2030-01-02 03:04:06.5\n",
            "2@2030-01-02 03:04:05.5 2@2030-01-02 03:04:06.5",
        ),
        (
            &format!("{write},\"start\":1,\"end\":2}}\n{read},\"start\":\"3.50\",\"end\": 4.25}}\n"),
            "2@3.50 2@4.25",
        ),
        (&format!("[\n{write},\"start\":1,\"end\":2}},\n{read},\"start\":3,\"end\":4}}\n]\n"), "3@3 3@4"),
        ("{:process 1, :type :invoke, :f :read}\n{:process 1, :type :ok, :f :read, :value 2}\n", "1@- 2@-"),
        ("1\t:invoke\t:read\tnil\n1\t:ok\t:read\t2\n", "1@- 2@-"),
    ] {
        let found = events(file, &quoting());
        assert!(found.ends_with(expected), "{file}: {found}");
        assert_eq!(events(file, &FileOptions::default()), "");
    }
}

#[test]
fn operations_of_one_process_at_one_time_are_told_apart_by_their_keys() {
    let file =
        "client,op,key,value,start,end\n1,write,x,1,1,2\n1,read,y,,5,5\n1,read,x,,5,5\n1,read,z,,5,5\n";
    assert_eq!(events(file, &quoting()), "2@1 2@2 4@5 4@5");
    let mut by_lines = quoting();
    by_lines.reading.orders_same_time = true;
    assert_eq!(events(file, &by_lines), "2@1 2@2 4@5 4@5");
}

#[test]
fn joined_files_are_named() {
    let mut files = [("a.csv", "1,write,1,10,20"), ("b.csv", "1,read,,30,40")].map(|(name, row)| {
        NamedFile::new(name, move || Ok(Box::new(Cursor::new(format!("client,op,value,start,end\n{row}\n")))))
    });
    let result = check_joined(&mut files, &quoting()).unwrap();
    let starts = result.quotations.iter().map(|events| (&*events[0].place.file, &*events[0].text));
    assert_eq!(Vec::from_iter(starts), [("a.csv", "1,write,1,10,20"), ("b.csv", "1,read,,30,40")]);
}
