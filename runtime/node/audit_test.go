package node

import (
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/internal/eventtext"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/sdk"
)

// desk is an adapter that has two items and fails every send, so that both are suspended.
var desk = sdk.Adapter{
	Name: "desk", Version: "1.0.0", Summary: "Has two items and sends none.",
	Receive: sdk.Polled(func(_ context.Context, p deskProperties, env sdk.Env) (sdk.PolledSource, error) {
		env.Warn(p.Warning)
		return &bookmarked{env: env}, nil
	}),
	Send: sdk.Sends(func(_ context.Context, p deskProperties, env sdk.Env) (sdk.Sink, error) {
		env.Warn(p.Warning)
		return drawer{}, nil
	}),
}

type deskProperties struct {
	Warning string `json:"warning,omitempty"`
}

type drawer struct{}

func (drawer) List(context.Context) ([]sdk.Item, error) {
	return []sdk.Item{
		{Key: "one", Context: map[string]string{"desk.name": "one.txt"}},
		{Key: "two", Context: map[string]string{"desk.name": "two.txt"}},
	}, nil
}

func (drawer) Open(context.Context, sdk.Item) (*sdk.Content, error) {
	return sdk.Body(io.NopCloser(strings.NewReader("text"))), nil
}
func (drawer) Settle(context.Context, sdk.Item) error { return nil }
func (drawer) Send(context.Context, *sdk.Message) error {
	return sdk.Permanent(errors.New("not today"))
}
func (drawer) Close() error { return nil }

// withAdapter returns a directory in which this binary is installed as an adapter.
func withAdapter(t *testing.T, name string) (dir string) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir = t.TempDir()
	if err := os.Symlink(self, filepath.Join(dir, handler.Prefix+name)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// command is an operator command and the kind of event that records it.
type command struct {
	give func() error
	kind string
}

const desks = `
hosts: {intake: {clustered: true}, mail: {clustered: true}}
receive_locations:
  letters: {host: intake, adapter: desk, endpoint: {}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: intake, adapter: desk, endpoint: {}}
`

func TestStartDoesNotEnableDisabledLocation(t *testing.T) {
	t.Parallel()
	dir := withAdapter(t, "desk")
	a := startPrepared(t, func(n *Node) { n.cfg.File.Node.AdapterDirs = []string{dir} }, longLease)[0]
	c, err := api.Dial("unix:" + a.cfg.File.Listen.Socket)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := c.Deploy(ctx, api.DeployRequest{Source: strings.Replace(desks, "letters: {", "letters: {enabled: false, ", 1)}); err != nil {
		t.Fatal(err)
	}
	l, err := c.SetLocation(ctx, "letters", api.LocationStart)
	if err != nil || l.State != "stopped" || !strings.Contains(l.LastError, "enabled: false") {
		t.Errorf("got %+v, %v, want the reason why it does not start", l, err)
	}
	if _, err := c.SetLocation(ctx, "letters", api.LocationPoll); err == nil || !strings.Contains(err.Error(), "enabled: false") {
		t.Errorf("a poll: got %v, want the reason why there is none", err)
	}
}

// Every command is recorded as an event, with who issued it and from where. Add new mutating
// routes to this table.
func TestEveryCommandIsRecorded(t *testing.T) {
	t.Parallel()
	dir := withAdapter(t, "desk")
	nodes := startPrepared(t, func(n *Node) { n.cfg.File.Node.AdapterDirs = []string{dir} }, longLease, longLease)
	a := nodes[0]
	until(t, "the ledger is upgraded", a.peers.Upgraded)
	c, err := api.Dial("unix:" + a.cfg.File.Listen.Socket)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var suspended []api.Message
	letter := func(i int) api.MessageCommand { return api.MessageCommand{IDs: []string{suspended[i].ID}} }
	host := func(name, order string) func() error {
		return func() error { _, err := c.SetHost(ctx, name, order); return err }
	}
	location := func(order string) func() error {
		return func() error { _, err := c.SetLocation(ctx, "letters", order); return err }
	}
	port := func(order string) func() error {
		return func() error { _, err := c.SetPort(ctx, "out", order); return err }
	}
	node := func(name, order string) func() error {
		return func() error { _, err := c.SetNode(ctx, name, order); return err }
	}
	orders := map[string]command{
		"/v1/deployments": {func() error {
			_, err := c.Deploy(ctx, api.DeployRequest{Name: "b", Source: strings.Replace(desks, "mail:", "bank: {}, mail:", 1)})
			return err
		}, "deployed"},
		"/v1/deployments/{version}/restore": {func() error { _, err := c.Restore(ctx, 1, false); return err }, "deployed"},
		"/v1/hosts/{name}/move":             {func() error { _, err := c.MoveHost(ctx, "mail", ""); return err }, "group-moving"},
		"/v1/hosts/{name}/drill":            {func() error { _, err := c.DrillHost(ctx, "mail", api.DrillRequest{}); return err }, "drill-passed"},
		"/v1/hosts/{name}/stop":             {host("mail", api.HostStop), "host-stopped"},
		"/v1/hosts/{name}/start":            {host("mail", api.HostStart), "host-started"},
		"/v1/hosts/{name}/reset":            {host("mail", api.HostReset), "group-reset"},
		"/v1/hosts/{name}/resume":           {host("mail", api.HostResume), "group-resumed"},
		"/v1/nodes/{name}/drain":            {node("node-b", api.NodeDrain), "node-drained"},
		"/v1/nodes/{name}/pause":            {node("node-b", api.NodePause), "node-paused"},
		"/v1/nodes/{name}/resume":           {node("node-b", api.NodeResume), "node-resumed"},
		"/v1/nodes/{name}/remove":           {node("gone", api.NodeRemove), "node-removed"},
		"/v1/locations/{name}/stop":         {location(api.LocationStop), "location-stopped"},
		"/v1/locations/{name}/start":        {location(api.LocationStart), "location-started"},
		"/v1/locations/{name}/poll":         {location(api.LocationPoll), "location-polled"},
		"/v1/ports/{name}/acknowledge":      {port(api.PortAcknowledge), "port-acknowledged"},
		"/v1/ports/{name}/stop":             {port(api.PortStop), "port-stopped"},
		"/v1/ports/{name}/start":            {port(api.PortStart), "port-started"},
		"/v1/messages/resume":               {func() error { _, err := c.ResumeMessages(ctx, letter(0)); return err }, "items-resumed"},
		"/v1/messages/discard":              {func() error { _, err := c.DiscardMessages(ctx, letter(1)); return err }, "items-discarded"},
		"/v1/secrets/{name}":                {func() error { return c.SetSecret(ctx, "bank", "canary") }, "secret-set"},
		"/v1/secrets/{name}/remove":         {func() error { return c.RemoveSecret(ctx, "bank") }, "secret-removed"},
		"/v1/secret-key/rotate":             {func() error { return c.RotateKey(ctx) }, "key-changed"},
		"/v1/secret-export":                 {func() error { _, err := c.ExportSecrets(ctx, "passphrase"); return err }, "secrets-exported"},
		"/v1/backup":                        {func() error { _, err := c.Backup(ctx, "passphrase"); return err }, "backup-made"},
		"/v1/tokens/{name}":                 {func() error { _, err := c.MakeToken(ctx, "night", api.TokenRequest{Role: api.RoleViewer}); return err }, "token-made"},
		"/v1/tokens/{name}/remove":          {func() error { return c.RemoveToken(ctx, "night") }, "token-removed"},
		"/v1/cluster/settings":              {func() error { _, err := c.SetCluster(ctx, api.ClusterChange{Profile: "lan"}); return err }, "cluster-set"},
		"/v1/cluster/settings/values": {func() error {
			_, err := c.EditSettings(ctx, api.SettingsEdit{Set: map[string]string{"listen.http_access": "token"}})
			return err
		}, "cluster-set"},
		"/v1/applications/{name}/remove": {func() error {
			if _, err := c.Deploy(ctx, api.DeployRequest{Source: "application: old\nhosts: {}"}); err != nil {
				return err
			}
			_, err := c.RemoveApplication(ctx, "old", api.RemoveApplicationRequest{})
			return err
		}, "deployed"},
		"/v1/applications/{name}/grants": {func() error {
			_, err := c.EditGrants(ctx, "hr", apitypes.GrantsEdit{Add: []string{"secret:bank"}})
			return err
		}, "grants-changed"},
		"/v1/drafts/test": {func() error {
			_, err := a.backend.TestDraft(api.WithCaller(ctx, "anna"), api.DraftTestRequest{Name: "a.yaml", Source: desks, Port: "out"})
			return err
		}, "endpoint-tested"},
		"/v1/deliveries/export": {func() error {
			export, err := c.DeliveryExport(ctx, apitypes.DeliveryFilter{Port: "out"})
			if err != nil {
				return err
			}
			return export.Close()
		}, "exported"},
		"/v1/alerts/mute": {func() error { _, err := c.Mute(ctx, muteForAnHour("port", "out")); return err }, "alerts-muted"},
		"/v1/alerts/unmute": {func() error {
			_, err := c.Unmute(ctx, apitypes.UnmuteRequest{Kind: "port", Name: "out"})
			return err
		}, "alerts-unmuted"},
		// These commands need a different cluster setup.
		"/v1/locations/{name}/release-as-new":       {nil, "location-released"}, // covered by the ledger's tests of held locations
		"/v1/locations/{name}/release":              {nil, "location-released"},
		"/v1/locations/{name}/release-as-delivered": {nil, "location-released"},
		"/v1/locations/{name}/position":             {nil, "position-set"},      // see TestOperatorSetsAPosition
		"/v1/counters/{name}/set":                   {nil, "counter-set"},       // see integration/operations
		"/v1/counters/{name}/release":               {nil, "counter-released"},  // see integration/operations
		"/v1/counters/{name}/forget":                {nil, "counter-forgotten"}, // see integration/operations
		"/v1/credentials/rotate":                    {nil, "secret-set"},        // see TestClientCertificateAccess
		"/v1/adapter-versions/push":                 {nil, "adapter-pushed"},    // see TestRefusedPushChangesNothing
		"/v1/cluster/upgrade/finish":                {nil, "upgraded"},          // see integration/upgrade
		"/v1/alerts/acknowledge":                    {nil, "alerts-muted"},      // see TestAcknowledgmentHoldsOnEveryNodeUntilTheNextEvent
		"/v1/join-tokens":                           {nil, "token-made"},
		"/v1/queues/{name}/put":                     {nil, "queue-put"}, // integration/queues has all three
		"/v1/queues/{name}/purge":                   {nil, "queue-purged"},
		"/v1/queues/{name}/delete":                  {nil, "queue-deleted"},
		"/v1/ports/{name}/batches/close":            {nil, "batch-closed"},     // see integration/batches
		"/v1/messages/{id}/replace":                 {nil, "message-replaced"}, // see replaceLetter
		"/v1/messages/{id}/resend":                  {nil, "message-resent"},   // see TestResendAndHistoryAfterLosingANode
		"/v1/workbench/run":                         {nil, "content-read"},     // see integration/console
		"/v1/workbench/save":                        {nil, ""},                 // writes files, which fairlead dev then deploys
		"/v1/workbench/open":                        {nil, ""},
		"/v1/drafts/edit":                           {nil, ""},               // returns the edited text
		"/v1/routes/test":                           {nil, ""},               // changes nothing
		"/v1/messages/erase":                        {nil, "content-erased"}, // see TestEraseOnEveryNode
		"/v1/messages/erase-preview":                {nil, ""},
		"/v1/messages/resend-preview":               {nil, ""},
		"/v1/applications/{name}/notify/test":       {nil, "notification-tested"}, // the server records Route.Event
		"/v1/notify/test":                           {nil, "notification-tested"},
	}
	for route := range api.Rights() {
		path, changes := strings.CutPrefix(route, "POST ")
		if _, known := orders[path]; changes && !known {
			t.Errorf("%s is missing from the table of recorded commands", path)
		}
	}

	if _, err := c.Deploy(ctx, api.DeployRequest{Name: "a", Source: desks}); err != nil {
		t.Fatal(err)
	}
	until(t, "both letters are suspended", func() bool {
		list, err := c.Messages(ctx, api.MessageFilter{State: api.MessageSuspended})
		if err == nil {
			suspended = list.Messages
		}
		return len(suspended) == 2
	})
	for _, command := range []*pb.Command{
		{Kind: &pb.Command_Register{Register: &pb.Register{Session: &pb.Session{Incarnation: "x", Node: "gone", Role: "witness", Machine: ledger.MachineVersion}}}},
		{Kind: &pb.Command_Leave{Leave: &pb.Leave{Incarnation: "x"}}},
	} {
		if err := a.peers.ProposeAndApply(ctx, command); err != nil {
			t.Fatal(err)
		}
	}
	// Run a command that undoes another one after it. The change of profile ends the long lease, so it is last.
	last := []string{"/start", "/resume", "/remove", "/restore", "/cluster/settings"}
	paths := slices.SortedFunc(maps.Keys(orders), func(x, y string) int {
		late := func(path string) int {
			return slices.IndexFunc(last, func(end string) bool { return strings.HasSuffix(path, end) && !strings.HasPrefix(path, "/v1/messages") })
		}
		if lx, ly := late(x), late(y); lx != ly {
			return lx - ly
		}
		return strings.Compare(x, y)
	})
	for _, path := range paths {
		if orders[path].give != nil {
			recorded(ctx, t, c, path, orders[path])
		}
	}
	checkSubjects(t, a)
}

// checkSubjects checks that events name the same objects without their text as earlier releases read from it.
func checkSubjects(t *testing.T, n *Node) {
	t.Helper()
	n.ledger.View(func(s *pb.State) {
		for _, e := range slices.Concat(s.GetEvents(), s.GetItemEvents()) {
			parsed := eventtext.SubjectOf(&pb.Event{Kind: e.Kind, Text: e.Text})
			typed := eventtext.SubjectOf(&pb.Event{Kind: e.Kind, Text: "scrambled", Subject: e.Subject})
			agrees := typed.Kind == parsed.Kind && typed.Name == parsed.Name && typed.Message == parsed.Message
			if parsed.Name != "" && !agrees {
				t.Errorf("%s %q has the subject {%v}, want {%v}", e.Kind, e.Text, typed, parsed)
			}
		}
	})
}

// recorded runs a command and checks its event.
func recorded(ctx context.Context, t *testing.T, c *api.Client, path string, o command) {
	t.Helper()
	before, err := c.Events(ctx, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := o.give(); err != nil {
		t.Errorf("%s: %v", path, err)
		return
	}
	var since []api.Event
	until(t, path+" is recorded as "+o.kind+" with who has ordered it", func() bool {
		list, err := c.SearchEvents(ctx, apitypes.EventFilter{})
		if err != nil {
			return false
		}
		since = slices.DeleteFunc(list.Events, func(e api.Event) bool { return e.Index <= before[len(before)-1].Index })
		return slices.ContainsFunc(since, func(e api.Event) bool {
			who, at, _ := strings.Cut(e.By, " on ")
			return e.Kind == o.kind && who != "" && at == "node-a"
		})
	})
	if i := slices.IndexFunc(since, func(e api.Event) bool { return !slices.Contains(api.EventKinds, e.Kind) }); i >= 0 {
		t.Errorf("%s is not in api.EventKinds", since[i].Kind)
	}
}
