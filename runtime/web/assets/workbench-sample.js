// The workbench's editors for content and properties. The API carries content in base64.
import { report } from "./api.js";
import { element } from "./editor-dom.js";
import { editable, fromBase64, toBase64 } from "./encoding.js";

export const maxBytes = Number(document.querySelector("#editor").dataset.limit);

// edited starts a run after a change that was not typed.
export const edited = (node) => node.dispatchEvent(new Event("input", { bubbles: true }));

// codeArea returns a text area that grows with its text.
export function codeArea(label, text, maxRows = 24) {
  const area = element("textarea", { "aria-label": label, wrap: "off", spellcheck: "false", autocapitalize: "off", autocomplete: "off" });
  const fit = () => (area.rows = Math.max(area.value.split("\n", maxRows).length, 3));
  area.value = text;
  area.setSelectionRange(0, 0);
  area.addEventListener("input", fit);
  fit();
  return area;
}

// contentEditor keeps the encoding and line endings of its content. read returns base64.
export function contentEditor(label, content = "", maxRows) {
  const bytes = fromBase64(content);
  const source = editable(bytes);
  if (!source) return { node: element("p", { class: "dim" }, `${bytes.length} bytes of binary content`), read: () => content };
  const node = codeArea(label, source.text, maxRows);
  node.placeholder = "Paste the content here";
  return { node, read: () => (node.value === source.text ? content : toBase64(source.bytesOf(node.value))) };
}

// sampleEditor edits an input or a response, which a file can replace.
export function sampleEditor(label, file, ...tools) {
  const rows = 4;
  let content = contentEditor(label, file.content, rows);
  const name = element("input", { value: file.name, autocomplete: "off" });
  async function upload({ target }) {
    const [chosen] = target.files;
    if (!chosen) return;
    if (chosen.size > maxBytes) return report(`${chosen.name} exceeds the limit of ${maxBytes >> 20} MiB. Use a smaller sample.`, true);
    const uploaded = contentEditor(label, toBase64(new Uint8Array(await chosen.arrayBuffer())), rows);
    content.node.replaceWith(uploaded.node);
    content = uploaded;
    name.value = chosen.name;
    edited(name);
  }
  const fields = element("div", { class: "fields" },
    element("label", { class: "wide" }, label + " name", name), element("label", {}, "From a file", element("input", { type: "file", onchange: upload })), tools);
  return { node: element("div", {}, fields, content.node), read: () => ({ port: file.port, name: name.value, content: content.read() }) };
}

// propertiesEditor shows properties in a text area, and returns a function that reads them. A value
// with a line break is written as a JSON string.
export function propertiesEditor(area, properties = {}) {
  const quoted = (value) => (/^"|[\r\n]/.test(value) ? JSON.stringify(value) : value);
  area.value = Object.entries(properties).map(([name, value]) => `${name}=${quoted(value)}`).join("\n");
  function parse(line) {
    const [, name, value] = line.match(/^([^=]+)=(.*)$/s) ?? [];
    if (!name) throw new Error(`Write the property “${line}” as NAME=VALUE.`);
    return [name.trim(), /^".*"$/.test(value) ? JSON.parse(value) : value];
  }
  return () => Object.fromEntries(area.value.split("\n").filter((line) => line.trim()).map(parse));
}
