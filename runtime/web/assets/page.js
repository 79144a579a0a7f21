// Pages are readable without this script. It sends the commands of buttons and forms that have a
// data-post attribute:
//
//   data-post      the route; {NAME} stands for the form's field NAME
//   data-body      JSON that the fields are added to
//   data-ask       a question to confirm first; {target} stands for the choice in the form's select that has
//                  an ID and data-target, or for that attribute's value if the choice is empty; {messages}
//                  counts the selected messages
//   data-ask-for   names, separated by spaces; the question is asked only if the field "name" has one of them
//   data-preview   a dry run comes first, and its differences, effects and warnings are added to the question
//   data-warn      a dry run comes first, and if it has warnings, this question is asked about them
//   data-done      a warning to show after the command
//   data-result    text to show in the form's output; {NAME} stands for the reply's field NAME
//   data-download  the name under which to save a backup
import { call, report } from "./api.js";
import "./drafts.js";
import { soon } from "./live.js";
import "./zoom.js";

const main = document.querySelector("main");
const chosen = () => [...main.querySelectorAll("input[name=chosen]:checked")];
const fill = (text, values, escape = String) => text.replace(/\{(\w+)\}/g, (_, name) => escape(values[name]));

// assignments parses lines of KEY=VALUE. An error never quotes a line, which may have a password.
function assignments(text) {
  const values = new Map();
  for (const [i, line] of text.split("\n").entries()) {
    if (line.trim() === "") continue;
    const [, key, value] = line.trim().match(/^([a-z_]+\.[^=]+?)\s*=\s*(.*)$/) ?? [];
    if (!key) throw new Error(`Line ${i + 1} is not a setting. Write KEY=VALUE, such as notify.to=oncall@example.com.`);
    if (values.has(key)) throw new Error(`${key} is specified twice.`);
    values.set(key, value);
  }
  return Object.fromEntries(values);
}

// converters turn a field's text into the JSON value that its data-type asks for.
const converters = {
  number: Number,
  assignments,
  endOfMinute: (text) => new Date(`${text}:59.999`).toISOString(),
  list: (text) => text.split(",").map((item) => item.trim()).filter(Boolean),
  base64: (text) => btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join("")),
};

// requestOf returns the path and body of a button's or form's command.
function requestOf({ dataset, elements = [] }) {
  const filled = [...elements].filter((field) => field.name && field.value !== "");
  const values = Object.fromEntries(filled.map((field) => [field.name, (converters[field.dataset.type] ?? String)(field.value)]));
  const path = fill(dataset.post, values, encodeURIComponent);
  const body = JSON.parse(dataset.body ?? "{}");
  for (const [name, value] of Object.entries(values)) if (!dataset.post.includes(`{${name}}`)) body[name] = value;
  if ("chosen" in dataset) body.ids = chosen().map((box) => box.value);
  return [path, body];
}

// summarize describes a command's result in one line, and says whether it needs attention.
function summarize(reply) {
  const errors = Array.isArray(reply) ? reply.map((result) => result.error).filter(Boolean) : [];
  if (errors.length > 0) return [errors.join("\n"), true];
  if (reply?.summary) return [reply.summary, reply.passed === false];
  if (reply?.unconfirmed && "erased" in reply) return summarizeErasure(reply);
  if (reply?.incomplete) return ["The backup is incomplete.", true];
  if (reply?.changed === false) return ["Nothing changed, because that version equals the running one.", false];
  const skipped = reply?.skipped ?? [];
  if (skipped.length > 0) return [`Done for ${reply.done}, skipped ${skipped.length}: ${skipped[0].reason}.`, reply.done === 0];
  return [reply?.done > 1 ? `Done for ${reply.done} messages.` : "Done.", false];
}

const sentence = (text) => (text.endsWith(".") ? text : text + ".");

// reportResult shows a command's result with all of its warnings.
function reportResult(reply, done) {
  const [result, failed] = summarize(reply);
  const pending = Array.isArray(reply?.pending) ? reply.pending : [];
  const warnings = [reply?.warning, ...(reply?.warnings ?? []), ...pending, done].filter(Boolean);
  if (warnings.length === 0) return report(result, failed);
  report([sentence(result), ...warnings.map((text) => "Warning: " + sentence(text))].join("\n"), true);
}

function summarizeErasure({ erased, unfinished, unconfirmed }) {
  const problems = unconfirmed.map(({ node, reason }) => `The erasure is incomplete: node ${node} ${reason}.`);
  if (unfinished > 0) problems.push("An unfinished message was skipped. Resume or discard it, and erase again.");
  return [[`Erased ${erased === 1 ? "1 message" : `${erased} messages`}.`, ...problems].join(" "), problems.length > 0];
}

// download saves a backup, and returns its report. A script cannot read the trailer that other clients get.
async function download(path, body, name) {
  const parts = await (await call(path, { ...body, multipart: true })).formData();
  const href = URL.createObjectURL(parts.get("backup"));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  URL.revokeObjectURL(href);
  return JSON.parse(parts.get("report"));
}

// questionOf returns the question that the user must confirm before a command, if any.
function questionOf(source, body) {
  const { ask, askFor } = source.dataset;
  const name = source.elements?.name?.value;
  if (!ask || askFor?.split(" ").includes(name) === false) return undefined;
  const target = source.querySelector("select[data-target]");
  const messages = body.ids?.length === 1 ? "1 message" : `${body.ids?.length} messages`;
  const values = { target: target?.value || target?.dataset.target, messages, name };
  return ask.replace(/\{(target|messages|name)\}/g, (_, key) => values[key]);
}

async function previewOf(path, body) {
  const { effects, warnings, differences } = await (await call(path, { ...body, dry_run: true })).json();
  return [effects, warnings, differences].flatMap((lines) => lines ?? []);
}

async function isConfirmed(source, path, body) {
  const { preview, warn } = source.dataset;
  const lines = preview !== undefined || warn ? await previewOf(path, body) : [];
  const question = questionOf(source, body) ?? (lines.length > 0 && warn);
  return !question || confirm([question, lines.join("\n")].filter(Boolean).join("\n\n"));
}

async function send(source, button) {
  const output = source.dataset.result && source.querySelector("output");
  button.disabled = true;
  try {
    const [path, body] = requestOf(source);
    if (body.ids?.length === 0) return report("Select at least one message.", true);
    if (!(await isConfirmed(source, path, body))) return;
    if (output) output.value = ""; // an earlier result must not pass for this command's
    const reply = source.dataset.download ? await download(path, body, source.dataset.download) : await (await call(path, body)).json();
    source.reset?.();
    if (output) {
      output.value = fill(source.dataset.result, reply);
      output.dataset.name = reply.name;
      output.scrollIntoView({ block: "center" });
    }
    chosen().forEach((box) => (box.checked = false));
    reportResult(reply, source.dataset.done);
  } catch (failure) {
    report(failure.message, true);
  } finally {
    button.disabled = false;
    if (document.activeElement === document.body) button.focus({ preventScroll: true }); // disabling it dropped the focus
    soon();
  }
}

document.addEventListener("click", (event) => {
  const button = event.target.closest("button[data-post]");
  if (button) send(button, button);
  if (event.target.closest("button[data-choose]")) {
    const boxes = [...main.querySelectorAll("input[name=chosen]")];
    const all = boxes.some((box) => !box.checked);
    boxes.forEach((box) => (box.checked = all));
  }
});
document.addEventListener("submit", (event) => {
  if (!event.target.dataset.post) return;
  event.preventDefault();
  send(event.target, event.target.querySelector("button"));
});
document.addEventListener("keydown", (event) => {
  const isShortcut = event.key === "/" && !event.ctrlKey && !event.metaKey && !event.altKey;
  if (!isShortcut || event.target.closest("input, textarea, select, dialog")) return;
  event.preventDefault();
  document.querySelector("header [type=search]").focus();
});
const more = document.querySelector("#more");
more.addEventListener("click", () => (more.ariaExpanded = String(more.ariaExpanded !== "true")));
// scrollIntoView would make the first Tab start at the menu entry, past the skip link.
const current = document.querySelector("#navigation [aria-current]");
current?.closest("nav").scrollTo(current.offsetLeft + (current.offsetWidth - innerWidth) / 2, 0);
document.documentElement.classList.add("scripted");
