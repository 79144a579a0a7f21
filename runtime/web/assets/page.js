// Pages are readable without this script. It sends the commands of buttons and forms that have a
// data-post attribute:
//
//   data-post      the route; {NAME} stands for the form's field NAME
//   data-body      JSON that the fields are added to
//   data-template  JSON with {NAME} in its strings, instead of data-body
//   data-ask       a question to confirm first; {target} stands for the choice in the form's select that has
//                  an ID and data-target, or for that attribute's value if the choice is empty; {messages}
//                  counts the selected messages
//   data-result    text to show in the form's output; {NAME} stands for the reply's field NAME
//   data-download  the name under which to save the reply
import { call, report } from "./api.js";
import { soon } from "./live.js";
import "./zoom.js";

const main = document.querySelector("main");
const chosen = () => [...main.querySelectorAll("input[name=chosen]:checked")];
const fill = (text, values, escape = String) => text.replace(/\{(\w+)\}/g, (_, name) => escape(values[name]));

// converters turn a field's text into the JSON value that its data-type asks for.
const converters = {
  number: Number,
  endOfMinute: (text) => new Date(`${text}:59.999`).toISOString(),
  list: (text) => text.split(",").map((item) => item.trim()).filter(Boolean),
  base64: (text) => btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join("")),
};

// requestOf returns the path and body of a button's or form's command.
function requestOf({ dataset, elements = [] }) {
  const filled = [...elements].filter((field) => field.name && field.value !== "");
  const values = Object.fromEntries(filled.map((field) => [field.name, (converters[field.dataset.type] ?? String)(field.value)]));
  const path = fill(dataset.post, values, encodeURIComponent);
  if (dataset.template) return [path, JSON.parse(fill(dataset.template, values, (text) => JSON.stringify(text).slice(1, -1)))];
  const body = JSON.parse(dataset.body ?? "{}");
  for (const [name, value] of Object.entries(values)) if (!dataset.post.includes(`{${name}}`)) body[name] = value;
  if ("chosen" in dataset) body.ids = chosen().map((box) => box.value);
  return [path, body];
}

// summarize describes a command's result in one line, and says whether it needs attention.
function summarize(reply) {
  const errors = Array.isArray(reply) ? reply.map((result) => result.error).filter(Boolean) : [];
  if (errors.length > 0) return [errors.join("\n"), true];
  if (reply?.summary && reply.warning) return [`${reply.summary}. ${reply.warning}`, true];
  if (reply?.summary) return [reply.summary, reply.passed === false];
  if (reply?.unconfirmed && "erased" in reply) return summarizeErasure(reply);
  const skipped = reply?.skipped ?? [];
  let result = reply?.done > 1 ? `Done for ${reply.done} messages.` : "Done.";
  if (skipped.length > 0) result = `Done for ${reply.done}, skipped ${skipped.length}: ${skipped[0].reason}.`;
  if (reply?.done && reply.warnings) return [`${result} Warning: ${reply.warnings.join(". Also, ")}.`, true];
  return [result, skipped.length > 0 && reply.done === 0];
}

function summarizeErasure({ erased, unfinished, unconfirmed }) {
  const problems = unconfirmed.map(({ node, reason }) => `The erasure is incomplete: node ${node} ${reason}.`);
  if (unfinished > 0) problems.push("An unfinished message was skipped. Resume or discard it, and erase again.");
  return [[`Erased ${erased === 1 ? "1 message" : `${erased} messages`}.`, ...problems].join(" "), problems.length > 0];
}

async function download(response, name) {
  const href = URL.createObjectURL(await response.blob());
  Object.assign(document.createElement("a"), { href, download: name }).click();
  URL.revokeObjectURL(href);
}

async function send(source, button) {
  const [path, body] = requestOf(source);
  if (body.ids?.length === 0) return report("Select at least one message.", true);
  const target = source.querySelector("select[data-target]");
  const messages = body.ids?.length === 1 ? "1 message" : `${body.ids?.length} messages`;
  const values = { target: target?.value || target?.dataset.target, messages };
  const question = source.dataset.ask?.replace(/\{(target|messages)\}/g, (_, name) => values[name]);
  if (question && !confirm(question)) return;
  button.disabled = true;
  try {
    const response = await call(path, body);
    const reply = source.dataset.download ? await download(response, source.dataset.download) : await response.json();
    source.reset?.();
    if (source.dataset.result) source.querySelector("output").value = fill(source.dataset.result, reply);
    chosen().forEach((box) => (box.checked = false));
    report(...summarize(reply));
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
const more = document.querySelector("#more");
more.addEventListener("click", () => (more.ariaExpanded = String(more.ariaExpanded !== "true")));
// scrollIntoView would make the first Tab start at the menu entry, past the skip link.
const current = document.querySelector("#navigation [aria-current]");
current?.closest("nav").scrollTo(current.offsetLeft + (current.offsetWidth - innerWidth) / 2, 0);
document.documentElement.classList.add("scripted");
