// Pages are readable without this script. It adds live updates and sends commands.
const debounce = 1000; // delay between an event and the refresh, in milliseconds
const idleRefresh = 15000; // refresh interval when there are no events

const main = document.querySelector("main");
const notice = document.querySelector("#notice");
document.documentElement.classList.add("scripted");

let due = null;
let sending = false;

// refresh reloads the page content, unless the user is typing, selecting messages or waiting for a
// command.
async function refresh() {
  clearTimeout(due);
  due = setTimeout(refresh, idleRefresh);
  const busy = sending || document.hidden || main.contains(document.activeElement) || chosen().length > 0;
  if (busy) return;
  try {
    const response = await fetch(location.href, { signal: AbortSignal.timeout(idleRefresh) });
    if (response.status === 401) return location.assign("/sign-in");
    if (!response.ok) throw new Error(response.statusText);
    const now = new DOMParser().parseFromString(await response.text(), "text/html");
    const top = [...main.querySelectorAll(".wide")].map((table) => table.scrollLeft);
    main.replaceChildren(...now.querySelector("main").childNodes);
    main.querySelectorAll(".wide").forEach((table, i) => (table.scrollLeft = top[i] ?? 0));
    document.title = now.title;
    notice.textContent = "";
  } catch {
    notice.textContent = "This node is not responding. Last attempt: " + new Date().toLocaleTimeString();
  }
}

function soon() {
  clearTimeout(due);
  due = setTimeout(refresh, debounce);
}

// chosen returns the IDs of the selected messages.
function chosen() {
  return [...main.querySelectorAll("input[name=chosen]:checked")].map((box) => box.value);
}

function bodyOf(button) {
  const body = JSON.parse(button.dataset.body ?? "{}");
  if ("chosen" in button.dataset) body.ids = chosen();
  if (button.dataset.port) body.port = document.getElementById(button.dataset.port).value;
  return body;
}

// summarize describes a command's result in one line.
function summarize(ok, reply) {
  if (!ok) return [reply.detail ?? reply.title, ...(reply.findings ?? [])].join(" ");
  const skipped = reply.skipped ?? [];
  if (skipped.length === 0) return reply.done > 1 ? `Done for ${reply.done} messages.` : "Done.";
  return `Done for ${reply.done}, skipped ${skipped.length}: ${skipped[0].reason}.`;
}

async function sendCommand(button) {
  const body = bodyOf(button);
  if (body.ids?.length === 0) {
    notice.textContent = "Select at least one message.";
    return;
  }
  if (button.dataset.ask && !confirm(button.dataset.ask)) return;
  sending = button.disabled = true;
  try {
    const response = await fetch(button.dataset.post, {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify(body),
    });
    const reply = await response.json();
    notice.textContent = summarize(response.ok, reply);
    if (response.ok) main.querySelectorAll("input[name=chosen]:checked").forEach((box) => (box.checked = false));
  } catch (failure) {
    notice.textContent = "The node did not respond: " + failure.message;
  } finally {
    sending = button.disabled = false;
    button.blur();
    soon();
  }
}

document.addEventListener("click", (event) => {
  const button = event.target.closest("button[data-post]");
  if (button) sendCommand(button);
  if (event.target.closest("button[data-choose]")) {
    const boxes = [...main.querySelectorAll("input[name=chosen]")];
    const all = boxes.some((box) => !box.checked);
    boxes.forEach((box) => (box.checked = all));
  }
});
document.addEventListener("visibilitychange", soon);

const events = new EventSource("/v1/events?follow=1&after=" + main.dataset.newest);
events.onmessage = soon;
events.onerror = soon; // the stream ends when the session does
addEventListener("pagehide", () => events.close());
due = setTimeout(refresh, idleRefresh);
