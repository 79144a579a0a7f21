// The fields for the secrets that are named after a new row, as in ${secret:token-${row}}.
import { call } from "./api.js";
import { apiPath, card, element } from "./editor-dom.js";
import { valueAt } from "./editor-draft.js";
import { secretValueField } from "./editor-fields.js";

const secretReference = /(?<!\$)\$\{secret:((?:[\w.-]|\$\{row(?::[^}]+)?\})+)\}/g;
const rowReference = /\$\{row(?::([^}]+))?\}/g;
const help = "The value is stored when you test or save, and stays if you discard the draft. Leave it empty if the secret exists.";

// patternsIn returns the secret names that depend on a row, in the entries that are repeated for a table.
function patternsIn(value, table) {
  if (value === null || typeof value !== "object") return [];
  if (value.for_each !== table) return Object.values(value).flatMap((child) => patternsIn(child, table));
  return [...JSON.stringify(value).matchAll(secretReference)].map(([, name]) => name).filter((name) => name.includes("${row"));
}

export class RowSecrets {
  // stored has the values that this page has stored, by name.
  stored = new Map();

  constructor(content, table) {
    this.fields = new Map(patternsIn(content, table).map((pattern) => [pattern, secretValueField(pattern, help)]));
    if (this.fields.size > 0) this.node = card("Secrets", element("div", { class: "form" }, [...this.fields.values()].map((f) => f.node)));
  }

  // store stores the entered values, and reports whether all were stored.
  async store(key, cells) {
    for (const [pattern, field] of this.fields) {
      const name = pattern.replace(rowReference, (_, column) => (column ? valueAt(cells, [column]) ?? "" : key));
      const value = field.read();
      if (value === undefined || value === this.stored.get(name)) continue;
      try {
        await this.confirmReplacement(name);
        await call(apiPath("setSecret", name), { value, trim_newline: true });
      } catch (failure) {
        field.fail(failure.message).focus();
        return false;
      }
      this.stored.set(name, value);
    }
    return true;
  }

  // Running endpoints may use an existing secret, and its value cannot be restored.
  async confirmReplacement(name) {
    if (this.stored.has(name)) return;
    const secrets = await (await call(apiPath("listSecrets"))).json();
    const existing = secrets.find((secret) => secret.name === name && !secret.unset);
    if (!existing) return;
    const users = existing.used_by?.length > 0 ? ` and is used by ${existing.used_by.join(", ")}` : "";
    if (!confirm(`Secret ${name} exists${users}. Replace its value now?`)) throw new Error(`Secret ${name} exists. To keep its value, leave this field empty.`);
  }
}
