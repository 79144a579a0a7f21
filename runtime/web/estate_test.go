package web

import (
	"context"
	"fmt"
	"hash/fnv"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// estate is a backend with everything that the console can show: a company's flows on three nodes,
// with traffic, a partner that is down, and suspended payments.
type estate struct {
	*cluster
	// These are nil, and cover the methods that the console does not call.
	api.QueueManager
	api.SecretStore
	api.TokenStore
	api.ClusterSetter

	deployment    config.Deployment
	configuration *api.Configuration
	status        api.Status
	traffic       api.TrafficSummary
}

func before(d time.Duration) *time.Time { return api.Time(time.Now().Add(-d)) }

// newEstate returns the estate with that many more pairs of a location and a port.
func newEstate(pairs int) *estate {
	e := &estate{cluster: &cluster{}, deployment: config.Deployment{
		Hosts: map[string]config.Host{}, ReceiveLocations: map[string]config.ReceiveLocation{}, SendPorts: map[string]config.SendPort{},
		Routes: []config.Route{
			{Name: "sepa", When: `location == "payments" && context["sftp.name"].startsWith("SEPA")`, To: []string{"bank-sepa"}},
			{Name: "swift", When: `location == "payments" && context["sftp.name"].startsWith("MT")`, To: []string{"bank-swift"}},
		},
	}, traffic: api.TrafficSummary{Locations: map[string]api.RecentTraffic{}, Ports: map[string]api.RecentTraffic{}}}
	e.status.Cluster = api.ClusterStatus{Name: "production", Quorum: true, Leader: "node-a", Deployment: 2, Voters: []string{"node-a", "node-b", "node-c"}}
	e.addLocation("supplier-orders", "edi", "ftp", 42, "order-intake", "archive")
	e.addLocation("web-orders", "edi", "queue", 310, "order-intake")
	e.addLocation("order-feed", "erp", "queue", 352, "erp-inbox")
	e.addLocation("payments", "banking", "sftp", 0)
	e.addLocation("invoices", "mail", "imap", 6, "accounting")
	e.addLocation("stock-levels", "erp", "smb", 18, "warehouse")
	e.link("payments", "bank-sepa", 24)
	for _, p := range [][3]string{
		{"order-intake", "edi", "queue"}, {"archive", "edi", "smb"}, {"erp-inbox", "erp", "file"}, {"bank-sepa", "banking", "sftp"},
		{"bank-swift", "banking", "sftp"}, {"accounting", "mail", "file"}, {"warehouse", "erp", "ftp"},
	} {
		e.addPort(p[0], p[1], p[2])
	}
	for i := range pairs {
		host, name := fmt.Sprintf("partners-%02d", i%20), fmt.Sprintf("partner-%03d", i)
		e.addLocation(name+"-in", host, "sftp", float64(i%7), name+"-out")
		e.addPort(name+"-out", host, "file")
	}
	e.addSteps()
	e.addNodes()
	e.addTrouble()
	data, _ := e.deployment.Encode()
	e.configuration = &api.Configuration{Version: 2, Deployment: data, Queues: []api.QueueUse{{Name: "orders", Ports: []string{"order-intake"}, Locations: []string{"order-feed"}}}}
	return e
}

func (e *estate) addSteps() {
	payments, sepa := e.deployment.ReceiveLocations["payments"], e.deployment.SendPorts["bank-sepa"]
	payments.Steps = []config.Step{
		{Step: "pgp", With: map[string]any{"action": "decrypt", "private_keys": []any{"${secret:payments-key}"}}},
		{Step: "split", With: map[string]any{"format": "xml", "path": "/Batch/Payment"}},
		{Step: "command", When: `context["xml.message_type"] == "Payment"`, Files: []string{"maps/pain.xsl"}, With: map[string]any{"run": []any{"xsltproc", "***"}}},
	}
	payments.OnBadPart, payments.FailedTo = "fail_part", "rejects"
	sepa.Steps = []config.Step{{Step: "pgp", With: map[string]any{"action": "encrypt"}}}
	e.deployment.ReceiveLocations["payments"], e.deployment.SendPorts["bank-sepa"] = payments, sepa
	e.addPort("rejects", "banking", "file")
}

func (e *estate) addHost(name string) {
	if _, known := e.deployment.Hosts[name]; !known {
		nodes, i := e.status.Cluster.Voters, len(e.status.Hosts)
		e.deployment.Hosts[name] = config.Host{Clustered: true, Standby: "cold", Failback: config.Failback{Mode: config.FailbackNever}}
		e.status.Hosts = append(e.status.Hosts, api.HostStatus{
			Name: name, Group: name, Clustered: true, State: "running", Owner: nodes[i%3], Standby: nodes[(i+1)%3], Epoch: 3, Since: before(3 * time.Hour),
			MoveTargets: []string{nodes[(i+1)%3], nodes[(i+2)%3]},
		})
	}
}

func (e *estate) addLocation(name, host, adapter string, perMinute float64, to ...string) {
	e.addHost(host)
	e.deployment.ReceiveLocations[name] = config.ReceiveLocation{
		Host: host, Adapter: adapter, To: to, Enabled: true, MaxInFlight: 16, Schedule: config.Schedule{Every: 30e9},
		Endpoint: map[string]any{"address": "files.example:22", "user": name, "password": "***", "directory": "/outbox", "pattern": "*.xml"},
	}
	e.status.ReceiveLocations = append(e.status.ReceiveLocations, api.LocationStatus{Name: name, Host: host, Adapter: adapter, State: "idle", LastItem: "SEPA-0412.xml"})
	for _, port := range to {
		e.link(name, port, perMinute)
	}
}

func (e *estate) addPort(name, host, adapter string) {
	e.deployment.SendPorts[name] = config.SendPort{Host: host, Adapter: adapter, MaxInFlight: 16, Endpoint: map[string]any{"address": "partner.example:22", "directory": "/inbox"}}
	e.status.SendPorts = append(e.status.SendPorts, api.PortStatus{Name: name, Host: host, Adapter: adapter, State: "ready", Sent: 1})
}

func (e *estate) link(location, port string, perMinute float64) {
	e.traffic.Links = append(e.traffic.Links, api.TrafficLink{Location: location, Port: port, PerMinute: perMinute})
	recent := func(name string, perMinute float64) api.RecentTraffic {
		r := api.RecentTraffic{PerMinute: perMinute, Day: uint64(perMinute * 1137)}
		for _, p := range series(name, perMinute, api.PeriodHour).Points {
			r.Hour = append(r.Hour, p.Messages)
		}
		return r
	}
	e.traffic.Locations[location], e.traffic.Ports[port] = recent(location, perMinute), recent(port, e.traffic.Ports[port].PerMinute+perMinute)
}

func (e *estate) addNodes() {
	for _, name := range e.status.Cluster.Voters {
		e.status.Nodes = append(e.status.Nodes, api.NodeStatus{
			Name: name, Role: "member", State: "alive", Version: "1.4.0", Voter: true, Readiness: &api.Readiness{},
			Adapters:    []api.AdapterStatus{{Name: "file", Version: "1.4.0"}, {Name: "sftp", Version: "1.4.0"}},
			DataDir:     &api.DataDir{Path: "/var/lib/fairlead", FreeBytes: 71 << 30, TotalBytes: 100 << 30},
			QueueServer: &api.QueueServer{State: "running", Bytes: 48 << 20, MaxBytes: 10 << 30, Queues: []api.Queue{{Name: "orders", Waiting: 12}}},
		})
	}
}

func (e *estate) addTrouble() {
	s := &e.status
	s.ReceiveLocations[3].Suspended, s.ReceiveLocations[3].Undelivered = 2, 14
	swift := &s.SendPorts[4]
	swift.State, swift.Down, swift.DownSince, swift.Retrying, swift.Waiting = "backing-off", true, before(11*time.Minute), 14, 14
	swift.LastError = "connect to swift.bank.example:22: connection refused"
	s.Nodes[2].Readiness.Risks = []api.Risk{{Kind: api.RiskHost, Name: "banking", Effect: "host banking stops", Cause: "no other node has its client certificate", Remedy: "copy the file to node-a"}}
	s.Attention = alerts.With(s, alerts.Facts{})
	for i := range 12 {
		m := api.Message{
			ID: fmt.Sprintf("0199a0b0-0000-7000-8000-%012d", i), Name: fmt.Sprintf("MT103-%04d.fin", 410+i), Location: "payments", State: api.MessageInFlight, Node: "node-c",
			Size: 2300, Pending: []string{"bank-swift"}, Since: *before(time.Duration(12-i) * time.Minute), Received: before(12 * time.Minute), Context: map[string]string{"sftp.directory": "/outbox"},
			History: []api.Step{
				{At: *before(12 * time.Minute), Kind: api.StepReceived, Node: "node-c"}, {At: *before(12 * time.Minute), Kind: api.StepRouted, Node: "node-c", Port: "bank-swift"},
				{At: *before(11 * time.Minute), Kind: api.StepFailed, Node: "node-c", Port: "bank-swift", Attempt: 1, Text: swift.LastError},
			},
		}
		if i < 2 {
			m.State, m.Reason = api.MessageSuspended, `send port "bank-swift": /inbox already has a file with this name`
		}
		e.messages = append(e.messages, m)
	}
}

// series returns traffic that varies around a rate, the same for each name.
func series(name string, perMinute float64, period string) *api.Traffic {
	seed := fnv.New64a()
	seed.Write([]byte(name))
	random, i := rand.New(rand.NewPCG(seed.Sum64(), 0)), slices.Index(api.TrafficPeriods, period)
	step, points := []time.Duration{time.Minute, 15 * time.Minute, 6 * time.Hour}[i], []int{60, 96, 120}[i]
	t := &api.Traffic{Period: period, StepMS: step.Milliseconds(), Start: time.Now().Truncate(step).Add(-time.Duration(points-1) * step)}
	phase := 6 * random.Float64()
	for i := range points {
		n := uint64(perMinute * step.Minutes() * (0.7 + 0.3*math.Sin(phase+float64(i)/9) + 0.3*random.Float64()))
		latency := 30 + 20*random.Float64()
		t.Points = append(t.Points, api.TrafficPoint{
			Messages: n, Bytes: n * uint64(2000+random.IntN(900)), LatencyMS: latency, MaxLatencyMS: latency * (1 + 2*random.Float64()), Failures: uint64(random.IntN(12) / 11 * (1 + i%3)),
		})
	}
	return t
}

func (e *estate) Status(context.Context) (*api.Status, error) { return &e.status, nil }

func (e *estate) Configuration(context.Context) (*api.Configuration, error) {
	return e.configuration, nil
}

func (e *estate) TrafficSummary(context.Context) (*api.TrafficSummary, error) { return &e.traffic, nil }

func (e *estate) Overview(_ context.Context, f apitypes.OverviewFilter) (*apitypes.Overview, error) {
	t := series(f.Application, 700, api.PeriodDay)
	o := &apitypes.Overview{Start: t.Start, StepMS: t.StepMS, LatencyMS: 41}
	for _, p := range t.Points {
		o.Points = append(o.Points, apitypes.OverviewPoint{Received: p.Messages, Delivered: p.Messages - p.Failures, Failures: p.Failures, Waiting: p.Messages / 600})
		o.Total.Received += p.Messages
		o.Total.Delivered += p.Messages - p.Failures
		o.Total.Failures += p.Failures
		o.Total.Waiting = max(o.Total.Waiting, p.Messages/600)
	}
	return o, nil
}

func (e *estate) LocationTraffic(_ context.Context, name, period string) (*api.Traffic, error) {
	return series(name, e.traffic.Locations[name].PerMinute, period), nil
}

func (e *estate) PortTraffic(_ context.Context, name, period string) (*api.Traffic, error) {
	return series(name, e.traffic.Ports[name].PerMinute, period), nil
}

func (e *estate) Events(_ context.Context, after uint64) (events []api.Event, _ error) {
	if after > 0 {
		return nil, nil
	}
	for _, h := range e.status.Hosts {
		events = append(events, api.Event{Kind: "group-owned", Group: h.Name, To: h.Standby, Cause: "deploy", At: *before(9 * time.Hour), Text: "group " + h.Name + " is owned by " + h.Standby})
	}
	gap := int64(46)
	return append(events,
		api.Event{Kind: "deployed", At: *before(41 * time.Minute), Text: "deployment 2", By: "anna@example.com"},
		api.Event{Index: 9, Kind: "group-owned", Group: "banking", From: "node-a", To: "node-c", Cause: "death", GapMS: &gap, At: *before(23 * time.Minute), Text: "group banking is owned by node-c"},
	), nil
}

func (*estate) Deployments(context.Context) ([]api.Deployment, error) {
	return []api.Deployment{{Version: 2, Name: "app.yaml", At: *before(41 * time.Minute)}, {Version: 1, Name: "app.yaml", At: *before(9 * time.Hour)}}, nil
}

func (*estate) Compare(context.Context, uint64, uint64) ([]string, error) {
	return []string{"receive location payments: schedule.every changes from 1m0s to 30s", "send port warehouse is added"}, nil
}

func (*estate) Explain(context.Context, string) ([]string, error) {
	return []string{"node-a can own it", "node-b can own it", "node-c owns it"}, nil
}

func (*estate) TestRoute(_ context.Context, r api.RouteRequest) (*api.RouteReply, error) {
	return &api.RouteReply{To: []string{"bank-sepa"}, Reason: fmt.Sprint("route sepa matches ", r.Context)}, nil
}

func (e *estate) ListQueues(ctx context.Context) ([]api.QueueDetail, error) {
	q, err := e.ShowQueue(ctx, "orders")
	return []api.QueueDetail{*q}, err
}

func (*estate) ShowQueue(_ context.Context, name string) (*api.QueueDetail, error) {
	return &api.QueueDetail{
		Name: name, Waiting: 12, Oldest: before(2 * time.Second), Bytes: 48 << 20, Replicas: 3, LastSequence: 77,
		Readers: []api.QueueReader{{Name: "order-feed", Waiting: 12}, {Name: "old-feed", Waiting: 70, Abandoned: true}},
	}, nil
}

const queueContent = `{"order": 4711, "customer": "Nordwind"}`

func (*estate) PeekQueue(context.Context, string, uint64, int) ([]api.QueueMessage, error) {
	return []api.QueueMessage{{Sequence: 66, Stored: time.Now(), Size: len(queueContent), Data: []byte(queueContent)}}, nil
}

func (e *estate) PutQueue(_ context.Context, name string, r api.QueuePut) (*api.QueuePutReply, error) {
	e.note("put %s %s", name, r.Data)
	return &api.QueuePutReply{}, nil
}

func (*estate) AdapterVersions(context.Context) ([]apitypes.AdapterVersion, error) {
	return []apitypes.AdapterVersion{
		{Name: "file", Version: "0.5.0", SHA256: strings.Repeat("1a", 32), Platform: "linux/amd64", Installed: true, Nodes: []string{"node-a", "node-b"}},
		{
			Name: "redis", Version: "1.2.0", SHA256: strings.Repeat("2b", 32), Platform: "linux/amd64", Pushed: time.Unix(1, 0),
			UsedBy: []string{"default"}, Nodes: []string{"node-a"},
			Missing: []apitypes.AdapterGap{{Node: "node-b", State: apitypes.AdapterFetching, Reason: "it is fetching the binary"}},
		},
	}, nil
}

func (*estate) Secrets(context.Context) ([]api.Secret, error) {
	return []api.Secret{{Name: "bank-key", Changed: *before(72 * time.Hour), UsedBy: []string{"send port bank-sepa", "send port bank-swift"}}, {Name: "old-ftp", Changed: *before(900 * time.Hour)}}, nil
}

func (e *estate) SetSecret(_ context.Context, name, value string) error {
	e.note("secret %s %s", name, value)
	return nil
}

// estateTokens are the estate's tokens. The secret of each is its name.
var estateTokens = []api.Token{
	{Name: "audit", Role: api.RoleViewer}, {Name: "night", Role: api.RoleOperator}, {Name: "anna", Role: api.RoleAdmin},
	{Name: "mail-team", Role: api.RoleOperator, Scope: api.Scope{Hosts: []string{"mail"}}},
}

func (*estate) Tokens(context.Context) ([]api.Token, error) { return estateTokens, nil }

func (*estate) TokenOf(secret string) *api.Token {
	if i := slices.IndexFunc(estateTokens, func(t api.Token) bool { return t.Name == secret }); i >= 0 {
		return &estateTokens[i]
	}
	return nil
}

func (e *estate) MakeToken(_ context.Context, name string, r api.TokenRequest) (*api.NewToken, error) {
	e.note("token %s %s %q %d", name, r.Role, r.Hosts, r.ValidForMS)
	return &api.NewToken{Secret: "fairlead_NEW"}, nil
}

func (*estate) ClusterSettings(context.Context) (*api.ClusterSettings, error) {
	return &api.ClusterSettings{Profile: "lan", LeaseMS: 1500, Values: []api.Setting{
		{Key: "notify.smtp", Value: "mail.example.com:587", Source: api.SourceCluster},
		{Key: "notify.to", Value: "oncall@example.com", Source: api.SourceCluster}, {Key: "queue_server.enabled", Value: "true", Source: api.SourceNodeFile, Nodes: []string{"node-a"}},
	}}, nil
}

func (e *estate) EditSettings(ctx context.Context, edit api.SettingsEdit) (*api.ClusterSettings, error) {
	if edit.DryRun {
		return &api.ClusterSettings{}, nil
	}
	e.note("set %v", edit.Set)
	return e.ClusterSettings(ctx)
}

// estatePages has one address for every page.
var estatePages = []string{
	"/", "/alerts", "/messages", "/messages/0199a0b0-0000-7000-8000-000000000000", "/locations", "/locations/payments", "/ports", "/ports/erp-inbox?period=day",
	"/routes?location=payments&properties=a%3Db", "/queues", "/queues/orders", "/hosts", "/hosts/banking", "/nodes", "/nodes/node-c", "/events", "/deployments",
	"/adapters", "/secrets", "/tokens", "/settings",
}

// emptyStatus is that of a new cluster.
var emptyStatus = api.Status{Cluster: api.ClusterStatus{Name: "production", Quorum: true}, Nodes: []api.NodeStatus{{Name: "node-a", State: "alive"}}}

func (*estate) Ready(context.Context) error { return nil }
