// The dialog that replaces a suspended message. It has no editor, because a text area changes line
// endings and encodings.
import { call } from "./api.js";

function base64Of(file) {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(reader.result.split(";base64,")[1] ?? "");
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(file);
  });
}

// The dialog is outside main, so that live updates cannot change what the user confirms.
function openDialog({ path, limit }) {
  const dialog = document.importNode(document.querySelector("#replace-dialog").content.firstElementChild, true);
  const input = dialog.querySelector("input");
  const [send, close] = dialog.querySelectorAll("button");
  const show = (textContent, className = "") => Object.assign(dialog.querySelector("[role=status]"), { textContent, className });
  let content = null;

  async function whileBusy(text, action) {
    send.disabled = true;
    input.disabled = true;
    show(text);
    try {
      await action();
    } catch (failure) {
      show(failure.message, "critical");
      input.value = "";
    }
    input.disabled = false;
  }

  async function check() {
    const [file] = input.files;
    if (!file) return show("");
    if (file.size > limit) throw new Error(`${file.name} exceeds the limit of ${limit >> 20} MiB.`);
    content = await base64Of(file);
    const { summary } = await (await call(path, { content, dry_run: true })).json();
    show(summary);
    send.disabled = false;
  }

  async function replace() {
    const { id } = await (await call(path, { content })).json();
    location.assign("/messages/" + id);
  }

  // Choosing the same file again fires no change event, although it may have been edited.
  input.addEventListener("click", () => {
    input.value = "";
    send.disabled = true;
    show("");
  });
  input.addEventListener("change", () => whileBusy("Checking the content…", check));
  send.addEventListener("click", () => whileBusy("Replacing the message…", replace));
  close.addEventListener("click", () => dialog.close());
  dialog.addEventListener("close", () => dialog.remove());
  document.body.appendChild(dialog).showModal();
}

document.addEventListener("click", ({ target }) => {
  if (target.id === "replace") openDialog(target.dataset);
});
