// The draft: a copy of the deployment file that collects edits until they are deployed together.
// The browser's tabs share it, and the node stores nothing of it.
import { call, report } from "./api.js";
import { decryptDraft, deleteDraft, encryptDraft, readDraft, removeSecrets, writeDraft } from "./drafts.js";
import { apiPath, application } from "./editor-dom.js";
import { fromBase64 } from "./encoding.js";

const isDefault = application === "default";

const json = async (path, body) => (await call(path, body)).json();

export const kinds = {
  locations: { section: "receive_locations", noun: "location", title: "Receive locations", side: "receive" },
  routes: { section: "routes", noun: "route", title: "Routes" },
  ports: { section: "send_ports", noun: "port", title: "Send ports", side: "send" },
  hosts: { section: "hosts", noun: "host", title: "Hosts" },
};

export const valueAt = (value, path) => path.reduce((v, key) => (v && Object.hasOwn(v, key) ? v[key] : undefined), value);
export const same = (a, b) => JSON.stringify(a) === JSON.stringify(b);

// deployed is the file that runs now.
export let deployed;

// draft has these properties:
//
//   base          the version that it was edited from
//   name, source  the file
//   steps         the edits, for repeating them on a newer version; null after an edit of the whole file
//   files         the steps' files that the workbench has changed, if any
//   secrets       the names of the secrets that were stored for it
//   sent          true once the user has tried to deploy it
export let draft;

// stored is the text from which draft was read, or null.
let stored;
// unsavedSecrets were stored for this page's form, which is not in the draft yet.
let unsavedSecrets = [];
addEventListener("pagehide", () => removeSecrets(unsavedSecrets.splice(0)));

export const isEdited = () => draft.steps?.length !== 0;
export const isChangedElsewhere = () => readDraft(application) !== stored;

const unedited = () => ({ base: deployed.version, name: deployed.name, source: deployed.source, steps: [], secrets: [] });

async function read() {
  stored = readDraft(application);
  draft = stored === null ? unedited() : await decryptDraft(stored);
  if (draft) return;
  if (!confirm(`Your draft of ${application} cannot be opened, because the cluster's keys have changed. Discard it?`)) {
    throw new Error("Your draft was encrypted before the cluster's keys changed. Reload this page to discard it.");
  }
  await discard();
}

async function store(changed) {
  const next = { ...draft, ...changed, secrets: [...draft.secrets, ...unsavedSecrets] };
  const text = await encryptDraft(next);
  if (isChangedElsewhere()) throw new Error("Another tab has changed the draft, so nothing was saved. Copy your input, and reload this page.");
  writeDraft(application, text);
  unsavedSecrets = [];
  stored = text;
  draft = next;
}

const emptySource = isDefault ? "" : `application: ${application}\n`;
const emptyFile = (version) => ({ version, name: "deployment.yaml", source: emptySource });

async function newest() {
  if (isDefault) return json(apiPath("getDeploymentFile", "newest"));
  const [last] = await json(apiPath("listApplicationDeployments", application));
  return last && !last.removed ? json(apiPath("getDeploymentFile", last.version)) : emptyFile(last?.version ?? 0);
}

// editMark starts the name of an edited file, so that the history does not attribute it to the original.
export const editMark = "console edit of ";

// versionOfDraft returns the version as which the draft was deployed, if it was. The reply may have been lost.
async function versionOfDraft() {
  if (!draft.sent || draft.base === deployed.version) return undefined;
  const history = await json(apiPath("listApplicationDeployments", application));
  const next = history.findLast(({ version }) => version > draft.base);
  const file = next && (await json(apiPath("getDeploymentFile", next.version)));
  const hasFiles = Object.entries(draft.files ?? {}).every(([path, content]) => (file?.files?.[path] ?? content) === content);
  return file?.source === draft.source && hasFiles ? file.version : undefined;
}

// load reads the deployed file and the draft. If the draft turns out to be deployed, load ends it, and
// returns its version.
export async function load() {
  deployed = await newest().catch((failure) => {
    if (failure.problem?.status !== 404) throw failure;
    return emptyFile(0);
  });
  deployed.name = deployed.name.replace(editMark, "");
  await read();
  const version = await versionOfDraft();
  if (version) await discard(draft.source);
  return version;
}

// edit returns a file with changes applied, and with the entry at the path show.
export const edit = (file, changes = [], show = []) => json(apiPath("editDraft"), { name: file.name, source: file.source, changes, show });

export const test = (file, noun, name) => json(apiPath("testDraft"), { name: file.name, source: file.source, [noun]: name });

const stepFiles = () => draft.files && { ...deployed.files, ...draft.files };
const submit = (file, dryRun) => json(apiPath("deploy"), { name: file.name, source: file.source, files: stepFiles(), application, base: draft.base, dry_run: dryRun });
export const preview = (file) => submit(file, true);

// findingsOf returns a failure's validation errors as {line, text}, and throws any other failure.
// A finding has the form "FILE:LINE:COLUMN: PATH: PROBLEM", or lacks the position.
export function findingsOf(failure, fileName) {
  if (!failure.problem?.findings) throw failure;
  const all = failure.problem.findings.map((finding) => parseFinding(finding, fileName));
  return all.filter((f) => !f.warning);
}

export function parseFinding(finding, fileName) {
  const rest = finding.startsWith(fileName + ":") ? finding.slice(fileName.length + 1) : finding;
  const [, line, warning, text] = rest.match(/^(?:(\d+):\d+:)? ?(warning: )?(.*)$/s);
  return { line: Number(line ?? 0), warning: Boolean(warning), text };
}

// errorsIn returns a file's validation errors. Other failures are left for the review to show.
export const errorsIn = (file) => preview(file).then(() => [], (failure) => (failure.problem?.findings ? findingsOf(failure, file.name) : []));

// entryOf returns the path of the entry, or the table's row, that a path leads into.
const entryOf = (path) => path.slice(0, path[0] === "tables" ? 4 : 2);

// save makes a file the draft. before is the content that the changes were applied to. If another tab
// has edited the draft since this page loaded, the changes are repeated on its result.
export async function save(file, changes, before) {
  if (file.source === draft.source) return;
  const step = changes && { changes, entries: changes.map(({ path }) => [entryOf(path), valueAt(before, entryOf(path)) ?? null]) };
  if (step && isChangedElsewhere()) {
    const loaded = { deployed, draft, stored };
    try {
      await load();
      file = await repeat([step], loaded.draft.source, draft, "Another tab", "Copy your input, and reload this page.");
    } catch (failure) {
      ({ deployed, draft, stored } = loaded); // the form still shows that draft
      throw failure;
    }
  }
  await store({ name: file.name, source: file.source, steps: step && draft.steps ? [...draft.steps, step] : null });
}

// saveFiles replaces files of steps. Such an edit cannot be repeated on a newer version.
export async function saveFiles(files) {
  if (Object.keys(files).length > 0) await store({ files: { ...draft.files, ...files }, steps: null });
}

// locate returns the path that an entry has in other content. A route has no key, so it is found by
// its value, and a new one goes last.
function locate([path, was], content) {
  if (path[0] !== "routes" || (was !== null && same(valueAt(content, path), was))) return path;
  const routes = content.routes ?? [];
  return ["routes", String(was === null ? routes.length : routes.findIndex((route) => same(route, was)))];
}

const commentsIn = (source) => source.match(/(?<=^|\s)#.*/gm) ?? [];

// repeat applies steps, which were made on the text original, to another file. It fails if the author
// of that file has changed one of the same entries, and asks before it drops one of their comments.
async function repeat(steps, original, onto, author, remedy) {
  let file = await edit(onto);
  for (const { changes, entries } of steps) {
    const paths = entries.map((entry) => locate(entry, file.content));
    const [clash] = entries.find(([, was], i) => !same(valueAt(file.content, paths[i]) ?? null, was)) ?? [];
    if (clash) throw new Error(`${author} also changed ${clash[0] === "routes" ? "a route that you edited" : clash.join(".")}. ${remedy}`);
    file = await edit(file, changes.map((change, i) => ({ ...change, path: [...paths[i], ...change.path.slice(paths[i].length)] })));
  }
  const known = new Set([...commentsIn(original), ...commentsIn(file.source)]);
  const dropped = commentsIn(onto.source).filter((comment) => !known.has(comment));
  const question = [`${author} added comments that your edits would remove. Apply your edits anyway?`, "", ...dropped].join("\n");
  if (dropped.length > 0 && !confirm(question)) throw new Error("Your edits were not applied.");
  return file;
}

// rebase repeats the edits on the deployed file.
export async function rebase() {
  const base = draft.base > 0 && (await json(apiPath("getDeploymentFile", draft.base)).catch(() => null)); // the history is limited
  const file = await repeat(draft.steps, base?.source ?? "", deployed, `Version ${deployed.version}`, "Download your draft, discard it, and edit again.");
  await store({ base: deployed.version, name: file.name, source: file.source, sent: false });
}

// storeSecret stores a value and returns a reference to it. The name is always new, because changing
// an existing secret would affect the running deployment before the draft is deployed.
export async function storeSecret(label, value) {
  const suffix = crypto.getRandomValues(new Uint32Array(1))[0].toString(36);
  const name = `${label.replace(/[^\w.-]/g, "-").slice(0, 90)}.${suffix}`;
  await call(apiPath("setSecret", name), { value, trim_newline: true }).catch((failure) => {
    if (failure.problem?.status !== 403) throw failure;
    throw new Error(`Only an admin can store a secret. Ask an admin to create it and grant it to ${application}, then enter \${secret:NAME} instead of the value.`);
  });
  unsavedSecrets.push(name);
  return "${secret:" + name + "}";
}

// discard ends the draft, and removes the secrets that were stored for it and that source does not use.
// It leaves a draft that another tab has changed since.
export async function discard(source = "") {
  if (isChangedElsewhere()) return;
  stored = null;
  draft = unedited();
  await deleteDraft(application, source);
}

export async function deploy() {
  await store({ sent: true });
  const reply = await submit({ ...draft, name: editMark + draft.name }, false);
  await discard(draft.source);
  return reply;
}

export function downloadAs(path, content, type) {
  const href = URL.createObjectURL(new Blob([content], { type }));
  Object.assign(document.createElement("a"), { href, download: path.split(/[/\\]/).pop() }).click();
  URL.revokeObjectURL(href);
}

// download saves a deployment file, and the steps' files that the draft has changed.
export function download(file) {
  downloadAs(file.name.includes(" + ") ? "deployment.yaml" : file.name, file.source, "application/yaml");
  const paths = Object.keys(draft.files ?? {});
  for (const path of paths) downloadAs(path, fromBase64(draft.files[path]), "application/octet-stream");
  if (paths.length > 0) report(`The draft also changes ${paths.join(", ")}. Allow multiple downloads if your browser asks.`);
}

// notes says what the user should know before editing this kind of file.
export function notes() {
  if (/\.(json|toml)$/i.test(deployed.name)) return [`${deployed.name} is not YAML. Saving an entry converts it to YAML, without comments. Editing the whole file keeps its format.`];
  if (deployed.name.includes(" + ")) return [`This deployment was merged from ${deployed.name}. You are editing the merged file, and the original files do not change.`];
  return [];
}
