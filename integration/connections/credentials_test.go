package connections

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/twmb/franz-go/pkg/kfake"
	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// account is a login at a running server. The properties of an endpoint refer to it as ADDRESS and SECRET.
type account struct {
	address      string
	right, wrong string
	// more are further properties that depend on the server.
	more string
}

// endpoint is a location or port that presents a credential.
type endpoint struct {
	adapter    string
	receive    bool
	properties string
}

func location(adapter, properties string) endpoint { return endpoint{adapter, true, properties} }
func port(adapter, properties string) endpoint     { return endpoint{adapter, false, properties} }

const (
	user      = "user: tester, password: SECRET"
	server    = "address: 'ADDRESS', " + user
	sqlQuery  = ", tls: none, query: SELECT 1 AS id, cursor: [id], consumer: edi, commit_delay: 1s"
	sqlInsert = ", tls: none, statement: SELECT 1, id_table: none"
	s3Bucket  = "url: 'http://ADDRESS', bucket: test, access_key_id: tester, secret_access_key: SECRET"
	container = "container: test, account_key: SECRET"
	as2Names  = "id: A, identity: IDENTITY, "
)

// logins has each kind of server with the endpoints that log in to it.
var logins = []struct {
	name      string
	start     func(*testing.T) account
	endpoints []endpoint
}{
	{"vsftpd", scripted("vsftpd", 0), []endpoint{location("ftp", server+", tls: none"), port("ftp", server+", tls: none")}},
	{"sshd", scripted("sshd", 0), []endpoint{
		location("sftp", server+", insecure_ignore_host_key: true"), port("sftp", server+", insecure_ignore_host_key: true"),
	}},
	{"samba", scripted("samba", 0), []endpoint{location("smb", server+", share: files"), port("smb", server+", share: files")}},
	{"dovecot pop3", scripted("dovecot", 0), []endpoint{location("pop3", server+", tls: none")}},
	{"dovecot imap", scripted("dovecot", 2), []endpoint{location("imap", server+", tls: none")}},
	{"exim", scripted("exim", 0), []endpoint{port("smtp", server+", tls: none, hello_name: localhost, from: a@example.com, to: b@example.com")}},
	{"postgres", scripted("postgres", 0), []endpoint{
		location("sql", server+sqlQuery+", driver: postgres, database: postgres"), port("sql", server+sqlInsert+", driver: postgres, database: postgres"),
	}},
	{"mariadb", scripted("mariadb", 0), []endpoint{
		location("sql", server+sqlQuery+", driver: mysql, database: test"), port("sql", server+sqlInsert+", driver: mysql, database: test"),
	}},
	{"rabbitmq", startRabbitMQ, []endpoint{
		location("queue", user+", broker: 'amqp://ADDRESS', tls: none, queue: edi, allow_loss: true"),
		port("queue", user+", broker: 'amqp://ADDRESS', tls: none, queue: edi"),
		location("queue", user+", broker: 'amqp1://ADDRESS', tls: none, queue: edi, allow_loss: true"),
		port("queue", user+", broker: 'amqp1://ADDRESS', tls: none, queue: edi"),
	}},
	{"nats", startNATS, []endpoint{
		location("queue", user+", broker: 'nats://ADDRESS', tls: none, stream: EDI, subject: edi, consumer: edi"),
		port("queue", user+", broker: 'nats://ADDRESS', tls: none, stream: EDI, subject: edi"),
	}},
	{"kafka", startKafka, []endpoint{
		location("queue", user+", broker: 'kafka://ADDRESS', tls: none, topic: edi, consumer: edi"),
		port("queue", user+", broker: 'kafka://ADDRESS', tls: none, topic: edi"),
	}},
	{"seaweedfs", startS3, []endpoint{location("s3", s3Bucket), port("s3", s3Bucket), port("s3", s3Bucket+", write_only: true")}},
	{"azurite", startAzurite, []endpoint{location("azureblob", container), port("azureblob", container), port("azureblob", container+", write_only: true")}},
	{"web server", startWebServer, []endpoint{
		location("http-poll", "url: 'http://ADDRESS/orders', auth: basic, "+user),
		port("http", "url: 'http://ADDRESS/orders', auth: basic, "+user),
		port("http", "url: 'http://ADDRESS/orders', health_path: /health, auth: basic, "+user),
		port("as2", as2Names+"url: 'http://ADDRESS/orders', partner: {id: B}, encrypt: none, mdn: none, auth: basic, "+user),
		location("as2", as2Names+"listen: 'FREE', partners: [{id: B, certificates: CERTIFICATE, mdn_url: 'http://ADDRESS/mdn', mdn_user: tester, mdn_password: SECRET}]"),
	}},
	{"client certificate", startMutualTLS, []endpoint{port("mllp", "address: 'ADDRESS', server_name: localhost, SECRET")}},
}

// withoutLogin has the endpoints that present no credential to any server.
var withoutLogin = []endpoint{
	location("file", ""), port("file", ""), port("discard", ""),
	location("http", ""), location("mllp", ""), // they check the credentials of their callers
	location("fairlead-batch", ""), port("fairlead-batch", ""), // the node supplies their access to its queue server
}

func hasLoginCase(adapter string, receive bool) bool {
	all := slices.Clone(withoutLogin)
	for _, l := range logins {
		all = append(all, l.endpoints...)
	}
	return slices.ContainsFunc(all, func(e endpoint) bool { return e.adapter == adapter && e.receive == receive })
}

func inspect(t *testing.T, adapter string) handler.Binary {
	t.Helper()
	binary := handler.Inspect(t.Context(), filepath.Join(testcluster.BinDir(t), "adapters", handler.Prefix+adapter), nil)
	check(t, binary.Err)
	return binary
}

func TestEveryAdapterHasACaseWithAWrongCredential(t *testing.T) {
	programs, err := filepath.Glob(filepath.Join(testcluster.Root(t), "plugins", "*", "main.go"))
	check(t, err)
	if len(programs) == 0 {
		t.Fatal("found no adapters")
	}
	for _, program := range programs {
		adapter := filepath.Base(filepath.Dir(program))
		receives, sends := hasLoginCase(adapter, true), hasLoginCase(adapter, false)
		missing := !receives && !sends && adapter != "steps"
		if !testing.Short() { // only the program knows its sides
			binary := inspect(t, adapter)
			missing = binary.Receive != nil && !receives || binary.Send != nil && !sends
		}
		if missing {
			t.Errorf("add the location and the port of adapter %s to logins, or to withoutLogin", adapter)
		}
	}
}

func TestWrongCredentialFailsTheConnectionTestOrIsReportedAsNotChecked(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the adapters' programs and real servers")
	}
	for _, l := range logins {
		t.Run(l.name, func(t *testing.T) {
			t.Parallel()
			a := l.start(t)
			for _, e := range l.endpoints {
				// Without this control, a mistake in the properties would pass for a refused login.
				if found := examine(t, e, a, a.right); hasFailed(found) {
					t.Errorf("%+v fails with the right credential: %v", e, found)
					continue
				}
				if found := examine(t, e, a, a.wrong); !hasFailed(found) && !skipsCredentials(found) {
					t.Errorf("%+v passes with a wrong credential: %v", e, found)
				}
			}
		})
	}
}

func hasFailed(found *adapterpb.Examination) bool {
	return slices.ContainsFunc(found.GetSteps(), func(s *adapterpb.Examination_Step) bool { return s.GetProblem() != "" })
}

func skipsCredentials(found *adapterpb.Examination) bool {
	return slices.ContainsFunc(found.GetSteps(), func(s *adapterpb.Examination_Step) bool {
		return s.GetName() == "credentials" && strings.HasPrefix(s.GetDetail(), "not checked")
	})
}

func examine(t *testing.T, e endpoint, a account, secret string) *adapterpb.Examination {
	t.Helper()
	text := strings.NewReplacer("ADDRESS", a.address, "SECRET", secret).Replace(e.properties + a.more)
	if e.adapter == "as2" {
		identity, certificate, err := certificates.NewIdentity("A", time.Now().AddDate(1, 0, 0))
		check(t, err)
		text = strings.NewReplacer(
			"IDENTITY", strconv.Quote(string(identity)), "CERTIFICATE", strconv.Quote(string(certificate)), "FREE", adaptertest.FreeAddress(t),
		).Replace(text)
	}
	var properties tree
	check(t, yaml.Unmarshal([]byte("{"+text+"}"), &properties))
	data, err := json.Marshal(properties)
	check(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), testcluster.Timeout)
	defer cancel()
	request := &adapterpb.ExamineRequest{Endpoint: &adapterpb.Endpoint{Name: "test", Receive: e.receive, Properties: data}}
	found, err := handler.Examine(ctx, inspect(t, e.adapter), nil, request)
	check(t, err)
	return found
}

func passwordAt(address string) account {
	return account{address: address, right: "secret", wrong: "mistyped"}
}

// scripted starts one of the real servers. offset selects one of its ports.
func scripted(name string, offset int) func(*testing.T) account {
	return func(t *testing.T) account { return passwordAt(servers.Start(t, name).Address(offset)) }
}

func startRabbitMQ(t *testing.T) account {
	s := servers.Start(t, "rabbitmq", "START_TIMEOUT=300")
	s.Control(t, "rabbitmq-eval", `rabbit_amqqueue:declare(rabbit_misc:r(<<"/">>, queue, <<"edi">>), true, false, [], none, <<"tester">>).`)
	return passwordAt(s.Address(0))
}

func startNATS(t *testing.T) account {
	s, err := natsserver.NewServer(&natsserver.Options{
		Host: "127.0.0.1", Port: natsserver.RANDOM_PORT, Username: "tester", Password: "secret", JetStream: true, StoreDir: t.TempDir(), NoSigs: true,
	})
	check(t, err)
	s.Start()
	t.Cleanup(func() { s.Shutdown(); s.WaitForShutdown() })
	if !s.ReadyForConnections(testcluster.Timeout) {
		t.Fatal("the NATS server has not started")
	}
	conn, err := nats.Connect(s.ClientURL(), nats.UserInfo("tester", "secret"), nats.Timeout(testcluster.Timeout))
	check(t, err)
	defer conn.Close()
	_, err = conn.Request("$JS.API.STREAM.CREATE.EDI", []byte(`{"name": "EDI", "subjects": ["edi"]}`), testcluster.Timeout)
	check(t, err)
	return passwordAt(s.Addr().String())
}

func startKafka(t *testing.T) account {
	c, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "edi"), kfake.EnableSASL(), kfake.Superuser("SCRAM-SHA-512", "tester", "secret"))
	check(t, err)
	t.Cleanup(c.Close)
	return passwordAt(c.ListenAddrs()[0])
}

func startS3(t *testing.T) account {
	s := servers.StartSeaweedFS(t)
	return account{address: strings.TrimPrefix(s.Info["endpoint"], "http://"), right: s.Info["password"], wrong: "mistyped"}
}

func startAzurite(t *testing.T) account {
	s := servers.StartAzurite(t)
	return account{
		right: s.Info["key"], wrong: base64.StdEncoding.EncodeToString([]byte("mistyped")),
		more: ", url: '" + s.Info["endpoint"] + "', account: " + s.Info["user"],
	}
}

// startWebServer needs a password for everything but its health check.
func startWebServer(t *testing.T) account {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != "secret" && r.URL.Path != "/health" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	t.Cleanup(s.Close)
	return passwordAt(s.Listener.Addr().String())
}

func startMutualTLS(t *testing.T) account {
	ca := issue(t, identity{}, "ca", 365)
	cfg := &tls.Config{
		Certificates: []tls.Certificate{issue(t, ca, "server", 365).Certificate.Certificate}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: x509.NewCertPool(),
	}
	cfg.ClientCAs.AddCert(ca.Leaf)
	l, err := tls.Listen("tcp", "127.0.0.1:0", cfg)
	check(t, err)
	done := make(chan struct{})
	t.Cleanup(func() { l.Close(); <-done })
	go func() {
		defer close(done)
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			conn.SetDeadline(time.Now().Add(time.Minute))
			io.Copy(io.Discard, conn)
			conn.Close()
		}
	}()
	issuedBy := func(issuer identity) string {
		client := issue(t, issuer, "acme", 365)
		return "client_certificate: " + strconv.Quote(string(client.PEM())) + ", client_key: " + strconv.Quote(client.key)
	}
	return account{address: l.Addr().String(), right: issuedBy(ca), wrong: issuedBy(issue(t, identity{}, "ca", 365)), more: ", ca_file: " + ca.file}
}
