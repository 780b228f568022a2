//! Puts the bytes of a request or a reply into words for people.
//!
//! The bytes come without their connection and may be cut short, so the protocol is recognized by their beginning alone.

use super::plain_text::{Answer, read_reply, read_request};
use super::text_in_bytes::text_in;
use super::{postgres, redis};
use seaworthy_log_parsers::printable;

/// Such as `SET lock:invoices 7 NX`, `POST /orders {"id": 7}` or `409 Conflict`. Of another protocol, only the text in it.
pub fn readable(data: &[u8], characters_max: usize) -> String {
    match of_http(data) {
        Some(text) => printable(&text, characters_max),
        None => readable_with_headers(data, characters_max),
    }
}

/// Like [`readable`], for a view that has room for the headers of HTTP.
pub(crate) fn readable_with_headers(data: &[u8], characters_max: usize) -> String {
    let decoded = redis::wording::words(data, characters_max).or_else(|| postgres::wording::words(data));
    printable(&decoded.unwrap_or_else(|| text_in(data)), characters_max)
}

/// Whether a reply in HTTP or in plain text says that its request has failed.
pub fn is_error_reply(data: &[u8]) -> bool {
    matches!(read_reply(data), Some(Answer::Refusal | Answer::Error))
}

/// The method and the path, or else the status, followed by the body.
fn of_http(data: &[u8]) -> Option<String> {
    let first_line = str::from_utf8(data.split(|byte| *byte == b'\n').next()?).ok()?.trim_end();
    let head = match first_line.strip_prefix("HTTP/") {
        Some(rest) => rest.split_once(' ')?.1,
        None if read_request(data)?.is_http => first_line.rsplit_once(" HTTP/").map_or(first_line, |it| it.0),
        None => return None,
    };
    let end_of_headers = data.windows(4).position(|bytes| bytes == b"\r\n\r\n");
    let body = end_of_headers.map(|end| text_in(&data[end + 4..])).unwrap_or_default();
    Some(format!("{head} {body}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn assert_words(table: &[(&[u8], &str)]) {
        for (data, words) in table {
            assert_eq!(readable(data, 50), *words);
        }
    }

    #[test]
    fn redis_shows_its_commands_and_replies() {
        assert_words(&[
            (b"*4\r\n$3\r\nSET\r\n$13\r\nlock:invoices\r\n$1\r\n7\r\n$2\r\nNX\r\n", "SET lock:invoices 7 NX"),
            (b"*1\r\n$5\r\nMULTI\r\n*2\r\n$4\r\nINCR\r\n$1\r\na\r\n", "MULTI; INCR a"),
            (b"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$900\r\nabc", "SET a abc…"),
            (b"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$0\r\n\r\n", "SET a \"\""),
            (
                b"*4\r\n$3\r\nSET\r\n$13\r\nlock:invoices\r\n$36\r\ndfc9a1b2-0000-0000-0000-000000000000\r\n$2\r\nNX\r\n",
                "SET lock:invoices dfc9a1b2… NX",
            ),
            (b"+OK\r\n", "OK"),
            (b"$-1\r\n", "nil"),
            (b":7\r\n", "7"),
            (b"*2\r\n:1\r\n:0\r\n", "a list of 2"),
            (b"-ERR unknown command\r\n", "ERR unknown command"),
            (b"-5\r\n", "-5"),
        ]);
    }

    #[test]
    fn http_shows_no_headers() {
        assert_words(&[
            (b"POST /orders HTTP/1.1\r\nHost: api\r\n\r\n{\"id\": 7}", "POST /orders {\"id\": 7}"),
            (b"GET /orders/7 HTTP/1.1\r\nHost: ap", "GET /orders/7"),
            (b"HTTP/1.0 409 Conflict\r\nServer: x\r\n\r\nbusy", "409 Conflict busy"),
        ]);
    }

    #[test]
    fn postgresql_shows_its_statements_and_results() {
        assert_words(&[
            (b"Q\0\0\0\x0fSELECT\n  1\0", "SELECT 1"),
            (b"Q\0\0\x04\0UPDATE accounts SET", "UPDATE accounts SET…"),
            (b"P\0\0\0\x0ea\0BEGIN\0\0\0S\0\0\0\x04", "BEGIN"),
            (b"C\0\0\0\x0dUPDATE 1\0Z\0\0\0\x05T", "UPDATE 1"),
            (b"D\0\0\0\x0c\0\x01\0\0\0\x0242C\0\0\0\x0dSELECT 1\0Z\0\0\0\x05I", "(42); SELECT 1"),
            (b"E\0\0\0\x16SERROR\0Mdeadlock\0\0Z\0\0\0\x05E", "ERROR: deadlock"),
        ]);
    }

    #[test]
    fn other_data_shows_its_text() {
        assert_words(&[
            (b"DEBIT 7\nCREDIT 7\n", "DEBIT 7 · CREDIT 7"),
            (b"\0\x01a\x1b[2J!\xff2343821\x02", "[2J! · 2343821"),
            (&[0, 7, b'x', 200], ""),
        ]);
    }
}
