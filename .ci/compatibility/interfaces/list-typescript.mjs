// Prints the public interface of the TypeScript SDK in a folder, one statement per line.
// Usage: node list-typescript.mjs FOLDER

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import ts from "../../lint/node_modules/typescript/lib/typescript.js";

const folder = process.argv[2];
/** @type {{ name: string, exports: Record<string, { types: string, default: string }> }} */
const manifest = JSON.parse(readFileSync(resolve(folder, "package.json"), "utf8"));
const modules = Object.entries(manifest.exports).filter(([, files]) => files.types);
const program = ts.createProgram(
  modules.map(([, files]) => resolve(folder, files.types)),
  { strict: true, types: [], lib: ["lib.es2023.d.ts"], target: ts.ScriptTarget.ES2022 },
);
const checker = program.getTypeChecker();

/** @param {ts.Type} type */
function textOf(type) {
  return checker.typeToString(type, undefined, ts.TypeFormatFlags.NoTruncation);
}

/** @param {ts.Symbol} member */
function isOptional(member) {
  const declaration = member.valueDeclaration;
  return declaration && ts.isParameter(declaration)
    ? checker.isOptionalParameter(declaration) || declaration.dotDotDotToken !== undefined
    : (member.flags & ts.SymbolFlags.Optional) !== 0;
}

/**
 * A type with a name is only named. Others are taken apart, so that they may get optional members and more strings.
 *
 * @param {string} place
 * @param {ts.Type} type
 * @param {boolean} isDefinition Whether to take it apart although it has a name.
 */
function listType(place, type, isDefinition = false) {
  const isNamed = type.aliasSymbol !== undefined && !isDefinition;
  const isLiteral = (type.symbol?.flags & (ts.SymbolFlags.TypeLiteral | ts.SymbolFlags.Method)) !== 0;
  if (isNamed) {
    console.log(`${place} has the type ${textOf(type)}`);
  } else if (type.isStringLiteral()) {
    console.log(`${place} may be ${textOf(type)}`);
  } else if (type.isUnionOrIntersection()) {
    const parts = type.types.filter((part) => !part.isStringLiteral());
    console.log(`${place} is ${type.isUnion() ? "one" : "all"} of ${parts.length} types`);
    type.types.forEach((part) => listType(place, part));
  } else if (checker.isArrayType(type)) {
    console.log(`${place} is an ${type.symbol.name}`);
    listType(`${place}[]`, checker.getTypeArguments(/** @type {ts.TypeReference} */ (type))[0]);
  } else if (type.flags & ts.TypeFlags.Object && (isDefinition || isLiteral)) {
    listMembers(place, type);
  } else {
    console.log(`${place} has the type ${textOf(type)}`);
  }
}

/**
 * @param {string} place
 * @param {ts.Type} type
 */
function listMembers(place, type) {
  const members = type.getProperties().filter((member) => member.name !== "prototype");
  const required = [];
  for (const member of members) {
    const modifiers = member.valueDeclaration ? ts.getCombinedModifierFlags(member.valueDeclaration) : 0;
    if (modifiers & ts.ModifierFlags.Private) continue;
    if (!(modifiers & ts.ModifierFlags.Protected)) console.log(`${place}.${member.name} is public`);
    if (!(modifiers & ts.ModifierFlags.Readonly)) console.log(`${place}.${member.name} can be set`);
    listType(`${place}.${member.name}`, checker.getTypeOfSymbol(member));
    // A subclass inherits the members, but an object of an interface needs its own.
    const isInherited = (type.symbol.flags & ts.SymbolFlags.Class) !== 0 && !(modifiers & ts.ModifierFlags.Abstract);
    if (!isInherited && !isOptional(member)) required.push(member.name);
  }
  console.log(`${place} requires only [${required.sort()}]`);
  for (const index of checker.getIndexInfosOfType(type)) listType(`${place}[${textOf(index.keyType)}]`, index.type);
  type.getCallSignatures().forEach((signature) => listSignature(`${place}()`, signature));
  type.getConstructSignatures().forEach((signature) => listSignature(`new ${place}()`, signature));
}

/**
 * @param {string} place
 * @param {ts.Signature} signature
 */
function listSignature(place, signature) {
  console.log(`${place} requires ${signature.parameters.filter((each) => !isOptional(each)).length} arguments`);
  signature.parameters.forEach((each, at) => listType(`argument ${at} of ${place}`, checker.getTypeOfSymbol(each)));
  listTypeParameters(place, signature.typeParameters);
  listType(`the result of ${place}`, signature.getReturnType());
}

/**
 * @param {string} place
 * @param {readonly ts.Type[]} parameters
 */
function listTypeParameters(place, parameters = []) {
  console.log(`${place} requires ${parameters.filter((each) => !each.getDefault()).length} type arguments`);
  parameters.forEach((parameter, at) => {
    const [bound, fallback] = [parameter.getConstraint(), parameter.getDefault()];
    console.log(`type argument ${at} of ${place} extends ${bound ? textOf(bound) : "unknown"}`);
    if (fallback) console.log(`type argument ${at} of ${place} has the default ${textOf(fallback)}`);
  });
}

for (const [path, files] of modules) {
  const name = manifest.name + path.slice(1);
  const source = program.getSourceFile(resolve(folder, files.types));
  const declarations = source && checker.getSymbolAtLocation(source);
  if (!declarations) continue;
  console.log(`${name} exists`);
  for (const exported of checker.getExportsOfModule(declarations)) {
    const place = `${name}.${exported.name}`;
    const item = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
    if (item.flags & ts.SymbolFlags.Type) {
      const type = checker.getDeclaredTypeOfSymbol(item);
      listTypeParameters(place, type.isClassOrInterface() ? type.typeParameters : type.aliasTypeArguments);
      listType(place, type, true);
    }
    if (item.flags & ts.SymbolFlags.Value) {
      listType(`typeof ${place}`, checker.getTypeOfSymbol(item), true);
      const values = createRequire(import.meta.url)(resolve(folder, files.default));
      if (exported.name in values) console.log(`${place} exists at run time`);
    }
  }
}
