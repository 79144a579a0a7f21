// Calls to the node's API, and the line that reports their results.

// Admin routes need the session's key besides its cookie. The key arrives once, in the fragment of
// the page after sign-in. Unlike a cookie, storage is not shared with other ports of this host.
const keyName = "fairlead-session-key";
if (location.hash.startsWith("#key=")) {
  localStorage.setItem(keyName, location.hash.slice("#key=".length));
  history.replaceState(null, "", location.pathname + location.search);
  const next = sessionStorage.getItem("fairlead-next");
  sessionStorage.removeItem("fairlead-next");
  if (next?.startsWith("/")) location.replace(location.origin + next);
}

// A command may wait three minutes for its effect.
const timeout = 200_000;

// call sends a request, a POST if it has a body. It returns the response, or throws an Error whose
// problem property has the node's problem details. signal, if given, cancels the request. With
// keepalive, the request outlives the page.
export async function call(path, body, signal, keepalive = false) {
  let response;
  try {
    response = await fetch(path, {
      method: body === undefined ? "GET" : "POST",
      headers: { "Content-Type": "application/json", "Fairlead-Session-Key": localStorage.getItem(keyName) ?? "" },
      body: JSON.stringify(body),
      keepalive,
      signal: signal ? AbortSignal.any([signal, AbortSignal.timeout(timeout)]) : AbortSignal.timeout(timeout),
    });
  } catch (failure) {
    throw new Error("The node did not respond: " + failure.message);
  }
  if (response.ok) return response;
  const problem = await response.json().catch(() => ({ title: response.statusText }));
  throw Object.assign(new Error([problem.detail ?? problem.title, ...(problem.findings ?? [])].join("\n")), { problem });
}

// prose returns a text as nodes, with the commands and settings in it as code.
export const prose = (text) =>
  text.split(/`(fairlead [^`]+|[a-z_.]+: [^`]+)`/).map((part, i) => (i % 2 ? Object.assign(document.createElement("code"), { textContent: part }) : part)).filter(Boolean);

// describeTest summarizes the reply of a connection test. It lists the steps, which say what was not checked.
export function describeTest({ node, problem, steps = [], warnings = [] }) {
  const details = [problem, ...warnings, ...steps].filter(Boolean);
  if (problem) return { level: "critical", title: `The test failed on ${node}.`, details };
  const title = `The test found no error on ${node}${warnings.length > 0 ? ", but has warnings" : ""}. Nothing was received or sent.`;
  return { level: warnings.length > 0 ? "warning" : "ok", title, details };
}

const notice = document.querySelector("#notice");
let clearing = null;

// report shows a result for a while. An empty text clears it.
export function report(text, failed = false) {
  notice.replaceChildren(...prose(text));
  notice.classList.toggle("failed", failed);
  clearTimeout(clearing);
  clearing = setTimeout(() => (notice.textContent = ""), failed ? 30_000 : 8_000);
}
