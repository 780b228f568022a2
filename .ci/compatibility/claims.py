"""Writes, for each public item of a crate, Rust code that compiles only as long as the item does not change."""

import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, replace

from rust_syntax import Generics, Syntax, angled
from rustdoc import Crate, Json, tagged

# Stable Rust cannot name these.
UNSTABLE_TRAITS = {"Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"}

# An alias does not declare the bounds that its target needs. These are the bounds of its parameters, by their names.
ALIAS_BOUNDS = {
    "A": "A: seaworthy_core::Application",
    "F": "F: seaworthy_core::injected_bug::Bugs",
    "R": "R: seaworthy_sim::Replica",
    "S": "S: seaworthy_sim::system::Simulated",
}


@dataclass(frozen=True, order=True)
class Claim:
    text: str
    code: str
    # Rustdoc does not say whether it holds. It is kept if it compiles with the release.
    is_guess: bool = False


def same_type(generics: Generics, left: str, right: str) -> str:
    # Unlike a reference, a pointer is not coerced by `Deref`, and keeps all lifetimes.
    return generics.item("fn f", f"(x: *mut {left}) -> *mut {right}", "x")


def implies(generics: Generics, subject: str, *predicates: str) -> str:
    """Code that compiles only if the predicates about a type follow from those of `generics`."""
    needs = (generics + Generics(predicates=predicates)).item("fn g", f"(x: &{subject})", "")
    if generics == Generics():
        return needs
    return f"{needs} {generics.item('fn f', f'(x: &{subject})', 'g' + angled(generics.names(), '::') + '(x)')}"


def function(syntax: Syntax, outer: Generics, name: str, path: str, inner: Json) -> Iterator[Claim]:
    own = syntax.generics(inner["generics"])
    generics, callee = outer + own, path + angled(own.names(), "::")
    inputs, output, is_async = inner["sig"]["inputs"], inner["sig"]["output"], inner["header"]["is_async"]
    # Outside of a method, the lifetime that the result takes from `self` needs a name.
    of_self = syntax
    if receiver := dict(inputs).get("self", {}).get("borrowed_ref"):
        of_self = replace(syntax, elided=receiver["lifetime"] or "'this")
        generics += Generics(() if receiver["lifetime"] else ("'this",))

    def types(opaque: str | None) -> list[str]:
        return [replace(of_self if each == "self" else syntax, opaque=opaque).type(value) for each, value in inputs]

    result = f" -> {of_self.type(output)}" if output else ""
    parameters = f"({', '.join(f'x{number}: {each}' for number, each in enumerate(types(None)))})"
    arguments = f"({', '.join(f'x{number}' for number in range(len(inputs)))})"
    if is_async or "(impl " in result:
        body = callee + arguments + ".await" * is_async
        sends = generics.item("fn f", parameters, f"let _: &dyn Send = &{callee}{arguments};")
        yield Claim(f"the result of {name} is Send", sends, is_guess=True)
    else:
        # A plain call would coerce its arguments.
        body = f"let g: fn({', '.join(types('_'))}){result} = {callee}; g{arguments}"
    yield Claim(f"{name} keeps its signature", generics.item("async " * is_async + "fn f", parameters + result, body))
    if inner["header"]["is_const"]:
        yield Claim(f"{name} is const", generics.item("const fn f", parameters + result, callee + arguments))


def value(syntax: Syntax, generics: Generics, name: str, path: str, item: Json) -> Iterator[Claim]:
    """The claims about a function or a constant."""
    kind, inner = tagged(item["inner"])
    if kind == "function":
        yield from function(syntax, generics, name, path, inner)
    elif kind in ("constant", "assoc_const", "static"):
        body = f"let x = (&{path},); let _: (&{syntax.type(inner['type'])},) = x;"
        yield Claim(f"{name} keeps its type", generics.item("fn f", "()", body))


def implemented_item(syntax: Syntax, item: Json) -> str:
    """An item of a trait, as an implementation writes it."""
    name, (kind, inner) = item["name"], tagged(item["inner"])
    if kind == "assoc_type":
        return f"type {name} = {syntax.associated[name]};"
    if kind == "assoc_const":
        return f"const {name}: {syntax.type(inner['type'])} = loop {{}};"
    inputs = [f"{'self' if each == 'self' else '_'}: {syntax.type(of)}" for each, of in inner["sig"]["inputs"]]
    head = f"({', '.join(inputs)}) -> {syntax.type(inner['sig']['output'])}"
    keyword = "async " * inner["header"]["is_async"] + f"fn {name}"
    body = "async { loop {} }" if "-> (impl std::future::Future" in head else "loop {}"
    return syntax.generics(inner["generics"]).item(keyword, head, body)


@dataclass
class Claims:
    crate: Crate
    syntax: Syntax

    def of_export(self, path: str, item: Json) -> Iterator[Claim]:
        """The claims about an item of this crate. Members are claimed only at the shortest path of their owner."""
        kind, inner = tagged(item["inner"])
        if kind not in ("struct", "enum", "trait", "type_alias"):
            yield from value(self.syntax, Generics(), path, path, item)
            return
        generics, shortest = self.syntax.generics(inner["generics"]), self.syntax.path_of(item["id"])
        full, other = path + generics.arguments(), shortest + generics.arguments()
        if kind == "type_alias":
            generics += Generics(predicates=tuple(filter(None, map(ALIAS_BOUNDS.get, generics.names()))))
            yield Claim(f"{path} keeps its type", same_type(generics, full, self.syntax.type(inner["type"])))
        elif kind == "trait" and path != shortest:
            for given, implied in [(full, other), (other, full)]:
                this = generics + Generics((), ("This",), (f"This: {given}",))
                yield Claim(f"{given} is {implied}", implies(this, "This", f"This: {implied}"))
        elif kind == "trait":
            yield from self.trait_for_callers(path, inner)
            yield from self.trait_for_implementers(path, inner)
        elif path != shortest:
            yield Claim(f"{path} is {shortest}", same_type(generics, full, other))
        else:
            yield from self.shape(path, generics, item)
            yield from self.methods(path, inner)
            yield from self.implementations(inner["impls"], generics.predicates)
        if kind != "trait":
            yield from self.defaults(path, inner["generics"])

    def defaults(self, path: str, generics: Json) -> Iterator[Claim]:
        required = [each for each in generics["params"] if not tagged(each["kind"])[1].get("default")]
        if defaults := [tagged(each["kind"])[1]["default"] for each in generics["params"][len(required) :]]:
            given = self.syntax.generics({"params": required, "where_predicates": []})
            written = [each if isinstance(each, str) else self.syntax.type(each) for each in defaults]
            full = path + angled([*given.lifetimes, *given.names(), *written])
            # A default may name a parameter before it.
            for parameter, default in zip(reversed(generics["params"]), reversed(written), strict=False):
                full = re.sub(rf"(?<!:)\b{parameter['name']}\b", default, full)
            yield Claim(f"{path} keeps its defaults", same_type(given, path + given.arguments(), full))

    def shape(self, path: str, generics: Generics, item: Json) -> Iterator[Claim]:
        syntax = replace(self.syntax, self_type=path + generics.arguments())

        def claim(text: str, body: str) -> Claim:
            return Claim(text, generics.item("fn f", f"(x: &mut {syntax.self_type})", body))

        owners = {path: item}
        if enum := item["inner"].get("enum"):
            owners = {f"{path}::{variant['name']}": variant for variant in self.crate.items(enum["variants"])}
            if "non_exhaustive" not in item["attrs"]:
                arms = " ".join(f"{variant} {{ .. }} => {{}}" for variant in owners)
                yield claim(f"{path} has no other variants", f"match *x {{ {arms} }}")
        for name, owner in owners.items():
            shape = tagged(owner["inner"])[1]["kind"]
            (form, inner), fields = tagged(shape), self.crate.fields(shape)
            bindings = "".join(f"{field['name']}: x{number}, " for number, field in enumerate(fields))
            if inner is None:
                pattern, is_public = "", True
            elif form == "tuple":
                pattern, is_public = f"({', '.join('_' for _ in fields)})", None not in inner
            else:
                pattern, is_public = f" {{ {bindings}}}", not inner["has_stripped_fields"]
            if is_public and "non_exhaustive" not in owner["attrs"]:
                yield claim(f"{name} has no other fields", f"if let {name}{pattern} = x {{}}")
            if fields:
                body = " ".join(self.field_type(syntax, f"x{number}", field) for number, field in enumerate(fields))
                body = f"if let {name} {{ {bindings}.. }} = x {{ {body} }}"
                yield claim(f"{name} keeps the types of its fields", body)

    def field_type(self, syntax: Syntax, reference: str, field: Json) -> str:
        declared = field["inner"]["struct_field"]
        if syntax.type(declared) != "_":
            return f"let _: *mut {syntax.type(declared)} = {reference};"
        # Programs can use the fields of a struct that has no public path.
        # They cannot name the variants of such an enum.
        (item,) = self.crate.items([declared["resolved_path"]["id"]])
        fields = self.crate.fields(item["inner"]["struct"]["kind"]) if "struct" in item["inner"] else []
        return " ".join(self.field_type(syntax, f"&mut ({reference}).{each['name']}", each) for each in fields)

    def inside(self, block: Json) -> tuple[Syntax, Generics]:
        """The meaning of `Self` in an `impl` block, and its generics."""
        syntax = replace(self.syntax, self_type=replace(self.syntax, elided="'any").type(block["for"]))
        trait = replace(syntax, elided="'any").path(block["trait"]) if block["trait"] else ""
        lifetimes = ("'any",) if "'any" in syntax.self_type + trait else ()
        return syntax, Generics(lifetimes) + syntax.generics(block["generics"])

    def methods(self, path: str, data_type: Json) -> Iterator[Claim]:
        for block in self.crate.inherent_impls(data_type):
            syntax, generics = self.inside(block)
            for item in self.crate.items(block["items"]):
                name = item["name"]
                yield from value(syntax, generics, f"{path}::{name}", f"<{syntax.self_type}>::{name}", item)

    def implementations(self, ids: list[int | None], bounds_of_type: tuple[str, ...] = ()) -> Iterator[Claim]:
        traits: dict[tuple[str, Generics], list[str]] = defaultdict(list)
        for block in (item["inner"]["impl"] for item in self.crate.items(ids)):
            trait = block["trait"]
            if not trait or block["blanket_impl"] or block["is_negative"] or trait["path"] in UNSTABLE_TRAITS:
                continue
            syntax, generics = self.inside(block)
            # For an auto trait, rustdoc leaves out the bounds that the type itself has.
            if block["is_synthetic"]:
                generics = replace(generics, predicates=tuple(dict.fromkeys(bounds_of_type + generics.predicates)))
            types = {item["name"]: item["inner"].get("assoc_type") for item in self.crate.items(block["items"])}
            constraints = [f"{name} = {syntax.type(each['type'])}" for name, each in types.items() if each]
            bound = replace(syntax, elided="'any").path(trait, *constraints)
            # No program can name what the engine has only for seaworthy-sim.
            if not any(re.search(r"(^|: |<)_\b", part) for part in (bound, syntax.self_type, *generics.predicates)):
                traits[syntax.self_type, generics].append(bound)
        for (subject, generics), bounds in traits.items():
            yield Claim(f"{subject} keeps its traits", implies(generics, subject, f"{subject}: {' + '.join(bounds)}"))

    def trait_for_callers(self, path: str, trait: Json) -> Iterator[Claim]:
        syntax = replace(self.syntax, self_type="This")
        own, items = syntax.generics(trait["generics"]), self.crate.items(trait["items"])
        full = path + own.arguments()
        generics = own + Generics((), ("This",), (f"This: {full}",))
        for item in items:
            yield from value(syntax, generics, f"{path}::{item['name']}", f"<This as {full}>::{item['name']}", item)
        types = associated_types(items)
        bounded = {"This": trait} | {f"This::{name}": each for name, each in types.items()}
        if implied := [f"{name}: {syntax.bounds(each['bounds'])}" for name, each in bounded.items() if each["bounds"]]:
            yield Claim(f"{path} implies its bounds", implies(generics, "This", *implied))
        if trait["is_dyn_compatible"]:
            arguments = angled([*own.lifetimes, *own.names(), *(f"{name} = This::{name}" for name in types)])
            yield Claim(f"{path} is dyn compatible", generics.item("fn f", f"(x: &dyn {path}{arguments})", ""))
        for block in trait["implementations"]:
            yield from self.implementations([block])

    def trait_for_implementers(self, path: str, trait: Json) -> Iterator[Claim]:
        """Implements a trait for a type of which nothing is known but the released bounds."""
        # No other implementation can stand beside a blanket one, which is claimed itself.
        if any("generic" in block["inner"]["impl"]["for"] for block in self.crate.items(trait["implementations"])):
            return
        items = self.crate.items(trait["items"])
        types = {f"The{name}": each for name, each in associated_types(items).items()}
        syntax = replace(self.syntax, associated={name.removeprefix("The"): name for name in types})
        own, bounded = syntax.generics(trait["generics"]), {"Self": trait} | types
        bounds = tuple(f"{name}: {syntax.bounds(each['bounds'])}" for name, each in bounded.items() if each["bounds"])
        generics = own + Generics((), ("Unknown", *types), bounds)
        head = f" {path}{own.arguments()} for Own<(Unknown, {', '.join(types)})>"
        required = [item for item in items if not any(map(tagged(item["inner"])[1].get, ["has_body", "value"]))]
        for text, chosen in [("requires nothing more", required), ("keeps its items", items)]:
            body = " ".join(implemented_item(syntax, item) for item in chosen)
            yield Claim(f"{path} {text}", f"struct Own<T>(T); {generics.item('impl', head, body)}")


def associated_types(items: list[Json]) -> dict[str, Json]:
    return {item["name"]: item["inner"]["assoc_type"] for item in items if "assoc_type" in item["inner"]}
