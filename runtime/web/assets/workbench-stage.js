// One list of steps in the workbench: each step's editor beside its output, and then the result.
import { report } from "./api.js";
import { button, element } from "./editor-dom.js";
import { outputView } from "./workbench-output.js";
import { toBase64 } from "./encoding.js";
import { codeArea, contentEditor, edited, maxBytes } from "./workbench-sample.js";

const readOnly = document.querySelector("#editor").dataset.mode === "nowhere";
const newStep = "step: transform\nwith:\n  program: |\n    .\n";

export const isSend = ([section, , key]) => section === "send_ports" && key === "steps";

function titleOf(path) {
  if (path[0] === "receive_locations") return "Receive location " + path[1];
  return (isSend(path) ? "Send port " : "Response from ") + path[1];
}

function destinationOf({ state, name, to, routes }, path) {
  if (state === "ok" && isSend(path)) return "Would be sent as " + name;
  if (to) return `Goes to ${to.join(", ")}${routes ? ` (matches ${routes.join(", ")})` : ""}`;
  return { ok: "Goes back to the caller", dropped: "Would be dropped", failed: "Would be suspended" }[state];
}

function selectLine(area, number) {
  const lines = area.value.split("\n");
  const start = lines.slice(0, number - 1).reduce((sum, line) => sum + line.length + 1, 0);
  area.focus();
  area.setSelectionRange(start, start + (lines[number - 1] ?? "").length);
  area.scrollTop = (area.scrollHeight * number) / lines.length - area.clientHeight / 2;
}

// fileEditor keeps all editors of one file equal, because several steps can list it. stored is
// undefined for a new file, and original is the content on which the edit is based.
function fileEditor(name, stored, content = stored, original = stored) {
  const editor = contentEditor("File " + name, content);
  const twins = () => [...document.querySelectorAll("textarea[data-file]")].filter((area) => area.dataset.file === name && area !== editor.node);
  editor.node.dataset.file = name;
  editor.node.readOnly = readOnly;
  if (content === stored) editor.node.value = twins()[0]?.value ?? editor.node.value;
  else twins().forEach((area) => (area.value = editor.node.value));
  editor.node.addEventListener("input", () => twins().forEach((area) => (area.value = editor.node.value)));
  return { ...editor, name, original, isEdited: () => editor.read() !== stored };
}

// carriedFile returns an editor with an earlier edit, unless the stored file has become its copy.
function carriedFile(name, stored, earlier) {
  const isSaved = !earlier || (stored !== undefined && atob(stored).trimEnd() === atob(earlier.read()).trimEnd());
  return isSaved ? fileEditor(name, stored) : fileEditor(name, stored, earlier.read(), earlier.original ?? "");
}

// listFile returns the path under which a step lists a file. If the step has no list, it adds one.
function listFile(area, name) {
  const path = area.value.split(/[\s,"'[\]{}]+/).find((word) => word.endsWith("/" + name)) ?? name;
  if (!/^files:/m.test(area.value)) area.value = `${area.value.trimEnd()}\nfiles: [${JSON.stringify(path)}]\n`;
  else if (!area.value.includes(path)) report(`Add ${path} to the step's files.`);
  return path;
}

function stepRow(yaml, files, earlier, controls) {
  const area = Object.assign(codeArea("Step", yaml), { readOnly });
  const names = Object.keys({ ...files, ...earlier }).filter((name) => yaml.includes(name));
  const own = names.map((name) => carriedFile(name, files[name], earlier[name]));
  const fileList = element("div");
  const drawFiles = () => fileList.replaceChildren(...own.map((file) => element("label", { class: "step-file" }, file.name, file.node)));
  async function upload({ target }) {
    const [chosen] = target.files;
    if (!chosen) return;
    if (chosen.size > maxBytes) return report(`${chosen.name} exceeds the workbench's limit of ${maxBytes >> 20} MiB. Put it beside the application's files instead.`, true);
    const content = toBase64(new Uint8Array(await chosen.arrayBuffer()));
    const name = listFile(area, chosen.name);
    const i = own.findIndex((file) => file.name === name);
    own[i < 0 ? own.length : i] = fileEditor(name, files[name], content, own[i]?.original);
    target.value = "";
    drawFiles();
    edited(area);
  }
  const chooser = element("input", { type: "file", hidden: true, "aria-label": "File to add", onchange: upload });
  const addFile = button("Add file", () => chooser.click(), { class: "quiet" });
  drawFiles();
  function goToLine(number) {
    const programFile = area.value.match(/program_file: *["']?([^\s"',}]+)/)?.[1];
    const file = own.find(({ name }) => name === programFile);
    if (file) return selectLine(file.node, number);
    const lines = area.value.split("\n");
    const key = lines.findIndex((line) => line.includes("program:"));
    selectLine(area, key + 1 + (/program: *\|/.test(lines[key]) ? number : 0));
  }
  const output = outputView({ caption: (m) => `${m.state === "ok" ? "Output" : "Input"}: ${m.name}`, goToLine });
  const title = element("h3");
  const editors = element("div", {},
    element("div", { class: "heading row" }, title, !readOnly && [addFile, ...controls]), chooser, area, fileList);
  return { node: element("div", { class: "pair" }, editors, output.node), title, area, output, files: own };
}

// changesOf returns the changes that turn the steps before into the steps after. origins has the index that
// each step had before, if any. Steps are removed and moved, not rewritten, so that their comments follow them.
function changesOf(path, before, after, origins) {
  if (after.length === before.length && after.every((yaml, i) => yaml === before[i])) return [];
  if (after.length === 0) return [{ path }];
  const at = (i) => [...path, String(i)];
  const changes = [];
  const order = [...before.keys()]; // the steps that the file has after the changes so far
  const wanted = origins.map((origin) => {
    if (origin < before.length) return origin;
    const empty = { step: "" };
    changes.push(order.length === 0 ? { path, value: [empty] } : { path: at(order.length), value: empty });
    return order.push(order.length) - 1;
  });
  for (let i = before.length - 1; i >= 0; i--) {
    if (wanted.includes(i)) continue;
    changes.push({ path: at(i) });
    order.splice(i, 1);
  }
  wanted.forEach((step, i) => {
    for (let from = order.indexOf(step); from > i; from--) {
      changes.push({ path: at(from), move_up: true });
      order.splice(from - 1, 2, step, order[from - 1]);
    }
    if (after[i] !== before[step]) changes.push({ path: at(i), yaml: after[i] });
  });
  return changes;
}

// unlessSaved returns the typed text, or the saved one if that is its copy. Editors add or remove a final newline.
const unlessSaved = (typed, saved) => (typed === undefined || typed.trimEnd() === saved?.trimEnd() ? saved : typed);

// stageView shows the steps at a path of the deployment file. Its extras element is for responses.
// carried has the edits of the view that this one replaces, if any.
export function stageView(path, { steps = [], files = {}, note }, carried = {}) {
  const rows = [];
  const list = element("div");
  const extras = element("div");
  const result = outputView({ caption: (m) => destinationOf(m, path), withContent: (m) => m.state === "ok" && (isSend(path) || rows.length === 0) });
  const addButton = button("Add step", () => changed(add(newStep).area), { hidden: readOnly });

  function draw() {
    rows.forEach((row, i) => {
      row.title.textContent = `Step ${i + 1}`;
      row.area.ariaLabel = `${titleOf(path)}, step ${i + 1}`;
    });
    list.replaceChildren(...rows.map((row) => row.node));
  }

  function changed(focus) {
    draw();
    focus.focus();
    edited(list);
  }

  function add(yaml, origin) {
    const quiet = (label, action) => button(label, action, { class: "quiet" });
    const row = stepRow(yaml, files, carried.files ?? {}, [quiet("Move up", moveUp), quiet("Remove", remove)]);
    function moveUp({ target }) {
      const i = rows.indexOf(row);
      if (i > 0) rows.splice(i - 1, 2, row, rows[i - 1]);
      changed(target);
    }
    function remove() {
      rows.splice(rows.indexOf(row), 1);
      changed(addButton);
    }
    row.origin = origin;
    rows.push(row);
    return row;
  }

  const before = steps.map((yaml) => codeArea("Step", yaml).value);
  const texts = () => rows.map((row) => row.area.value);
  const origins = () => rows.map((row) => row.origin);
  const changes = () => changesOf(path, before, texts(), origins());
  const changedFiles = () => rows.flatMap((row) => row.files).filter((file) => file.isEdited());
  const keepsOrigins = carried.steps && JSON.stringify(carried.original) === JSON.stringify(steps);
  for (const [i, yaml] of (carried.steps ?? steps).entries()) add(unlessSaved(yaml, before[i]), keepsOrigins ? carried.origins[i] : i);
  const original = changes().length > 0 ? carried.original : steps;
  draw();
  const last = element("div", { class: "heading row" }, element("h3", {}, isSend(path) ? "Result" : "Routing"), addButton);
  const title = element("h2", {}, titleOf(path));
  return {
    node: element("section", { class: "card" }, title, note && element("p", { class: "banner off" }, note), list, element("div", { class: "pair" }, element("div", {}, last, extras), result.node)),
    path,
    extras,
    changes,
    editedFiles: () => changedFiles().map((file) => [file.name, file.read()]),
    edits: () => ({ path, original, origins: origins(), steps: changes().length > 0 ? texts() : null, files: Object.fromEntries(changedFiles().map((file) => [file.name, file])) }),
    show(stage) {
      if (stage) title.textContent = titleOf(stage.path); // it names the row whose results are shown
      rows.forEach((row, i) => row.output.show(stage?.steps?.[i]));
      result.show(stage?.results);
    },
  };
}
