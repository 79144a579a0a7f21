package batches

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
)

func TestConsoleClosesABatchAndLeadsToItsDelivery(t *testing.T) {
	t.Parallel()
	s, b := newSite(t), chromium.Start(t)
	s.put("in/a", "<a/>")
	s.AwaitSuccess("deploy", s.app(plainApp+"    batch: {format: xml}"))
	batch, member := s.awaitBatches(1)[0].ID, s.awaitMessage("--state", "settled")

	console := strings.TrimSuffix(s.cluster.Nodes[0].Console(), "/")
	b.Open(console + "/ports/first")
	b.Await("document.body.innerText.includes('Open until')")
	b.Await(`document.querySelector('[data-post$="/close"]').click(), true`) // a slow update can omit the batches
	s.awaitFile("out/all")

	delivery := s.awaitMessage("--state", "settled", "--location", "first-batches")
	b.Open(console + "/messages/" + member)
	b.Await(`document.querySelector('main a[href$="` + delivery + `"]') !== null`)
	b.Open(console + "/messages/" + delivery)
	b.Await(`globalThis.found = document.querySelector('main a[href*="` + batch + `"]').href, true`)
	b.Open(b.Run("found").(string))
	b.Await(`document.querySelector('tbody a[href*="` + member + `"]') !== null`)
}
