package web

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
)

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
		b.Run("document.querySelector('main > *').dataset.static = ''") // an update would close the details again
		b.Run("document.querySelectorAll('details').forEach((d) => (d.open = true))")
		if faults := b.Run(chromium.MarkupFaults); faults != "" {
			t.Errorf("%s: %v", address, faults)
		}
		for i, width := range screenWidths {
			theme := []string{"light", "dark"}[i%2]
			b.Emulate(theme, width, 900)
			if low := b.Run(chromium.LowContrasts); low != "" {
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
