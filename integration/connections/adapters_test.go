package connections

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/notify"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

type tree = map[string]any

const (
	login     = "address: 'HOST:PORT', user: app, password: dummy-password"
	database  = "tls: required, database: edi, statement: DELETE FROM orders, "
	smtpReady = "250-test\r\n250 STARTTLS"
)

// protocols has a row for each way to connect. Its name starts with that of the adapter. In the
// properties, CLOSED is a port without a listener.
var protocols = []struct {
	name       string
	receive    bool
	start      preamble
	properties string
}{
	{"ftp", false, dialog("220 ready", "234 go"), login + ", tls: required"},
	{"sftp", false, nil, login + ", insecure_ignore_host_key: true"},
	{"smb", false, nil, login + ", share: edi"},
	{"imap", true, dialog("* OK [CAPABILITY IMAP4rev1 STARTTLS] ready", "TAG OK go"), login + ", tls: required"},
	{"pop3", true, dialog("+OK ready", "+OK go"), login + ", tls: required"},
	{"smtp", false, dialog("220 ready", smtpReady, "220 go"), login + ", tls: required, hello_name: localhost, from: a@example.com, to: b@example.com"},
	{"http", false, implicit, "url: 'https://HOST:PORT/'"},
	{"http-poll", true, implicit, "url: 'https://HOST:PORT/'"},
	{"s3", false, implicit, "url: 'https://HOST:PORT', bucket: edi, access_key_id: app, secret_access_key: dummy-password"},
	{"azureblob", true, implicit, "url: 'https://HOST:PORT', container: edi, sas_token: sig=dummy-password"},
	{"as2", false, implicit, "url: 'https://HOST:PORT/', id: A, identity: IDENTITY, partner: {id: B}, encrypt: none, mdn: none"},
	{"mllp", false, implicit, "address: 'HOST:PORT', tls: required"},
	{"sql postgres", false, postgres, database + login + ", driver: postgres"},
	{"sql mysql", false, mysql, database + login + ", driver: mysql"},
	{"sql sqlserver", false, sqlServer, database + login + ", driver: sqlserver"},
	{"sql postgres standby", false, postgres, database + "driver: postgres, user: app, address: '127.0.0.1:CLOSED, HOST:PORT'"},
	{"sql sqlserver partner", false, sqlServer, database + "driver: sqlserver, user: app, address: '127.0.0.1:CLOSED', options: {failoverpartner: HOST, failoverport: 'PORT'}"},
	{"queue nats", false, dialog(`INFO {"tls_available":true}`), "broker: 'nats://HOST:PORT', tls: required, stream: EDI, subject: edi"},
	{"queue amqp091", false, implicit, "broker: 'amqp://HOST:PORT', tls: required, queue: edi"},
	{"queue amqp10", false, implicit, "broker: 'amqp1://HOST:PORT', tls: required, queue: edi"},
	{"queue kafka", false, implicit, "broker: 'kafka://HOST:PORT', tls: required, topic: edi"},
	{"notify mail", false, dialog("220 ready", smtpReady, "220 go"), "smtp: 'HOST:PORT'"},
	{"notify webhook", false, implicit, "url: 'https://HOST:PORT/'"},
}

// connector returns a function that connects once, and returns all errors and warnings as text.
func connector(t *testing.T, adapter string, receive bool) func(context.Context, []byte) string {
	if adapter == "notify" {
		return sendNotification
	}
	binary := handler.Inspect(t.Context(), filepath.Join(testcluster.BinDir(t), "adapters", "fairlead-adapter-"+adapter), nil)
	check(t, binary.Err)
	return func(ctx context.Context, properties []byte) string {
		endpoint := &adapterpb.Endpoint{Name: "test", Receive: receive, Properties: properties}
		return fmt.Sprint(handler.Examine(ctx, binary, nil, &adapterpb.ExamineRequest{Endpoint: endpoint, Most: 1}))
	}
}

func sendNotification(ctx context.Context, properties []byte) string {
	var n config.NotifySection
	if err := json.Unmarshal(properties, &n); err != nil {
		return err.Error()
	}
	send := n.Webhook().Send
	if n.SMTP != "" {
		send = (&notify.Mail{Server: n.SMTP, Connection: n.MailConnection()}).Send
	}
	return fmt.Sprint(send(ctx, notify.Report{}), n.MailConnection().Client.ExpiryWarning(time.Now()))
}

func TestEveryAdapterHonorsTheConnectionProperties(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the adapters' programs")
	}
	t.Parallel()
	closed, release, err := freeport.Take(1)
	check(t, err)
	t.Cleanup(release)
	signer, _, err := certificates.NewIdentity("A", time.Now().AddDate(1, 0, 0))
	check(t, err)
	ca := issue(t, identity{}, "ca", 365)
	server, client := issue(t, ca, "server", 365), issue(t, ca, "acme", 5)
	cfg := &tls.Config{Certificates: []tls.Certificate{server.Certificate.Certificate}, ClientAuth: tls.VerifyClientCertIfGiven, ClientCAs: x509.NewCertPool()}
	cfg.ClientCAs.AddCert(ca.Leaf)
	trust, mutual := tree{"ca_file": ca.file}, tree{"ca_file": ca.file, "client_certificate": string(client.PEM()), "client_key": client.key}
	pin := func(of identity) tree {
		return tree{"tls_pins": []string{fmt.Sprintf("%x", sha256.Sum256(of.Leaf.Raw))}}
	}
	cases := []struct {
		name, host, proxy string
		tls               tree
		// client is the name that the server sees, or "" if the adapter must refuse the server.
		client, text string
	}{
		{"private CA", "localhost", "", trust, "anonymous", ""},
		{"unknown CA", "localhost", "", nil, "", "set ca_file"},
		{"expiring client certificate", "localhost", "", mutual, "acme", "renew client_certificate"},
		{"wrong name", "127.0.0.1", "", trust, "", "set server_name"},
		{"server_name", "127.0.0.1", "", tree{"ca_file": ca.file, "server_name": "server.test"}, "anonymous", ""},
		{"pin", "127.0.0.1", "", pin(server), "anonymous", ""},
		{"wrong pin", "localhost", "", pin(client), "", "not in tls_pins"},
		{"SOCKS5 proxy", "server.test", "socks5", trust, "anonymous", ""},
		{"HTTP proxy", "server.test", "http", trust, "anonymous", ""},
	}
	for _, p := range protocols {
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			connect := connector(t, strings.Fields(p.name)[0], p.receive)
			for _, c := range cases {
				if p.start == nil && c.proxy == "" {
					continue
				}
				t.Run(c.name, func(t *testing.T) {
					port, clients := serve(t, cfg, p.start)
					var properties tree
					text := strings.NewReplacer("HOST", c.host, "PORT", port, "CLOSED", strconv.Itoa(closed), "IDENTITY", strconv.Quote(string(signer))).Replace(p.properties)
					check(t, yaml.Unmarshal([]byte("{"+text+"}"), &properties))
					if p.start != nil {
						maps.Copy(properties, c.tls)
					}
					proxy := adaptertest.NewForward(t, "gate", "open-sesame")
					if c.proxy != "" {
						maps.Copy(properties, tree{"proxy": c.proxy + "://" + proxy.Addr, "proxy_user": "gate", "proxy_password": "open-sesame"})
					}
					data, err := json.Marshal(properties)
					check(t, err)
					ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
					defer cancel()
					result, seen := connect(ctx, data), ""
					if c.client != "" || len(clients) > 0 {
						select {
						case seen = <-clients:
						case <-time.After(10 * time.Second):
						}
					}
					if seen != c.client || !strings.Contains(result, c.text) {
						t.Errorf("the server saw %q, and the result is %s; want %q and %q", seen, result, c.client, c.text)
					}
					if c.proxy != "" && !slices.Contains(proxy.Targets(), c.host+":"+port) {
						t.Errorf("the proxy connected to %v, want the server's name", proxy.Targets())
					}
				})
			}
		})
	}
}
