//! A file whose recorder was killed has a violation only if the missing part cannot explain it.

use super::{firm_verdict, warnings};

#[test]
fn a_correct_history_has_no_violation_wherever_its_last_line_ends() {
    let json = |op, value, start, end| {
        format!(r#"{{"client":1,"op":"{op}","value":{value},"start":{start},"end":{end}}}"#)
    };
    let files = [
        (
            "client,op,start,end,value\n1,write,10,20,12\n1,write,30,40,123\n".to_owned(),
            "2,read,50,60,123".to_owned(),
        ),
        ("client,op,start,end,value\n1,write,1,2,7\n2,read,50,60,123\n".into(), "1,write,30,70,123".into()),
        ("client,op,value,start,end\n1,write,a,1,2\n2,read,a,50,60\n".into(), "1,write,b,3,700".into()),
        (
            "client,op,value,start,end,error\n1,write,a,1,2,\n2,read,a,50,60,\n".into(),
            "1,write,b,3,4,timeout".into(),
        ),
        ("1,invoke,write,123\n1,ok,write,123\n2,invoke,read,\n".into(), "2,ok,read,123".into()),
        ("1 :invoke :write 123\n1 :ok :write 123\n2 :invoke :read nil\n".into(), "2 :ok :read 123".into()),
        (format!("{}\n{}\n", json("write", 1, 1, 2), json("read", 2, 50, 60)), json("write", 2, 30, 70)),
    ];
    for (first, last) in files {
        assert_eq!(firm_verdict(&format!("{first}{last}\n")), "ok", "{first}{last}");
        for length in 1..=last.len() {
            let file = [&first, &last[..length]].concat();
            assert_ne!(firm_verdict(&file), "violation", "{file}");
        }
    }
}

#[test]
fn a_violation_stays_firm_if_the_missing_part_cannot_explain_it() {
    let writes = "client,op,value,start,end\n1,write,a,1,2\n1,write,b,3,4\n";
    for (rest, expected) in [
        ("2,read,a,5,6", "violation"),
        ("2,read,a,5,6\n2,read,", "violation"),
        ("2,read,a,5,6\n3,write,c,70,8", "violation"),
        ("2,read,a,50,60\n3,write,a,40,", "ok"),
        ("2,read,a,5,6\n3,wri", "undecided"),
    ] {
        let file = [writes, rest].concat();
        assert_eq!(firm_verdict(&file), expected, "{file}");
        assert_eq!(warnings(&file).concat().contains("cut off"), expected == "undecided", "{file}");
    }
    let with_outcomes = "op,value,start,end,outcome\nwrite,a,1,2,ok\nwrite,b,3,4,ok\nread,a,5,6,ok";
    assert_eq!(firm_verdict(with_outcomes), "violation");
}
