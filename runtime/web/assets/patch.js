// Updates a page in place, so that input, focus and scroll positions survive.

// keyOf identifies a node among its siblings. A row's key includes its object, and a button's its
// command, so that a focused or selected control never comes to stand for another object.
function keyOf(node) {
  if (!(node instanceof Element)) return node.nodeName;
  const subject = node.matches("tr, li, .flows > *, .three > *") ? node.querySelector("[href], [data-post]") ?? node : node;
  const identity = ["id", "name", "href", "data-post", "data-content"].map((name) => subject.getAttribute(name));
  const value = node.matches("option, [type=checkbox]") ? node.value : node.matches("tr, section") ? node.querySelector("th, h2")?.firstChild?.textContent : "";
  return JSON.stringify([node.nodeName, node.matches("div, section, form") && node.classList[0], value, identity]);
}

function patchNode(node, fresh) {
  if (node.isEqualNode(fresh)) return;
  if (!(node instanceof Element)) return void (node.nodeValue = fresh.nodeValue);
  if (node.matches("output, .viewer, button:disabled, select:focus")) return; // a result, content, a running command, or an open menu
  for (const name of new Set([...node.getAttributeNames(), ...fresh.getAttributeNames()])) {
    if (name === "open") continue;
    if (fresh.hasAttribute(name)) node.setAttribute(name, fresh.getAttribute(name));
    else node.removeAttribute(name);
  }
  const choice = node.value;
  patch(node, fresh);
  if (!node.matches("select")) return;
  // If the target is gone, the command must fail instead of falling back to another target.
  if (![...node.options].some((option) => option.value === choice)) node.add(new Option(choice + " (unavailable)", choice));
  node.value = choice;
}

// patch makes the children of parent match those of fresh.
export function patch(parent, fresh) {
  const unused = new Map();
  for (const node of parent.childNodes) {
    const key = keyOf(node);
    if (!unused.has(key)) unused.set(key, []);
    unused.get(key).push(node);
  }
  const wanted = [...fresh.childNodes].map((next) => {
    const node = unused.get(keyOf(next))?.shift();
    if (node) patchNode(node, next);
    return node ?? next;
  });
  [...unused.values()].flat().forEach((node) => node.remove());
  let position = parent.firstChild;
  for (const node of wanted) {
    // Moving a node drops its focus, so the others move around it.
    if (node === position || node.contains(document.activeElement)) position = node.nextSibling;
    else parent.insertBefore(node, position);
  }
}
