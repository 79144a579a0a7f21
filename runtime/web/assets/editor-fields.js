// Form fields, generated from a JSON Schema. A field has:
//
//   node            its element
//   read()          its value, or undefined if it is empty; the initial value until the user changes it
//   child(text)     for a text that starts with a path below the field, the next field and the rest
//   fail(message)   shows an error, and returns the control to focus
//   children()      the fields that it contains
//   storeSecret(f)  for a secret, replaces a typed value by the reference that f returns
import { prose } from "./api.js";
import { button, element } from "./editor-dom.js";
import { same, valueAt } from "./editor-draft.js";
import { grouped } from "./editor-groups.js";

let count = 0;
const newID = () => "field-" + ++count;
const isObject = (value) => typeof value === "object" && value !== null && !Array.isArray(value);
const textOf = (value) => (typeof value === "string" ? value : value === undefined || value === null ? "" : JSON.stringify(value));
const reference = /\$\{(secret|env|file|command):[^}]+\}/;
const isDuration = (schema) => schema.pattern?.includes("|ms|s|m|h)");

// resolve follows a reference within the schema root.
const resolve = (schema, root) => (schema?.$ref ? { ...valueAt(root, schema.$ref.split("/").slice(1)), ...schema } : isObject(schema) ? schema : {});

// field returns the field for a value. Options are name, required, bare (no visible label), suggestions,
// and root, the schema that references point into.
export function field(unresolved, value, options) {
  const schema = resolve(unresolved, options.root);
  const fits = (test) => value === undefined || value === null || test(value);
  if (schema.writeOnly && fits((v) => typeof v !== "object") && !["object", "array"].includes(schema.type)) return secretField(schema, value, options);
  if (schema.type === "array" && fits(Array.isArray)) return listField(schema, value, options);
  if ([schema.type].flat().includes("object") && fits(isObject)) {
    if (schema.properties) return groupField(schema, value, options);
    if (!options.bare) return mapField(schema, value, options);
  }
  return schema.enum || schema.type === "boolean" ? choiceField(schema, value, options) : textField(schema, value, options);
}

const caption = (tag, { name, required, bare }, id) =>
  element(tag, { for: id, class: bare && "hidden" }, name, required && element("small", {}, " required"));

// labeled surrounds a control with its label, description and error.
function labeled(control, description, options, ...extras) {
  const id = (control.id = newID());
  const error = element("p", { class: "critical", id: id + "-error" });
  const help = element("p", { class: "dim", id: id + "-help" }, description);
  control.name = options.name;
  control.ariaRequired = String(Boolean(options.required));
  control.setAttribute("aria-describedby", `${error.id} ${help.id}`);
  const frame = {
    node: element("div", { class: "field" }, caption("label", options, id), control, ...extras, error, help),
    control,
    fail(message) {
      error.append(...prose(message + "\n"));
      frame.control.ariaInvalid = "true";
      return frame.control;
    },
  };
  return frame;
}

// fieldset is like labeled, for a field that contains others.
function fieldset(schema, options, kind, ...content) {
  const error = element("p", { class: "critical", id: newID() });
  const help = element("p", { class: "dim" }, schema.description);
  const parts = kind === "group" ? [help, error, ...content] : [...content, error, help];
  const node = element("fieldset", { class: "field " + kind, name: options.name, "aria-describedby": error.id }, caption("legend", options), ...parts);
  return { node, fail: (message) => (error.append(...prose(message + "\n")), node.querySelector("input, select, textarea, button")) };
}

export function clearErrors(form) {
  form.querySelectorAll(".field > .critical").forEach((e) => e.replaceChildren());
  form.querySelectorAll(".field > [aria-invalid]").forEach((e) => e.removeAttribute("aria-invalid"));
}

// parse converts text to the schema's type. Other text, such as 10MiB or a reference, is left to the node.
function parse(schema, text) {
  if (schema.type === "string") return text;
  try {
    const value = JSON.parse(text);
    // Without a type, 1.10 may be a version or an identifier.
    const isExact = typeof value !== "number" || (Math.abs(value) <= Number.MAX_SAFE_INTEGER && (schema.type || String(value) === text));
    return isExact && (typeof value === "object" || ![schema.type].flat().includes("string")) ? value : text;
  } catch {
    return text;
  }
}

// Every template has this example, even a directory or an address. See sdk.Template.
const anyTemplate = "{{fairlead.id}}.xml";

function describe(schema) {
  const example = schema.examples?.find((text) => text !== anyTemplate);
  const parts = [schema.description];
  if (isDuration(schema)) parts.push("A duration, such as 30s, 5m or 2h.");
  else if (example !== undefined) parts.push(`Example: ${textOf(example)}`);
  if (Array.isArray(schema.type) && schema.properties) parts.push(`For details, write JSON with the keys ${Object.keys(schema.properties).join(", ")}.`);
  return parts.filter(Boolean).join(" ");
}

function textField(schema, value, options) {
  const fallback = textOf(schema.default);
  let input = element(textOf(value).includes("\n") ? "textarea" : "input", {
    placeholder: fallback && "Default: " + fallback, autocomplete: "off", autocapitalize: "off", spellcheck: "false",
  });
  input.value = textOf(value);
  if (input.localName === "textarea") input.rows = Math.min(input.value.split("\n").length, 20);
  const initial = input.value;
  const suggestions = options.suggestions ?? schema.then?.enum;
  const list = suggestions && element("datalist", { id: newID() }, suggestions.map((text) => element("option", { value: text })));
  if (list) input.setAttribute("list", list.id);
  const read = () => (input.value === initial ? value : input.value === "" ? undefined : parse(schema, input.value));
  const frame = labeled(input, describe(schema), options, list);
  // An input would turn the line breaks of a pasted certificate or query into spaces.
  input.addEventListener("beforeinput", (event) => {
    if (input.localName !== "input" || !event.data?.trim().includes("\n")) return;
    event.preventDefault();
    const area = element("textarea", { rows: 6, ...Object.fromEntries([...input.attributes].map((a) => [a.name, a.value])) });
    area.value = input.value;
    area.setRangeText(event.data, input.selectionStart, input.selectionEnd, "end");
    input.replaceWith(area);
    input = frame.control = area;
    area.focus();
    area.dispatchEvent(new Event("input", { bubbles: true }));
  });
  return Object.assign(frame, { read });
}

function choiceField(schema, value, options) {
  const choices = [undefined, ...(schema.enum ?? [true, false])];
  if (!choices.includes(value)) choices.push(value);
  const unset = options.required ? "Choose…" : schema.default === undefined ? "Default" : `Default: ${textOf(schema.default)}`;
  const select = element("select", {}, choices.map((choice, i) => element("option", { value: textOf(choice) }, i === 0 ? unset : textOf(choice))));
  select.selectedIndex = choices.indexOf(value);
  return { ...labeled(select, schema.description, options), read: () => choices[select.selectedIndex] };
}

// secretField shows a reference, but never a value.
function secretField(schema, value, options) {
  const hidden = textOf(value) !== "" && textOf(value).match(reference)?.[0] !== value;
  const input = element("textarea", { rows: 1, placeholder: hidden && "Unchanged", autocomplete: "off", autocapitalize: "off", spellcheck: "false" });
  const conceal = () => input.classList.toggle("concealed", input.value !== "" && !/^\$\{(secret|env|file|command):/.test(input.value));
  input.value = hidden ? "" : textOf(value);
  input.addEventListener("input", conceal);
  const remove = element("input", { type: "checkbox" });
  const help = `${schema.description ?? ""} A value that you enter is stored as a secret. You can also enter a reference, such as \${secret:NAME}.`;
  return {
    ...labeled(input, help, options, hidden && element("label", { class: "check" }, remove, "Remove the value from the file")),
    read: () => input.value || (hidden && !remove.checked ? value : undefined),
    async storeSecret(store) {
      if (input.value.match(reference)?.[0] === input.value.trim()) input.value = input.value.trim(); // a newline would be appended to the secret
      if (input.value === "" || reference.test(input.value)) return;
      input.value = await store(options.name, input.value);
      conceal();
    },
  };
}

// secretValueField takes the value of a secret whose name is given.
export function secretValueField(name, help) {
  const input = element("textarea", { rows: 1, class: "concealed", autocomplete: "off", autocapitalize: "off", spellcheck: "false" });
  return { ...labeled(input, help, { name }), read: () => input.value || undefined };
}

// rowsOf manages the rows of a list or map. create returns the fields of one row.
function rowsOf(schema, options, values, create) {
  const rows = [];
  const addButton = button("Add", () => add().querySelector("input, select, textarea").focus(), { "aria-label": "Add to " + options.name });
  const frame = fieldset(schema, options, schema.items?.type === "object" ? "group" : "", addButton);
  function add(value) {
    const row = create(value);
    const remove = () => (rows.splice(rows.indexOf(row), 1), node.remove(), addButton.focus());
    const node = element("div", { class: "item" }, row.map((f) => f.node), button("Remove", remove, { class: "quiet", "aria-label": "Remove from " + options.name }));
    rows.push(row);
    addButton.before(node);
    return node;
  }
  values.forEach((value) => add(value));
  return { ...frame, rows, children: () => rows.flat() };
}

const secretIf = (schema, inner) => (schema.writeOnly ? { ...inner, writeOnly: true } : inner);

function listField(schema, value, options) {
  const items = value?.length > 0 ? value : options.required || options.suggestions ? [undefined] : [];
  const described = { ...schema, description: [schema.description, schema.default?.length > 0 && `Default: ${schema.default.join(", ")}.`].filter(Boolean).join(" ") };
  const list = rowsOf(described, options, items, (item) => [field(secretIf(schema, schema.items), item, { ...options, required: false, bare: true })]);
  const filled = () => list.children().filter((f) => f.read() !== undefined);
  return {
    ...list,
    read: () => (filled().length > 0 ? filled().map((f) => f.read()) : value?.length > 0 ? undefined : value),
    child(text) {
      const [step, index] = text.match(/^\[(\d+)\]/) ?? [];
      return [filled()[index], text.slice(step?.length)];
    },
  };
}

// childOf finds the field whose key starts a text, as in ".key: problem" or '."a key"[0]: problem'.
function childOf(entries, text) {
  for (const [key, f] of entries) {
    const step = "." + (/^[\w-]+$/.test(key) ? key : JSON.stringify(key));
    if (text.startsWith(step) && /^[.:[]/.test(text.slice(step.length))) return [f, text.slice(step.length)];
  }
  return [];
}

// objectOf returns the entries that have a value. An object that was empty before stays.
function objectOf(entries, was) {
  const filled = entries.filter(([, value]) => value !== undefined);
  return filled.length > 0 ? Object.fromEntries(filled) : Object.keys(was ?? {}).length > 0 ? undefined : was;
}

function mapField(schema, value, options) {
  const map = rowsOf(schema, options, Object.entries(value ?? {}), ([key, item] = []) => [
    textField({ type: "string" }, key, { name: options.name + " key", bare: true }),
    field(secretIf(schema, schema.additionalProperties), item, { name: options.name + " value", bare: true, root: options.root }),
  ]);
  const entries = () => map.rows.filter(([key]) => key.read()).map(([key, f]) => [key.read(), f]);
  return { ...map, read: () => objectOf(entries().map(([key, f]) => [key, f.read() ?? ""]), value), child: (text) => childOf(entries(), text) };
}

function groupField(schema, value, options) {
  const group = properties(schema, value, { root: options.root, of: options.of });
  return { ...group, ...fieldset(schema, options, "group", element("div", { class: "form" }, group.children().map((f) => f.node))) };
}

// properties returns a field without a node, whose fields property has a field per key, starting with
// options.first or the required keys. Keys that the schema lacks get a field too, so that they can be
// removed. options.of has options by key; its property field replaces the generated field.
export function properties(schema, value, options) {
  const required = schema.required ?? [];
  const offered = Object.keys(schema.properties ?? {}).filter((key) => !schema.properties[key].doNotSuggest);
  const keys = new Set([...(options.first ?? required), ...offered, ...Object.keys(value ?? {})]);
  const fields = new Map();
  for (const name of keys) {
    const own = { name, required: required.includes(name), root: options.root, ...valueAt(options.of, [name]) };
    fields.set(name, own.field ?? field(secretIf(schema, valueAt(schema.properties, [name])), valueAt(value, [name]), own));
  }
  return {
    fields,
    required,
    children: () => [...fields.values()],
    child: (text) => childOf(fields, text),
    read: () => objectOf([...fields].map(([key, f]) => [key, f.read()]), value),
  };
}

// grid shows the fields that are required or set, and puts the others behind a disclosure.
export function grid(entries, isMain, summary) {
  const more = entries.filter(([key]) => !isMain(key));
  return [grouped(entries.filter(([key]) => isMain(key))), more.length > 0 && element("details", {}, element("summary", {}, summary), grouped(more))];
}

export const allFields = (f) => [f, ...(f.children?.() ?? []).flatMap(allFields)];

// place shows a finding at the innermost field that its path names. It returns the control, if any.
export function place(f, text) {
  const [child, rest] = f.child?.(text) ?? [];
  return (child && place(child, rest)) ?? f.fail?.(text.replace(/^[.:] ?/, ""));
}

// changesBetween returns the smallest changes that turn one value into another.
export function changesBetween(was, is, path = []) {
  // Steps that keep their places change one by one, so that their comments survive.
  const stepNames = (list) => Array.isArray(list) && list.map((item) => item?.step);
  const isStepList = ["steps", "response_steps", "batch.steps"].includes(path.join("."));
  if (isStepList && stepNames(was) && same(stepNames(was), stepNames(is))) return is.flatMap((step, i) => changesBetween(was[i], step, [...path, String(i)]));
  if (!isObject(was) || !isObject(is)) return same(was, is) ? [] : [{ path, value: is }];
  const keys = new Set([...Object.keys(is), ...Object.keys(was)]);
  return [...keys].flatMap((key) => changesBetween(valueAt(was, [key]), valueAt(is, [key]), [...path, key]));
}
