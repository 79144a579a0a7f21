// Pages can be read without this script. It has them follow the cluster, and gives orders.
const pause = 1000; // between two looks, in milliseconds
const patience = 15000; // without an event

const main = document.querySelector("main");
const notice = document.querySelector("#notice");
document.documentElement.classList.add("scripted");

let due = null;
let ordering = false;

// refresh puts the page of now in the place of the one that is shown, unless somebody is about
// to type or to order something.
async function refresh() {
  clearTimeout(due);
  due = setTimeout(refresh, patience);
  const busy = ordering || document.hidden || main.contains(document.activeElement) || chosen().length > 0;
  if (busy) return;
  try {
    const answer = await fetch(location.href, { signal: AbortSignal.timeout(patience) });
    if (answer.status === 401) return location.assign("/sign-in");
    if (!answer.ok) throw new Error(answer.statusText);
    const now = new DOMParser().parseFromString(await answer.text(), "text/html");
    const top = [...main.querySelectorAll(".wide")].map((table) => table.scrollLeft);
    main.replaceChildren(...now.querySelector("main").childNodes);
    main.querySelectorAll(".wide").forEach((table, i) => (table.scrollLeft = top[i] ?? 0));
    document.title = now.title;
    notice.textContent = "";
  } catch {
    notice.textContent = "This node does not answer: the page is of " + new Date().toLocaleTimeString();
  }
}

function soon() {
  clearTimeout(due);
  due = setTimeout(refresh, pause);
}

// chosen are the messages that somebody has ticked.
function chosen() {
  return [...main.querySelectorAll("input[name=chosen]:checked")].map((box) => box.value);
}

function bodyOf(button) {
  const body = JSON.parse(button.dataset.body ?? "{}");
  if ("chosen" in button.dataset) body.ids = chosen();
  if (button.dataset.port) body.port = document.getElementById(button.dataset.port).value;
  return body;
}

// answerIn says in a line what came of an order.
function answerIn(ok, said) {
  if (!ok) return [said.detail ?? said.title, ...(said.findings ?? [])].join(" ");
  const skipped = said.skipped ?? [];
  if (skipped.length === 0) return said.done > 1 ? `Done for ${said.done} messages.` : "Done.";
  return `Done for ${said.done}, and not for ${skipped.length}: ${skipped[0].reason}.`;
}

async function order(button) {
  const body = bodyOf(button);
  if (body.ids?.length === 0) {
    notice.textContent = "Choose messages first.";
    return;
  }
  if (button.dataset.ask && !confirm(button.dataset.ask)) return;
  ordering = button.disabled = true;
  try {
    const answer = await fetch(button.dataset.post, {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify(body),
    });
    const said = await answer.json();
    notice.textContent = answerIn(answer.ok, said);
    if (answer.ok) main.querySelectorAll("input[name=chosen]:checked").forEach((box) => (box.checked = false));
  } catch (failure) {
    notice.textContent = "The node has not answered: " + failure.message;
  } finally {
    ordering = button.disabled = false;
    button.blur();
    soon();
  }
}

document.addEventListener("click", (event) => {
  const button = event.target.closest("button[data-post]");
  if (button) order(button);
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
due = setTimeout(refresh, patience);
