package web

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/chromium"
)

// contrasts finds text whose contrast to its background is below that of WCAG 2.2 AA.
const contrasts = `(() => {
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

// markupFaults finds what hinders users of a keyboard or a screen reader, and inline styles, which
// the content security policy ignores.
const markupFaults = `(() => {
  const all = (selector) => [...document.querySelectorAll(selector)];
  const named = (e) => e.ariaLabel || e.labels?.length || (!e.matches("select, textarea") && e.textContent.trim());
  const faults = [
    ...all("a, button, input, select, textarea, [role=img]").filter((e) => !named(e)).map((e) => "no name: " + e.outerHTML),
    ...all("[id]").filter((e) => document.getElementById(e.id) !== e).map((e) => "duplicate ID " + e.id),
    ...all("button, select, summary").filter((e) => e.checkVisibility() && e.offsetHeight < 24).map((e) => "too small: " + e.outerHTML),
    ...all("[style], style, [tabindex]:not([tabindex='0'])").map((e) => "not allowed: " + e.outerHTML),
  ];
  if (all("h1").length !== 1) faults.push("not exactly one h1");
  return faults.join("; ");
})()`

// Both themes have enough contrast, and no page is wider than the screen.
func TestPagesAreReadableOnEveryScreen(t *testing.T) {
	b, hostile := chromium.Start(t), newCluster(30)
	var addresses []string
	for node, pages := range map[string][]string{
		serveBackend(t, newEstate(0)): append(estatePages, "/missing"),
		hostile.serve(t):              {"/", "/messages", "/messages/" + hostile.messages[0].ID, "/locations/orders", "/events", "/deployments"},
	} {
		for _, page := range pages {
			addresses = append(addresses, node+page)
		}
	}
	for _, address := range addresses {
		b.Open(address)
		b.Run("document.querySelectorAll('details').forEach((d) => (d.open = true))")
		if faults := b.Run(markupFaults); faults != "" {
			t.Errorf("%s: %v", address, faults)
		}
		for i, width := range screenWidths {
			theme := []string{"light", "dark"}[i%2]
			b.Emulate(theme, width, 900)
			if low := b.Run(contrasts); low != "" {
				t.Errorf("%s, %s: contrast below 4.5: %v", address, theme, low)
			}
			if over := b.Run("document.documentElement.scrollWidth - document.documentElement.clientWidth"); over != float64(0) {
				t.Errorf("%s is %v wider than a screen of %d", address, over, width)
			}
			if over := b.Run(`Math.max(0, ...[...document.querySelectorAll(".card")].map((e) => e.scrollWidth - e.clientWidth))`); over != float64(0) {
				t.Errorf("%s has content that is %v wider than its card on a screen of %d", address, over, width)
			}
		}
	}
}
