// Fails if the pages or their libraries use what Safari on iPadOS 15 lacks, by MDN's data. `make lint-pages` runs it.
//
// TypeScript tells to which interface each member belongs. A method of a value without a type fails
// if every interface with such a method lacks it.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import ts from "typescript";

const { api, css, javascript } = createRequire(import.meta.url)("@mdn/browser-compat-data");

const OLDEST = 15.6;
const FOLDER = process.argv[2] ?? "store_manager/web/static";

/** What the pages do without. A function that is called with `?.()` needs no entry. */
const OPTIONAL = new Set([
  ...["OffscreenCanvas", "OffscreenCanvas.getContext", "OffscreenCanvasRenderingContext2D"], // the camera's library tests for these
  ...["Symbol.dispose", "VideoFrame"],
  ...["moveBefore", "grow"], // Preact tests for the first; the second is WebAssembly's, which it has
  ...["@page", "size"], // the print dialog asks for the paper instead
  ...["cursor", "forced-color-adjust", "overflow-anchor", "overflow: clip", "overscroll-behavior"], // only looks
  ...["scrollbar-color", "scrollbar-width", "text-wrap", "break-after: avoid"],
]);

/** By MDN's name in `javascript.regular_expressions`. */
const PATTERNS = { lookbehind_assertion: /\(\?<[=!]/, modifier: /\(\?[ims-]+:/ };

const faults = new Set();

/** @param {any} feature MDN's entry, if it has one. */
function isLacking(feature) {
  const support = feature?.__compat?.support.safari_ios;
  const has = (one) =>
    !one.prefix && !one.flags && Number.parseFloat(`${one.version_added}`.replace("≤", "")) <= OLDEST;
  return support && ![support].flat().some(has);
}

function check(place, name, feature) {
  if (isLacking(feature) && !OPTIONAL.has(name)) {
    faults.add(`${place}: iPadOS ${OLDEST} lacks ${name}`);
  }
}

const OWNERS = [api, javascript.builtins, javascript.builtins.Intl].flatMap((group) => [
  group,
  ...Object.values(group).filter((owner) => !isLacking(owner)),
]);

/** Only these names are looked up, because it takes long to find the type of a value. */
const SUSPECTS = new Set(
  OWNERS.flatMap((owner) => Object.keys(owner).filter((name) => isLacking(owner[name]))).map((name) =>
    name.replace(/_static$/, ""),
  ),
);

function checkScripts(paths) {
  const options = { allowJs: true, target: ts.ScriptTarget.ESNext, module: ts.ModuleKind.ESNext, types: [] };
  options.moduleResolution = ts.ModuleResolutionKind.Classic; // it does not find Preact's types, which are slow to check
  const program = ts.createProgram(paths, options);
  const checker = program.getTypeChecker();

  function checkName(place, node) {
    const declaration = checker.getSymbolAtLocation(node)?.declarations?.[0];
    if (!declaration && node.parent.name === node && node.parent.parent.expression === node.parent) {
      const features = OWNERS.map((owner) => owner[node.text]).filter(Boolean);
      check(place, node.text, ts.isCallExpression(node.parent.parent) && features.every(isLacking) && features[0]);
    }
    if (!declaration || !program.isSourceFileDefaultLibrary(declaration.getSourceFile())) {
      return;
    }
    const member = node.text;
    const holder = ts.isTypeLiteralNode(declaration.parent) ? declaration.parent.parent : declaration.parent;
    const owner = holder.name?.text.replace(/^Readonly|Constructor$/g, "");
    if (owner) {
      const known = api[owner] ?? javascript.builtins[owner] ?? javascript.builtins.Intl[owner];
      check(place, `${owner}.${member}`, known?.[holder === declaration.parent ? member : `${member}_static`]);
    } else {
      check(
        place,
        member,
        api[member] ?? api.Window[member] ?? javascript.builtins[member] ?? javascript.builtins.Intl[member],
      );
    }
  }

  function visit(node, file = node) {
    const place = `${file.fileName}:${file.getLineAndCharacterOfPosition(node.end).line + 1}`;
    if (ts.isIdentifier(node)) {
      const isOptional = ts.isCallChain(node.parent.parent) && node.parent.parent.questionDotToken;
      if (SUSPECTS.has(node.text) && !isOptional) {
        checkName(place, node);
      }
    } else if (ts.isClassStaticBlockDeclaration(node)) {
      check(place, "static blocks", javascript.classes.static.initialization_blocks);
    } else if (ts.isImportAttributes(node)) {
      check(place, "import attributes", javascript.statements.import.import_attributes);
    } else if (ts.isVariableDeclarationList(node) && node.flags & ts.NodeFlags.Using) {
      check(place, "using", javascript.statements.using);
    } else if (ts.isLiteralExpression(node) || ts.isTemplateLiteralToken(node)) {
      for (const [name, pattern] of Object.entries(PATTERNS)) {
        check(place, name, pattern.test(node.text) && javascript.regular_expressions[name]);
      }
      const hasSets = ts.isRegularExpressionLiteral(node) && /v[a-z]*$/.test(node.text);
      check(place, "the flag v", hasSets && javascript.builtins.RegExp.unicodeSets);
    }
    ts.forEachChild(node, (child) => visit(child, file));
  }

  for (const path of paths) {
    visit(program.getSourceFile(path));
  }
}

function checkStyles(path) {
  const text = readFileSync(path, "utf8").replace(/\/\*.*?\*\//gs, (comment) => comment.replace(/./g, ""));
  for (const [index, line] of text.split("\n").entries()) {
    const place = `${path}:${index + 1}`;
    for (const [, name, value] of line.matchAll(/([\w-]+): ([^;{]*);/g)) {
      if (!text.includes(`-webkit-${name}: ${value};`) && !OPTIONAL.has(name)) {
        check(place, name, css.properties[name]);
        for (const word of value.match(/[a-z][\w-]*/g) ?? []) {
          const type = css.types[word] ?? css.types.color[word];
          check(place, `${name}: ${word}`, value.includes(`${word}(`) ? type : css.properties[name]?.[word]);
        }
      }
    }
    const [, rule] = line.match(/^\s*@([\w-]+)/) ?? [];
    check(place, `@${rule}`, css["at-rules"][rule]);
    check(place, "ranges in @media", rule === "media" && /[<>]/.test(line) && css["at-rules"].media.range_syntax);
    check(place, "nesting", /^\s*&/.test(line) && css.selectors.nesting);
    for (const [, selector] of line.matchAll(/:([a-z][\w-]*)/g)) {
      check(place, `:${selector}`, css.selectors[selector]);
    }
  }
}

checkScripts(ts.sys.readDirectory(FOLDER, [".js"]));
ts.sys.readDirectory(FOLDER, [".css"]).forEach(checkStyles);
console.log([...faults].join("\n") || `The pages use nothing that iPadOS ${OLDEST} lacks`);
process.exitCode = faults.size > 0 ? 1 : 0;
