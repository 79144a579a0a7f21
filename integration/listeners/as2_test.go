package listeners

import (
	"encoding/csv"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

const as2Location = `
hosts: {edi: {clustered: true, failover: {max: 60, within: 1m, retry_after: 1m}}}
receive_locations:
  partners:
    host: edi
    adapter: as2
    to: [inbox]
    endpoint:
      listen: LISTEN
      id: FAIRLEAD
      identity: ${secret:as2}
      partners:
        - {id: secure, certificates: "${secret:peer}"}
        - {id: text, certificates: "${file:DIR/PEER.der}"}
        - {id: compressed, certificates: "${secret:peer}"}
        - {id: unsigned, allow_unsigned: true}
        - {id: unencrypted, certificates: "${secret:peer}", allow_unencrypted: true}
        - {id: async, certificates: "${secret:peer}", mdn_url: "MDN_URL"}
`

// A duplicate gets another name.
const as2Inbox = `
send_ports:
  inbox: {host: edi, adapter: file, endpoint: {directory: DIR/in, name: "{{filename}}~{{fairlead.id}}"}}
`

const as2Port = `
  %[1]s:
    host: edi
    adapter: as2
    endpoint: {url: PEER_URL, id: FAIRLEAD, identity: "${secret:as2}", partner: {id: secure, certificates: "${secret:peer}"},
      name: "%[1]s-{{filename}}", subject: "%[1]s-{{filename}}", %[2]s}
`

var as2Contents = map[string]string{
	"lf":     strings.Repeat("ST*850*1~\n", 300),
	"crlf":   strings.Repeat("ST*850*1~\r\n", 300),
	"binary": strings.Repeat("\x00\xff\r--\n\x80\r\n=", 20_000),
}

// as2Rig is a cluster with an AS2 identity, and its partner.
type as2Rig struct {
	*testcluster.Cluster
	cli          testcluster.CLI
	peer         *servers.Server
	dir, address string
}

func startAS2(t *testing.T, peer string, nodes int, options ...testcluster.Option) *as2Rig {
	t.Parallel()
	r := &as2Rig{dir: t.TempDir(), address: adaptertest.FreeAddress(t), peer: &servers.Server{}}
	r.Cluster = testcluster.Start(t, nodes, append(options, testcluster.Adapters(t, "as2", "file", "queue", "steps"))...)
	r.cli = r.CLI(t, r.Nodes[0])
	check(t, errors.Join(os.Mkdir(r.path("in"), 0o700), os.Mkdir(r.path("out"), 0o700)))
	r.cli.Run("certificate", "create", r.path("FAIRLEAD"))
	r.cli.Run("certificate", "create", r.path("PEER"))
	text, err := os.ReadFile(r.path("PEER.crt"))
	check(t, err)
	block, _ := pem.Decode(text)
	check(t, os.WriteFile(r.path("PEER.der"), block.Bytes, 0o600))
	r.cli.AwaitSuccess("secret", "set", "as2", r.path("FAIRLEAD.pem"))
	r.cli.AwaitSuccess("secret", "set", "peer", r.path("PEER.der"))
	if peer != "" {
		r.peer = servers.Start(t, peer, "KEYS="+r.dir, "PARTNER_URL=http://"+r.address+"/")
		testcluster.LogOnFailure(t, filepath.Join(r.peer.Dir, "log"))
	}
	return r
}

func (r *as2Rig) path(name string) string { return filepath.Join(r.dir, name) }

func (r *as2Rig) deploy(t *testing.T, app string) {
	values := strings.NewReplacer("LISTEN", r.address, "DIR", r.dir, "MDN_URL", r.peer.Info["mdn_url"], "PEER_URL", r.peer.Info["url"])
	r.MustDeploy(t, values.Replace(app), "edi")
	awaitStatus(t, "200", "http://"+r.address)
}

// peerSends makes the partner send a file.
func (r *as2Rig) peerSends(t *testing.T, mode, name, content string) {
	staged := filepath.Join(r.peer.Data, name)
	check(t, os.WriteFile(staged, []byte(content), 0o600))
	check(t, os.Rename(staged, filepath.Join(r.peer.Data, "out", mode, name)))
}

// awaitExactly waits until a directory has each file once. Names are compared up to a tilde.
func awaitExactly(t *testing.T, dir string, want map[string]string) {
	t.Helper()
	await.Success(t, 3*time.Minute, func() (err error) {
		got := map[string][]string{}
		for name, content := range delivered(t, dir) {
			name, _, _ = strings.Cut(name, "~")
			got[name] = append(got[name], content)
		}
		for name, content := range want {
			if !slices.Equal(got[name], []string{content}) {
				err = errors.Join(err, fmt.Errorf("%s/%s: got %.30q, want %.30q", dir, name, got[name], content))
			}
		}
		return err
	})
}

func TestAS2OpenAS2(t *testing.T) { exchangeWith(t, "openas2", "async", "text") }
func TestAS2PyAS2(t *testing.T)   { exchangeWith(t, "pyas2", "async") }
func TestAS2Lib(t *testing.T)     { exchangeWith(t, "as2lib") }

// exchangeWith sends each kind of content in both directions. integration/servers/as2.sh explains the modes.
func exchangeWith(t *testing.T, peer string, moreModes ...string) {
	r := startAS2(t, peer, 1)
	ports := map[string]string{"default": "", "compressed": "compress: true", "legacy": "sign: sha1, encrypt: 3des", "unsigned": "sign: none", "unencrypted": "encrypt: none"}
	app := as2Location + "  outbox: {host: edi, adapter: file, endpoint: {directory: DIR/out, stable_for: 0s}, schedule: {every: 1s}, to: [default, compressed, legacy, unsigned, unencrypted]}" + as2Inbox
	outbound, inbound := map[string]string{}, map[string]string{}
	for port, settings := range ports {
		app += fmt.Sprintf(as2Port, port, settings)
		for name, content := range as2Contents {
			check(t, os.WriteFile(r.path("out/"+name), []byte(content), 0o600))
			outbound[port+"-"+name] = content
		}
	}
	r.deploy(t, app)
	for _, mode := range append(moreModes, "secure", "compressed", "unsigned", "unencrypted") {
		for name, content := range as2Contents {
			if mode != "text" || name != "binary" {
				inbound[mode+"-"+name] = content
				r.peerSends(t, mode, mode+"-"+name, content)
			}
		}
	}
	awaitExactly(t, r.path("in"), inbound)
	awaitExactly(t, filepath.Join(r.peer.Data, "sent"), inbound)
	awaitExactly(t, filepath.Join(r.peer.Data, "in"), outbound)
	r.awaitMDNs(t, "answer", "signed by CN=PEER", len(outbound))
	r.awaitMDNs(t, "sender_receipt", "signed by CN=FAIRLEAD", len(inbound))
}

// awaitMDNs checks a column of the auditor's file, and the details of one of its messages, whose ID it returns.
func (r *as2Rig) awaitMDNs(t *testing.T, column, text string, want int) string {
	t.Helper()
	var ids []string
	await.Success(t, await.Limit, func() error {
		out, err := r.cli.Command("message", "export").Output()
		check(t, err)
		rows, err := csv.NewReader(strings.NewReader(string(out))).ReadAll()
		check(t, err)
		ids = nil
		for _, row := range rows[1:] {
			if strings.Contains(row[slices.Index(rows[0], column)], text) {
				ids = append(ids, row[slices.Index(rows[0], "message")])
			}
		}
		if len(ids) != want {
			return fmt.Errorf("%d deliveries have an MDN %s, want %d\n%s\n%s", len(ids), text, want, out, r.cli.Run("message", "list", "-o", "yaml"))
		}
		return nil
	})
	r.cli.AwaitOutput(text, "message", "show", ids[0])
	return ids[0]
}

func TestAS2ValidationChecksPartnersThatHaveReferences(t *testing.T) {
	dir := t.TempDir()
	app := strings.NewReplacer("LISTEN", "127.0.0.1:4080", "DIR", dir, "id: text", "id: secure").Replace(as2Location + as2Inbox)
	check(t, os.WriteFile(filepath.Join(dir, "app.yaml"), []byte(app), 0o600))
	out, err := testcluster.NewCLI(t, dir).Try("validate", filepath.Join(dir, "app.yaml"))
	if err == nil || !strings.Contains(out, "is listed twice") || !strings.Contains(out, "mdn_url must be") {
		t.Errorf("got %v: %s", err, out)
	}
}

func TestAS2DeliversOnceThroughFailovers(t *testing.T) {
	const failovers, perRound = 10, 100
	r := startAS2(t, "as2lib", 3, testcluster.Failover, testcluster.QueueServers)
	r.AwaitQueueServers(t)
	r.deploy(t, as2Location+"    keep: cluster"+as2Inbox)
	sent, confirmed := map[string]string{}, filepath.Join(r.peer.Data, "sent")
	random := testcluster.Rand(t)
	for round := range failovers {
		owner := r.AwaitOwner(t, "edi", "")
		for i := range perRound {
			name := fmt.Sprintf("order-%d-%d", round, i)
			sent[name] = name + as2Contents["lf"]
			r.peerSends(t, "secure", name, sent[name])
		}
		killAt := round*perRound + 1 + random.IntN(perRound/2)
		await.Until(t, "the round has started", func() bool { return len(testcluster.FinalNames(t, confirmed)) >= killAt })
		check(t, r.Node(owner).Kill())
		r.AwaitOwner(t, "edi", owner)
		check(t, r.Node(owner).Start())
		r.AwaitReady(t, r.Node(owner))
		r.AwaitQueueServers(t)
	}
	awaitExactly(t, confirmed, sent)
	// A partner's messages stay in order, so any duplicate arrives before this one.
	sent["last"] = "last"
	r.peerSends(t, "secure", "last", "last")
	awaitExactly(t, r.path("in"), sent)

	log, err := os.ReadFile(filepath.Join(r.peer.Dir, "log"))
	check(t, err)
	interrupted := 0
	for round := range failovers {
		if strings.Contains(string(log), fmt.Sprintf("resending order-%d-", round)) {
			interrupted++
		}
	}
	if t.Logf("the partner had to resend in %d rounds", interrupted); interrupted == 0 {
		t.Error("no failover has interrupted the partner")
	}
}
