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
	b.Run(`globalThis.confirm = () => true; document.querySelector('[data-post$="/close"]').click()`)
	s.awaitFile("out/all")

	delivery := s.awaitMessage("--state", "settled", "--location", "first-batches")
	b.Open(console + "/messages/" + member)
	b.Open(b.Run(`document.querySelector('.timeline a[href*="` + batch + `"]').href`).(string))
	b.Await(`document.querySelector('tbody a[href*="` + delivery + `"]') !== null`)
}
