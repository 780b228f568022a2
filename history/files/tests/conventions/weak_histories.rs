//! A pass that says nothing about the system is unchecked, and one that says little has a warning.

use super::{in_each_format, result, warnings};
use seaworthy_history_files::report::{FileOptions, check_file};
use std::io::Cursor;

#[track_caller]
fn assert_warning(part: &str, file: &str) {
    let warnings = warnings(file);
    assert!(
        result(file).starts_with("ok") && warnings.len() == 1 && warnings[0].contains(part),
        "{file}\n{warnings:?}"
    );
}

fn why_unchecked(file: &str) -> Option<String> {
    let mut open =
        || -> std::io::Result<Box<dyn std::io::Read>> { Ok(Box::new(Cursor::new(file.to_owned()))) };
    check_file(&mut open, true, &FileOptions::default()).unwrap().why_unchecked
}

#[track_caller]
fn assert_unchecked(part: &str, file: &str) {
    assert!(why_unchecked(file).is_some_and(|why| why.contains(part)), "{file}\n{:?}", why_unchecked(file));
}

fn table(rows: &str) -> String {
    format!("client,op,key,value,start,end,outcome\n{rows}")
}

#[test]
fn a_history_without_values_is_named() {
    let part = "no written value was recorded";
    assert_unchecked(part, &table("1,write,x,,10,20,ok\n3,write,y,,35,,info\n2,read,x,,50,60,ok\n"));
    for nothing in ["nil", r#""""#, r#""N/A""#] {
        let write = format!("[[:w 1 {nothing}]]");
        let read = format!("[[:r 1 {nothing}]]");
        assert_unchecked(part, &in_each_format(&[["write", nothing, nothing], ["read", "nil", nothing]])[1]);
        assert_unchecked(part, &in_each_format(&[["txn", &write, &write], ["txn", &read, &read]])[1]);
    }
}

#[test]
fn a_history_that_needs_no_storage_is_named() {
    for rows in [
        "1,read,x,,1,2,ok\n2,read,x,,3,4,ok\n",
        "1,write,x,a,1,2,ok\n2,read,y,,3,4,ok\n",
        "2,read,x,,1,2,ok\n1,write,x,a,3,4,ok\n",
        "1,write,x,a,1,2,fail\n1,write,x,b,3,,info\n2,read,x,,5,6,ok\n2,read,x,,7,8,ok\n",
        "1,add,x,a,1,2,ok\n2,read,y,[],3,4,ok\n",
    ] {
        assert_unchecked("a system that stores nothing would pass", &table(rows));
    }
}

#[test]
fn a_history_in_which_no_read_can_be_stale_is_named() {
    assert_warning(
        "all writes have the value \"?\"",
        &table("1,write,x,?,1,2,ok\n1,write,x,?,3,4,ok\n2,read,x,?,5,6,ok\n"),
    );
    assert_warning(
        "no operation ended before",
        &table("1,write,x,a,0,0,ok\n2,write,x,b,0,0,ok\n3,read,x,a,0,0,ok\n"),
    );
}

#[test]
fn a_history_that_could_have_failed_has_no_warning() {
    for rows in [
        "1,write,x,0,1,2,ok\n2,read,x,0,3,4,ok\n",
        "1,write,x,,1,2,ok\n1,write,x,a,3,4,ok\n2,read,x,a,5,6,ok\n",
        "1,write,x,a,1,2,ok\n1,write,y,a,3,4,ok\n2,read,x,a,5,6,ok\n",
        "1,write,x,a,1,,info\n2,read,x,a,3,4,ok\n2,read,x,a,5,6,ok\n",
        "1,write,x,a,1,2,ok\n1,delete,x,,3,4,ok\n2,read,x,,5,6,ok\n",
        "1,acquire,x,,1,2,ok\n1,release,x,,3,4,ok\n",
        "1,add,x,1,1,2,ok\n1,add,x,1,3,4,ok\n2,read,x,2,5,6,ok\n",
    ] {
        assert_eq!((&result(table(rows))[..2], warnings(&table(rows))), ("ok", Vec::new()), "{rows}");
        assert_eq!(why_unchecked(&table(rows)), None, "{rows}");
    }
}
