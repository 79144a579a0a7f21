// The dialog that replaces a suspended message, with edited text or an uploaded file.
import { call } from "./api.js";
import { readContent } from "./content.js";
import { editable, isASCII } from "./encoding.js";

const maxEdited = 1 << 20;

function base64Of(blob) {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(reader.result.split(";base64,")[1] ?? "");
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(blob);
  });
}

// The dialog is outside main, so that live updates cannot change what the user confirms.
function openDialog({ path, limit, content: source }) {
  const dialog = document.importNode(document.querySelector("#replace-dialog").content.firstElementChild, true);
  const fields = dialog.querySelector("fieldset");
  const editor = dialog.querySelector("textarea");
  const hint = dialog.querySelector(".hint");
  const upload = dialog.querySelector("input");
  const [check, send, close] = dialog.querySelectorAll("button");
  let original = null; // the editable text
  let checked = null; // the content whose preview is shown

  function show(text, className = "", warnings = []) {
    const line = (textContent, className) => Object.assign(document.createElement("p"), { textContent, className });
    dialog.querySelector("[role=status]").replaceChildren(line(text, className), ...warnings.map((warning) => line("Warning: " + warning, "banner warning")));
  }

  function forgetPreview() {
    upload.value = "";
    Object.assign(send, { disabled: true, textContent: "Replace" });
    show("");
  }

  async function whileBusy(text, action) {
    send.disabled = check.disabled = fields.disabled = true;
    show(text);
    try {
      await action();
    } catch (failure) {
      show(failure.message[0].toUpperCase() + failure.message.slice(1), "banner critical");
      upload.value = "";
    }
    check.disabled = fields.disabled = false;
  }

  async function load() {
    const { bytes, size } = await readContent(source, 0, maxEdited);
    original = size <= maxEdited ? editable(bytes) : null;
    if (!original) return show(`This content is ${size > maxEdited ? "too large to edit here" : "not text"}. Upload a corrected file.`);
    editor.value = original.text;
    editor.setSelectionRange(0, 0);
    hint.textContent = `Saved like the original: ${original.description}.`;
    editor.parentElement.hidden = check.hidden = false;
    show("");
  }

  async function preview(blob, subject, cautions = []) {
    if (blob.size > limit) throw new Error(`The content exceeds the limit of ${limit >> 20} MiB.`);
    checked = await base64Of(blob);
    const { summary, warnings = [] } = await (await call(path, { content: checked, dry_run: true })).json();
    show(summary, "banner off", [...warnings, ...cautions]);
    send.textContent = `Replace with ${subject}${warnings.length > 0 ? " anyway" : ""}`;
    send.disabled = false;
  }

  function previewText() {
    upload.value = "";
    const unsure = original.guessed && [...new Set(editor.value)].some((c) => !isASCII(c) && !original.text.includes(c));
    const cautions = unsure ? [`the original does not reveal its encoding, so your new characters are saved as ${original.encoding}. For another encoding, upload a file.`] : [];
    return preview(new Blob([original.bytesOf(editor.value)]), "this text", cautions);
  }

  async function replace() {
    const { id } = await (await call(path, { content: checked })).json();
    location.assign("/messages/" + id);
  }

  function dismiss(event) {
    event.preventDefault();
    if (!original || editor.value === original.text || confirm("Close the dialog and lose your edits?")) dialog.close();
  }

  editor.addEventListener("input", forgetPreview);
  // Choosing the same file again fires no change event, although it may have been edited.
  upload.addEventListener("click", forgetPreview);
  upload.addEventListener("change", () => upload.files[0] && whileBusy("Checking the file…", () => preview(upload.files[0], "this file")));
  check.addEventListener("click", () => whileBusy("Checking the text…", previewText));
  send.addEventListener("click", () => whileBusy("Replacing the message…", replace));
  close.addEventListener("click", dismiss);
  dialog.addEventListener("cancel", dismiss);
  dialog.addEventListener("close", () => dialog.remove());
  document.body.appendChild(dialog).showModal();
  if (source) whileBusy("Loading the content…", load).then(() => editor.focus());
}

document.addEventListener("click", ({ target }) => {
  if (target.id === "replace") openDialog(target.dataset);
});
