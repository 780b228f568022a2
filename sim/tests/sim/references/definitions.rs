//! Tables of JSON keys, made from the doc comments and `serde` attributes of the types that define them.

use super::{code_list, table};
use crate::generated_files::read;
use syn::{
    Attribute, Expr, ExprLit, Field, GenericArgument, ImplItem, Item, Lit, LitStr, Meta, PathArguments, Type,
};

/// One table of a page.
pub(super) struct Section {
    pub(super) title: &'static str,
    /// The structs or the enum behind the table, each as its file, `::` and its name.
    pub(super) types: &'static [&'static str],
    /// The keys that the table leaves out, because users cannot rely on them or the page describes them elsewhere.
    pub(super) unlisted: &'static [&'static str],
}

pub(super) const fn section(title: &'static str, types: &'static [&'static str]) -> Section {
    Section { title, types, unlisted: &[] }
}

impl Section {
    pub(super) const fn without(self, unlisted: &'static [&'static str]) -> Self {
        Self { unlisted, ..self }
    }

    fn file_of(&self, name: &str) -> Option<&'static str> {
        self.types.iter().find_map(|path| path.strip_suffix(name)?.strip_suffix("::"))
    }

    fn link(&self) -> String {
        let anchor = self.title.to_lowercase().replace(['`', ',', '.', '\''], "").replace(' ', "-");
        format!("[{}](#{anchor})", self.title)
    }
}

/// The tables, with a heading each. Panics if a listed key has no doc comment.
pub(super) fn tables(sections: &[Section]) -> String {
    let mut text = String::new();
    for section in sections {
        let mut rows = Vec::new();
        let mut columns = ["key", "meaning"];
        for path in section.types {
            let (file, name) = path.split_once("::").expect("a type follows the file");
            let place = Place { file, section, sections };
            match definition(file, name) {
                Item::Struct(item) => rows.extend(item.fields.iter().filter_map(|field| place.key(field))),
                Item::Enum(item) => {
                    columns[0] = "name";
                    rows.extend(item.variants.iter().filter_map(|variant| place.variant(variant)));
                }
                _ => unreachable!("a definition is a struct or an enum"),
            }
        }
        let bare = Vec::from_iter(rows.iter().filter(|[_, doc]| doc.is_empty()).map(|[key, _]| key));
        assert!(bare.is_empty(), "in {:?}, add a doc comment to {bare:?}", section.types);
        text += &format!("\n### {}{}", section.title, table(columns, rows));
    }
    text
}

/// A table of the paragraphs in these files' doc comments that begin with "The variable `NAME`".
pub(super) fn variables(files: &[&str]) -> String {
    let rows = files.iter().flat_map(|file| {
        let comments = items(file).into_iter().flat_map(|item| match item {
            Item::Const(item) => vec![item.attrs],
            Item::Fn(item) => vec![item.attrs],
            Item::Impl(item) => Vec::from_iter(item.items.into_iter().filter_map(|item| match item {
                ImplItem::Fn(method) => Some(method.attrs),
                _ => None,
            })),
            _ => Vec::new(),
        });
        let row = |paragraph: String| {
            let (name, effect) = paragraph.strip_prefix("The variable ")?.split_once(' ')?;
            Some([name.to_owned(), effect.to_owned()])
        };
        let rows = Vec::from_iter(comments.flat_map(|attributes| paragraphs(&attributes)).filter_map(row));
        assert!(!rows.is_empty(), "{file} describes no variable");
        rows
    });
    table(["variable", "effect"], rows)
}

/// Where a field is defined, and where it is listed.
struct Place<'a> {
    file: &'a str,
    section: &'a Section,
    sections: &'a [Section],
}

impl Place<'_> {
    fn key(&self, field: &Field) -> Option<[String; 2]> {
        let name = json_name(field);
        if serde_option(&field.attrs, "skip").is_some() || self.section.unlisted.contains(&name.as_str()) {
            return None;
        }
        let nested = self.section_of(&field.ty);
        if serde_option(&field.attrs, "flatten").is_some() {
            let nested = nested.unwrap_or_else(|| panic!("{}: no table lists `{name}`", self.file));
            let is_here = nested.title == self.section.title;
            return (!is_here).then(|| ["…".into(), format!("The keys of {}.", nested.link())]);
        }
        let is_optional = serde_option(&field.attrs, "skip_serializing_if").is_some();
        let meaning = meaning(&field.attrs, if is_optional { "omitted" } else { "null" });
        Some([format!("`{name}`{}", if is_optional { "?" } else { "" }), with_link(meaning, nested)])
    }

    /// All of our enums have their names in snake case.
    fn variant(&self, variant: &syn::Variant) -> Option<[String; 2]> {
        let name = snake_case(&variant.ident.to_string());
        if self.section.unlisted.contains(&name.as_str()) {
            return None;
        }
        let (named, unnamed): (Vec<_>, Vec<_>) = variant.fields.iter().partition(|it| it.ident.is_some());
        let keys = named.iter().filter(|field| serde_option(&field.attrs, "flatten").is_none());
        let keys = code_list(keys.map(|field| json_name(field)), ", ");
        let nested = unnamed.iter().chain(&named).find_map(|field| self.section_of(&field.ty));
        let title = if keys.is_empty() { format!("`{name}`") } else { format!("`{name}` with {keys}") };
        Some([title, with_link(meaning(&variant.attrs, "null"), nested)])
    }

    /// The table for a type, or for a type within it. If several types have its name, the one in this file counts.
    fn section_of(&self, of: &Type) -> Option<&Section> {
        match of {
            Type::Reference(reference) => self.section_of(&reference.elem),
            Type::Slice(slice) => self.section_of(&slice.elem),
            Type::Path(path) => {
                let last = path.path.segments.last()?;
                let name = last.ident.to_string();
                let candidates = self.sections.iter().filter(|section| section.file_of(&name).is_some());
                let own = candidates.min_by_key(|section| section.file_of(&name) != Some(self.file));
                own.or_else(|| {
                    let PathArguments::AngleBracketed(list) = &last.arguments else { return None };
                    list.args.iter().find_map(|argument| match argument {
                        GenericArgument::Type(inner) => self.section_of(inner),
                        _ => None,
                    })
                })
            }
            _ => None,
        }
    }
}

fn with_link(meaning: String, nested: Option<&Section>) -> String {
    match nested {
        Some(nested) if !meaning.is_empty() => format!("{meaning} See {}.", nested.link()),
        _ => meaning,
    }
}

fn items(file: &str) -> Vec<Item> {
    syn::parse_file(&read(file)).unwrap_or_else(|error| panic!("{file}: {error}")).items
}

fn definition(file: &str, name: &str) -> Item {
    let is_named = |item: &Item| match item {
        Item::Struct(item) => item.ident == name,
        Item::Enum(item) => item.ident == name,
        _ => false,
    };
    items(file).into_iter().find(is_named).unwrap_or_else(|| panic!("{file} does not define {name}"))
}

fn json_name(field: &Field) -> String {
    serde_option(&field.attrs, "rename")
        .unwrap_or_else(|| field.ident.as_ref().expect("the field has a name").to_string())
}

/// The value of an option in `#[serde(…)]`, which is empty for a flag.
fn serde_option(attributes: &[Attribute], name: &str) -> Option<String> {
    let mut found = None;
    for attribute in attributes.iter().filter(|attribute| attribute.path().is_ident("serde")) {
        let parsed = attribute.parse_nested_meta(|option| {
            let value = match option.value() {
                Ok(value) => value.parse::<LitStr>()?.value(),
                Err(_) => String::new(),
            };
            if option.path.is_ident(name) {
                found = Some(value);
            }
            Ok(())
        });
        parsed.expect("each option is a flag or a string");
    }
    found
}

fn paragraphs(attributes: &[Attribute]) -> Vec<String> {
    let lines = attributes.iter().filter_map(|attribute| match &attribute.meta {
        Meta::NameValue(pair) if pair.path.is_ident("doc") => match &pair.value {
            Expr::Lit(ExprLit { lit: Lit::Str(line), .. }) => Some(line.value().trim().to_owned()),
            _ => None,
        },
        _ => None,
    });
    Vec::from_iter(Vec::from_iter(lines).split(String::is_empty).map(|lines| lines.join(" ")))
}

/// A doc comment for a reader of the JSON, in which `None` is `absent` and an item's link becomes its name in snake case.
fn meaning(attributes: &[Attribute], absent: &str) -> String {
    let text = paragraphs(attributes).join(" ").replace(". `None`", &format!(". It is {absent}"));
    let mut parts = text.split("[`");
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (path, rest) = part.split_once("`]").expect("the link ends");
        plain += &format!("`{}`{rest}", snake_case(path.rsplit("::").next().unwrap_or(path)));
    }
    plain.replace("`None`", absent)
}

fn snake_case(name: &str) -> String {
    let mut snake = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && !snake.is_empty() && name.contains(char::is_lowercase) {
            snake.push('_');
        }
        snake.push(letter.to_ascii_lowercase());
    }
    snake
}

#[test]
#[should_panic(expected = "add a doc comment to [\"`title`\"]")]
fn a_key_without_a_comment_is_named() {
    tables(&[section("Sections", &["sim/tests/sim/references/definitions.rs::Section"])]);
}
