// Shows the messages at one point of a run.
import { button, element, plural } from "./editor-dom.js";
import { showViewer } from "./viewer.js";
import { fromBase64 } from "./encoding.js";

// Less than the viewer's own first excerpt, because several viewers are drawn after every edit.
const firstBytes = 2 << 10;
const levels = { ok: "ok", dropped: "warning", failed: "critical" };

function viewerOf({ content, size }) {
  const node = element("div", { class: "viewer" });
  const bytes = fromBase64(content);
  const note = bytes.length < size ? `Only the start of ${size.toLocaleString("en-US")} bytes is shown. A saved test has the whole output.` : undefined;
  let reads = 0;
  showViewer(node, (offset, limit) => {
    const length = reads++ === 0 ? firstBytes : limit;
    return { bytes: bytes.subarray(offset, offset + length), size: bytes.length, note };
  });
  return node;
}

// failedRecord returns the record that a transform's error names, because it may be far down in the input.
function failedRecord({ reason, content, properties }) {
  const [, number] = reason.match(/^step \d+ \(transform\): record (\d+)/) ?? [];
  if (!number || properties?.["fairlead.position"]) return undefined; // a part's number refers to the whole message
  const exact = (_, value, { source }) => (typeof value === "number" ? JSON.rawJSON(source) : value);
  try {
    const text = new TextDecoder().decode(fromBase64(content)).trim();
    const records = JSON.parse(text.startsWith("[") ? text : `[${text.replace(/\s*\n\s*/g, ",")}]`, exact);
    return JSON.stringify(records[number - 1]).replace(/^(.{500}).+/s, "$1…");
  } catch {
    return undefined; // the content is incomplete, or the browser cannot keep numbers exact
  }
}

function totalsOf({ unit, in: read, out, skipped }) {
  return `${plural(read, unit.slice(0, -1))} in, ${out} out${skipped ? `, ${skipped} skipped` : ""}`;
}

// outputView shows one message at a time, a failed one first. Its options are:
//
//   caption      returns the heading for a message
//   withContent  returns whether to show a message's content and properties
//   goToLine     selects a line of the step's program
export function outputView({ caption, withContent = () => true, goToLine }) {
  const title = element("span");
  const badges = element("span", { class: "chips" });
  const choice = element("select", { "aria-label": "Message to show", hidden: true, oninput: choose });
  const body = element("div");
  const list = element("dl", { class: "settings" });
  const properties = element("details", { hidden: true }, element("summary", {}, "Properties"), list);
  let messages = [];
  let chosen = 0;
  let shown;

  function choose(event) {
    event.stopPropagation(); // it is not an edit
    chosen = choice.selectedIndex;
    draw(messages[chosen]);
  }

  function reasonOf(message) {
    const { state, reason } = message;
    const record = goToLine && failedRecord(message);
    const [, line] = reason.match(/the program failed on lines? (\d+)/) ?? [];
    const jump = line && goToLine && button(`Go to line ${line} of the program`, () => goToLine(Number(line)));
    return element("p", { class: "banner " + levels[state] }, reason, record && element("code", {}, record), jump);
  }

  function draw(message) {
    title.textContent = message ? caption(message) : "No output";
    properties.hidden = !message || !withContent(message);
    body.replaceChildren();
    if (message?.reason) body.append(reasonOf(message));
    if (properties.hidden) return;
    body.append(viewerOf(message));
    list.replaceChildren(...Object.entries(message.properties ?? {}).flatMap(([name, value]) => [element("dt", {}, name), element("dd", {}, value)]));
  }

  function show(outputs = {}) {
    const text = JSON.stringify(outputs);
    if (text === shown) return; // keeps the viewer's position
    shown = text;
    messages = outputs.messages ?? [];
    const counts = Object.entries(outputs.counts ?? {});
    const total = counts.reduce((sum, [, n]) => sum + n, 0);
    badges.replaceChildren(...counts.map(([state, n]) => element("span", { class: "badge " + levels[state] }, total > 1 ? `${n} ${state}` : state)));
    if (outputs.totals) badges.prepend(element("span", { class: "badge" }, totalsOf(outputs.totals)));
    choice.replaceChildren(...messages.map((m) => element("option", {}, m.state === "ok" ? m.name : `${m.name} (${m.state})`)));
    if (total > messages.length) choice.append(element("option", { disabled: true }, plural(total - messages.length, "more message")));
    choice.hidden = total < 2;
    const failed = messages.findIndex((m) => m.state === "failed");
    choice.selectedIndex = failed >= 0 ? failed : Math.min(chosen, messages.length - 1);
    draw(messages[choice.selectedIndex]);
  }

  return { node: element("div", { class: "output" }, element("div", { class: "heading row" }, title, choice, badges), body, properties), show };
}
