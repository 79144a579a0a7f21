// The part of the form for the processing steps of a location or port.
import { button, card, element, helpLink } from "./editor-dom.js";
import { valueAt } from "./editor-draft.js";
import { field, grid, properties } from "./editor-fields.js";

// settingsField has the settings of the step that is chosen. It also shows the fields that every step has.
function settingsField(value, installed, common) {
  const node = element("div");
  const byStep = new Map(); // keeps the input when the user switches back
  let current;
  function choose(name) {
    const step = installed.find((s) => s.name === name);
    const initial = name === value.step ? value.with : undefined;
    // Without a schema, any setting may be a secret.
    if (!byStep.has(name)) byStep.set(name, properties(step?.schema ?? { writeOnly: true }, initial, { root: step?.schema }));
    current = byStep.get(name);
    const about = step?.summary ?? (name ? `This node has no ${name} step, so its settings are not known.` : "Choose a step to see its settings.");
    const isMain = (key) => key === "program" || current.required.includes(key) || (valueAt(initial, [key]) ?? valueAt(value, [key])) !== undefined;
    node.replaceChildren(element("p", { class: "dim" }, about, " ", step ? helpLink(`reference/adapters/steps.html#${name}`) : ""), ...grid([...current.fields, ...common()], isMain, `Other ${name ?? "step"} settings`).filter(Boolean));
  }
  return { node, choose, read: () => current.read(), child: (text) => current.child(text), children: () => current.children() };
}

// stepField is one step. controls are the buttons that move and remove it.
function stepField(schema, value, installed, controls) {
  const settings = settingsField(value, installed, () => others);
  const name = field({ enum: installed.map((s) => s.name) }, value.step, { name: "step", required: true });
  name.control.addEventListener("change", () => settings.choose(name.read()));
  const step = properties(schema, value, { of: { step: { field: name }, with: { field: settings } } });
  const others = [...step.fields].filter(([key]) => key !== "step" && key !== "with");
  settings.choose(value.step);
  const legend = element("legend");
  const error = element("p", { class: "critical" });
  const node = element("fieldset", { class: "field group step" }, legend, error,
    element("div", { class: "item" }, name.node, controls), settings.node);
  return { ...step, node, legend, fail: (message) => (error.append(message + "\n"), name.control) };
}

// fitsStepsField reports whether the form can show a value without losing any of it.
export function fitsStepsField(value = []) {
  const isMapping = (v) => v?.constructor === Object;
  return Array.isArray(value) && value.every((step) => isMapping(step) && (step.with === undefined || isMapping(step.with)));
}

// stepsField is the list of steps. installed has the steps that this endpoint can use.
export function stepsField(schema, value, installed, title = "Steps") {
  const steps = [];
  const list = element("div", { class: "field" });
  function draw(focus) {
    steps.forEach((step, i) => (step.legend.textContent = `Step ${i + 1}`));
    list.replaceChildren(...steps.map((step) => step.node), addButton);
    focus?.focus();
  }
  function changed(focus) {
    draw(focus);
    list.dispatchEvent(new Event("input", { bubbles: true }));
  }
  function add(initial) {
    const take = () => steps.splice(steps.indexOf(step), 1)[0];
    const move = (by) => (event) => (steps.splice(Math.max(0, steps.indexOf(step) + by), 0, take()), changed(event.target));
    const quiet = (label, action) => button(label, action, { class: "quiet" });
    const controls = [quiet("Move up", move(-1)), quiet("Move down", move(1)), quiet("Remove", () => (take(), changed(addButton)))];
    const step = stepField(schema.items, initial, installed, element("div", { class: "actions" }, controls));
    steps.push(step);
    return step;
  }
  const addButton = button("Add step", () => changed(add({}).fields.get("step").control));
  (value ?? []).forEach((initial) => add(initial));
  draw();
  const filled = () => steps.filter((step) => Object.keys(step.read() ?? {}).length > 0);
  return {
    node: card(title, element("p", { class: "dim" }, schema.description), list),
    children: () => steps,
    read: () => (filled().length > 0 ? filled().map((step) => step.read()) : value?.length > 0 ? undefined : value),
    child(text) {
      const [prefix, index] = text.match(/^\[(\d+)\]/) ?? [];
      return [filled()[index], text.slice(prefix?.length)];
    },
  };
}
