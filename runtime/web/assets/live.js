// Keeps the page up to date. A page with an element marked data-static is never replaced.
import { report } from "./api.js";

const eventDelay = 1000; // maximum delay between an event and the refresh, in milliseconds
const interval = 5000; // refresh interval when there are no events
const timeout = 15000;
const preserved = "select[data-target]"; // a command's target keeps its value across updates

const main = document.querySelector("main");
const pause = document.querySelector("#live");
let timer = null;
let due = Infinity; // when the timer fires
let refreshing = false;
let unreachable = false;
const edited = new Set(); // forms with unsent input

// busy reports whether replacing the page would take something away from the user.
function busy() {
  const focus = document.activeElement;
  return (
    document.hidden || edited.size > 0 || pause.ariaPressed === "true" || !getSelection().isCollapsed ||
    (main.contains(focus) && focus.matches("input, select, textarea, :focus-visible")) ||
    main.querySelector("[data-static], button:disabled, input[name=chosen]:checked, output:not(:empty)") !== null
  );
}

function replace(page) {
  const scrolled = [...main.querySelectorAll(".scroll")].map((e) => [e.scrollLeft, e.scrollTop]);
  for (const was of main.querySelectorAll("details[id]")) page.getElementById(was.id)?.toggleAttribute("open", was.open);
  const choices = new Map([...main.querySelectorAll(preserved)].map((select) => [select.id, select.value]));
  main.replaceChildren(...page.querySelector("main").childNodes);
  for (const select of main.querySelectorAll(preserved)) {
    const choice = choices.get(select.id) ?? "";
    // If the target is gone, the command must fail instead of falling back to another target.
    if (![...select.options].some((option) => option.value === choice)) select.add(new Option(choice + " (unavailable)", choice));
    select.value = choice;
  }
  main.querySelectorAll(".scroll").forEach((e, i) => e.scrollTo(...(scrolled[i] ?? [0, 0])));
  const alerts = "#navigation a[href='/alerts']";
  document.querySelector(alerts).replaceChildren(...page.querySelector(alerts).childNodes);
  document.title = page.title;
}

async function refresh() {
  due = Infinity;
  if (refreshing) return soon(); // one request at a time, so that an old page cannot replace a newer one
  refreshing = true;
  try {
    if (busy()) return;
    const response = await fetch(location.href, { signal: AbortSignal.timeout(timeout) });
    if (response.status === 401) return location.assign("/sign-in");
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    if (!page.querySelector("#navigation")) throw new Error(response.statusText);
    if (!busy()) replace(page);
    if (unreachable) report("");
    unreachable = false;
  } catch {
    unreachable = true;
    report("This node is not responding. Last attempt: " + new Date().toLocaleTimeString(), true);
  } finally {
    refreshing = false;
    schedule(interval);
  }
}

// schedule never postpones a refresh, or a steady stream of events would prevent all updates.
function schedule(delay) {
  const at = performance.now() + delay;
  if (at >= due) return;
  due = at;
  clearTimeout(timer);
  timer = setTimeout(refresh, delay);
}

// soon refreshes the page after something has changed.
export function soon() {
  schedule(eventDelay);
}

main.addEventListener("input", ({ target }) => {
  if (target.form && target.name !== "chosen" && !target.matches(preserved)) edited.add(target.form);
});
main.addEventListener("reset", (event) => edited.delete(event.target));
pause.addEventListener("click", () => {
  pause.ariaPressed = String(pause.ariaPressed !== "true");
  pause.textContent = pause.ariaPressed === "true" ? "Updates paused" : "Pause updates";
  soon();
});
document.addEventListener("visibilitychange", soon);

const events = new EventSource("/v1/events?follow=1&after=" + main.dataset.newest);
events.onmessage = soon;
events.onerror = soon; // the stream ends when the session does
addEventListener("pagehide", () => events.close());
schedule(interval);
