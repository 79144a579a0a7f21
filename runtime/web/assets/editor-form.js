// The layout of the form for a location, port, route or host.
import { card, element, helpLink } from "./editor-dom.js";
import { valueAt } from "./editor-draft.js";
import { field, grid, properties } from "./editor-fields.js";
import { consequences } from "./editor-groups.js";
import { fitsStepsField, stepsField } from "./editor-steps.js";

// common are optional properties that most endpoints set.
const common = ["user", "password", "directory", "pattern", "name"];
// essential are properties that destroy data, or that are required unless another one is set.
const essential = ["after_delivery", "move_to", "after", "if_exists", "host_keys", "known_hosts", "private_key", "query", "stream", "queue", "topic"];

// endpointField has the properties of the adapter that is chosen.
function endpointField(kind, entry, adapters) {
  const node = card(kind.side === "receive" ? "Source" : "Destination");
  const byAdapter = new Map(); // keeps the input when the user switches back
  const warnings = element("div", { role: "status" });
  let current, schema;
  const warn = () => warnings.replaceChildren(...consequences(schema, current.read()).map((text) => element("p", { class: "banner warning" }, text)));
  node.addEventListener("change", warn);
  function choose(name) {
    const adapter = adapters.find((a) => a.name === name);
    schema = adapter?.[kind.side].schema ?? {};
    const value = name === entry.adapter ? entry.endpoint : undefined;
    // Without a schema, any property may be a secret.
    if (!byAdapter.has(name)) byAdapter.set(name, properties(adapter ? schema : { writeOnly: true }, value, { root: schema }));
    current = byAdapter.get(name);
    const about = adapter?.summary ?? (name ? `This node has no ${name} adapter, so its properties are not known.` : "Choose an adapter to see its properties.");
    const isMain = (key) => current.required.includes(key) || valueAt(value, [key]) !== undefined || common.includes(key) || essential.includes(key);
    node.replaceChildren(node.firstChild, element("p", { class: "dim" }, about, " ", adapter ? helpLink(`adapters/${name}.html`) : ""), warnings, ...grid([...current.fields], isMain, `Other ${name} settings`).filter(Boolean));
    warn();
  }
  choose(entry.adapter);
  return { node, choose, current: () => current, read: () => current.read() ?? {}, child: (text) => current.child(text), children: () => current.children() };
}

// entryForm returns the field of a whole entry, with its cards as nodes. first is a node to show first.
export function entryForm({ kind, schema, entry, content, adapters, steps, first }) {
  const names = (section) => ({ suggestions: Object.keys(content[section] ?? {}) });
  const of = { to: names("send_ports"), backup: names("send_ports"), failed_to: names("send_ports"), claims: names("receive_locations") };
  let endpoint;
  if (kind.side) {
    endpoint = endpointField(kind, entry, adapters);
    const adapter = field({ ...schema.properties.adapter, enum: adapters.map((a) => a.name) }, entry.adapter, { name: "adapter", required: true });
    adapter.control.addEventListener("change", () => endpoint.choose(adapter.read()));
    const hostSchema = { ...schema.properties.host, description: schema.properties.host.description + " A new name creates a clustered host." };
    const host = field(hostSchema, entry.host, { name: "host", required: entry.host !== undefined, ...names("hosts") });
    Object.assign(of, { endpoint: { field: endpoint }, adapter: { field: adapter }, host: { field: host } });
    const usable = steps.filter((s) => kind.side === "receive" || !s.splits);
    if (fitsStepsField(entry.steps)) of.steps = { field: stepsField(schema.properties.steps, entry.steps, usable) };
    const responseSteps = schema.properties.response_steps;
    if (responseSteps && fitsStepsField(entry.response_steps)) {
      of.response_steps = { field: stepsField(responseSteps, entry.response_steps, steps, "Response steps") }; // a response may be split
    }
    const batchSteps = schema.properties.batch?.properties.steps;
    if (batchSteps && fitsStepsField(entry.batch?.steps)) of.batch = { of: { steps: { field: stepsField(batchSteps, entry.batch?.steps, usable, "Batch steps") } } };
  }
  const form = properties(schema, entry, { of, first: [] });
  const general = ["name", "when", "host", "adapter", "to", "clustered"].filter((key) => form.fields.has(key));
  const cards = ["endpoint", "steps", "response_steps"].filter((key) => of[key]);
  const settings = [...form.fields].filter(([key]) => !general.includes(key) && !cards.includes(key));
  const nodes = [
    card("General", element("div", { class: "form" }, first, general.map((key) => form.fields.get(key).node))),
    ...cards.map((key) => of[key].field.node),
    settings.length > 0 && card("Settings", ...grid(settings, (key) => entry[key] !== undefined, `Other ${kind.noun} settings`)),
  ];
  const missing = (group) => (group?.required ?? []).map((key) => group.fields.get(key)).filter((f) => f.read() === undefined);
  return { ...form, nodes: nodes.filter(Boolean), missing: () => [...missing(form), ...missing(endpoint?.current())] };
}
