// Building blocks of the editor's pages. Strings always become text, never markup.
import { prose, report } from "./api.js";

export const { application } = document.querySelector("#editor").dataset;

const apiPaths = JSON.parse(document.querySelector("#editor").dataset.apiPaths);

// apiPath returns the path of an API route, with its wildcards replaced by values.
export const apiPath = (id, ...values) => apiPaths[id].replace(/\{\w+\}/g, () => encodeURIComponent(values.shift()));

// inApplication keeps a link to another page of the editor in this application.
export function inApplication(address) {
  if (!address.startsWith("/edit")) return address;
  const url = new URL(address, location.origin);
  url.searchParams.set("application", application);
  return url.href;
}

// element creates an element. An attribute whose name starts with "on" is an event listener.
export function element(tag, attributes = {}, ...children) {
  const e = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith("on")) e.addEventListener(name.slice(2), value);
    else if (name === "href") e.setAttribute(name, inApplication(value));
    else if (value !== undefined && value !== false) e.setAttribute(name, value === true ? "" : value);
  }
  e.append(...children.flat().filter(Boolean));
  return e;
}

const withCommands = (...parts) => parts.flat().flatMap((part) => (typeof part === "string" ? prose(part) : part));

export const button = (label, onclick, attributes = {}) => element("button", { type: "button", onclick, ...attributes }, label);
export const link = (label, href, kind = "") => element("a", { href, class: "button " + kind }, label);
export const card = (title, ...children) => element("section", { class: "card" }, element("h2", {}, title), ...children);
export const bullets = (items = [], kind) => items.length > 0 && element("ul", { class: kind }, items.map((item) => element("li", {}, withCommands(item))));
export const banner = (level, title, ...children) => element("div", { class: "banner " + level, tabindex: -1 }, element("strong", {}, title), withCommands(...children));
export const plural = (n, noun) => `${n} ${noun}${n === 1 ? "" : "s"}`;

export const workspace = document.querySelector("#workspace");
export const tools = document.querySelector("#tools");

let leaving = false;

// task returns an event listener that runs one action at a time, and reports its failure.
export function task(action) {
  return async (event) => {
    event?.preventDefault();
    if (workspace.ariaBusy === "true") return;
    workspace.ariaBusy = "true";
    try {
      await action();
    } catch (failure) {
      report(failure.message, true);
    } finally {
      workspace.ariaBusy = String(leaving);
    }
  };
}

// show replaces a container's content with a banner, and moves the focus there.
export function show(container, message) {
  container.replaceChildren(message);
  message.focus({ preventScroll: true });
  message.scrollIntoView({ block: "center" });
}

let unsaved = false;
workspace.addEventListener("input", () => (unsaved = true));
addEventListener("beforeunload", (event) => unsaved && !leaving && event.preventDefault());

// leave opens another page without asking about unsaved input.
export function leave(address) {
  leaving = true;
  location.assign(inApplication(address));
}

// yamlEditor returns a text area with line numbers.
export function yamlEditor(label, text) {
  const input = element("textarea", { "aria-label": label, wrap: "off", spellcheck: "false", autocapitalize: "off", autocomplete: "off" });
  const numbers = element("pre", { "aria-hidden": "true" });
  let count = 0;
  function number(marked = []) {
    count = input.value.split("\n").length;
    input.rows = Math.max(count + 1, 12);
    const lines = Array.from({ length: count }, (_, i) => `${i + 1}\n`);
    numbers.replaceChildren();
    let from = 0;
    for (const line of [...new Set(marked)].filter((n) => n >= 1 && n <= count).sort((a, b) => a - b)) {
      numbers.append(lines.slice(from, line - 1).join(""), element("mark", {}, String(line)), "\n");
      from = line;
    }
    numbers.append(lines.slice(from).join(""));
    input.ariaInvalid = String(marked.length > 0);
  }
  function select(line) {
    const lines = input.value.split("\n");
    const start = lines.slice(0, line - 1).reduce((sum, text) => sum + text.length + 1, 0);
    input.focus({ preventScroll: true });
    input.setSelectionRange(start, start + (lines[line - 1] ?? "").length);
    [...numbers.children].find((mark) => mark.textContent === String(line))?.scrollIntoView({ block: "center" });
  }
  input.value = text;
  const initial = input.value;
  input.addEventListener("input", () => input.value.split("\n").length !== count && number());
  number();
  return {
    node: element("div", { class: "yaml" }, numbers, input),
    changed: () => input.value !== initial,
    read: () => (text.includes("\r\n") ? input.value.replaceAll("\n", "\r\n") : input.value),
    // mark highlights the lines of findings, and returns a list item for each.
    mark(findings) {
      number(findings.map((f) => f.line).filter(Boolean));
      const jump = (line) => element("a", { href: "#", onclick: (event) => (event.preventDefault(), select(line)) }, `Line ${line}`);
      return findings.map((f) => (f.line ? [jump(f.line), ": ", f.text] : f.text));
    },
  };
}

// helpLink opens a page of the manual beside the form, which keeps its input.
export const helpLink = (page) => element("a", { class: "help", href: `/manual/${page}`, target: "_blank" }, "Help");
