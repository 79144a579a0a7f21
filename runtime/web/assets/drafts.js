// Where the editor keeps its drafts: in the browser's local storage, so that they outlive a tab. A draft
// belongs to one user of one cluster, because a tunnel can put several clusters at the same address.
import { call } from "./api.js";

const signOut = document.querySelector("form.who");
const prefix = `fairlead-draft ${JSON.stringify(signOut?.dataset.draftOwner ?? "")} `;

export const readDraft = (application) => localStorage.getItem(prefix + application);

export function writeDraft(application, text) {
  try {
    if (text === null) localStorage.removeItem(prefix + application);
    else localStorage.setItem(prefix + application, text);
  } catch {
    throw new Error("The browser has no room for this draft, so the edit was not saved. Deploy or discard your drafts, or use `fairlead deploy FILE`.");
  }
  showLinks();
}

// removeSecrets ignores failures. The node refuses to remove a secret that is in use.
export const removeSecrets = (names) =>
  Promise.allSettled(names.map((name) => call(signOut.dataset.removeSecret.replace("{name}", encodeURIComponent(name)), {}, undefined, true)));

const applications = () => Object.keys(localStorage).filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length)).sort();

// showLinks reminds the user of drafts on every page.
function showLinks() {
  const link = (application) =>
    Object.assign(document.createElement("a"), { className: "button draft", href: "/edit?application=" + application, textContent: "Draft of " + application });
  for (const old of document.querySelectorAll("header .draft")) old.remove();
  signOut?.before(...applications().map(link));
}

// A draft may contain passwords, so signing out discards it.
signOut?.addEventListener("submit", async (event) => {
  const drafted = applications();
  if (drafted.length === 0) return;
  event.preventDefault();
  if (!confirm(`You have changes to ${drafted.join(", ")} that are not deployed. Sign out and discard them?`)) return;
  await removeSecrets(drafted.flatMap((application) => JSON.parse(readDraft(application)).secrets));
  for (const application of drafted) writeDraft(application, null);
  signOut.submit();
});
addEventListener("storage", showLinks);
showLinks();
