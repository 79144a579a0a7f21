// The page that creates, changes or deletes one location, port, route or host.
import { call, describeTest } from "./api.js";
import { apiPath, application, banner, bullets, button, card, element, inApplication, leave, link, plural, show, task, tools, workspace, yamlEditor } from "./editor-dom.js";
import { draft, edit, errorsIn, findingsOf, notes, save, storeSecret, test, valueAt } from "./editor-draft.js";
import { allFields, changesBetween, clearErrors, field, place } from "./editor-fields.js";
import { entryForm } from "./editor-form.js";

const validName = /^[a-z0-9][a-z0-9-]{0,62}$/;
const nameRule = "Use lowercase letters, digits and dashes.";

// defaultHost returns the changes that declare the host main, if the file only implies it.
function defaultHost(content) {
  const endpoints = [content.receive_locations, content.send_ports].flatMap((section) => Object.values(section ?? {}));
  const implied = Object.keys(content.hosts ?? {}).length === 0 && endpoints.some((e) => e?.host === undefined);
  return implied ? [{ path: ["hosts", "main"], value: { clustered: true } }] : [];
}

const usesTable = (value) => value !== null && typeof value === "object" && (typeof value.for_each === "string" || Object.values(value).some(usesTable));

// whyNoForm returns the title and advice for an entry that only the YAML view can show.
function whyNoForm(entry, content) {
  if ([entry, entry?.endpoint].some((value) => typeof value === "string")) return ["The form cannot show settings that come from one variable. ", "To change the variable, edit the whole file."];
  if (!content.tables || !usesTable(entry)) return undefined;
  const title = entry.for_each ? `This entry is repeated for each row of table ${entry.for_each}, so a change applies to all of them. ` : "The form cannot show a list that is repeated for the rows of a table. ";
  return [title, "To change one row, choose it ", element("a", { href: "/edit#tables" }, "in the draft"), "."];
}

export class EntryPage {
  // earlier has the changes from before the last switch between form and YAML, with paths below the entry.
  earlier = [];
  body = element("div");
  outcome = element("div");

  constructor(kind, key, schema, adapters, original) {
    Object.assign(this, { kind, key, schema, adapters, original, isNew: key === "", isRoute: kind.section === "routes" });
    if (this.isNew && this.isRoute) this.key = String(original.content.routes?.length ?? 0);
    if (this.key === "") {
      const proposed = new URLSearchParams(location.search).get("name") ?? undefined;
      this.name = field({ type: "string", description: nameRule }, proposed, { name: "name", required: true });
    }
  }

  path() {
    return [this.kind.section, this.key || (this.name.read() ?? "unnamed")];
  }

  render(file) {
    const { kind } = this;
    this.switches = ["Form", "YAML"].map((label) => button(label, task(() => this.switchTo(label))));
    tools.append(element("span", { class: "tabs switch", role: "group", "aria-label": "View" }, this.switches));
    const submit = element("div", { class: "actions submit" },
      element("button", { class: "primary" }, "Save to draft"),
      (kind.side || kind.section === "tables") && button("Test connection", task(() => this.test())),
      link("Cancel", "/edit"),
      !this.isNew && file === this.original && button("Delete", task(() => this.remove()), { class: "danger" }));
    this.node = element("form", { novalidate: true, onsubmit: task(() => this.save()) }, this.body, this.outcome, submit);
    this.body.addEventListener("input", () => this.outcome.querySelector(".tested")?.remove());
    workspace.append(...notes().map((note) => element("p", { class: "banner warning" }, note)), this.node);
    this.draw("Form", file);
  }

  draw(view, file) {
    const { kind, schema } = this;
    const adapters = this.adapters.filter((a) => a[kind.side] && a.name !== "fairlead-batch"); // ports use it through their batch section
    const steps = this.adapters.flatMap((a) => a.steps ?? []).sort((a, b) => a.name.localeCompare(b.name));
    const { content } = this.original;
    const proposed = kind.side ? { host: Object.keys(content.hosts ?? {})[0] ?? "main" } : this.isRoute ? {} : { clustered: true };
    this.entry = this.isNew && this.earlier.length === 0 ? undefined : valueAt(file.content, this.path()) ?? {};
    const noForm = whyNoForm(this.entry, content);
    if (noForm) view = "YAML";
    this.form = view === "Form" && entryForm({ kind, schema, entry: this.entry ?? proposed, content, adapters, steps, first: this.name?.node });
    this.yaml = view === "YAML" && yamlEditor(`YAML of the ${kind.noun}`, file.entry);
    const name = () => (this.name ? [card("General", element("div", { class: "form" }, this.name.node))] : []);
    this.body.replaceChildren(...(this.form ? this.form.nodes : [...name(), card("YAML", this.yaml.node)]));
    if (noForm) this.body.prepend(banner("off", ...noForm));
    this.outcome.replaceChildren();
    this.switches[0].parentNode.hidden = Boolean(noForm) && this.earlier.length === 0;
    this.switches.forEach((b) => (b.ariaPressed = String(b.textContent === view)));
  }

  // ownChanges returns all changes to the entry. It first stores the secrets that were entered.
  async ownChanges() {
    if (this.yaml) return this.yaml.changed() ? [...this.earlier, { path: [], yaml: this.yaml.read() }] : this.earlier;
    for (const f of allFields(this.form)) await f.storeSecret?.((property, value) => storeSecret(`${application === "default" ? "" : application + "."}${this.path().at(-1)}.${property}`, value));
    return [...this.earlier, ...changesBetween(this.entry, this.form.read() ?? {})];
  }

  // apply returns the draft with the input applied, or nothing after showing why it cannot.
  async apply() {
    const own = await this.ownChanges();
    const changes = own.map((change) => ({ ...change, path: [...this.path(), ...change.path] }));
    const implied = defaultHost(this.original.content); // declaring any host ends the default
    if (this.kind.section === "hosts") changes.unshift(...implied);
    try {
      let file = await edit(draft, changes, this.path());
      const host = this.hostOf(file.content);
      if (typeof host === "string" && validName.test(host) && valueAt(file.content, ["hosts", host]) === undefined) {
        changes.unshift(...implied, { path: ["hosts", host], value: { clustered: true } });
        file = await edit(draft, changes, this.path());
      }
      return { file, changes, own };
    } catch (failure) {
      const findings = findingsOf(failure, "entry");
      show(this.outcome, banner("critical", "This change cannot be applied.", bullets(this.yaml ? this.yaml.mark(findings) : findings.map((f) => f.text))));
    }
  }

  // submit is apply for input that is about to be saved or tested.
  async submit(required = true) {
    return this.checkInput(required) && this.apply();
  }

  hostOf(content) {
    return valueAt(content, [...this.path(), "host"]);
  }

  async switchTo(view) {
    if (Boolean(this.form) === (view === "Form") || (this.name?.read() && !this.checkInput(false))) return;
    const applied = await this.apply();
    if (!applied) return;
    this.earlier = applied.own;
    this.draw(view, applied.file);
  }

  // checkInput reports whether the name is usable and, optionally, whether the required fields are filled.
  checkInput(required = true) {
    clearErrors(this.node);
    this.outcome.replaceChildren();
    const controls = [];
    if (this.name && !validName.test(this.name.read() ?? "")) controls.push(this.name.fail(this.name.read() ? "This name is not valid." : "Enter a name."));
    else if (this.name && valueAt(this.original.content, this.path()) !== undefined) controls.push(this.name.fail(`A ${this.kind.noun} with this name exists.`));
    if (required && this.form) controls.push(...this.form.missing().map((f) => f.fail("This is required.")));
    controls[0]?.focus();
    return controls.length === 0;
  }

  // showErrors puts findings at their fields or lines, and summarizes them.
  showErrors(findings, file, ...actions) {
    const title = `This ${this.kind.noun} has ${plural(findings.length, "error")}.`;
    const rest = (f) => (f.text.startsWith(this.prefix()) ? f.text.slice(this.prefix().length) : f.text);
    const short = (f) => rest(f).replace(/^[.:] ?/, "");
    const footer = actions.length > 0 && element("p", { class: "actions" }, actions);
    if (this.yaml) {
      const lineOf = (f) => (file.entry_line && f.line ? Math.max(1, f.line - file.entry_line + 1) : 0);
      return show(this.outcome, banner("critical", title, bullets(this.yaml.mark(findings.map((f) => ({ line: lineOf(f), text: short(f) })))), footer));
    }
    const controls = findings.map((f) => place(this.form, rest(f)));
    for (const control of controls) control?.closest("details")?.setAttribute("open", "");
    show(this.outcome, banner("critical", title, bullets(findings.map(short)), footer));
    controls.find(Boolean)?.focus();
  }

  prefix() {
    return this.isRoute ? `routes[${this.key}]` : this.path().join(".");
  }

  // isOwn reports whether a finding must be fixed here. A port that does not exist yet can be added next.
  isOwn({ text }, content) {
    const rest = text.startsWith(this.prefix()) ? text.slice(this.prefix().length) : "";
    const port = valueAt(content, [...this.path(), "to", rest.match(/^\.to\[(\d+)\]/)?.[1]]);
    return /^[.:[]/.test(rest) && (port === undefined || !validName.test(port) || valueAt(content, ["send_ports", port]) !== undefined);
  }

  async save() {
    const applied = await this.submit();
    if (!applied) return;
    const findings = (await errorsIn(applied.file)).filter((f) => this.isOwn(f, applied.file.content));
    if (findings.length === 0) return this.keep(applied);
    const anyway = task(async () => this.keep(await this.submit(false)));
    this.showErrors(findings, applied.file, button("Save with errors", anyway));
  }

  async keep(applied) {
    if (!applied) return;
    await save(applied.file, applied.changes, this.original.content);
    leave("/edit");
  }

  async test() {
    const applied = await this.submit();
    if (!applied) return;
    show(this.outcome, banner("off", "Connecting…"));
    const results = [];
    try {
      for (const [noun, name] of this.tested(applied.file.content)) {
        const { level, title, details } = describeTest(await test(applied.file, noun, name));
        results.push(banner(level, `${noun} ${name}: ${title}`.replace(/^./, (c) => c.toUpperCase()), bullets(details)));
      }
    } catch (failure) {
      this.outcome.replaceChildren();
      return this.showErrors(findingsOf(failure, applied.file.name), applied.file);
    }
    if (results.length === 0) results.push(banner("off", "No location or port is repeated for this table."));
    show(this.outcome, element("div", { class: "tested", tabindex: -1 }, results));
  }

  // tested returns the noun and name of each endpoint to test. A repeated entry is tested for its first row.
  tested(content) {
    const table = valueAt(content, [...this.path(), "for_each"]);
    const [row] = Object.keys(valueAt(content, ["tables", table, "rows"]) ?? {});
    return [[this.kind.noun, [this.path()[1], row].filter(Boolean).join("-")]];
  }

  async remove() {
    if (!confirm(`Delete this ${this.kind.noun} from the draft? Nothing changes until you deploy.`)) return;
    const changes = [{ path: this.path() }];
    await this.keep({ file: await edit(draft, changes), changes });
  }
}

export async function entryPage(kind, key, deploymentSchema) {
  // Links on the other pages have a route's index in the deployed file, which may differ from the draft's.
  const routesMoved = draft.steps?.some((step) => step.changes.some((c) => c.path[0] === "routes" && c.path.length === 2)) ?? true;
  if (kind.section === "routes" && key !== "" && routesMoved && !new URLSearchParams(location.search).has("draft")) return location.replace(inApplication("/edit#routes"));
  const [original, adapters] = await Promise.all([edit(draft, [], key ? [kind.section, key] : []), call(apiPath("listAdapters")).then((r) => r.json())]);
  const implied = kind.section === "hosts" ? defaultHost(original.content) : [];
  const file = key !== "" && implied.length > 0 ? await edit(draft, implied, [kind.section, key]) : original;
  if (key !== "" && valueAt(file.content, [kind.section, key]) === undefined) {
    return workspace.append(element("div", { class: "card empty" }, element("h2", {}, `The draft has no such ${kind.noun}`), element("p", {}, link("Show the draft", "/edit"))));
  }
  const about = deploymentSchema.properties[kind.section];
  new EntryPage(kind, key, about.items ?? about.additionalProperties, adapters, original).render(file);
}
