// The workbench's entry point. After every edit, it sends the edits and the sample to the node, which
// keeps neither.
import { call, prose, report } from "./api.js";
import { apiPath, application, banner, element, leave, plural, show, task, workspace } from "./editor-dom.js";
import { deployed, downloadAs, draft, edit, isEdited, load, save, saveFiles } from "./editor-draft.js";
import { fromBase64 } from "./encoding.js";
import { responsesView } from "./workbench-responses.js";
import { propertiesEditor, sampleEditor } from "./workbench-sample.js";
import { isSend, stageView } from "./workbench-stage.js";

const typingPause = 10;
// A run that takes longer than this is canceled by the next edit. Waiting for a shorter one keeps its processes.
const slowRun = 1500;

const find = (selector) => document.querySelector(selector);
const json = async (...request) => (await call(...request)).json();
const sentence = (text) => text[0].toUpperCase() + text.slice(1);
const page = find("#editor").dataset;
const entry = find("#entry");

let base; // the application without this page's edits
let sample; // the test case that was loaded, and its editors
let requested = {}; // the last run that the user asked for, and its request as JSON
const stages = new Map(); // by their path in the file
const writtenPaths = new Map(); // by path in a run; the rows of a table share one
const carried = new Map(); // the edits of stages that are being reloaded, by path
const responses = new Map(); // by port

const open = (selection) => json(apiPath("openWorkbench"), { draft: base, ...selection });
const baseVersion = () => base.revision ?? base.base;
const changes = () => [...stages.values()].flatMap((stage) => stage.changes());
const editedFiles = () => Object.fromEntries([...stages.values()].flatMap((stage) => stage.editedFiles()));
const hasEdits = (stage) => stage.changes().length + stage.editedFiles().length > 0;
const editedStages = () => [...stages.values()].filter(hasEdits);

function setSample(test) {
  const start = test.port ? "port " + test.port : "location " + test.location;
  if ([...entry.options].some((option) => option.value === start)) entry.value = start;
  else if (test.port || test.location) report(`Application ${application} has no ${start}. Choose where the input starts.`, true);
  sample = { test, inputs: test.inputs.map((file) => sampleEditor("Input", file)), properties: propertiesEditor(find("#properties"), test.properties) };
  find("#inputs").replaceChildren(...sample.inputs.map((input) => input.node));
  responses.forEach((view) => view.node.remove());
  responses.clear();
  for (const port of new Set(test.responses?.map((file) => file.port))) {
    responses.set(port, responsesView(port, test.responses.filter((file) => file.port === port), test.response_properties?.[port]));
  }
}

async function loadMessage(id) {
  setSample(await json(apiPath("getMessageTestCase", id)));
  sample.message = id;
}

function request() {
  const [kind, name] = entry.value.split(" ");
  const inputs = sample.inputs.map((input) => input.read());
  const properties = sample.properties();
  for (const key of Object.keys(properties)) {
    // A stored message also has its name in properties such as file.name, which take precedence.
    if (/^\w+\.(name|path|attachment)$/.test(key) && properties[key] === sample.test.inputs[0].name) properties[key] = inputs[0].name;
  }
  return {
    draft: { ...base, changes: changes(), files: { ...base.files, ...editedFiles() } },
    case: {
      [kind]: name,
      id: sample.test.id,
      content_type: sample.test.content_type,
      properties,
      inputs,
      responses: [...responses.values()].flatMap((view) => view.files()),
      response_properties: Object.fromEntries([...responses].map(([port, view]) => [port, view.properties()])),
    },
  };
}

function setSummary(level, text) {
  find("#summary").className = level;
  find("#summary").replaceChildren(...prose(text));
}

function summarize(run) {
  if (run.needs_programs) return setSummary("dim", "Choose Run to see the results.");
  if (run.problem) return setSummary("critical", sentence(run.problem) + (run.needs_response ? ". Add one under that port." : ""));
  const count = (state, among) => among.reduce((sum, stage) => sum + (stage.results.counts?.[state] ?? 0), 0);
  const failed = count("failed", run.stages);
  const dropped = count("dropped", run.stages);
  const sent = count("ok", run.stages.filter((stage) => isSend(stage.path)));
  const parts = [`${plural(sent, "message")} would be sent`, failed && `${failed} failed`, dropped && `${dropped} dropped`, run.warnings && plural(run.warnings.length, "warning")];
  const level = run.warnings ? "warning" : "ok";
  setSummary(failed ? "critical" : level, parts.filter(Boolean).join(", "));
}

async function addStages(paths) {
  for (const reached of paths.filter((p) => !stages.has(writtenPaths.get(String(p))))) {
    const opened = await open({ path: reached });
    const path = opened.path ?? reached;
    writtenPaths.set(String(reached), String(path));
    if (stages.has(String(path))) continue;
    const stage = stageView(path, opened, carried.get(String(path)));
    carried.delete(String(path));
    stages.set(String(path), stage);
    find("#stages").insertBefore(stage.node, path[0] === "receive_locations" ? find("#stages").firstChild : null);
  }
}

async function showRun(run) {
  const all = run.stages ?? [];
  await addStages(all.map((stage) => stage.path));
  const reached = new Map(all.toReversed().map((stage) => [writtenPaths.get(String(stage.path)), stage]));
  for (const { path, called } of all) {
    if (called && !responses.has(path[1])) responses.set(path[1], responsesView(path[1]));
    const canned = isSend(path) && responses.get(path[1]);
    if (canned && !canned.node.isConnected) stages.get(writtenPaths.get(String(path)))?.extras.append(canned.node);
  }
  // While the user is in the middle of an expression, the last results are more useful than none.
  const broken = Boolean(run.problem && !run.needs_response);
  workspace.classList.toggle("outdated", broken);
  for (const [key, stage] of stages) {
    if (reached.has(key)) stage.node.hidden = false;
    if (broken) continue;
    stage.node.hidden = !reached.has(key) && !hasEdits(stage);
    stage.show(reached.get(key));
  }
  const warnings = [...(sample.test.warnings ?? []), ...(run.warnings ?? [])];
  find("#warnings").replaceChildren(...warnings.map((text) => element("p", { class: "banner warning" }, sentence(text) + ".")));
}

// showSteps shows the first steps while there is nothing to run them on.
async function showSteps({ location, port }) {
  await showRun({ stages: [{ path: [port ? "send_ports" : "receive_locations", port ?? location, "steps"] }] });
  setSummary("dim", "Paste an input, choose a file, or load a message.");
}

// findingsOf omits the positions, which are those in the whole file.
const findingsOf = (failure) => failure.problem?.findings?.map((text) => text.replace(/^.*?:\d+:\d+: /, "")).filter((text) => !text.startsWith("warning: "));

async function runOnce(signal) {
  try {
    await withNewest(async () => {
      const body = request();
      if (sample.test.blank && !body.case.inputs[0].content) return showSteps(body.case);
      let run = await json(apiPath("runWorkbench"), body, signal);
      find("#programs").hidden = !run.needs_programs;
      if (run.needs_programs && requested.body === JSON.stringify(body)) run = requested.run;
      await showRun(run);
      summarize(run);
    });
  } catch (failure) {
    if (signal.aborted) return;
    workspace.classList.add("outdated");
    setSummary("critical", findingsOf(failure)?.join("\n") ?? sentence(failure.message));
  }
}

let following = null; // the promise of followDeployment, while it runs

// withNewest repeats an action that has failed because a newer version was deployed.
async function withNewest(action) {
  await following;
  const used = baseVersion();
  try {
    return await action();
  } catch (failure) {
    if (failure.problem?.status !== 409) throw failure;
    following ??= followDeployment().finally(() => (following = null));
    await following;
    if (baseVersion() === used) throw failure;
    return withNewest(action);
  }
}

// followDeployment loads a newer version. Edits move to it only under fairlead dev, because a draft
// could undo another user's deployment.
async function followDeployment() {
  const { version, revision } = await open({ draft: { application } });
  if ((revision ?? version) === baseVersion() || base.source) return;
  if (page.mode !== "files" && editedStages().length > 0) return;
  await loadApplication();
  if (editedStages().length > 0) report("The files have changed, and this page still has edits that differ from them. Reload it to discard those.");
}

let running = null; // the AbortController of the current run
let pending = false;

// refresh runs until the results match the latest edit.
async function refresh() {
  pending = true;
  if (running) return;
  while (pending) {
    pending = false;
    running = new AbortController();
    const watch = setInterval(() => (pending ? running.abort() : setSummary("dim", "Running…")), slowRun);
    await runOnce(running.signal).catch((failure) => setSummary("critical", failure.message));
    clearInterval(watch);
  }
  running = null;
}

// runOnRequest is the only way to run programs, and does so only while the page warns about them.
async function runOnRequest(options) {
  setSummary("dim", "Running…");
  try {
    return await withNewest(async () => {
      const body = request();
      const run = await json(apiPath("runWorkbench"), { ...body, ...options, run_programs: !find("#programs").hidden });
      requested = { body: JSON.stringify(body), run };
      return run;
    });
  } finally {
    refresh();
  }
}

function downloadNotice(name, { replaces, edits }) {
  const title = `Downloaded ${name}.zip. `;
  const unpack = `Unpack it in the application's directory${replaces ? ", where it replaces " + replaces.join(", ") : ""}. `;
  if (!edits) return banner("ok", title, unpack);
  const advice = `The application was not deployed from one YAML file, so make these edits in your files before you run the test. They are also in ${name}.diff.`;
  return banner("warning", title, unpack, advice, element("pre", {}, edits));
}

async function saveTest() {
  const name = find("#save").elements.test.value.trim();
  find("#saved").replaceChildren();
  const run = await runOnRequest({ save_as: name });
  if (run.saved_to) {
    listTests((await open()).tests);
    const advice = editedStages().length > 0 ? "Save your edits to the files before you run it." : "";
    return show(find("#saved"), banner(advice ? "warning" : "ok", `Saved the test in ${run.saved_to}. `, advice));
  }
  downloadAs(name + ".zip", fromBase64(run.archive), "application/zip");
  show(find("#saved"), downloadNotice(name, run));
}

async function saveToDraft() {
  const all = changes();
  const [before, after] = await Promise.all([edit(draft), edit(draft, all)]);
  await save(after, all, before.content);
  await saveFiles(editedFiles());
  leave("/edit" + (sample.message ? "?message=" + encodeURIComponent(sample.message) : ""));
}

async function saveToFiles() {
  find("#saved").replaceChildren();
  const { files } = await withNewest(() => {
    const edits = editedStages().map((stage) => stage.edits());
    return json(apiPath("saveWorkbench"), {
      draft: request().draft,
      original_steps: edits.map(({ path, original }) => ({ path, steps: original })),
      original_files: Object.fromEntries(edits.flatMap((stage) => Object.values(stage.files)).map((file) => [file.name, file.original])),
    });
  }).catch((failure) => {
    throw failure.problem?.findings ? new Error("Nothing was saved.\n" + findingsOf(failure).join("\n")) : failure;
  });
  await following;
  stages.clear(); // the files have the edits now
  following = loadApplication().finally(() => (following = null));
  await refresh();
  show(find("#saved"), banner("ok", files ? `Saved ${files.join(", ")}.` : "The files already have all edits."));
}

function listTests(names = []) {
  const select = find("#tests");
  select.replaceChildren(select.options[0], ...names.map((name) => element("option", {}, name)));
  select.parentElement.hidden = names.length === 0;
}

async function loadApplication() {
  base = { application };
  if (page.mode === "draft") {
    await load();
    if (draft.base !== deployed.version) throw new Error("Your draft is older than the deployment. Update or discard it under Deployments.");
    if (isEdited()) base = { application, name: draft.name, source: draft.source, files: draft.files };
  }
  const { version, revision, locations = [], ports = [], tests } = await open();
  if (revision) base.revision = revision;
  else base.base = version;
  const selected = entry.value;
  const option = (value, label) => element("option", { value, selected: value === selected }, label);
  entry.replaceChildren(...locations.map((name) => option("location " + name, "Receive location " + name)), ...ports.map((name) => option("port " + name, "Send port " + name)));
  if (entry.length === 0) throw new Error("This application has no receive location or send port yet.");
  listTests(tests);
  for (const stage of editedStages()) carried.set(String(stage.path), stage.edits());
  stages.clear();
  writtenPaths.clear();
  find("#stages").replaceChildren();
  await addStages([...carried.values()].map(({ path }) => path));
}

function listen() {
  let typing;
  workspace.addEventListener("input", ({ target }) => {
    if (target.form || target.id === "tests") return;
    clearTimeout(typing);
    typing = setTimeout(refresh, typingPause);
  });
  find("#load").addEventListener("submit", task(async () => {
    await loadMessage(find("#load").elements.message.value.trim());
    refresh();
  }));
  find("#tests").addEventListener("change", task(async () => {
    const { test } = await open({ test: find("#tests").value });
    if (test) setSample(test);
    refresh();
  }));
  find("#run").addEventListener("click", task(runOnRequest));
  find("#save").addEventListener("submit", task(saveTest));
  find("#keep")?.addEventListener("click", task(saveToDraft));
  find("#write")?.addEventListener("click", task(saveToFiles));
  if (page.mode === "files") addEventListener("focus", refresh); // the user may have saved a file
  // A page from the back-forward cache has an outdated draft.
  addEventListener("pageshow", (event) => event.persisted && location.reload());
}

workspace.ariaBusy = "true";
try {
  await loadApplication();
  setSample({ blank: true, location: page.location, port: page.port, inputs: [{ name: "sample" }] });
  find("#load").elements.message.value = page.message;
  if (page.message) await loadMessage(page.message).catch((failure) => report(sentence(failure.message), true));
  workspace.hidden = false;
  listen();
  await refresh();
} catch (failure) {
  if ([401, 403].includes(failure.problem?.status)) find("#sign-in-first").hidden = false;
  else workspace.before(banner("critical", "The workbench cannot start. ", failure.message));
}
workspace.ariaBusy = "false";
