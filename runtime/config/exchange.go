package config

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/schedule"
	"github.com/fairlead-io/fairlead/runtime/route"
)

// Values of ReceiveLocation's OnFailure, Delivery, Track and Keep. For the first three, an empty
// value from an earlier version means the first constant of the group.
const (
	FailureSuspends = "suspend"
	FailureHolds    = "hold"

	ExactlyOnce = "exactly-once"
	AtLeastOnce = "at-least-once"

	TrackHeaders = "headers"
	TrackContent = "content"
	TrackNone    = "none"

	KeepSuspended = "suspended"
	KeepCluster   = "cluster"
)

// RouteNumbers returns the position of each route in its application's file, counted from 1. The rows
// of a table share one entry, and therefore one number.
func (d *Deployment) RouteNumbers() []int {
	numbers := make([]int, len(d.Routes))
	counts, lastPatterns := map[string]int{}, map[string]string{}
	for i, r := range d.Routes {
		application := r.Application()
		if r.NamePattern == "" || r.NamePattern != lastPatterns[application] {
			counts[application]++
		}
		lastPatterns[application] = r.NamePattern
		numbers[i] = counts[application]
	}
	return numbers
}

// RouteTable returns the compiled routes of a validated deployment.
func (d *Deployment) RouteTable() (*route.Table, error) {
	rules := map[string][]route.Rule{}
	for _, r := range d.Routes {
		rules[r.Application()] = append(rules[r.Application()], route.Rule{Name: r.Name, When: r.When, To: r.To})
	}
	tables := make(map[string]*route.Table, len(rules))
	for application, own := range rules {
		var err error
		if tables[application], err = route.Compile(own); err != nil {
			return nil, err
		}
	}
	return route.Join(tables), nil
}

// PortsOf returns the distinct ports that a location's items can reach, including backup, claim
// check, failed_to and response ports, in order of first mention.
func (d *Deployment) PortsOf(location string) (ports []string) { return d.Reach()(location) }

// Reach returns a faster [Deployment.PortsOf] for many locations. It inspects the route conditions only
// once, and locations that have the same routes share the work.
func (d *Deployment) Reach() func(location string) (ports []string) {
	general := map[string][]int{}  // the routes for any location, by application
	specific := map[string][]int{} // by location
	for i, r := range d.Routes {
		if only := r.OnlyLocation(); only != "" {
			specific[only] = append(specific[only], i)
		} else {
			general[r.Application()] = append(general[r.Application()], i)
		}
	}
	var shared sync.Map
	return func(location string) []string {
		l := d.ReceiveLocations[location]
		if len(l.To) > 0 {
			return d.withFurther(slices.Concat(l.To, []string{l.FailedTo}))
		}
		application := appname.Of(location)
		key := fmt.Sprint(application, specific[location], l.FailedTo)
		if known, ok := shared.Load(key); ok {
			return slices.Clone(known.([]string))
		}
		routes := slices.Concat(general[application], specific[location])
		slices.Sort(routes)
		var first []string
		for _, i := range routes {
			first = append(first, d.Routes[i].To...)
		}
		ports := d.withFurther(append(first, l.FailedTo))
		shared.Store(key, ports)
		return slices.Clone(ports)
	}
}

// withFurther adds the backup, claim check, failed_to and response ports that the given ports lead to.
// It skips empty names, and may append to next.
func (d *Deployment) withFurther(next []string) (ports []string) {
	seen := map[string]bool{"": true}
	for i := 0; i < len(next); i++ {
		if name := next[i]; !seen[name] {
			seen[name] = true
			ports = append(ports, name)
			p := d.SendPorts[name]
			next = append(next, p.Backup, p.ClaimCheck.Port, p.FailedTo)
			next = append(next, p.ResponsePorts()...)
		}
	}
	return ports
}

// OnlyLocation returns the only location that the route can match, or "" if its condition does not
// begin by naming one.
func (r Route) OnlyLocation() string { return appname.Qualify(r.Application(), onlyFor(r.When)) }

// onlyOne matches a condition that starts with a test for one location.
var onlyOne = regexp.MustCompile(`^\s*location\s*==\s*["']([^"'\\]*)["']\s*(&&|$)`)

// onlyFor returns the only location that a condition can match, judging by its prefix, or "".
func onlyFor(when string) string {
	if strings.Contains(when, "||") || strings.Contains(when, "?") {
		return ""
	}
	if found := onlyOne.FindStringSubmatch(when); found != nil {
		return found[1]
	}
	return ""
}

// Times returns the schedule's parsed window and cron expression. Each is nil if it is not set.
// Holidays apply to both, and imply a window.
func (s Schedule) Times() (w *schedule.Window, c *schedule.Cron, err error) {
	if w, err = windowOf(s.Window, s.Timezone, s.Holidays); err != nil || s.Cron == "" {
		return w, nil, err
	}
	if c, err = schedule.ParseCron(s.Cron, s.Timezone); err != nil {
		return nil, nil, err
	}
	return w, c.Except(s.Holidays), nil
}

// Hours returns the port's parsed window, or nil if it has neither a window nor holidays.
func (p SendPort) Hours() (*schedule.Window, error) {
	return windowOf(p.Window, p.Timezone, p.Holidays)
}

// PerSecond returns the port's rate limit in messages per second, or 0 if it has none.
func (p SendPort) PerSecond() (float64, error) {
	if p.Rate == "" {
		return 0, nil
	}
	return parseRate(p.Rate)
}

var rateUnits = map[string]time.Duration{"s": time.Second, "m": time.Minute, "h": time.Hour}

func parseRate(text string) (perSecond float64, err error) {
	number, unit, _ := strings.Cut(text, "/")
	n, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	per, ok := rateUnits[strings.TrimSpace(unit)]
	if err != nil || !ok || n <= 0 || n > 1e6 {
		return 0, fmt.Errorf("%q is not a rate", text)
	}
	return n / per.Seconds(), nil
}
