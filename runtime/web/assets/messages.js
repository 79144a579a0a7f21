// The message list's time presets, and the dialog that resends its matches.
import { call } from "./api.js";
import { soon } from "./live.js";

const plural = (n) => `${n} message${n === 1 ? "" : "s"}`;
const text = (tag, textContent) => Object.assign(document.createElement(tag), { textContent });
// The Swedish format matches the times that the node renders, such as 2026-03-29 14:30:00 CEST.
const clock = new Intl.DateTimeFormat("sv-SE", { dateStyle: "short", timeStyle: "long" });

function listOf(title, messages, open) {
  const list = document.createElement("ol");
  for (const m of messages) {
    const facts = [m.location, m.received && clock.format(new Date(m.received)), m.reason ?? (m.resends > 0 && "resent before")];
    if (m.superseded_by) facts.push("superseded by a newer version");
    list.appendChild(text("li", m.name)).append(text("small", facts.filter(Boolean).join(" · ")));
  }
  const details = Object.assign(document.createElement("details"), { open, hidden: messages.length === 0 });
  details.append(text("summary", `${title} (${messages.length})`), list);
  return details;
}

// The dialog is outside main, so that live updates cannot change what the user confirms.
function openResendDialog(filter, ports) {
  const dialog = document.importNode(document.querySelector("#resend-dialog").content.firstElementChild, true);
  const options = dialog.querySelector("fieldset");
  const [port, before] = options.elements;
  port.append(...ports.map((name) => new Option(name)));
  const [send, close] = dialog.querySelectorAll("button");
  const lists = dialog.querySelector(".lists");
  const banner = dialog.querySelector("[role=alert]");
  const show = (textContent, className = "") => Object.assign(dialog.querySelector("[role=status]"), { textContent, className });
  let latest = null; // the request of the preview that is shown or loading
  let running = false;
  let stopping = false;

  async function preview() {
    const request = { filter, port: port.value, resent_before: before.value ? new Date(before.value) : undefined };
    latest = request;
    send.disabled = true;
    lists.replaceChildren();
    banner.hidden = true;
    show("Checking the messages…");
    try {
      const { messages, skipped, derived, coverage, warnings = [] } = await (await call(dialog.dataset.preview, request)).json();
      if (request !== latest) return;
      if (coverage && !coverage.complete) warnings.push(`This selection may be incomplete: ${coverage.gaps?.join("; ")}.`);
      banner.hidden = warnings.length === 0;
      banner.textContent = warnings.join(" ");
      const omitted = derived > 0 ? ` Copies, responses and parts are left out: ${derived}.` : "";
      show(`${plural(messages.length)} to resend, ${skipped.length} skipped.${omitted} Destinations receive the copies as new messages.`);
      lists.append(listOf("Skipped", skipped, messages.length === 0), listOf("To resend, in this order", messages, true));
      send.textContent = "Resend " + plural(messages.length);
      send.disabled = messages.length === 0;
      send.onclick = () => resend(messages, request.port);
    } catch (failure) {
      if (request === latest) show(failure.message, "critical");
    }
  }

  // resend stops at the first error, so that no message overtakes another.
  async function resend(messages, port) {
    running = true;
    send.disabled = true;
    options.disabled = true;
    close.textContent = "Stop";
    window.onbeforeunload = (event) => event.preventDefault();
    let done = 0;
    try {
      for (const m of messages) {
        if (stopping || !dialog.open) throw new Error("stopped by you");
        show(`Resending ${done + 1} of ${messages.length}. Keep this page open.`);
        await call(dialog.dataset.resend.replace("ID", m.id), { port, if_resends: m.resends });
        done++;
      }
      show(`Resent ${plural(done)}.`, "ok");
    } catch (failure) {
      show(`Resent ${done} of ${plural(messages.length)}: ${failure.message}. To continue, open this dialog again and choose the same options.`, "critical");
    }
    running = false;
    close.textContent = "Close";
    window.onbeforeunload = null;
    soon();
  }

  function dismiss(event) {
    event.preventDefault();
    if (running) stopping = true;
    else dialog.close();
  }

  options.addEventListener("change", preview);
  close.addEventListener("click", dismiss);
  dialog.addEventListener("cancel", dismiss);
  dialog.addEventListener("close", () => dialog.remove());
  document.body.appendChild(dialog).showModal();
  preview();
}

document.addEventListener("click", ({ target }) => {
  if (target.id === "resend-all") openResendDialog(JSON.parse(target.dataset.filter), target.dataset.ports.split(" ").filter(Boolean));
});

// A preset and a custom period replace each other.
document.addEventListener("change", ({ target }) => {
  const replaced = { period: ["since", "until"], since: ["period"], until: ["period"] }[target.name] ?? [];
  for (const name of replaced) target.form.elements[name].value = "";
});

// A new search is for finished messages too, unless the user then clears the box.
const widened = new Set();
document.addEventListener("input", ({ target }) => {
  if (!target.closest("main") || !["text", "period", "notice", "outcome"].includes(target.name)) return;
  if (!target.defaultValue && !widened.has(target)) document.querySelector("#finished").checked = true;
  widened.add(target);
});
