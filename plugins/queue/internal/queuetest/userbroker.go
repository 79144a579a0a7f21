package queuetest

import (
	"crypto/tls"
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/userserver"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// UserBroker holds what a test's own client needs to reach the broker of `make test-server`.
type UserBroker struct {
	Broker, User, Password, Token, Queue string

	CredentialsFile string `json:"credentials_file"`
	VirtualHost     string `json:"virtual_host"`
	Mechanism       string `json:"sasl_mechanism"`

	Properties map[string]any `json:"-"`
	// Address is the first server's. TLS is nil for a connection without it.
	Address string      `json:"-"`
	TLS     *tls.Config `json:"-"`
}

// NewUserBroker skips the test unless the user's broker has one of a protocol's two schemes.
func NewUserBroker(t *testing.T, plain, secure string) UserBroker {
	t.Helper()
	b := UserBroker{Properties: userserver.Properties(t)}
	var client netconf.ClientTLS
	for _, into := range []any{&b, &client} {
		if err := json.Unmarshal(encode(t, b.Properties), into); err != nil {
			t.Fatal(err)
		}
	}
	first, _, _ := strings.Cut(b.Broker, ",")
	u, err := url.Parse(first)
	if err != nil || !slices.Contains([]string{"nats", "tls", "amqp", "amqps", "amqp1", "amqps1", "kafka", "kafkas"}, u.Scheme) {
		t.Fatal("broker must be a URL such as kafka://host:9092")
	}
	if u.Scheme != plain && u.Scheme != secure {
		t.Skip("the broker has another protocol")
	}
	for _, name := range []string{"exchange", "dead_letter_queue", "dead_letter_subject"} {
		if b.Properties[name] != nil {
			t.Fatalf("remove %s, because the tests use only their own queue", name)
		}
	}
	b.Address = u.Host
	if u.Scheme == secure || b.Properties["tls"] == "required" || len(client.TLSProperties()) > 0 {
		if b.TLS, err = client.TLSConfig(""); err != nil { // each client fills in the host
			t.Fatal(err)
		}
	}
	return b
}
