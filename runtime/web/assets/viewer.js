// A viewer for content of any size; it needs viewer.css. Content is untrusted, so it only ever becomes
// text nodes.
import { decode } from "./encoding.js";
import { formatOf, hex } from "./formats.js";

const firstBytes = 64 << 10;
const maxBytes = 1 << 20; // that are shown at a time
const maxElements = 20_000; // beyond which content is shown without colors or cells

function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

function preOf(pieces) {
  const pre = element("pre");
  let plain = "";
  let colored = 0;
  for (const [text, kind] of pieces) {
    if (!kind || colored++ >= maxElements) plain += text;
    else {
      pre.append(plain, element("span", { className: "token-" + kind }, text));
      plain = "";
    }
  }
  pre.append(plain);
  return pre;
}

// Browsers do not break a line at a lone CR.
const rawOf = (text) => preOf([[text.replace(/\r(?!\n)/g, "\r\n")]]);

function tableOf(rows, text) {
  const body = element("tbody");
  let cells = 0;
  let number = 0;
  let shown = 0;
  for (const { fields, end } of rows) {
    if ((cells += fields.length + 1) > maxElements) break;
    body.append(element("tr", {}, element("th", { scope: "row" }, String(++number)), ...fields.map((field) => element("td", {}, field))));
    shown = end;
  }
  return [element("table", {}, body), ...(shown < text.length ? [rawOf(text.slice(shown))] : [])];
}

// viewsOf returns the functions that render an excerpt, by name, the best first. Only the start of some
// content is formatted: further on, white space may be inside a value.
function viewsOf({ bytes, offset }, decoded, narrow) {
  const views = new Map();
  const text = decoded?.text.replace(/^\ufeff/, "");
  const format = decoded && offset === 0 && formatOf(text);
  if (format) views.set(format.name, () => (format.rows ? tableOf(format.rows(), text) : [preOf(format.pieces())]));
  if (decoded) views.set("Raw", () => [rawOf(text)]);
  views.set("Hex", () => [Object.assign(preOf(hex(bytes, offset, narrow ? 8 : 16)), { className: "hex" })]);
  return views;
}

function describe({ bytes, offset, size }, encoding) {
  const count = (n) => n.toLocaleString("en-US");
  const range = bytes.length < size ? `Bytes ${count(offset + 1)} to ${count(offset + bytes.length)} of ${count(size)}` : `${count(size)} byte${size === 1 ? "" : "s"}`;
  return `${range}, ${encoding ?? "binary"}`;
}

// showViewer fills a container with a viewer. read(offset, limit) resolves to {bytes, size, note}, where
// size is that of the whole content, and note is an optional warning. tools are added to the toolbar.
// It resolves to whether the content could be read.
export async function showViewer(container, read, tools = []) {
  const tabs = element("span", { className: "tabs" });
  const note = element("p", { className: "banner warning", hidden: true });
  const body = element("div", { className: "viewer-body", tabIndex: 0, role: "region", ariaLabel: "Content", hidden: true });
  const status = element("span", { role: "status" });
  const start = element("button", { hidden: true, onclick: () => load(0, firstBytes) }, "Start");
  const more = element("button", { hidden: true, onclick: showMore }, "Show more");
  const end = element("button", { hidden: true, onclick: () => load(Math.max(0, Math.floor((excerpt.size - firstBytes) / 16 + 1) * 16), firstBytes) }, "End");
  const toolbar = element("div", { className: "toolbar", hidden: true }, tabs, ...tools);
  container.replaceChildren(toolbar, note, body, element("p", { className: "pager" }, status, start, more, end));
  let excerpt;
  let encoding;
  let chosen;
  let loading = false;

  function showMore() {
    const { bytes, offset } = excerpt;
    if (bytes.length < maxBytes) load(offset, 2 * bytes.length);
    else load(offset + bytes.length, firstBytes);
  }

  function render() {
    const { bytes, offset, size } = excerpt;
    const cutAfter = offset + bytes.length < size;
    const decoded = decode(bytes, { encoding, cutBefore: offset > 0, cutAfter });
    if (offset === 0) encoding = decoded?.encoding;
    const views = viewsOf(excerpt, decoded, container.clientWidth < 640);
    const buttons = [...views.keys()].map((name) => element("button", { onclick: () => show((chosen = name)) }, name));
    function show(name) {
      for (const button of buttons) button.ariaPressed = String(button.textContent === name);
      body.replaceChildren(...views.get(name)());
    }
    tabs.replaceChildren(...buttons);
    show(views.has(chosen) ? chosen : buttons[0].textContent);
    Object.assign(note, { textContent: excerpt.note ?? "", hidden: !excerpt.note });
    Object.assign(status, { textContent: describe(excerpt, decoded?.encoding), className: "" });
    toolbar.hidden = false;
    body.hidden = size === 0;
    start.hidden = offset === 0;
    more.hidden = end.hidden = !cutAfter;
  }

  async function load(offset, limit) {
    if (loading) return;
    loading = true;
    Object.assign(status, { textContent: "Loading…", className: "" });
    try {
      const scrolled = offset === excerpt?.offset ? body.scrollTop : 0;
      excerpt = { ...(await read(offset, limit)), offset };
      render();
      body.scrollTop = scrolled;
    } catch (failure) {
      Object.assign(status, { textContent: failure.message, className: "warning" });
    }
    loading = false;
  }

  await load(0, firstBytes);
  return excerpt !== undefined;
}
