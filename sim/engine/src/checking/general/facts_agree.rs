//! Facts agree: all nodes state the same value for a key, for the whole run.

use crate::base::property::{About, Evidence, Property, Quoted, Violation};
use crate::base::time::Time;
use crate::checking::violation;
use seaworthy_core::types::NodeId;
use seaworthy_log_parsers::log_template::{Masks, is_non_latin, with_non_latin_words};
use seaworthy_log_parsers::printable;
use std::collections::BTreeMap;

/// The most characters of a key or a value in a line.
const LENGTH_MAX: usize = 160;

/// The bytes that are shown before the first difference of two long values.
const CONTEXT: usize = 40;

/// The value that a node has given to a key in one step.
#[derive(Clone, Debug)]
pub struct Statement {
    pub node: NodeId,
    /// If a server's client has stated it about that node, the number of the client.
    pub(crate) client: Option<u32>,
    pub(crate) at: Time,
    pub step: u64,
    pub(crate) value: String,
}

/// Two statements about one key, the earlier first. Long values begin shortly before their first difference.
#[derive(Clone, Debug)]
pub struct Disagreement {
    pub key: String,
    pub statements: [Statement; 2],
}

/// For each key, the first statement that has counted, and the nodes that have stated the same.
#[derive(Debug, Default)]
pub(crate) struct FactsAgree(BTreeMap<String, (Statement, Vec<NodeId>)>);

impl FactsAgree {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the same node has already made the same statement.
    pub(crate) fn is_repeated(&self, key: &str, statement: &Statement) -> bool {
        let Statement { node, value, .. } = statement;
        self.0.get(key).is_some_and(|(first, nodes)| first.value == *value && nodes.contains(node))
    }

    /// Compares a statement with the earlier ones, and records it. Call this once the writes before the statement are durable.
    pub(crate) fn count(&mut self, key: String, statement: Statement) -> Result<(), Box<Disagreement>> {
        let node = statement.node;
        let Some((first, nodes)) = self.0.get_mut(&key) else {
            self.0.insert(key, (statement, vec![node]));
            return Ok(());
        };
        if first.value != statement.value {
            return Err(Box::new(Disagreement::new(key, [first.clone(), statement])));
        }
        if !nodes.contains(&node) {
            nodes.push(node);
        }
        Ok(())
    }
}

impl Statement {
    fn author(&self, name_of: &dyn Fn(NodeId) -> String) -> String {
        let node = name_of(self.node);
        self.client.map_or_else(|| node.clone(), |client| format!("c{client}, asking {node},"))
    }

    /// The key and the value, shortened and escaped so that they fit into a line.
    pub(crate) fn shown(&self, key: &str) -> [String; 2] {
        [key, &self.value].map(|text| printable(text, LENGTH_MAX))
    }

    /// The statement in words, as in `the leader of term 3 is n1`.
    fn text(&self, key: &str) -> String {
        self.shown(key).join(" is ")
    }
}

impl Disagreement {
    fn new(key: String, mut statements: [Statement; 2]) -> Self {
        // On a slow disk, the earlier statement may be the second to count.
        if statements[1].step < statements[0].step {
            statements.reverse();
        }
        let [one, other] = statements.each_ref().map(|statement| statement.value.bytes());
        let equal = one.zip(other).take_while(|(one, other)| one == other).count();
        // Drop the common beginning if the line would otherwise be cut before it shows the difference well.
        if LENGTH_MAX < equal + CONTEXT {
            for Statement { value, .. } in &mut statements {
                value.replace_range(..value.floor_char_boundary(equal - CONTEXT), "…");
            }
        }
        Self { key, statements }
    }

    pub(crate) fn violation(&self, name_of: &dyn Fn(NodeId) -> String) -> Violation {
        let [earlier, later] = &self.statements;
        let detail = format!(
            "{} stated that {}, but at {} {} had stated that {}",
            later.author(name_of),
            later.text(&self.key),
            earlier.at.since_start(),
            earlier.author(name_of),
            earlier.text(&self.key)
        )
        .about(&[&Quoted(&later.text(&self.key)), &earlier.node, &Quoted(&earlier.text(&self.key))]);
        let violation = violation(Property::FACTS_AGREE, later.node, detail);
        let with_masks = |masks| {
            let kind_of_fact = Some(kind_of_fact(&self.key, masks));
            violation.clone().with_evidence(Evidence { kind_of_fact, ..Evidence::default() })
        };
        let current = with_masks(Masks::Current);
        // Also attach the violation as an earlier release masked it, so that ids from that release still match.
        let released = with_masks(Masks::Released);
        if current == released { current } else { current.formerly(released) }
    }
}

/// What the keys of one kind have in common: `the leader of term #`. Numbers, quoted words and single letters tell the facts of a
/// kind apart.
pub fn kind_of_fact(key: &str, masks: Masks) -> String {
    let key = printable(key, LENGTH_MAX);
    let mut words = Vec::from_iter(key.split(' ').map(|word| masked_word(word, masks)));
    words.dedup();
    words.join(" ")
}

/// Replaces a word with `#` if it may differ between the facts of one kind.
fn masked_word(word: &str, masks: Masks) -> String {
    const QUOTES: [char; 3] = ['"', '\'', '`'];
    let has_digit_or_quote = word.contains(|c: char| c.is_ascii_digit() || QUOTES.contains(&c));
    if 1 < word.len() && !has_digit_or_quote {
        word.to_owned()
    } else if masks == Masks::Current && word.contains(is_non_latin) {
        // In a language without spaces, the whole key is one word. So keep its parts outside quotes, which are every second one.
        let unquoted = word.split(QUOTES).step_by(2).map(with_non_latin_words);
        Vec::from_iter(unquoted).join("#")
    } else {
        "#".to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kind_of_a_fact_is_its_key_without_what_varies() {
        for (key, kind) in [
            ("the leader of term 7", "the leader of term #"),
            ("第7任期的领导者", "第#任期的领导者"),
            ("the cart of '张三'", "the cart of #"),
            ("applyCh index 12", "applyCh index #"),
            (r#"the owner of "my lock" in epoch 3"#, "the owner of # in epoch #"),
            ("version 4 of b", "version # of #"),
            ("who is leader in term 7", "who is leader in term #"),
            ("the founder", "the founder"),
        ] {
            let said = |value: &str| Statement {
                node: NodeId::new(1),
                client: None,
                at: Time::ZERO,
                step: 0,
                value: value.into(),
            };
            let violation = Disagreement::new(key.into(), [said("this is 1"), said("this is 2")])
                .violation(&|_| "db".into());
            assert!(violation.detail.starts_with("db stated that"), "{}", violation.detail);
            assert_eq!(violation.evidence.kind_of_fact.unwrap(), kind);
        }
    }
}
