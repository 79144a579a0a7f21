// Lays out XML, JSON, EDI and CSV for reading. Nothing is parsed into values: the output has the
// source's own characters, and only the white space between values changes. Whatever is cut off or
// malformed follows unchanged.
//
// A layout yields [text, kind] pairs. The kind is "name", "value", "mark" or undefined.

const maxDepth = 40; // keeps the output linear in the input
const newLine = (depth) => ["\n" + "  ".repeat(Math.min(Math.max(depth, 0), maxDepth))];
const isBlank = (text) => !/[^ \t\r\n]/.test(text);

// endOf returns the position after the next closer, or -1.
function endOf(text, closer, from) {
  const at = text.indexOf(closer, from);
  return at < 0 ? -1 : at + closer.length;
}

function endOfString(text, start) {
  for (let i = start + 1; i < text.length; i++) {
    if (text[i] === "\\") i++;
    else if (text[i] === '"') return i + 1;
  }
  return -1;
}

function* json(text) {
  const token = /[ \t\r\n]*([{}[\],:"]|[-+.\w]+)/y;
  const colon = /[ \t\r\n]*:/y;
  let depth = 0;
  let previous = "";
  let at = 0;
  for (let match; (token.lastIndex = at), (match = token.exec(text)); ) {
    const start = token.lastIndex - match[1].length;
    const end = match[1] === '"' ? endOfString(text, start) : token.lastIndex;
    if (end < 0) break;
    const word = text.slice(start, end);
    const afterOpener = previous === "{" || previous === "[";
    if (word === "}" || word === "]") {
      depth--;
      if (!afterOpener) yield newLine(depth);
    } else if (previous === ":") yield [" "];
    else if (previous && word !== "," && word !== ":") yield newLine(depth);
    colon.lastIndex = end;
    yield [word, /^[{}[\],:]/.test(word) ? "mark" : colon.test(text) ? "name" : "value"];
    if (word === "{" || word === "[") depth++;
    previous = word;
    at = end;
  }
  yield [text.slice(at)];
}

function endOfTag(text, start) {
  let quote = "";
  for (let i = start + 1; i < text.length; i++) {
    if (quote) quote = text[i] === quote ? "" : quote;
    else if (text[i] === '"' || text[i] === "'") quote = text[i];
    else if (text[i] === ">") return i + 1;
  }
  return -1;
}

function xmlToken(text, at) {
  if (text[at] !== "<") return ["text", text.indexOf("<", at)];
  if (text.startsWith("<![CDATA[", at)) return ["text", endOf(text, "]]>", at)];
  if (text.startsWith("<!--", at)) return ["other", endOf(text, "-->", at + 4)];
  if (text[at + 1] === "?") return ["other", endOf(text, "?>", at)];
  const end = endOfTag(text, at);
  if (text[at + 1] === "!") return ["other", end];
  return [text[at + 1] === "/" ? "close" : text[end - 2] === "/" ? "empty" : "open", end];
}

// xmlTokens marks the elements whose white space is data: those with text, or without children.
function xmlTokens(text) {
  const tokens = [];
  const open = [];
  for (let at = 0; at < text.length; ) {
    let [type, end] = xmlToken(text, at);
    if (end < 0) [type, end] = ["rest", text.length];
    const token = { type, text: text.slice(at, end) };
    const parent = open.at(-1) ?? {};
    if (type === "text" && !isBlank(token.text)) parent.hasText = true;
    if (type === "open" || type === "empty") parent.hasChildren = true;
    if (type === "open") open.push(Object.assign(token, { hasText: /xml:space\s*=\s*.preserve/.test(token.text) }));
    if (type === "close") open.pop();
    tokens.push(token);
    at = end;
  }
  return tokens;
}

function* xml(text) {
  let depth = 0;
  let verbatimBelow = Infinity;
  let first = true;
  for (const token of xmlTokens(text)) {
    const verbatim = depth > verbatimBelow || token.type === "rest";
    if (token.type === "close") depth--;
    if (!verbatim && isBlank(token.text)) continue;
    if (!verbatim && !first) yield newLine(depth);
    first = false;
    if (token.type === "text" || token.type === "rest") yield [token.text];
    else if (token.type === "other") yield [token.text, "mark"];
    else for (const [i, part] of token.text.split(/("[^"]*"|'[^']*')/).entries()) yield [part, i % 2 ? "value" : "name"];
    if (depth <= verbatimBelow) verbatimBelow = token.type === "open" && (token.hasText || !token.hasChildren) ? depth : Infinity;
    if (token.type === "open") depth++;
  }
}

// segments puts each segment on its own line. A release character makes the next one data.
function* segments(text, { terminators, separators, release }) {
  let start = 0;
  let kind = "name";
  for (let i = 0; i < text.length; i++) {
    const ends = terminators.includes(text[i]);
    if (text[i] === release) i++;
    else if (ends || separators.includes(text[i])) {
      yield [text.slice(start, i), kind];
      if (!/[\r\n]/.test(text[i])) yield [text[i], "mark"];
      while (ends && /[\r\n]/.test(text[i + 1] ?? "")) i++;
      if (ends) yield ["\n"];
      kind = ends ? "name" : undefined;
      start = i + 1;
    }
  }
  yield [text.slice(start)];
}

function x12(text) {
  const last = text.slice(0, 200).split(text[3])[16] ?? ""; // the component separator and the terminator
  return segments(text, { terminators: last[1] ?? "~", separators: text[3] });
}

function* edifact(text) {
  const advice = text.startsWith("UNA") ? text.slice(0, 9) : "";
  const [component, element, , release, , terminator] = advice.slice(3) || ":+.? '";
  if (advice) yield [advice + "\n", "mark"];
  const syntax = { terminators: terminator ?? "", separators: [component, element], release: release === " " ? undefined : release };
  yield* segments(text.slice(advice.length).replace(/^[\r\n]+/, ""), syntax);
}

const hl7 = (text) => segments(text, { terminators: "\r\n", separators: text[3] });

// csvRows yields each row's fields, and the position after it. A field with stray quotes keeps them.
function* csvRows(text, delimiter) {
  const isEnd = (at) => at >= text.length || text[at] === delimiter || text[at] === "\n" || text[at] === "\r";
  let fields = [];
  for (let at = 0; at < text.length || fields.length > 0; ) {
    let end = at;
    let value;
    if (text[at] === '"') {
      do end = endOf(text, '"', end + 1);
      while (end > 0 && text[end] === '"');
      if (end < 0) end = text.length;
      else if (isEnd(end)) value = text.slice(at + 1, end - 1).replaceAll('""', '"');
    }
    while (!isEnd(end)) end++;
    fields.push(value ?? text.slice(at, end));
    at = end + (text.startsWith("\r\n", end) ? 2 : 1);
    if (text[end] === delimiter) continue;
    yield { fields, end: at };
    fields = [];
  }
}

// csvDelimiter returns the delimiter that gives most of the first rows the same number of fields.
function csvDelimiter(text) {
  let best = { width: 1 };
  for (const delimiter of ",;\t|") {
    const widths = [...csvRows(text.slice(0, 16384), delimiter)].slice(0, 20).map((row) => row.fields.length);
    const alike = widths.filter((width) => width === widths[0]).length;
    if (alike >= 2 && alike > widths.length / 2 && widths[0] > best.width) best = { delimiter, width: widths[0] };
  }
  return best.delimiter;
}

const layouts = [
  ["XML", /^\s*<[?!\p{L}_]/u, xml],
  ["JSON", /^\s*(\{\s*["}]|\[\s*([-\d"{[\]]|true|false|null))/, json],
  ["X12", /^ISA[^\w\s]/, x12],
  ["EDIFACT", /^(UNA[^\w\s]|UN[BH]\+)/, edifact],
  ["HL7", /^(MSH|FHS|BHS)[^\w\s]/, hl7],
];

// formatOf returns {name, pieces} or {name, rows} for the start of some content, or null for plain text.
export function formatOf(text) {
  const [name, , layout] = layouts.find(([, start]) => start.test(text)) ?? [];
  if (name) return { name, pieces: () => layout(text) };
  const delimiter = csvDelimiter(text);
  return delimiter ? { name: "CSV", rows: () => csvRows(text, delimiter) } : null;
}

// hex yields a dump of bytes that start at an offset.
export function* hex(bytes, offset, width) {
  for (let at = 0; at < bytes.length; at += width) {
    const row = [...bytes.subarray(at, at + width)];
    const digits = row.map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
    const letters = row.map((byte) => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : ".")).join("");
    yield [`${(offset + at).toString(16).padStart(8, "0")}  ${digits.padEnd(3 * width)} ${letters}\n`];
  }
}
