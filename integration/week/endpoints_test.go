//go:build linux

package week

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/delayproxy"
	"github.com/fairlead-io/fairlead/internal/testkit/disks"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/proof"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// An endpoint is a receive location or a send port, with the server behind it. A function is nil if it
// does not apply to that server.
type endpoint struct {
	// These fields are read from the published deployment.
	Adapter    string
	Properties object `yaml:"endpoint"`
	Schedule   struct {
		Every time.Duration
		Cron  string
	}
	Batch      object
	To         []string
	ResponseTo []string `yaml:"response_to"`
	FailedTo   string   `yaml:"failed_to"`

	app    *application
	name   string
	isPort bool
	// values override the published properties.
	values      object
	afterDeploy func()

	// put adds an item to a source, and take removes the new messages from a destination.
	put  func(*item) error
	take func() ([]arrival, error)
	// sendAs sends a document to an AS2 listener as one of its partners.
	sendAs func(partner, name, content string) error
	// taken has the exact messages that take has returned, to compare with receipts.
	taken proof.Destination
	// pauses means that put can pause, and versions that the source knows which record an item corrects.
	pauses, versions bool
	// atLeastOnce means that the destination may get a reported duplicate after a crash.
	atLeastOnce bool

	// disk is set for a folder that can lose power, and server if that folder is remote.
	disk   *disks.Disk
	server *servers.Server
	// returned has the files that the last cut has brought back to a source.
	returned []string

	setDown func(bool)
	proxy   *delayproxy.Proxy
	service *service
	// changePassword changes the credential at the server, and returns the new value for secret.
	changePassword func(*testing.T) string
	secret         string
	readMail       func(*testing.T)
}

type object = map[string]any

// connectors start the server for an adapter's endpoint, and point the endpoint at it.
var connectors = map[string]func(*testing.T, *endpoint){
	"as2":       connectAS2,
	"azureblob": connectAzureBlob,
	"file":      connectFile,
	"ftp":       connectFTP,
	"http":      connectHTTP,
	"http-poll": connectPolledAPI,
	"imap":      connectIMAP,
	"queue":     connectBroker,
	"s3":        connectS3,
	"sftp":      connectSFTP,
	"smb":       connectSMB,
	"smtp":      connectSMTP,
	"sql":       connectSQL,
}

// The suite must override the network addresses, and may override only the properties listed here.
var (
	networkAddresses = []string{"address", "broker", "listen", "token_url", "url"}
	otherAddresses   = []string{"bucket", "container", "database", "directory", "share"}
	credentials      = []string{"host_keys", "known_hosts", "password", "tls.certificate", "tls.key", "user"}
)

// The passwords of the servers, before and after a change.
const firstPassword, secondPassword = "secret", "changed"

func (e *endpoint) connect(t *testing.T) {
	connect := connectors[e.Adapter]
	if connect == nil {
		t.Fatalf("%s: add the adapter %s to connectors", e.fullName(), e.Adapter)
	}
	e.values = object{}
	connect(t, e)
	must(t, e.checkValues())
}

func (e *endpoint) checkValues() error {
	for key := range e.values {
		if !slices.Contains(slices.Concat(networkAddresses, otherAddresses, credentials), key) {
			return fmt.Errorf("%s is neither an address nor a credential, so it must stay as published", key)
		}
	}
	for _, key := range networkAddresses {
		if e.Properties[key] != nil && e.values[key] == nil {
			return fmt.Errorf("%s still points to %s", key, e.Properties[key])
		}
	}
	return nil
}

func (e *endpoint) fullName() string { return e.app.name + "." + e.name }

func (e *endpoint) property(key string) string {
	value, _ := e.Properties[key].(string)
	return value
}

// useSecret sets the secret that a property refers to.
func (e *endpoint) useSecret(key, value string) {
	e.secret = e.app.useSecret(e.Properties[key], value)
}

// useSecret sets the first secret that a setting refers to, and returns its name in the cluster.
func (a *application) useSecret(setting any, value string) string {
	name := a.name + "-" + config.SecretsIn(object{"setting": setting})[0]
	a.secrets[name] = value
	return name
}

// usePassword logs in with a server's password, and trusts its certificate.
func (e *endpoint) usePassword(t *testing.T, s *servers.Server) {
	e.app.week.trust(t, readFile(t, s.Dir, "tls", "cert.pem"))
	e.secret = e.app.name + "-" + e.name
	e.app.secrets[e.secret] = firstPassword
	e.values["user"] = s.Info["user"]
	e.values["password"] = "${secret:" + e.secret + "}"
	e.changePassword = func(t *testing.T) string {
		s.ChangePassword(t, secondPassword)
		return secondPassword
	}
}

// via returns the address of a proxy for a server, with which mishaps slow it down or cut it off.
func (e *endpoint) via(t *testing.T, address string) string {
	e.proxy = delayproxy.Start(t, delayproxy.Config{Target: address})
	e.setDown = e.proxy.SetDown
	return e.proxy.Address
}

// needsTrigger reports whether a location polls too rarely to wait for.
func (e *endpoint) needsTrigger() bool {
	return e.Schedule.Cron != "" || e.Schedule.Every > time.Minute
}
