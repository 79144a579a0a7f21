// The page that shows the draft with its differences and effects, and deploys it.
import { call } from "./api.js";
import { apiPath, application, banner, bullets, button, card, element, link, plural, show, task, tools, workspace } from "./editor-dom.js";
import { deploy, deployed, discard, download, draft, edit, editMark, findingsOf, isChangedElsewhere, isEdited, kinds, load, notes, parseFinding, preview, rebase, valueAt } from "./editor-draft.js";
import { consequences } from "./editor-groups.js";

const addressOf = (kind, key) => `/edit/${kind}/${encodeURIComponent(key)}${kind === "routes" ? "?draft" : ""}`;
const actions = (...all) => element("p", { class: "actions" }, ...all);
const part = (title, list) => (list ? [element("h3", {}, title), list] : []);

// See internal/lib/linediff.
const lineKinds = { "  - ": "removed", "  + ": "added", "    ": "unchanged", "  @ ": "note" };
const differences = (lines) =>
  lines.length > 0 && element("ul", { class: "differences" }, lines.map((line) => element("li", { class: lineKinds[line.slice(0, 4)] }, line)));

// A finding's path counts routes from 0, and the console from 1.
const withRouteNumber = (text) => text.replace(/^routes\[(\d+)\](\.?)/, (_, index, dot) => `route ${Number(index) + 1}${dot && ", "}`);
const warningText = (warning) => withRouteNumber(parseFinding(warning.replace(editMark, ""), draft.name).text);

async function reload() {
  await reviewPage(await load());
  workspace.querySelector("[tabindex]")?.focus();
}

// onReviewed returns a listener that acts only on the draft that this page shows.
const onReviewed = (action) =>
  task(async () => {
    if (!isChangedElsewhere()) return action();
    await reload();
    throw new Error("Another tab has changed the draft. Review it again.");
  });

const discardButton = () =>
  button("Discard draft", onReviewed(async () => confirm("Discard all changes in the draft?") && (await discard(), await reload())), { class: "danger" });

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
  return [withRouteNumber(text), element("br"), create, fix].flat();
}

async function conflict() {
  const compared = draft.base > 0 && (await call(`${apiPath("compareDeployments", deployed.version)}?from=${draft.base}`).catch(() => null));
  return card("Changes",
    banner("critical", `Version ${deployed.version} was deployed while you were editing. `, "Your draft is not deployed, because it would undo that change."),
    ...part(`Changes since version ${draft.base}`, compared && differences(await compared.json())),
    actions(draft.steps && button(`Apply my edits to version ${deployed.version}`, onReviewed(async () => (await rebase(), await reload())), { class: "primary" }), discardButton()));
}

// nextLink leads back to the message that the user has opened in the workbench, if any.
function nextLink() {
  const message = new URLSearchParams(location.search).get("message");
  return message ? element("a", { href: "/messages/" + encodeURIComponent(message) }, "Back to the message") : element("a", { href: "/" }, "Show the flow");
}

function showDeployed(version, warnings) {
  const result = element("div");
  workspace.prepend(result);
  show(result, banner(warnings.length > 0 ? "warning" : "ok", `Version ${version} is deployed. `, nextLink(), bullets(warnings)));
}

// deployDraft takes the warnings that the preview has shown.
async function deployDraft(previewed) {
  let reply;
  try {
    reply = await deploy();
  } catch (failure) {
    const status = failure.problem?.status ?? 500;
    const isRefused = status < 500;
    if (isRefused && status !== 409) throw failure;
    const before = deployed.version;
    await reload().catch(() => {}); // the failure below says what to do
    if (deployed.version !== before) return; // the page shows the deployed draft, or the conflict
    throw isRefused ? failure : new Error(`${failure.message}\nThe draft may still have been deployed. Reload this page to find out.`);
  }
  const known = previewed.map(warningText);
  const warnings = reply.warnings.map(warningText).filter((text) => !known.includes(text));
  await reload();
  showDeployed(reply.version, [...reply.pending, ...warnings]);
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
  const warnings = reply.warnings.length > 0 && banner("warning", "Warnings", bullets(reply.warnings.map(warningText)));
  if (!reply.changed) {
    return card("Changes", element("p", {}, "Only comments or formatting differ. They stay in the draft, and are deployed with your next change."), warnings, actions(discardButton()));
  }
  return card("Changes",
    element("p", { class: "dim", tabindex: -1 }, "The draft is valid. Deploy it now, or add more edits first."),
    ...part(draft.base > 0 ? `Differences from version ${draft.base}` : `New application ${application}`, differences(reply.differences)),
    ...(await additions(content)),
    reply.effects.length > 0 && banner("warning", "Effects on tracked items", bullets(reply.effects)),
    warnings,
    actions(button(`Deploy version ${reply.version}`, onReviewed(() => deployDraft(reply.warnings)), { class: "primary" }), discardButton()));
}

// storedFiles lists the files that steps can use. The node keeps them for a draft that still lists them.
function storedFiles() {
  const about = ["Steps can list these files. Edit them in the workbench. To add one, or to download them all, use ", element("code", {}, "fairlead application show --dir DIR"), " and ", element("code", {}, "fairlead deploy"), "."];
  return deployed.files ? [card("Files", element("p", { class: "dim" }, about), bullets(Object.keys(deployed.files), "settings"))] : [];
}

// reviewPage draws the page. deployedAs is the version as which the last draft was found deployed, if any.
export async function reviewPage(deployedAs) {
  const { content } = await edit(draft);
  const start = deployed.version > 0 ? `The draft is the same as version ${deployed.version}.` : `Application ${application} does not exist yet. A flow needs a receive location and a send port.`;
  const summary = isEdited() ? await changes(content) : card("No changes", element("p", { class: "dim", tabindex: -1 }, start + " Edits are collected in this browser until you deploy them together."));
  tools.replaceChildren(link("Edit as YAML", "/edit/file"), button(isEdited() ? "Download draft" : "Download", () => download(draft)));
  workspace.replaceChildren(
    ...notes().map((note) => element("p", { class: "banner warning" }, note)),
    summary,
    ...storedFiles(),
    element("div", { id: "tables" }, Object.entries(content.tables ?? {}).map(rowsOf)),
    element("div", { class: "columns" }, Object.entries(kinds).map((kind) => entries(kind, content))));
  if (deployedAs) showDeployed(deployedAs, []);
}
