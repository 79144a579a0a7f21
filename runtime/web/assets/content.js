// Shows a message's content when its details element is opened. It is not fetched earlier, because
// every read is recorded as an event.
import { call } from "./api.js";
import { showViewer } from "./viewer.js";

// readContent reads a range from a URL of the route getMessageContent.
export async function readContent(url, offset, limit) {
  const address = new URL(url, location.href);
  address.searchParams.set("offset", offset);
  address.searchParams.set("limit", limit);
  const response = await call(address).catch(({ message }) => {
    throw new Error(message[0].toUpperCase() + message.slice(1));
  });
  const masked = response.headers.get("Fairlead-Content-Masked") === "true";
  return {
    bytes: new Uint8Array(await response.arrayBuffer()),
    size: Number(response.headers.get("Fairlead-Content-Size")),
    note: masked ? "Credentials are masked, so the size and SHA-256 differ from the receipt." : undefined,
  };
}

async function open(viewer) {
  const url = viewer.dataset.content;
  const download = Object.assign(document.createElement("a"), { href: url, textContent: "Download" });
  viewer.classList.add("opened");
  viewer.classList.toggle("opened", await showViewer(viewer, (offset, limit) => readContent(url, offset, limit), [download]));
}

const openAll = () => document.querySelectorAll("details[open] > .viewer:not(.opened)").forEach(open);
document.addEventListener("toggle", openAll, true);
openAll();
