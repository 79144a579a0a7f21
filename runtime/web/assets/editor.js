// The editor's entry point, and the page that edits the whole file.
import { application, banner, bullets, button, card, element, leave, link, plural, show, task, tools, workspace, yamlEditor } from "./editor-dom.js";
import { deployed, download, draft, edit, errorsIn, findingsOf, isEdited, kinds, load, save } from "./editor-draft.js";
import { entryPage } from "./editor-entry.js";
import { rowPage } from "./editor-row.js";
import { reviewPage } from "./editor-review.js";

function filePage() {
  const yaml = yamlEditor("Deployment file", draft.source);
  const outcome = element("div");
  const file = () => ({ name: draft.name, source: yaml.changed() ? yaml.read() : draft.source });
  const fail = (findings, footer) => show(outcome, banner("critical", `The file has ${plural(findings.length, "error")}.`, bullets(yaml.mark(findings)), footer));
  async function submit(force) {
    const edited = file();
    try {
      await edit(edited); // the other pages need a draft that they can parse
    } catch (failure) {
      return fail(findingsOf(failure, edited.name));
    }
    const findings = force ? [] : await errorsIn(edited);
    if (findings.length > 0) return fail(findings, element("p", { class: "actions" }, button("Save with errors", task(() => submit(true)))));
    await save(edited);
    leave("/edit");
  }
  tools.append(button("Download", () => download(file())));
  workspace.append(element("form", { onsubmit: task(() => submit(false)) },
    card(draft.name, yaml.node), outcome,
    element("div", { class: "actions submit" }, element("button", { class: "primary" }, "Save to draft"), link("Cancel", "/edit"))));
}

function chooseApplication() {
  const form = document.querySelector("#choose-application");
  const input = form.elements.application;
  const existing = [...input.list.options].map((option) => option.value);
  form.hidden = false;
  form.addEventListener("submit", (event) => {
    const isKnown = existing.length === 0 || existing.includes(input.value);
    if (!isKnown && !confirm(`There is no application ${input.value}. The cluster has ${existing.join(", ")}. Start a new one?`)) event.preventDefault();
  });
}

// A page from the back-forward cache has an outdated draft, and has removed the secrets of its form.
addEventListener("pageshow", (event) => event.persisted && location.reload());

const { kind, name, schema } = document.querySelector("#editor").dataset;
workspace.ariaBusy = "true";
try {
  const deployedAs = await load();
  const isChosen = application !== "default" || new URLSearchParams(location.search).has("application");
  if (!isChosen && deployed.version === 0 && !isEdited()) chooseApplication();
  else if (kind === "tables") await rowPage(name, new URLSearchParams(location.search).get("row") ?? "");
  else await (kind === "" ? reviewPage(deployedAs) : kind === "file" ? filePage() : entryPage(kinds[kind], name, JSON.parse(schema)));
} catch (failure) {
  if ([401, 403].includes(failure.problem?.status)) document.querySelector("#sign-in-first").hidden = false;
  else workspace.append(banner("critical", "The editor cannot load the deployment. ", failure.message));
}
workspace.ariaBusy = "false";
