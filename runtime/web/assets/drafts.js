// Where the editor keeps its drafts: in the browser's local storage, so that they outlive a tab. A draft
// belongs to one user of one cluster, because a tunnel can put several clusters at the same address. A draft
// may contain passwords, so it is encrypted with a key that only the pages of a signed-in user have.
import { call } from "./api.js";
import { fromBase64, toBase64 } from "./encoding.js";

const signOut = document.querySelector("form.who");
const prefix = `fairlead-draft ${JSON.stringify(signOut?.dataset.draftOwner ?? "")} `;

function draftKey() {
  if (!isSecureContext) throw new Error("The browser encrypts drafts only over HTTPS or on localhost. Open the console at such an address.");
  return crypto.subtle.importKey("raw", fromBase64(signOut.dataset.draftKey), "AES-GCM", false, ["encrypt", "decrypt"]);
}

// encryptDraft returns the text to store. The secrets' names stay readable, so that they can always be removed.
export async function encryptDraft(draft) {
  const iv = crypto.getRandomValues(new Uint8Array(12));
  const plain = new TextEncoder().encode(JSON.stringify(draft));
  const encrypted = await crypto.subtle.encrypt({ name: "AES-GCM", iv }, await draftKey(), plain);
  return JSON.stringify({ secrets: draft.secrets, iv: toBase64(iv), encrypted: toBase64(new Uint8Array(encrypted)) });
}

// decryptDraft returns null if the text was encrypted with another key.
export async function decryptDraft(text) {
  const { iv, encrypted } = JSON.parse(text);
  const plain = await crypto.subtle.decrypt({ name: "AES-GCM", iv: fromBase64(iv) }, await draftKey(), fromBase64(encrypted)).catch(() => null);
  return plain && JSON.parse(new TextDecoder().decode(plain));
}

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

// deleteDraft also removes the secrets that were stored for the draft, unless source uses them.
export async function deleteDraft(application, source = "") {
  const secrets = JSON.parse(readDraft(application))?.secrets ?? [];
  writeDraft(application, null);
  await removeSecrets(secrets.filter((name) => !source.includes(name)));
}

const applications = () => Object.keys(localStorage).filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length)).sort();

// showLinks reminds the user of drafts on every page.
function showLinks() {
  const link = (application) =>
    Object.assign(document.createElement("a"), { className: "button draft", href: "/edit?application=" + application, textContent: "Draft of " + application });
  for (const old of document.querySelectorAll("header .draft")) old.remove();
  signOut?.before(...applications().map(link));
}

// Signing out discards the drafts, or their secrets would stay in the cluster unnoticed.
signOut?.addEventListener("submit", async (event) => {
  const drafted = applications();
  if (drafted.length === 0) return;
  event.preventDefault();
  if (!confirm(`You have changes to ${drafted.join(", ")} that are not deployed. Sign out and discard them?`)) return;
  await Promise.all(drafted.map((application) => deleteDraft(application)));
  signOut.submit();
});
addEventListener("storage", showLinks);
showLinks();
