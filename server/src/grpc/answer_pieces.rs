//! Divides the answer to a read of a whole HASH or SET into pieces, for `ExecuteInPieces`.
//!
//! The pieces come from a clone of the value, which shares its memory with the store. They therefore show a single
//! moment, and each reader needs memory for only one piece, whatever the size of the value.

use seaworthy_core::copy_on_write_map::CopyOnWriteMap;
use seaworthy_core::kv::{Answer, Command, ELEMENT_SIZE, Store, Value};
use seaworthy_core::types::Bytes;
use std::iter;

/// A piece ends with the first element that reaches this number of bytes.
const PIECE_SIZE: usize = 64 << 10;

/// The pieces of an answer, each made when it is needed.
pub(super) type Pieces<R> = Box<dyn Iterator<Item = R> + Send>;

/// Answers a read in one or more pieces. A command that writes yields no pieces.
pub(super) fn of_store(store: &Store, command: &Command) -> Pieces<Answer> {
    match (command, store.value(command.key())) {
        (Command::HGetAll { .. }, Some(Value::Hash(fields))) => {
            Box::new(divide(fields.clone(), |value| value.len()).map(Answer::Pairs))
        }
        (Command::SMembers { .. }, Some(Value::Set(members))) => {
            let answer =
                |piece: Vec<_>| Answer::Members(piece.into_iter().map(|(member, ())| member).collect());
            Box::new(divide(members.clone(), |()| 0).map(answer))
        }
        _ => Box::new(store.query(command).into_iter()),
    }
}

fn divide<V: Clone>(
    elements: CopyOnWriteMap<Bytes, V>,
    value_size: fn(&V) -> usize,
) -> impl Iterator<Item = Vec<(Bytes, V)>> {
    let mut next_name = Some(Bytes::default());
    iter::from_fn(move || {
        let mut piece = Vec::new();
        let mut size = 0;
        for (name, value) in elements.iter_from(&next_name.take()?) {
            if PIECE_SIZE <= size {
                next_name = Some(name.clone());
                break;
            }
            size += ELEMENT_SIZE + name.len() + value_size(value);
            piece.push((name.clone(), value.clone()));
        }
        Some(piece)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn command(line: &str) -> Command {
        Command::parse(line).expect("the command is valid")
    }

    #[test]
    fn pieces_have_each_member_once_and_do_not_show_later_writes() {
        let mut store = Store::default();
        let members: Vec<_> = (0..100_000).map(|number| Bytes::from(&*format!("{number:06}"))).collect();
        store.execute(&Command::SSet { key: Bytes::from("s"), members: members.clone() });
        assert_eq!(store.query(&command("SMEMBERS s")), Some(Answer::TooLarge));
        let mut read = Vec::new();
        for piece in of_store(&store, &command("SMEMBERS s")) {
            let Answer::Members(piece) = piece else { panic!("{piece}") };
            assert!((1..1_000).contains(&piece.len()), "{} members", piece.len());
            read.extend(piece);
            store.execute(&command("SDEL s 099999"));
            store.execute(&command("SSET s later"));
        }
        assert_eq!(read, members);
    }

    #[test]
    fn other_answers_are_one_piece() {
        let mut store = Store::default();
        store.execute(&command("HSET h f:v"));
        for line in ["HGETALL h", "SMEMBERS h", "HGETALL missing", "HGET h f"] {
            let pieces: Vec<_> = of_store(&store, &command(line)).collect();
            assert_eq!(pieces, [store.execute(&command(line))], "{line}");
        }
    }
}
