// The page that adds, changes or removes one row of a table.
import { card, element, link, workspace, yamlEditor } from "./editor-dom.js";
import { draft, edit, kinds, valueAt } from "./editor-draft.js";
import { EntryPage } from "./editor-entry.js";
import { properties } from "./editor-fields.js";
import { RowSecrets } from "./editor-row-secrets.js";

const rowKind = { section: "tables", noun: "row" };

// schemaOf describes a table's columns, going by the values that they have so far.
function schemaOf({ rows, defaults }) {
  const cells = [defaults, ...Object.values(rows)].flatMap((row) => Object.entries(row ?? {}));
  const columns = {};
  for (const [name, value] of cells) {
    columns[name] ??= { default: valueAt(defaults, [name]) };
    if (typeof value !== "string") continue;
    columns[name].type = "string";
    if (/^\$\{secret:[^}]+\}$/.test(value)) columns[name].writeOnly = true;
  }
  return { properties: columns, required: Object.keys(columns).filter((name) => valueAt(defaults, [name]) === undefined) };
}

class RowPage extends EntryPage {
  constructor(table, key, original) {
    super(rowKind, key, schemaOf(original.content.tables[table]), [], original);
    this.table = table;
    if (this.isNew) this.secrets = new RowSecrets(original.content, table);
  }

  path() {
    return ["tables", this.table, "rows", super.path()[1]];
  }

  draw(view, file) {
    this.entry = this.isNew && this.earlier.length === 0 ? undefined : valueAt(file.content, this.path()) ?? {};
    this.form = this.yaml = null;
    const fields = [this.name];
    if (view === "Form") {
      const form = properties(this.schema, this.entry, {});
      this.form = { ...form, missing: () => form.required.map((name) => form.fields.get(name)).filter((f) => f.read() === undefined) };
      fields.push(...form.children());
    } else {
      this.yaml = yamlEditor("YAML of the row", file.entry);
    }
    const nodes = fields.filter(Boolean).map((f) => f.node);
    this.body.replaceChildren(card("Columns", element("div", { class: "form" }, nodes), this.yaml?.node));
    if (this.secrets?.node) this.body.append(this.secrets.node);
    this.outcome.replaceChildren();
    this.switches.forEach((b) => (b.ariaPressed = String(b.textContent === view)));
  }

  async submit(required) {
    const applied = await super.submit(required);
    if (!applied || !this.secrets) return applied;
    const { defaults, rows } = applied.file.content.tables[this.table];
    const key = this.path()[3];
    return (await this.secrets.store(key, { ...defaults, ...rows[key] })) && applied;
  }

  // A row has no host of its own, even if it has such a column.
  hostOf() {
    return undefined;
  }

  // A finding about a repeated entry cites the row.
  isOwn({ text }) {
    return [".", ":", " ("].some((next) => text.includes(this.prefix() + next));
  }

  tested(content) {
    return [kinds.locations, kinds.ports].flatMap(({ section, noun }) =>
      Object.entries(content[section] ?? {}).filter(([, entry]) => entry?.for_each === this.table).map(([name]) => [noun, `${name}-${this.path()[3]}`]));
  }
}

export async function rowPage(table, key) {
  const path = ["tables", table, "rows", key];
  const original = await edit(draft, [], key ? path : []);
  if (valueAt(original.content, key ? path : path.slice(0, 3)) === undefined) {
    const title = `The draft has no such ${key ? "row" : "table"}`;
    return workspace.append(element("div", { class: "card empty" }, element("h2", {}, title), element("p", {}, link("Show the draft", "/edit"))));
  }
  new RowPage(table, key, original).render(original);
}
