package planning

import (
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/route"
)

// exchangeLocation converts a receive location to the exchange's form. The deployment has
// already been validated.
func exchangeLocation(name string, l config.ReceiveLocation, routes *route.Table) exchange.Location {
	out := exchange.Location{
		Name: name, Adapter: l.Adapter, Ports: l.To, MaxInFlight: concurrencyLimit(l.MaxInFlight, l.Ordered && l.OrderBy == ""),
		MinInFlight: l.MinInFlight(), Ordered: l.Ordered, Hold: l.OnFailure == config.FailureHolds, IgnoresRecords: l.IgnoresRecords(),
		AtLeastOnce: l.Delivery == config.AtLeastOnce, Keep: l.Track == config.TrackContent, Quiet: l.Track == config.TrackNone,
		KeepSuspended: l.Keep == config.KeepSuspended, KeepShared: l.Keep == config.KeepCluster,
		KeepSuspendedOffers: l.Keep != "none" && l.Track != config.TrackNone,
		PollItems:           l.Schedule.MaxItems, PollBytes: l.Schedule.MaxBytes,
		Timetable: timetable(l.Schedule), SkipBadParts: l.OnBadPart == config.FailPart, FailedTo: l.FailedTo, ReplyFrom: l.ReplyFrom,
		SettleAfter: l.SettleAfter, InFlightReason: l.InFlightReason(), FixedOffers: !l.PacesOffers(), OrdersParts: l.OrdersParts(),
	}
	if len(l.To) == 0 {
		out.Route = func(properties map[string]string) ([]string, error) {
			return routes.Route(route.Message{Location: name, Adapter: l.Adapter, Context: properties})
		}
	}
	if key, err := route.CompileKey(l.OrderBy); l.Ordered && l.OrderBy != "" && err == nil {
		out.Lane = func(properties map[string]string) (string, error) {
			return key.Of(route.Message{Location: name, Adapter: l.Adapter, Context: properties})
		}
	}
	return out
}

func timetable(s config.Schedule) (t exchange.Timetable) {
	window, cron, err := s.Times()
	if err != nil {
		return t
	}
	if window != nil {
		t.Open, t.Text = window.At, window.String()
	}
	if cron != nil {
		t.Next = cron.Next
	}
	return t
}

func locationEndpoint(name string, l config.ReceiveLocation, of *exchange.Location) host.Endpoint {
	e := host.Endpoint{
		Name: name, Receive: true, Properties: l.Endpoint, Source: l.Source, PollEvery: time.Duration(l.Schedule.Every), MaxInFlight: of.MaxInFlight,
		Ordered: l.Ordered, Paused: of.Paused, HoldsClaims: of.HoldsClaims,
	}
	if l.PacesOffers() {
		e.MaxInFlight = l.MinInFlight()
	}
	if l.Schedule.Cron != "" {
		e.PollEvery = 0 // the exchange triggers the polls
	}
	return e
}

func portEndpoint(name string, p config.SendPort) host.Endpoint {
	rate, _ := p.PerSecond()
	return host.Endpoint{Name: name, Properties: p.Endpoint, MaxInFlight: concurrencyLimit(p.MaxInFlight, p.Ordered), Rate: rate, Ordered: p.Ordered}
}

// concurrencyLimit returns how many items or sends may be in flight at an endpoint:
// max_in_flight, or 1 if they are all ordered together. The limit is enforced in three places,
// because none of them sees everything. The exchange limits the items that it accepts, no matter
// how many an adapter offers. exchange.Ports limits the sends through a port from all locations
// and nodes, regardless of how the adapter is implemented. The SDK limits the calls into the
// adapter's own code, because the exchange does not count deliveries that are waiting for a
// retry.
func concurrencyLimit(maxInFlight int, serial bool) int {
	if serial {
		return 1
	}
	return maxInFlight
}

// portPolicy returns how the exchange handles a port's failures, and when it may send to the port.
func portPolicy(name string, p config.SendPort, stopped func(name string, receive bool) bool) exchange.PortPolicy {
	hours, _ := p.Hours()
	return exchange.PortPolicy{
		Attempts: p.Retry.Attempts, Interval: time.Duration(p.Retry.Interval), Backoff: p.Retry.Backoff, Jitter: p.Retry.Jitter,
		Backup: p.Backup, BackupAfter: time.Duration(p.BackupAfter), SuspendInDoubt: p.InDoubt == "suspend",
		FailedTo: p.FailedTo, ResponseTo: p.ResponsePorts(), HasRate: p.Rate != "",
		Shut: func(now time.Time) (string, time.Time) {
			if stopped(name, false) {
				return "stopped by an operator", time.Time{}
			}
			if hours == nil || hours.IsOpen(now) {
				return "", time.Time{}
			}
			_, opens := hours.At(now)
			return "outside its window " + hours.String(), opens
		},
	}
}

// responseRoute returns nil for a port that has neither response steps nor response routes.
func responseRoute(d *config.Deployment, p config.SendPort) func(map[string]string) ([]string, error) {
	if len(p.ResponseSteps)+len(p.ResponseRoutes) == 0 {
		return nil
	}
	compiled := sync.OnceValues(p.ResponseTable)
	return func(properties map[string]string) ([]string, error) {
		table, err := compiled()
		if err != nil {
			return nil, err
		}
		location := properties["fairlead.location"]
		return table.Route(route.Message{Location: location, Adapter: d.ReceiveLocations[location].Adapter, Context: properties})
	}
}

// holdingPorts returns an application's ports with on_failure: hold.
func holdingPorts(d *config.Deployment, application string) (names []string) {
	for name := range d.SendPorts {
		if d.SendPorts[name].OnFailure == config.FailureHolds && appname.Of(name) == application {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
