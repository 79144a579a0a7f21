// The page that shows the draft with its differences and effects, and deploys it.
import { call } from "./api.js";
import { apiPath, banner, bullets, button, card, element, link, plural, show, task, tools, workspace } from "./editor-dom.js";
import { deploy, deployed, discard, download, draft, edit, findingsOf, isEdited, kinds, load, notes, parseFinding, preview, rebase, valueAt } from "./editor-draft.js";
import { consequences } from "./editor-groups.js";

const addressOf = (kind, key) => `/edit/${kind}/${encodeURIComponent(key)}${kind === "routes" ? "?draft" : ""}`;
const actions = (...all) => element("p", { class: "actions" }, ...all);
const part = (title, list) => (list ? [element("h3", {}, title), list] : []);

// See internal/lib/linediff.
const lineKinds = { "  - ": "removed", "  + ": "added", "    ": "unchanged", "  @ ": "note" };
const differences = (lines) =>
  lines.length > 0 && element("ul", { class: "differences" }, lines.map((line) => element("li", { class: lineKinds[line.slice(0, 4)] }, line)));

async function reload() {
  await load();
  await reviewPage();
  workspace.querySelector("[tabindex]")?.focus();
}

const discardButton = () =>
  button("Discard draft", task(async () => confirm("Discard all changes in the draft?") && (await discard(), await reload())), { class: "danger" });

// entries lists one section of the draft, with links to its forms.
function entries([name, kind], content) {
  const label = (key, entry) => (name === "routes" ? entry?.name ?? `route ${Number(key) + 1}` : key);
  const links = Object.entries(content[kind.section] ?? {}).map(([key, entry]) => link(label(key, entry), addressOf(name, key)));
  return element("section", { class: "card", id: name },
    element("div", { class: "heading" }, element("h2", {}, kind.title), link("New " + kind.noun, "/edit/" + name)),
    links.length > 0 ? element("div", { class: "entries scroll short" }, links) : element("p", { class: "dim" }, "None"));
}

// rowsOf lists the rows of one of the draft's tables, with links to their forms.
function rowsOf([name, table]) {
  const address = "/edit/tables/" + encodeURIComponent(name);
  const links = Object.keys(table?.rows ?? {}).map((key) => link(key, `${address}?row=${encodeURIComponent(key)}`));
  return element("section", { class: "card" },
    element("div", { class: "heading" }, element("h2", {}, "Table " + name), link("New row", address)),
    element("div", { class: "entries scroll short" }, links));
}

// withRemedy adds a link to the form in which a finding can be fixed.
function withRemedy({ text }, content) {
  const [, section, key, index, to] = text.match(/^(\w+)(?:\.([\w-]+)|\[(\d+)\])(?:\.to\[(\d+)\])?/) ?? [];
  const name = Object.keys(kinds).find((k) => kinds[k].section === section);
  const port = valueAt(content, [section, key ?? index, "to", to]);
  const missing = typeof port === "string" && valueAt(content, ["send_ports", port]) === undefined;
  const create = missing && [element("a", { href: "/edit/ports?name=" + encodeURIComponent(port) }, "Create port " + port), " · "];
  const fix = name ? element("a", { href: addressOf(name, key ?? index) }, `Edit ${kinds[name].noun} ${key ?? Number(index) + 1}`) : element("a", { href: "/edit/file" }, "Edit the file");
  return [text, element("br"), create, fix].flat();
}

async function conflict() {
  const compared = draft.base > 0 && (await call(`${apiPath("compareDeployments", deployed.version)}?from=${draft.base}`).catch(() => null));
  return card("Changes",
    banner("critical", `Version ${deployed.version} was deployed while you were editing. `, "Your draft is not deployed, because it would undo that change."),
    ...part(`Changes since version ${draft.base}`, compared && differences(await compared.json())),
    actions(draft.steps && button(`Apply my edits to version ${deployed.version}`, task(async () => (await rebase(), await reload())), { class: "primary" }), discardButton()));
}

// nextLink leads back to the message that the user has opened in the workbench, if any.
function nextLink() {
  const message = new URLSearchParams(location.search).get("message");
  return message ? element("a", { href: "/messages/" + encodeURIComponent(message) }, "Back to the message") : element("a", { href: "/" }, "Show the flow");
}

async function deployDraft() {
  let reply;
  try {
    reply = await deploy();
  } catch (failure) {
    if (failure.problem?.status === 409) await reload();
    if (draft.base === deployed.version) throw failure; // otherwise the page shows the conflict
    return;
  }
  await reload();
  const pending = bullets(reply.pending);
  const result = element("div");
  workspace.prepend(result);
  show(result, banner(pending ? "warning" : "ok", `Version ${reply.version} is deployed. `, nextLink(), pending));
}

// describeSteps returns a text for each step. Secrets, lists, mappings and URLs can hold a credential.
function describeSteps(label, steps, adapters) {
  if (!Array.isArray(steps)) return [];
  return steps.map((step, i) => {
    const known = adapters.flatMap((a) => a.steps ?? []).find((s) => s.name === step.step)?.schema?.properties;
    const isShown = (key, value) => known?.[key] && !known[key].writeOnly && typeof value !== "object" && !String(value).includes("://");
    const settings = Object.entries(step.with ?? {}).map(([key, value]) => (isShown(key, value) ? `${key}: ${value}` : `${key} is set`));
    return [`${label} ${i + 1}: ${step.step ?? step}`, step.when && `when: ${step.when}`, ...settings].filter(Boolean).join("\n  ");
  });
}

// additions describes the new endpoints. It shows only the properties that cannot hold a credential.
async function additions(content) {
  const shown = ["directory", "share", "mailbox", "queue", "topic", "stream", "pattern", "name", "host_keys", "after_delivery", "move_to", "if_exists"];
  const [before, adapters] = await Promise.all([edit(deployed), call(apiPath("listAdapters")).then((r) => r.json())]);
  return [kinds.locations, kinds.ports].flatMap(({ section, side, noun }) =>
    Object.entries(content[section] ?? {}).filter(([name]) => !valueAt(before.content, [section, name])).flatMap(([name, { adapter, endpoint, steps, response_steps, batch }]) => {
      const schema = adapters.find((a) => a.name === adapter)?.[side]?.schema;
      const isShown = (key) => shown.includes(key) && schema?.properties?.[key] && !schema.properties[key].writeOnly;
      const settings = Object.entries(endpoint ?? {}).map(([key, value]) => (isShown(key) ? `${key}: ${value}` : `${key} is set`));
      const lists = { step: steps, "response step": response_steps, "batch step": batch?.steps };
      settings.push(...Object.entries(lists).flatMap(([label, list]) => describeSteps(label, list, adapters)));
      return [...part(`New ${noun} ${name}`, bullets(["adapter: " + adapter, ...settings], "settings")), ...consequences(schema, endpoint).map((text) => banner("warning", text))];
    }));
}

async function changes(content) {
  if (draft.base !== deployed.version) return conflict();
  let reply;
  try {
    reply = await preview(draft);
  } catch (failure) {
    const found = failure.problem?.findings ? findingsOf(failure, draft.name).map((f) => withRemedy(f, content)) : [failure.message];
    return card("Changes", banner("critical", `The draft cannot be deployed yet: ${plural(found.length, "error")}.`, bullets(found)), actions(discardButton()));
  }
  if (!reply.changed) {
    return card("Changes", element("p", {}, "Only comments or formatting differ. They stay in the draft, and are deployed with your next change."), actions(discardButton()));
  }
  const warnings = reply.warnings.map((text) => parseFinding(text, draft.name).text);
  return card("Changes",
    element("p", { class: "dim", tabindex: -1 }, "The draft is valid. Deploy it now, or add more edits first."),
    ...part(draft.base > 0 ? `Differences from version ${draft.base}` : "Differences", differences(reply.differences)),
    ...(await additions(content)),
    reply.effects.length > 0 && banner("warning", "Effects on tracked items", bullets(reply.effects)),
    warnings.length > 0 && banner("warning", "Warnings", bullets(warnings)),
    actions(button(`Deploy version ${reply.version}`, task(deployDraft), { class: "primary" }), discardButton()));
}

// storedFiles lists the files that steps can use. The node keeps them for a draft that still lists them.
function storedFiles() {
  const about = ["Steps can list these files. Edit them in the workbench. To add one, or to download them all, use ", element("code", {}, "fairlead application show --dir DIR"), " and ", element("code", {}, "fairlead deploy"), "."];
  return deployed.files ? [card("Files", element("p", { class: "dim" }, about), bullets(Object.keys(deployed.files), "settings"))] : [];
}

export async function reviewPage() {
  if (!isEdited()) await discard(); // a form that was canceled may have stored secrets
  const { content } = await edit(draft);
  const start = deployed.version > 0 ? `The draft is the same as version ${deployed.version}.` : "A flow needs a receive location and a send port.";
  const summary = isEdited() ? await changes(content) : card("No changes", element("p", { class: "dim", tabindex: -1 }, start + " Edits are collected in this browser tab until you deploy them together."));
  tools.replaceChildren(link("Edit as YAML", "/edit/file"), button(isEdited() ? "Download draft" : "Download", () => download(draft)));
  workspace.replaceChildren(
    ...notes().map((note) => element("p", { class: "banner warning" }, note)),
    summary,
    ...storedFiles(),
    element("div", { id: "tables" }, Object.entries(content.tables ?? {}).map(rowsOf)),
    element("div", { class: "columns" }, Object.entries(kinds).map((kind) => entries(kind, content))));
}
