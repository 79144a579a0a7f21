package config

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/schedule"
	"github.com/fairlead-io/fairlead/runtime/expect"
	"github.com/fairlead-io/fairlead/sdk"
)

// Deployment is one version of an application: its hosts, endpoints and routes, with all
// defaults set. Equal deployments have the same JSON encoding.
type Deployment struct {
	Application      string                     `json:"application,omitempty" jsonschema_description:"Name of the application. Deploying it replaces only its own hosts, endpoints and routes, which the cluster names APPLICATION.NAME. Default: default, whose names have no prefix."`
	Defaults         string                     `json:"defaults,omitempty" jsonschema_extras:"doNotSuggest=true" jsonschema:"oneof_type=string;number" jsonschema_description:"Has no effect."`
	Hosts            map[string]Host            `json:"hosts,omitempty" jsonschema_description:"Hosts by name. A host is a set of adapter processes that run, move and restart together."`
	ReceiveLocations map[string]ReceiveLocation `json:"receive_locations,omitempty" jsonschema_description:"Receive locations by name. Each reads items from one source."`
	SendPorts        map[string]SendPort        `json:"send_ports,omitempty" jsonschema_description:"Send ports by name. Each sends messages to one destination."`
	Routes           []Route                    `json:"routes,omitempty" jsonschema_description:"Routing rules for receive locations that do not set to. All matching routes apply, and each port gets a message once. A message that matches no route is suspended."`
	Counters         map[string]Counter         `json:"counters,omitempty" jsonschema_description:"Counters by name, for control numbers and file sequence numbers. Send ports list the ones that they use."`
	Adapters         map[string]AdapterPin      `json:"adapters,omitempty" jsonschema_description:"Allowed binaries by adapter name. A node with a different binary cannot own a host that uses the adapter. Adapters that are not listed are not restricted."`
	Notify           ApplicationNotify          `json:"notify,omitzero" jsonschema_description:"Recipients of this application's alerts: email addresses, a webhook, or both. The cluster's recipients also get these alerts. fairlead dev and fairlead test send nothing."`
	Tables           map[string]Table           `json:"tables,omitempty" jsonschema_description:"Tables by name. A location, port, route, counter or list entry with for_each is repeated for each row of one. fairlead expand prints the result."`

	// Variables and BaseDirectory exist only in the file. Parsing applies them and leaves them empty.
	Variables     map[string]any `json:"variables,omitempty" jsonschema_description:"Variables by name, with their defaults. Any value except application can use one as ${var:NAME}. Override them with --values or --set; a variable without a default must be set that way."`
	BaseDirectory string         `json:"base_directory,omitempty" jsonschema_description:"Absolute path on the nodes against which the relative local paths of endpoints are resolved, such as the directory of a file endpoint. fairlead dev uses the application's directory instead."`

	// StepAdapters maps the name of each step in use to the adapter binary that provides it. It is
	// not part of the file: validation sets it, so that all nodes use the same binary.
	StepAdapters map[string]string `json:"step_adapters,omitempty" jsonschema:"-"`

	// Files holds the content of the files that steps list, by their path in Step.Files.
	Files map[string][]byte `json:"-"`

	// Warnings are findings that do not prevent deployment.
	Warnings Findings `json:"-"`
}

// Host is a set of adapter handlers that run and move together.
type Host struct {
	Clustered       bool         `json:"clustered" jsonschema:"default=false" jsonschema_description:"If true, exactly one node at a time runs the host; if false, every node runs it, and its receive locations share the work. That requires sources that allow competing consumers, such as queues, listeners and files with claim: true."`
	Group           string       `json:"group,omitempty" jsonschema_description:"Hosts in the same group always move together. Default: the host's name."`
	Address         Addresses    `json:"address,omitempty" jsonschema_description:"Floating IP addresses that move with the host's group: one address, or a list of up to 16. Only Linux nodes with CAP_NET_ADMIN and CAP_NET_RAW can own the group. Default: none."`
	PossibleOwners  []string     `json:"possible_owners,omitempty" jsonschema_description:"Nodes that may own the host. Default: every member."`
	PreferredOwners []string     `json:"preferred_owners,omitempty" jsonschema_description:"Nodes that should own the host, in order of preference. Applies when an owner is chosen; see also failback."`
	Failback        Failback     `json:"failback" jsonschema_description:"Whether the host moves automatically to a preferred owner that has returned, or to a less busy node: never, immediate, or during a daily window. Applies to the whole group."`
	Restart         Restart      `json:"restart" jsonschema_description:"How often a failing host is restarted on the same node before its group fails over."`
	Failover        Failover     `json:"failover" jsonschema_description:"How often a failing group moves to another node before it is marked as failed. Applies to the whole group."`
	AntiAffinity    []Affinity   `json:"anti_affinity,omitempty" jsonschema_description:"Groups that should not run on the same node as this host's group. Give a name, or {group: NAME, hard: true} to forbid it. Applies in both directions."`
	Standby         string       `json:"standby" jsonschema:"enum=cold,enum=warm,default=cold" jsonschema_description:"With warm, the next owner keeps the host's adapter processes started but inactive, which shortens a failover and uses their memory on both nodes. With cold, it starts them on takeover. Applies to the whole group."`
	DrainTimeout    sdk.Duration `json:"drain_timeout" jsonschema:"default=30s" jsonschema_description:"How long items in flight may take to finish when the host is moved or stopped. The adapter processes are then terminated."`
	StartTimeout    sdk.Duration `json:"start_timeout,omitempty" jsonschema_description:"How long each adapter process may take to start and open its endpoints, from 1s to 1h. It is then terminated, which counts as a restart. Waiting for a dependency or for an unreachable partner does not count. Default: 30s, of which the program has 10s to respond."`
	DependsOn       []Dependency `json:"depends_on,omitempty" jsonschema:"maxItems=16" jsonschema_description:"Mounts, ports and commands that must pass their checks on a node for the host to run there. If one fails, the host stops on that node, and its group moves to a node that meets them. At most 16."`
	Drill           Drill        `json:"drill,omitzero" jsonschema_description:"Runs fairlead host drill on a schedule. A failed drill raises an alert until a drill passes. Default: no schedule."`
	Limits          Limits       `json:"limits,omitzero" jsonschema_description:"Resource limits for the host's adapter processes. Default: no limits."`
}

// Limits restricts the resources that a host may use on its node.
type Limits struct {
	Memory int64 `json:"memory,omitempty" jsonschema:"minimum=33554432" jsonschema_description:"Maximum memory of each adapter or step process, in bytes or with a unit, such as 256MiB. A process that exceeds it is terminated, which counts as a restart. Requires Linux nodes, and disables standby: warm for the host."`
}

// StartNew is the value of [ReceiveLocation].Start that skips existing items.
const StartNew = "new"

// ReceiveLocation is one source endpoint.
type ReceiveLocation struct {
	Description string         `json:"description,omitempty" jsonschema:"maxLength=1000" jsonschema_description:"Note for operators, such as the purpose of the location and whom to call. Changing it restarts nothing. At most 1000 characters."`
	Host        string         `json:"host" jsonschema:"minLength=1" jsonschema_description:"Host that runs the location. A deployment without hosts gets a clustered host named main. Default: main."`
	Adapter     string         `json:"adapter" jsonschema:"required,minLength=1" jsonschema_description:"Adapter that reads the source, such as ftp."`
	Endpoint    map[string]any `json:"endpoint" jsonschema:"required" jsonschema_description:"The adapter's properties, listed by fairlead adapter describe. Strings may contain ${secret:NAME}, ${env:NAME}, ${file:/path} and ${command:NAME}, which are resolved on the node that runs the location."`
	Source      string         `json:"source,omitempty" jsonschema_description:"Identity under which the source's items are recorded. When a source moves to a new address, set this to its old identity. By default it is the server and account, such as ftp://orders@ftp.example:21."`
	Was         string         `json:"was,omitempty" jsonschema_description:"Previous name of this location, whose item records are carried over. Needed when one deployment renames several locations of the same source. For a location that moves here from another application with a changed endpoint, use APPLICATION.NAME."`
	Start       string         `json:"start,omitempty" jsonschema:"enum=all,enum=new" jsonschema_description:"With new, a new location skips the items that are already at its source, and leaves them there. This happens once, and requires a location that keeps its items after delivery. Default: all."`
	Schedule    Schedule       `json:"schedule" jsonschema_description:"When the source is polled."`
	To          []string       `json:"to,omitempty" jsonschema_description:"Send ports that each get every item. If this is not set, the routes apply."`
	Claims      string         `json:"claims,omitempty" jsonschema_description:"Receive location that holds the files written by a port with claim_check. A claim is then replaced by its file's content, and the file is removed once every port has the message. The named location delivers nothing on its own."`
	MaxInFlight int            `json:"max_in_flight" jsonschema:"minimum=1,maximum=4096,default=16" jsonschema_description:"Maximum number of items in flight. The default is higher if the location's adapter and those of all its ports allow that."`
	Enabled     bool           `json:"enabled" jsonschema:"default=true" jsonschema_description:"If false, the location is deployed but receives nothing."`
	Ordered     bool           `json:"ordered" jsonschema:"default=false" jsonschema_description:"If true, items are delivered one at a time in the source's order. With order_by, this applies to items with the same key. An SQL outbox is ordered unless this is set to false."`
	OrderBy     string         `json:"order_by,omitempty" jsonschema_description:"CEL expression that computes an ordering key from an item's listed properties, such as context[\"ftp.directory\"]. Items with different keys may overtake each other."`
	RecordOrder string         `json:"record_order,omitempty" jsonschema:"enum=keep,enum=ignore" jsonschema_description:"With keep, the versions of one record, such as a file's path, a row or a Kafka key, are delivered one at a time in the source's order. With ignore, they may overtake each other, and so may the events of an outbox or an HL7 file. Default: keep."`
	OnFailure   string         `json:"on_failure" jsonschema:"enum=suspend,enum=hold,default=suspend" jsonschema_description:"What an ordered location does when an item is suspended. With hold, later items wait until an operator resolves it. With suspend, they continue. An SQL outbox holds by default. So does a Kafka location with a batch in format: records, which holds only the partition and need not be ordered."`
	Delivery    string         `json:"delivery" jsonschema:"enum=exactly-once,enum=at-least-once,default=exactly-once" jsonschema_description:"With at-least-once, successful deliveries are not recorded in the ledger. That is faster, but items in flight during a crash may be delivered twice."`
	Track       string         `json:"track" jsonschema:"enum=none,enum=headers,enum=content,default=headers" jsonschema_description:"What the message history stores on the nodes, for a limited time. With headers, it stores each message's events and properties; with content, also its content."`
	Keep        string         `json:"keep,omitempty" jsonschema:"enum=none,enum=suspended,enum=cluster,default=suspended" jsonschema_description:"Extra copies of message content. With suspended, a suspended message's content is copied so that it can be read and replaced, and is retained as long as the history. With cluster, content is stored on three nodes' queue servers before it is sent, until every port has it or an operator discards it; use this for sources that offer each item only once. A broker's suspended messages are always copied, unless keep or track is none."`
	Attention   sdk.Duration   `json:"attention_after" jsonschema:"default=1h" jsonschema_description:"How long an item may stay undelivered before an alert is raised, and how long the location may be stopped before that is notified. 0s disables both."`
	Expect      []expect.Spec  `json:"expect,omitempty" jsonschema_description:"Items that are expected to arrive. An alert is raised when they are overdue. An expectation applies from the first period that starts after it is deployed."`
	Steps       []Step         `json:"steps,omitempty" jsonschema_description:"Processing steps that run in order on every item, before routing. At most 32."`
	OnBadPart   string         `json:"on_bad_part,omitempty" jsonschema:"enum=fail_item,enum=fail_part" jsonschema_description:"What happens when a step fails on one part of an item that was split. With fail_item, no part is sent. With fail_part, the other parts are delivered. Default: fail_item."`
	FailedTo    string         `json:"failed_to,omitempty" jsonschema_description:"Send port that gets a message, with the error as properties, when a step or routing fails on it. Default: the message is suspended."`
	ReplyFrom   string         `json:"reply_from,omitempty" jsonschema_description:"Send port whose response goes back to the sender of each request. Only for adapters that listen, such as http."`
	SettleAfter string         `json:"settle_after,omitempty" jsonschema:"enum=chain,enum=call" jsonschema_description:"When an item whose port responds leaves its source, or its sender is answered. With chain, that is once all results are delivered. With call, it is once the first response is stored; the response then continues by itself. Default: chain."`
	Repetition

	minInFlight     int
	inFlightReason  string
	widens          bool
	earlierDefaults string // see [Deployment.KeptSettings]
	defaultInFlight bool   // the file sets no max_in_flight; see [Deployment.WithAdapterDefaults]
}

const (
	// ignoreRecords is a value of record_order.
	ignoreRecords = "ignore"
	// settleAfterChain is the default of settle_after.
	settleAfterChain = "chain"
)

// IgnoresRecords reports whether the versions of a record may overtake each other.
func (l ReceiveLocation) IgnoresRecords() bool { return l.RecordOrder == ignoreRecords }

// Schedule defines when a source is polled.
type Schedule struct {
	Every    sdk.Duration      `json:"every" jsonschema:"default=30s" jsonschema_description:"Interval between polls, at least 100ms. Sources that push items, such as queues, ignore it."`
	Cron     string            `json:"cron,omitempty" jsonschema_description:"Poll times, as an alternative to every: five crontab fields, such as 30 6 * * 1-5, or @hourly, @daily, @weekly or @monthly."`
	Window   string            `json:"window,omitempty" jsonschema_description:"When items may be picked up, such as 06:00-22:00 or Mon-Fri 06:00-22:00, Sat 08:00-12:00. Items in flight when the window closes are completed."`
	Holidays schedule.Holidays `json:"holidays,omitempty" jsonschema_description:"Dates on which no items are picked up, such as 2026-12-25, or 12-25 for every year."`
	MaxItems int               `json:"max_items,omitempty" jsonschema:"minimum=1" jsonschema_description:"Maximum number of new items per poll; the rest wait for the next poll. Items that were picked up earlier or are unreadable do not count. Sources that push items ignore it. Default: no limit."`
	MaxBytes int64             `json:"max_bytes,omitempty" jsonschema:"minimum=1" jsonschema_description:"Maximum total size of the items picked up per poll, as reported by the source. At least one item is always picked up. Default: no limit."`
	Timezone string            `json:"timezone,omitempty" jsonschema_description:"IANA time zone of cron, window and holidays, such as Europe/Paris. Default: UTC."`
}

// Route sends messages to ports.
type Route struct {
	Name string   `json:"name,omitempty" jsonschema_description:"Name shown in output and in deployment diffs."`
	When string   `json:"when,omitempty" jsonschema_description:"CEL condition on location, adapter and context, such as location == \"orders\" && context[\"ftp.name\"].endsWith(\".edi\"). Default: every message."`
	To   []string `json:"to" jsonschema:"required,minItems=1" jsonschema_description:"Send ports that get the matching messages."`
	Repetition
}

// SendPort is one destination endpoint.
type SendPort struct {
	Description string            `json:"description,omitempty" jsonschema:"maxLength=1000" jsonschema_description:"Note for operators, such as the purpose of the port and whom to call. Changing it restarts nothing. At most 1000 characters."`
	Host        string            `json:"host" jsonschema:"minLength=1" jsonschema_description:"Host that runs the port. A deployment without hosts gets a clustered host named main. Default: main."`
	Adapter     string            `json:"adapter" jsonschema:"required,minLength=1" jsonschema_description:"Adapter that sends the messages, such as queue."`
	Endpoint    map[string]any    `json:"endpoint" jsonschema_description:"The adapter's properties, listed by fairlead adapter describe. Strings may contain ${secret:NAME}, ${env:NAME}, ${file:/path} and ${command:NAME}, which are resolved on the node that runs the port."`
	Retry       Retry             `json:"retry" jsonschema_description:"Retry policy for failed sends. A destination outage uses no attempts: messages wait until it ends."`
	InDoubt     string            `json:"in_doubt" jsonschema:"enum=resend,enum=suspend,default=resend" jsonschema_description:"What to do when a message may have arrived before a failover and the adapter cannot check: resend it with fairlead.redelivered set, or suspend it for an operator to decide."`
	MaxInFlight int               `json:"max_in_flight" jsonschema:"minimum=1,maximum=4096,default=16" jsonschema_description:"Maximum number of concurrent sends. The default is 512 for most file ports, 384 for a JetStream port, and 256 for a port to Kafka, an embedded queue or shared SQL transactions, unless they set rate or ordered. A port with batch adds up to 256 messages at a time to its batches by default."`
	Ordered     bool              `json:"ordered" jsonschema:"default=false" jsonschema_description:"If true, each message is sent only after the previous one has arrived. Every location that sends to this port must be ordered."`
	OnFailure   string            `json:"on_failure,omitempty" jsonschema:"enum=suspend,enum=hold" jsonschema_description:"With hold, an item that is suspended on its way to this ordered port holds back the later items of its location. Other failures do not. Default: suspend."`
	Backup      string            `json:"backup,omitempty" jsonschema_description:"Send port that gets a message when this port cannot deliver it. If there is no backup, or it also fails, the message is suspended."`
	BackupAfter sdk.Duration      `json:"backup_after,omitempty" jsonschema_description:"How long the destination may be unreachable before messages go to backup instead of waiting, such as 10m. Requires backup. Default: messages wait until the outage ends."`
	ClaimCheck  ClaimCheck        `json:"claim_check,omitzero" jsonschema_description:"Handles messages that are too large for the destination. Another send port writes the content to a file, and this port sends a small claim that points to it."`
	Rate        string            `json:"rate,omitempty" jsonschema_description:"Maximum send rate, such as 50/s, 600/m or 10/h. After an idle period, up to one second's worth of messages may be sent in a burst."`
	Window      string            `json:"window,omitempty" jsonschema_description:"When messages may be sent, such as 06:00-22:00 or Mon-Fri 06:00-22:00. At other times they wait."`
	Holidays    schedule.Holidays `json:"holidays,omitempty" jsonschema_description:"Dates on which messages wait, such as 2026-12-25, or 12-25 for every year."`
	Timezone    string            `json:"timezone,omitempty" jsonschema_description:"IANA time zone of window and holidays, such as Europe/Paris. Default: UTC."`
	Counters    []string          `json:"counters,omitempty" jsonschema:"maxItems=8" jsonschema_description:"Counters that number each message before the port's steps run. Each sets the property counter.NAME. At most 8."`
	Steps       []Step            `json:"steps,omitempty" jsonschema_description:"Processing steps that run in order on every message, before it is sent. At most 32. They cannot split messages."`
	FailedTo    string            `json:"failed_to,omitempty" jsonschema_description:"Send port that gets a message, with the error as properties, when a step of this port fails on it, or when this port gives up and has no backup. Default: the message is suspended."`
	ResponseTo  []string          `json:"response_to,omitempty" jsonschema_description:"Send ports that get each response of this port as a new message. Only for adapters that return responses."`
	Batch       Batch             `json:"batch,omitzero" jsonschema_description:"Gathers messages on the queue servers and sends them as one file. The port's host must be clustered. Default: each message is sent on its own."`

	ResponseSteps  []Step  `json:"response_steps,omitempty" jsonschema_description:"Processing steps that run in order on every response, before it is routed or returned to a caller. At most 32. They can split it, and can read the message as it was before the port's steps."`
	ResponseRoutes []Route `json:"response_routes,omitempty" jsonschema_description:"Routes for this port's responses, in addition to response_to. A response that reaches no port and no caller is suspended."`
	// ResponseKeeps is set only in the ledger; see [Deployment.EncodeForLedger].
	ResponseKeeps string `json:"response_keeps,omitempty" jsonschema:"-"`
	Repetition

	defaultInFlight bool // the file sets no max_in_flight; see [Deployment.WithAdapterDefaults]
}

// ClaimCheck configures how a send port handles large messages.
type ClaimCheck struct {
	Port  string `json:"port" jsonschema:"required,minLength=1" jsonschema_description:"Send port that stores the content. It must write files with {{fairlead.id}} in their names."`
	Above int64  `json:"above,omitempty" jsonschema:"minimum=1" jsonschema_description:"Messages larger than this many bytes are sent as claims. Default: the destination's size limit."`
}

// Retry is a send port's retry policy.
type Retry struct {
	Attempts int          `json:"attempts" jsonschema:"minimum=0,maximum=1000,default=3" jsonschema_description:"Number of retries before the message is suspended."`
	Interval sdk.Duration `json:"interval" jsonschema:"default=5m" jsonschema_description:"Delay before the first retry."`
	Backoff  float64      `json:"backoff" jsonschema:"minimum=1,maximum=10,default=1" jsonschema_description:"Multiplier applied to the delay after each retry: 1 keeps it constant, 2 doubles it."`
	Jitter   float64      `json:"jitter" jsonschema:"minimum=0,maximum=1,default=0.1" jsonschema_description:"Fraction by which each delay is randomly shortened or lengthened, to spread retries out."`
}

// Group is a set of clustered hosts that are always owned by the same node.
type Group struct {
	Name string
	// Hosts, sorted by name.
	Hosts []string
	// PossibleOwners are the nodes that every host allows; empty: every member.
	PossibleOwners []string
	// PreferredOwners joins the hosts' lists in host name order, without duplicates.
	PreferredOwners []string
	// Addresses has the floating addresses of all hosts, each once.
	Addresses []Address `json:",omitempty"`
	// Dependencies has the dependencies of all hosts.
	Dependencies []HostDependency `json:"-"`
	// Adapters that the hosts' locations and ports need, sorted.
	Adapters []string
	// Paths has the properties of the hosts' endpoints that look like absolute paths.
	Paths []PathProperty `json:"-"`
	// Pins maps each pinned adapter to its allowed checksums, in lowercase hex. It is nil if no
	// adapter is pinned.
	Pins map[string][]string
	// Failback, Failover and Standby are the same for all hosts.
	Failback Failback
	Failover Failover
	Standby  string
	// Restart is the policy of the host that allows the fewest restarts. Every host also has
	// its own policy, in [Host].
	Restart Restart
	// AntiAffinity has the groups that should run on other nodes, each once, sorted by name.
	// An anti-affinity counts in both directions.
	AntiAffinity []Affinity
}

// Groups returns the groups of the clustered hosts, sorted by name. Hosts that are
// not clustered belong to none.
func (d *Deployment) Groups() []Group {
	byName, needs, paths := map[string]*Group{}, d.needs(), d.PathProperties()
	for _, name := range sortedKeys(d.Hosts) {
		h := d.Hosts[name]
		if !h.Clustered {
			continue
		}
		group := h.Group
		if group == "" {
			group = name
		}
		g, ok := byName[group]
		if !ok {
			g = &Group{Name: group, Failback: h.Failback, Failover: h.Failover, Standby: h.Standby, Restart: h.Restart}
			byName[group] = g
		}
		g.Hosts = append(g.Hosts, name)
		g.addAddresses(h.Address)
		g.Dependencies = append(g.Dependencies, d.DependenciesOf(name)...)
		g.PossibleOwners, _ = commonOwners(g.PossibleOwners, h.PossibleOwners)
		for _, n := range h.PreferredOwners {
			if !slices.Contains(g.PreferredOwners, n) {
				g.PreferredOwners = append(g.PreferredOwners, n)
			}
		}
		g.Adapters = append(g.Adapters, needs[name]...)
		g.Paths = append(g.Paths, paths[name]...)
		g.AntiAffinity = append(g.AntiAffinity, h.AntiAffinity...)
		if h.Restart.Max < g.Restart.Max || h.Restart.Max == g.Restart.Max && h.Restart.Within > g.Restart.Within {
			g.Restart = h.Restart
		}
	}
	groups := make([]Group, 0, len(byName))
	for _, name := range sortedKeys(byName) {
		g := byName[name]
		slices.Sort(g.Adapters)
		g.Adapters = slices.Compact(g.Adapters)
		g.AntiAffinity = merged(g.AntiAffinity)
		g.Pins = d.pins(g.Adapters)
		groups = append(groups, *g)
	}
	return groups
}

// GroupOf returns a host's group, which defaults to the host's name.
func (d *Deployment) GroupOf(host string) string { return cmp.Or(d.Hosts[host].Group, host) }

// LocationGroup returns the group of a receive location's host; empty if there is no such
// location.
func (d *Deployment) LocationGroup(name string) string {
	l, ok := d.ReceiveLocations[name]
	if !ok {
		return ""
	}
	return d.GroupOf(l.Host)
}

// LocationGroups maps each receive location on a clustered host to the host's group.
func (d *Deployment) LocationGroups() map[string]string {
	groups := make(map[string]string, len(d.ReceiveLocations))
	for name, l := range d.ReceiveLocations {
		if d.Hosts[l.Host].Clustered {
			groups[name] = d.GroupOf(l.Host)
		}
	}
	return groups
}

// merged sorts anti-affinities by group and removes duplicates, preferring hard ones.
func merged(all []Affinity) []Affinity {
	slices.SortFunc(all, func(a, b Affinity) int {
		if a.Group == b.Group && a.Hard && !b.Hard {
			return -1
		}
		return cmp.Compare(a.Group, b.Group)
	})
	return slices.CompactFunc(all, func(a, b Affinity) bool { return a.Group == b.Group })
}

// pins returns the allowed checksums of each pinned adapter in the list.
func (d *Deployment) pins(adapters []string) (pins map[string][]string) {
	for _, a := range adapters {
		pin, ok := d.Adapters[a]
		if !ok {
			continue
		}
		if pins == nil {
			pins = map[string][]string{}
		}
		pins[a] = pin.SHA256
	}
	return pins
}

// needs returns the adapters of each host's endpoints and steps, possibly with duplicates.
func (d *Deployment) needs() map[string][]string {
	needs := make(map[string][]string, len(d.Hosts))
	for _, l := range d.ReceiveLocations {
		needs[l.Host] = append(needs[l.Host], l.Adapter)
	}
	for _, p := range d.SendPorts {
		needs[p.Host] = append(needs[p.Host], p.Adapter)
	}
	d.addStepNeeds(needs)
	return needs
}

// commonOwners returns the nodes that both lists allow, where an empty list allows
// every node, and whether there are any.
func commonOwners(a, b []string) ([]string, bool) {
	switch {
	case len(a) == 0:
		return slices.Clone(b), true
	case len(b) == 0:
		return a, true
	}
	common := slices.DeleteFunc(slices.Clone(a), func(n string) bool { return !slices.Contains(b, n) })
	return common, len(common) > 0
}

// Encode returns the deployment and its files as deterministic JSON.
func (d *Deployment) Encode() ([]byte, error) { return d.encode(nil) }

func (d *Deployment) encode(unset *unsetInFlight) ([]byte, error) {
	packed, err := packFiles(d.Files)
	if err != nil {
		return nil, fmt.Errorf("encode deployment: %w", err)
	}
	data, err := json.Marshal(storedDeployment{d, packed, unset})
	if err != nil {
		return nil, fmt.Errorf("encode deployment: %w", err)
	}
	return data, nil
}

// DecodeDeployment decodes the output of [Deployment.Encode] from any version. To run a deployment
// from the ledger, use [DecodeStored]. Numbers in endpoints stay exact (json.Number). Missing keys get their defaults.
// Unknown keys are ignored, because a later version only writes keys that this version can do
// without.
func DecodeDeployment(data []byte) (*Deployment, error) {
	var d Deployment
	stored := storedDeployment{Deployment: &d}
	if err := decodeExactly(data, &stored); err != nil {
		return nil, fmt.Errorf("decode deployment: %w", err)
	}
	if stored.UnsetInFlight != nil {
		d.resetInFlight(*stored.UnsetInFlight)
	}
	d.Files = stored.Packed
	if err := unpackFiles(d.Files); err != nil {
		return nil, fmt.Errorf("decode deployment: %w", err)
	}
	return &d, nil
}

// DeploymentSchema returns the JSON Schema of deployment files. It allows any endpoint
// properties, because their schemas belong to the adapters.
func DeploymentSchema() ([]byte, error) {
	return generate[Deployment]("Fairlead deployment file", "A deployment file defines the hosts, receive locations, send ports and routes that a cluster runs.")
}

var deploymentSchema = sync.OnceValues(func() (*schema, error) {
	data, err := DeploymentSchema()
	if err != nil {
		return nil, err
	}
	return compileSchema(data)
})
