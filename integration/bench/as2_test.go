package bench

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/testkit/as2test"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
)

const (
	as2Clients  = 16
	as2Messages = 2000 // per round
	as2Rounds   = 3
)

// The names are those of integration/servers/as2.sh, so that both receivers take the same messages.
const as2ToFolder = `
hosts: {edi: {clustered: true}}
receive_locations:
  in:
    host: edi
    adapter: as2
    endpoint: {listen: %q, id: secure, identity: "${file:%[2]s/PEER.pem}", partners: [{id: FAIRLEAD, certificates: "${file:%[2]s/FAIRLEAD.crt}"}]}
    to: [out]
send_ports:
  out: {host: edi, adapter: file, endpoint: {directory: %[3]q}}
`

// BenchmarkAS2ToFolder receives signed and encrypted 10 KB messages, and verifies each signed MDN.
// OpenAS2 does not detect repeats.
func BenchmarkAS2ToFolder(b *testing.B) {
	keys, out, address := b.TempDir(), b.TempDir(), testhttp.ListenAddress(b)
	sender := newAS2Sender(b, keys)
	c := testcluster.Start(b, 1, testcluster.Adapters(b, "as2", "file"))
	c.MustDeploy(b, fmt.Sprintf(as2ToFolder, address, keys, out), "edi")
	peer := servers.Start(b, "openas2", "KEYS="+keys, "PARTNER_URL=http://"+address)
	all := []contender{
		{"fairlead", func() float64 { return as2Round(b, sender, "http://"+address) }},
		{"openas2", func() float64 { return as2Round(b, sender, peer.Info["url"]) }},
	}
	for _, c := range all {
		c.round() // warms up Java's compiler
	}
	spent := newCosts(b, nil, c)
	rounds := compareRates(b, spent, "messages/s", as2Rounds, all)
	spent.report(b, rounds*scaled(b, as2Messages))
	for _, dir := range []string{out, filepath.Join(peer.Data, "in")} {
		testcluster.AwaitFiles(b, dir, (1+rounds)*scaled(b, as2Messages))
	}
}

// newAS2Sender writes the receivers' keys to dir.
func newAS2Sender(b *testing.B, dir string) *as2test.Partner {
	expires := time.Now().AddDate(1, 0, 0)
	senderKey, senderCertificate, senderErr := certificates.NewIdentity("sender", expires)
	receiverKey, receiverCertificate, receiverErr := certificates.NewIdentity("receiver", expires)
	sender, err := as2test.NewPartner(senderKey, receiverCertificate)
	err = errors.Join(err, senderErr, receiverErr,
		os.WriteFile(filepath.Join(dir, "PEER.pem"), receiverKey, 0o600),
		os.WriteFile(filepath.Join(dir, "FAIRLEAD.crt"), senderCertificate, 0o600))
	if err != nil {
		b.Fatal(err)
	}
	return sender
}

// as2Round returns the messages per second, without the time to sign and encrypt them.
func as2Round(b *testing.B, sender *as2test.Partner, url string) float64 {
	content := []byte(strings.Repeat("PO1*1*EA~\n", 1000))
	messages := make([]*as2test.Message, scaled(b, as2Messages))
	for i := range messages {
		var err error
		if messages[i], err = sender.Pack("FAIRLEAD", "secure", rand.Text(), content); err != nil {
			b.Fatal(err)
		}
	}
	clients, ctx := errgroup.WithContext(b.Context())
	clients.SetLimit(as2Clients)
	start := time.Now()
	for _, m := range messages {
		clients.Go(func() error { return sender.Send(ctx, url, m) })
	}
	if err := clients.Wait(); err != nil {
		b.Fatal(err)
	}
	return float64(len(messages)) / time.Since(start).Seconds()
}
