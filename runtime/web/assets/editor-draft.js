// The draft: a copy of the deployment file that collects edits until they are deployed together.
// It is kept in this tab's session storage, and the node stores nothing of it.
import { call, draftName, report } from "./api.js";
import { apiPath, application } from "./editor-dom.js";

const isDefault = application === "default";
const storageKey = isDefault ? draftName : `${draftName}.${application}`;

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
export let draft;

const unedited = () => ({ base: deployed.version, name: deployed.name, source: deployed.source, steps: [], secrets: draft?.secrets ?? [] });
const store = () => sessionStorage.setItem(storageKey, JSON.stringify(draft));
export const isEdited = () => draft.steps?.length !== 0;

const emptySource = isDefault ? "" : `application: ${application}\n`;
const emptyFile = (version) => ({ version, name: "deployment.yaml", source: emptySource });

async function newest() {
  if (isDefault) return json(apiPath("getDeploymentFile", "newest"));
  const [last] = await json(apiPath("listApplicationDeployments", application));
  return last && !last.removed ? json(apiPath("getDeploymentFile", last.version)) : emptyFile(last?.version ?? 0);
}

// editMark starts the name of an edited file, so that the history does not attribute it to the original.
const editMark = "console edit of ";

export async function load() {
  deployed = await newest().catch((failure) => {
    if (failure.problem?.status !== 404) throw failure;
    return emptyFile(0);
  });
  deployed.name = deployed.name.replace(editMark, "");
  draft = JSON.parse(sessionStorage.getItem(storageKey));
  if (!draft || !isEdited()) draft = unedited();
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

// save makes a file the draft. before is the content that the changes were applied to.
export function save(file, changes, before) {
  const entries = changes?.map(({ path }) => [entryOf(path), valueAt(before, entryOf(path)) ?? null]);
  if (file.source === draft.source) return;
  draft = { ...draft, name: file.name, source: file.source, steps: changes && draft.steps ? [...draft.steps, { changes, entries }] : null };
  store();
}

// saveFiles replaces files of steps. Such an edit cannot be repeated on a newer version.
export function saveFiles(files) {
  if (Object.keys(files).length === 0) return;
  draft = { ...draft, files: { ...draft.files, ...files }, steps: null };
  store();
}

// rebase repeats the edits on the deployed file, unless that has changed one of the same entries.
export async function rebase() {
  let file = await edit(deployed);
  for (const { changes, entries } of draft.steps) {
    const clash = entries.find(([path, was]) => !same(valueAt(file.content, path) ?? null, was));
    if (clash) throw new Error(`Version ${deployed.version} also changed ${clash[0].join(".")}. Download your draft, discard it, and edit again.`);
    file = await edit(file, changes);
  }
  draft = { ...draft, base: deployed.version, name: file.name, source: file.source };
  store();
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
  draft.secrets.push(name);
  store();
  return "${secret:" + name + "}";
}

// discard ends the draft, and removes the secrets that were stored for it and that source does not use.
export async function discard(source = "") {
  const unused = draft.secrets.filter((name) => !source.includes(name));
  draft.secrets = [];
  sessionStorage.removeItem(storageKey);
  await Promise.allSettled(unused.map((name) => call(apiPath("removeSecret", name), {}))); // the node refuses if one is in use
}

export async function deploy() {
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
  for (const path of paths) downloadAs(path, Uint8Array.from(atob(draft.files[path]), (c) => c.charCodeAt(0)), "application/octet-stream");
  if (paths.length > 0) report(`The draft also changes ${paths.join(", ")}. Allow multiple downloads if your browser asks.`);
}

// notes says what the user should know before editing this kind of file.
export function notes() {
  if (/\.(json|toml)$/i.test(deployed.name)) return [`${deployed.name} is not YAML. Saving an entry converts it to YAML, without comments. Editing the whole file keeps its format.`];
  if (deployed.name.includes(" + ")) return [`This deployment was merged from ${deployed.name}. You are editing the merged file, and the original files do not change.`];
  return [];
}
