package redeploy

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// A feed identifies a receive location across renames. It is one folder, at one of the places
// that the location alternates between.
const (
	orders = iota // FTP
	bills         // FTP, on the same servers and accounts as orders
	drop          // a local folder
	feeds
)

var (
	folders = [feeds]string{"orders", "bills", "drop"}
	// places is the number of places per feed. For FTP, a place is a server.
	places = [feeds]int{2, 2, 1}
)

// outlets are the destination folders. They identify send ports across renames.
const outlets = 2

var outletNames = [outlets]string{"bank", "archive"}

// location is a receive location of a plan.
type location struct {
	Name, Was string
	Out       bool // not in the deployment
	Place     int
	Moved     bool // uses the server's other address, with an explicit source identity
	Keep      bool
	Pattern   string
	Closed    bool // outside its window
	Host      int
	To        []int // outlets
	Routed    bool
}

// plan describes a deployment file.
type plan struct {
	Feeds   [feeds]location
	Hosts   [2]string
	Grouped bool
	Ports   [outlets]string
	Drain   int // drain timeout in seconds; changing it requires no restart
}

func firstPlan() plan {
	p := plan{Hosts: [2]string{"intake", "office"}, Ports: outletNames, Drain: 30}
	for f := range p.Feeds {
		p.Feeds[f] = location{Name: folders[f], Pattern: "*", To: []int{0, 1}, Host: f % 2}
	}
	return p
}

// last returns a plan that reads everything at a place and removes delivered files.
func (p plan) last(place int) plan {
	for f := range p.Feeds {
		l := &p.Feeds[f]
		*l = location{Name: l.Name, Pattern: "*", To: []int{0, 1}, Host: l.Host, Place: min(place, places[f]-1)}
	}
	return p
}

// changed returns the plan with a few random changes, and their description.
func (p plan) changed(rng *rand.Rand) (plan, string) {
	before := p
	var what []string
	for range 1 + rng.IntN(3) {
		what = append(what, p.change(rng))
	}
	p.nameFormer(&before)
	return p, strings.Join(what, ", ")
}

func (p *plan) change(rng *rand.Rand) string {
	f := rng.IntN(feeds)
	l := &p.Feeds[f]
	l.To = slices.Clone(l.To)
	switch rng.IntN(12) {
	case 0, 1, 2:
		l.Place = (l.Place + 1) % places[f]
		return folders[f] + ": place"
	case 3:
		l.Moved = !l.Moved
		return folders[f] + ": address"
	case 4:
		if rng.IntN(3) == 0 {
			p.Feeds[orders].Name, p.Feeds[bills].Name = p.Feeds[bills].Name, p.Feeds[orders].Name
			return "orders and bills change names"
		}
		for f := range p.Feeds {
			if rng.IntN(2) == 0 {
				p.Feeds[f].Name = another(rng, folders[f], p.Feeds[orders].Name, p.Feeds[bills].Name, p.Feeds[drop].Name)
			}
		}
		return "names of locations"
	case 5:
		i := rng.IntN(len(p.Hosts))
		p.Hosts[i] = another(rng, [2]string{"intake", "office"}[i], p.Hosts[i])
		return "name of a host"
	case 6:
		p.Grouped = !p.Grouped
		return "groups"
	case 7:
		l.Host = 1 - l.Host
		return folders[f] + ": host"
	case 8:
		l.Closed = !l.Closed
		return folders[f] + ": window"
	case 9:
		l.Pattern = []string{"*", "*.edi", "*.xml"}[rng.IntN(3)]
		return folders[f] + ": pattern"
	case 10:
		if rng.IntN(2) == 0 {
			i := rng.IntN(outlets)
			p.Ports[i] = another(rng, outletNames[i], p.Ports[i])
			return "name of a port"
		}
		l.Out = !l.Out
		return folders[f] + ": in or out"
	default:
		l.Keep = rng.IntN(2) == 0
		l.Routed = rng.IntN(3) == 0
		l.To = [][]int{{0}, {1}, {0, 1}}[rng.IntN(3)]
		return folders[f] + ": ports, after_delivery"
	}
}

// another returns a name that is not currently in use.
func another(rng *rand.Rand, base string, today ...string) string {
	for {
		if name := base + []string{"", "-new", "-2027"}[rng.IntN(3)]; !slices.Contains(today, name) {
			return name
		}
	}
}

// nameFormer sets `was` where the documentation requires it: when several locations of one
// source are renamed in the same deployment.
func (p *plan) nameFormer(before *plan) {
	renamed := func(f int) bool { return p.Feeds[f].Name != before.Feeds[f].Name }
	for f := range p.Feeds {
		p.Feeds[f].Was = ""
	}
	if renamed(orders) && renamed(bills) {
		p.Feeds[orders].Was, p.Feeds[bills].Was = before.Feeds[orders].Name, before.Feeds[bills].Name
	}
}

// port returns the outlet of the named port, or -1 if there is no such port.
func (p *plan) port(name string) int { return slices.Index(p.Ports[:], name) }

// file renders the plan as a deployment file.
func (p *plan) file(w *world) string {
	var b strings.Builder
	b.WriteString("hosts:\n")
	for _, host := range p.Hosts {
		fmt.Fprintf(&b, "  %s: {clustered: true, restart: {max: 100, within: 1m}, failover: {max: 60, within: 1h}, drain_timeout: %ds", host, p.Drain)
		if p.Grouped {
			b.WriteString(", group: both")
		}
		b.WriteString("}\n")
	}
	b.WriteString("receive_locations:\n")
	var routes strings.Builder
	for f, l := range p.Feeds {
		if l.Out {
			continue
		}
		to := make([]string, len(l.To))
		for i, outlet := range l.To {
			to[i] = p.Ports[outlet]
		}
		fmt.Fprintf(&b, "  %s:\n    host: %s\n%s", l.Name, p.Hosts[l.Host], w.endpoint(f, l))
		if l.Was != "" {
			fmt.Fprintf(&b, "    was: %s\n", l.Was)
		}
		window := ""
		if l.Closed {
			window = ", window: " + w.closed
		}
		fmt.Fprintf(&b, "    schedule: {every: 200ms%s}\n", window)
		if l.Routed {
			fmt.Fprintf(&routes, "  - {when: 'location == %q', to: [%s]}\n", l.Name, strings.Join(to, ", "))
		} else {
			fmt.Fprintf(&b, "    to: [%s]\n", strings.Join(to, ", "))
		}
	}
	if routes.Len() > 0 {
		b.WriteString("routes:\n" + routes.String())
	}
	b.WriteString("send_ports:\n")
	for outlet, name := range p.Ports {
		fmt.Fprintf(&b, "  %s: {host: %s, adapter: file, endpoint: {directory: %q, name: \"{{fairlead.id}}\"}, retry: {attempts: 20, interval: 200ms}}\n",
			name, p.Hosts[outlet], w.outlet(outlet))
	}
	return b.String()
}
