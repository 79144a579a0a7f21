package chromium

// LowContrasts is a script that lists text whose contrast to its background is below that of WCAG 2.2 AA.
const LowContrasts = `(() => {
  const canvas = Object.assign(document.createElement("canvas"), { width: 1, height: 1 }).getContext("2d", { willReadFrequently: true });
  const parts = (color) => { canvas.clearRect(0, 0, 1, 1); canvas.fillStyle = color; canvas.fillRect(0, 0, 1, 1); return [...canvas.getImageData(0, 0, 1, 1).data]; };
  const light = (color) => parts(color).slice(0, 3).map((c) => (c /= 255) <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4).reduce((sum, c, i) => sum + c * [0.2126, 0.7152, 0.0722][i], 0);
  const behind = (e) => { for (; e; e = e.parentElement) { const color = getComputedStyle(e).backgroundColor; if (parts(color)[3] === 255) return color; } return getComputedStyle(document.documentElement).backgroundColor; };
  const low = new Set();
  for (const e of document.body.querySelectorAll("*")) {
    const own = [...e.childNodes].some((n) => n.nodeType === 3 && n.data.trim());
    if (!own || !e.checkVisibility() || e.localName === "title") continue;
    const box = e.localName === "text" && e.closest(".box, .label")?.querySelector("rect");
    const [a, b] = [light(getComputedStyle(e)[e.localName === "text" ? "fill" : "color"]), light(box ? getComputedStyle(box).fill : behind(e))].sort((x, y) => y - x);
    if ((a + 0.05) / (b + 0.05) < 4.5) low.add(e.localName + "." + e.className + " " + ((a + 0.05) / (b + 0.05)).toFixed(2));
  }
  return [...low].join("; ");
})()`

// MarkupFaults is a script that lists what hinders users of a keyboard or a screen reader, and inline styles, which
// the content security policy ignores.
const MarkupFaults = `(() => {
  const all = (selector) => [...document.querySelectorAll(selector)];
  const named = (e) => e.ariaLabel || e.labels?.length || (!e.matches("select, textarea") && e.textContent.trim());
  const faults = [
    ...all("a, button, input:not([type=hidden]), select, textarea, [role=img]").filter((e) => !named(e)).map((e) => "no name: " + e.outerHTML),
    ...all("[id]").filter((e) => document.getElementById(e.id) !== e).map((e) => "duplicate ID " + e.id),
    ...all("button, select, summary").filter((e) => e.checkVisibility() && e.offsetHeight < 24).map((e) => "too small: " + e.outerHTML),
    ...all("[style], style, [tabindex]:not([tabindex='0'], [tabindex='-1'])").map((e) => "not allowed: " + e.outerHTML),
  ];
  if (all("h1").length !== 1) faults.push("not exactly one h1");
  return faults.join("; ");
})()`
