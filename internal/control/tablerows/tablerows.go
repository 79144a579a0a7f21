// Package tablerows sums up the locations and ports that a deployment repeats for each row of a table.
// The web console and the command line share it, so both show the same list.
package tablerows

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Table is a table that has at least one repeated location or port.
type Table struct {
	Name string `json:"name"`
	// Rows in trouble come first, and then the silent ones, the longest silence first.
	Rows []*Row `json:"rows"`
	// Failing and Silent count rows. A row that is both counts as failing.
	Failing int `json:"failing"`
	Silent  int `json:"silent"`
}

// Row is the endpoints of one row, such as a trading partner.
type Row struct {
	Key       string   `json:"key"`
	Locations []string `json:"locations"`
	Ports     []string `json:"ports"`
	// State is that of the worst endpoint, or says that the row is silent.
	State string       `json:"state"`
	Level health.Level `json:"-"`
	// LastMessage is when a location last received a message, or a port delivered one.
	LastMessage *time.Time `json:"last_message,omitempty"`
	Silent      bool       `json:"silent"`
	// In counts at the locations, and Out at the ports. A message from one to the other is in both.
	In  Counts `json:"in"`
	Out Counts `json:"out"`
	// Hours has the messages of both directions in each of the last 24 hours. It is nil if there were none.
	Hours []uint64 `json:"hours,omitempty"`
	// Secrets are the secrets that no other row's endpoints use, and CertificateExpires their earliest expiry.
	Secrets            []string   `json:"secrets,omitempty"`
	CertificateExpires *time.Time `json:"certificate_expires,omitempty"`
}

// Counts are the messages of one direction. Day covers the last 24 hours.
type Counts struct {
	Day       uint64 `json:"day"`
	Waiting   int    `json:"waiting"`
	Suspended int    `json:"suspended"`
}

// Health returns the row's state with its level.
func (r *Row) Health() health.Health { return health.Health{Level: r.Level, Text: r.State} }

// Of returns the tables in a status, by name. secrets may be nil.
func Of(s *apitypes.Status, traffic *apitypes.TrafficSummary, secrets []apitypes.Secret) []Table {
	x := health.NewIndex(s)
	b := builder{tables: map[string]map[string]*Row{}, byEndpoint: map[string][]*Row{}}
	for i := range s.ReceiveLocations {
		l := &s.ReceiveLocations[i]
		if r := b.row(l.Table, l.Name, l.NamePattern); r != nil {
			r.Locations = append(r.Locations, l.Name)
			r.add(x.Location(l), l.LastReceived, traffic.Locations[l.Name])
			r.In.add(Counts{traffic.Locations[l.Name].Day, l.Undelivered, l.Suspended})
		}
	}
	for i := range s.SendPorts {
		p := &s.SendPorts[i]
		if r := b.row(p.Table, p.Name, p.NamePattern); r != nil {
			r.Ports = append(r.Ports, p.Name)
			r.add(x.Port(p), p.LastSent, traffic.Ports[p.Name])
			r.Out.add(Counts{traffic.Ports[p.Name].Day, p.Waiting, p.Suspended})
		}
	}
	for i := range secrets {
		b.addSecret(&secrets[i])
	}
	tables := []Table{}
	for _, name := range slices.Sorted(maps.Keys(b.tables)) {
		tables = append(tables, newTable(name, slices.Collect(maps.Values(b.tables[name]))))
	}
	return tables
}

// KeyOf returns the key of an endpoint's row.
func KeyOf(name, pattern string) string {
	prefix, suffix, _ := strings.Cut(pattern, "*")
	return strings.TrimSuffix(strings.TrimPrefix(name, prefix), suffix)
}

type builder struct {
	tables map[string]map[string]*Row
	// byEndpoint has two rows for a name that both a location and a port have.
	byEndpoint map[string][]*Row
}

// row finds or adds an endpoint's row. It returns nil for an endpoint that is not repeated.
func (b *builder) row(table, name, pattern string) *Row {
	if table == "" {
		return nil
	}
	if b.tables[table] == nil {
		b.tables[table] = map[string]*Row{}
	}
	key := KeyOf(name, pattern)
	r := b.tables[table][key]
	if r == nil {
		r = &Row{Key: key, Locations: []string{}, Ports: []string{}, State: "healthy"}
		b.tables[table][key] = r
	}
	b.byEndpoint[name] = append(b.byEndpoint[name], r)
	return r
}

func (b *builder) addSecret(s *apitypes.Secret) {
	var users []*Row
	for _, endpoint := range s.UsedBy {
		users = append(users, b.byEndpoint[endpoint]...)
	}
	if users = slices.Compact(users); len(users) != 1 {
		return
	}
	r := users[0]
	r.Secrets = append(r.Secrets, s.Name)
	if at := s.CertificateExpires; at != nil && (r.CertificateExpires == nil || at.Before(*r.CertificateExpires)) {
		r.CertificateExpires = at
	}
}

func (c *Counts) add(o Counts) {
	c.Day += o.Day
	c.Waiting += o.Waiting
	c.Suspended += o.Suspended
}

func (r *Row) add(h health.Health, last *time.Time, traffic apitypes.RecentTraffic) {
	if !h.IsHealthy() && h.Level > r.Level {
		r.Level, r.State = h.Level, h.Text
	}
	if last != nil && last.After(r.lastMessage()) {
		r.LastMessage = last
	}
	if r.Hours == nil {
		r.Hours = slices.Clone(traffic.Hours)
		return
	}
	for i, n := range traffic.Hours {
		r.Hours[i] += n
	}
}

func (r *Row) lastMessage() time.Time { return *cmp.Or(r.LastMessage, &time.Time{}) }

func newTable(name string, rows []*Row) Table {
	t := Table{Name: name, Rows: rows}
	for _, r := range rows {
		silence := health.OfSilence(r.LastMessage)
		r.Silent = silence != health.Health{}
		switch {
		case r.Level < health.Critical && r.Out.Suspended > 0: // the alert is that of a location
			r.Level, r.State = health.Critical, "messages suspended"
		case r.Level == health.OK && r.Silent:
			r.Level, r.State = silence.Level, silence.Text
		}
		if r.Health().Trouble() {
			t.Failing++
		} else if r.Silent {
			t.Silent++
		}
	}
	slices.SortFunc(rows, func(a, b *Row) int {
		bySilence := 0
		if a.Silent || b.Silent {
			bySilence = a.lastMessage().Compare(b.lastMessage())
		}
		return cmp.Or(cmp.Compare(b.Level, a.Level), bySilence, cmp.Compare(a.Key, b.Key))
	})
	return t
}
