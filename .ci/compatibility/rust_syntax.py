"""Writes the types, bounds and generics in rustdoc's JSON as Rust code."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace

from rustdoc import Json, tagged


def angled(parts: Iterable[str], prefix: str = "") -> str:
    text = ", ".join(parts)
    return f"{prefix}<{text}>" if text else ""


@dataclass(frozen=True)
class Generics:
    """Generic parameters. All their bounds are in `predicates`."""

    lifetimes: tuple[str, ...] = ()
    # Such as `T` or `const N: usize`.
    parameters: tuple[str, ...] = ()
    predicates: tuple[str, ...] = ()

    def __add__(self, other: "Generics") -> "Generics":
        return Generics(
            self.lifetimes + other.lifetimes, self.parameters + other.parameters, self.predicates + other.predicates
        )

    def names(self) -> tuple[str, ...]:
        return tuple(parameter.removeprefix("const ").partition(":")[0] for parameter in self.parameters)

    def arguments(self) -> str:
        return angled(self.lifetimes + self.names())

    def item(self, keyword: str, head: str, body: str) -> str:
        """A function or an implementation with these generics."""
        where = f" where {', '.join(self.predicates)}" if self.predicates else ""
        return f"{keyword}{angled(self.lifetimes + self.parameters)}{head}{where} {{ {body} }}"


@dataclass(frozen=True)
class Syntax:
    # The public path of an item, by its id.
    path_of: Callable[[int], str]
    # What to write for `Self`, for its associated types, for an elided lifetime, and for `impl Trait`.
    self_type: str = "Self"
    associated: dict[str, str] = field(default_factory=dict)
    elided: str = "'_"
    opaque: str | None = None

    def type(self, value: Json | None) -> str:
        kind, inner = tagged(value or {"tuple": []})
        match kind:
            case "primitive" | "generic":
                return {"never": "!", "Self": self.self_type}.get(inner, str(inner))
            case "resolved_path":
                return self.path(inner)
            case "tuple":
                return f"({', '.join(map(self.type, inner))}{',' * (len(inner) == 1)})"
            case "slice":
                return f"[{self.type(inner)}]"
            case "array":
                return f"[{self.type(inner['type'])}; {inner['len']}]"
            case "borrowed_ref":
                lifetime = f"{self.lifetime(inner['lifetime'])} ".removeprefix("'_ ")
                return f"&{lifetime}{'mut ' * inner['is_mutable']}{self.type(inner['type'])}"
            case "function_pointer":
                inputs = [each for _, each in inner["sig"]["inputs"]]
                return f"{binder(inner)}fn{self.call(inputs, inner['sig']['output'])}"
            case "impl_trait":
                return self.opaque or f"(impl {self.bounds(inner)})"
            case "dyn_trait":
                parts = [binder(each) + self.path(each["trait"]) for each in inner["traits"]]
                return f"(dyn {' + '.join(parts + [self.lifetime(inner['lifetime'])] * bool(inner['lifetime']))})"
            case "qualified_path":
                if inner["self_type"] == {"generic": "Self"} and inner["name"] in self.associated:
                    return self.associated[inner["name"]]
                owner, name = self.type(inner["self_type"]), inner["name"] + self.arguments(inner["args"])
                if owner.isidentifier() and not inner["trait"]["path"]:
                    return f"{owner}::{name}"
                return f"<{owner} as {self.path(inner['trait'])}>::{name}"
        raise ValueError(f"unknown kind of type: {value}")

    def lifetime(self, name: str | None) -> str:
        return self.elided if name is None or name == "'_" else name

    def call(self, inputs: list[Json], output: Json | None) -> str:
        # A function type has its own elided lifetimes.
        inner = replace(self, elided="'_")
        return f"({', '.join(map(inner.type, inputs))})" + (f" -> {inner.type(output)}" if output else "")

    def path(self, path: Json, *constraints: str) -> str:
        name = self.path_of(path["id"])
        # `_` stands for a type without a public path, and takes no arguments.
        return name if name == "_" else name + self.arguments(path["args"], *constraints)

    def arguments(self, arguments: Json | None, *constraints: str) -> str:
        if arguments is None:
            return angled(constraints)
        kind, inner = tagged(arguments)
        if kind == "parenthesized":
            return self.call(inner["inputs"], inner["output"])
        return angled([*map(self.argument, inner["args"]), *map(self.constraint, inner["constraints"]), *constraints])

    def argument(self, argument: Json) -> str:
        kind, inner = tagged(argument)
        if kind == "const":
            return str(inner["expr"])
        return self.type(inner) if kind == "type" else self.lifetime(inner)

    def constraint(self, constraint: Json) -> str:
        name, (kind, inner) = constraint["name"], tagged(constraint["binding"])
        return f"{name} = {self.argument(inner)}" if kind == "equality" else f"{name}: {self.bounds(inner)}"

    def bounds(self, bounds: list[Json]) -> str:
        return " + ".join(map(self.bound, bounds))

    def bound(self, bound: Json) -> str:
        kind, inner = tagged(bound)
        if kind == "outlives":
            return self.lifetime(inner)
        if kind == "use":
            return f"use<{', '.join(self.lifetime(tagged(each)[1]) for each in inner)}>"
        return binder(inner) + ("?" if inner["modifier"] == "maybe" else "") + self.path(inner["trait"])

    def generics(self, generics: Json) -> Generics:
        lifetimes, parameters, bounded = [], [], []
        for parameter in generics["params"]:
            name, (kind, inner) = parameter["name"], tagged(parameter["kind"])
            if kind == "lifetime":
                lifetimes.append(name)
                bounded.append((name, " + ".join(inner["outlives"])))
            elif kind == "const":
                parameters.append(f"const {name}: {self.type(inner['type'])}")
            elif not inner["is_synthetic"]:
                parameters.append(name)
                bounded.append((name, self.bounds(inner["bounds"])))
        for kind, inner in map(tagged, generics["where_predicates"]):
            if kind == "lifetime_predicate":
                bounded.append((inner["lifetime"], " + ".join(inner["outlives"])))
            else:
                bounded.append((binder(inner) + self.type(inner["type"]), self.bounds(inner["bounds"])))
        predicates = tuple(f"{subject}: {bounds}" for subject, bounds in bounded if bounds)
        return Generics(tuple(lifetimes), tuple(parameters), predicates)


def binder(owner: Json) -> str:
    names = [parameter["name"] for parameter in owner["generic_params"]]
    return f"for{angled(names)} " if names else ""
