//go:build linux

package regression

import (
	"crypto/rand"
	"database/sql"
	"encoding/base64"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	"github.com/nats-io/nats.go/jetstream"
)

// endpoint is a receive location or a send port.
type endpoint struct {
	settings object
	// properties are the settings under the key endpoint.
	properties object
	isPort     bool
	inputs     inputs
}

// standIn points an endpoint at a local replacement for the system that it names. It puts the
// endpoint's input there, and tells the run how to read the result.
type standIn func(*testing.T, *run, endpoint)

// servers are the stand-ins that a run's endpoints share. Each starts when it is first needed.
type servers struct {
	db        *sql.DB
	service   *httptest.Server
	broker    jetstream.JetStream
	brokerURL string
}

const embeddedBroker = "embedded:"

// standInFor fails for an endpoint that would connect to anything outside the test.
func standInFor(settings object) (standIn, error) {
	kind, properties := text(settings, "adapter"), child(settings, "endpoint")
	switch {
	case kind == "queue":
		scheme, _, _ := strings.Cut(text(properties, "broker"), ":")
		kind += " " + scheme
	case kind == "sql":
		kind += " " + text(properties, "driver")
	case properties["listen"] != nil:
		kind += " listener"
	}
	connect := map[string]standIn{
		"file": useFolder, "ftp": useFTP, "sftp": useSFTP, "pop3": usePOP3, "imap": useIMAP,
		"http": useService, "http-poll": useService, "http listener": useCaller,
		"sql sqlite": useSQLite, "queue nats": useNATS, "queue embedded": useEmbeddedQueue,
	}[kind]
	if connect == nil {
		return nil, fmt.Errorf("there is no stand-in for %s", kind)
	}
	return connect, nil
}

const user = "tester"

// password opens every stand-in. It is random because the SFTP server does not confine its clients,
// and has the form of a webhook secret.
var password = "whsec_" + base64.StdEncoding.EncodeToString([]byte(rand.Text()[:24]))

// logIn replaces the endpoint's server and account.
func (e endpoint) logIn(address string) {
	merge(e.properties, object{"address": address, "user": user, "password": password})
}

// secretValue returns a new private key for a secret whose name starts with pgp, or else the password.
func secretValue(t *testing.T, name string) string {
	t.Helper()
	if !strings.HasPrefix(name, "pgp") {
		return password
	}
	key, err := openpgp.NewEntity(user, "", "tester@example.com", &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA})
	must(t, err)
	var armored strings.Builder
	w, err := armor.Encode(&armored, openpgp.PrivateKeyType, nil)
	must(t, err)
	must(t, key.SerializePrivate(w, nil))
	must(t, w.Close())
	return armored.String()
}
