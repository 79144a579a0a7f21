package config

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
)

// A port with a batch section is expanded into three ordinary endpoints before validation:
//
//	port NAME ─▶ queue servers ─▶ location NAME-batches ─▶ port NAME-send
//
// The first two use the batch adapter, and the last has the adapter and endpoint from the file. So
// the runtime delivers a batch like any other item.

// Batch is a send port's batch section. In a parsed deployment only Store is set, because the
// other keys have moved to the generated endpoints.
type Batch struct {
	batchconfig.Settings
	Counters []string `json:"counters,omitempty" jsonschema:"maxItems=8" jsonschema_description:"Counters that number each closed batch. The port's own counters number each message before it joins a batch."`
	Steps    []Step   `json:"steps,omitempty" jsonschema_description:"Processing steps that run on each closed batch, such as compress or pgp. The port's own steps run on each message before it joins a batch."`
}

// BatchPortOf returns the port whose batch section has generated a receive location (if receive is
// true) or a send port, or "".
func (d *Deployment) BatchPortOf(endpoint string, receive bool) string {
	suffix := batchconfig.SenderSuffix
	if receive {
		suffix = batchconfig.LocationSuffix
	}
	if port, ok := strings.CutSuffix(endpoint, suffix); ok && d.SendPorts[port].Batch.Store != "" {
		return port
	}
	return ""
}

// batchStore keeps the batches of applications apart.
func (q qualifier) batchStore(adapter string, endpoint map[string]any) map[string]any {
	if store, ok := endpoint["store"].(string); ok && adapter == batchconfig.Adapter {
		endpoint = maps.Clone(endpoint)
		endpoint["store"] = q.name(store)
	}
	return endpoint
}

// expandBatches rewrites the tree, and returns the names of the ports that it has expanded.
func (d *document) expandBatches() (expanded []string) {
	ports := d.root.child("send_ports")
	if ports == nil {
		return nil
	}
	for _, name := range slices.Clone(ports.keys) {
		if batch := ports.child(name).child("batch"); batch != nil && batch.kind == mapKind && d.canExpand(name) {
			d.expandBatch(name)
			expanded = append(expanded, name)
		}
	}
	return expanded
}

func (d *document) canExpand(port string) bool {
	at := keyPath{"send_ports", port}
	for _, p := range []keyPath{{"receive_locations", port + batchconfig.LocationSuffix}, {"send_ports", port + batchconfig.SenderSuffix}} {
		switch section := d.root.child(p[0]); {
		case !validName.MatchString(port), section != nil && section.kind != mapKind: // reported later
		case !validName.MatchString(p[1]):
			d.keyErrorf(at, "shorten it", "the name is too long for a port with batches, which also needs the name %s", p[1])
		case d.root.descend(p) != nil:
			d.keyErrorf(p, "choose another name", "the name is reserved for the batches of send port %s", port)
		default:
			continue
		}
		return false
	}
	return true
}

// feedersIgnoreRecords reports whether every location that may send to a port has turned off the order of
// records. The port's batches then need no order either.
func (d *document) feedersIgnoreRecords(port string) (found bool) {
	locations := d.root.child("receive_locations")
	if locations == nil {
		return false
	}
	for _, l := range locations.fields {
		to := l.child("to")
		if to != nil && !slices.ContainsFunc(to.items, func(name *tree) bool { return name.value == port }) {
			continue
		}
		if order := l.child("record_order"); order == nil || order.value != ignoreRecords {
			return false
		}
		found = true
	}
	return found
}

func (d *document) expandBatch(name string) {
	ports := d.root.child("send_ports")
	port := ports.child(name)
	batch := d.inheritFormat(name)
	scalar := func(v any) *tree { return &tree{key: batch.key, at: batch.where(), value: v} }
	locationName, senderName := name+batchconfig.LocationSuffix, name+batchconfig.SenderSuffix

	settings := batch.without("steps", "counters")
	settings.set("store", cmp.Or(settings.child("store"), scalar(name)))
	gatherer := port.only("description", "host", "steps", "counters", "failed_to", "ordered", "on_failure", "in_doubt")
	gatherer.set("adapter", scalar(batchconfig.Adapter))
	gatherer.set("endpoint", settings)
	retry := batch.only() // the port's own policy is for its destination
	retry.set("attempts", scalar(int64(10)))
	retry.set("interval", scalar("1s"))
	retry.set("backoff", scalar(int64(2)))
	gatherer.set("retry", retry)

	location, schedule := port.only("host", "ordered"), batch.only()
	schedule.set("every", scalar("1s"))
	location.set("adapter", scalar(batchconfig.Adapter))
	location.set("endpoint", settings.only("store"))
	location.set("schedule", schedule)
	location.set("to", &tree{kind: listKind, at: batch.where(), items: []*tree{scalar(senderName)}})
	if ordered := port.child("ordered"); ordered != nil && ordered.value == true {
		location.set("on_failure", scalar(FailureHolds))
	}
	if d.feedersIgnoreRecords(name) {
		location.set("record_order", scalar(ignoreRecords))
	}
	if port.child("response_to") != nil || port.child("response_routes") != nil {
		location.set("keep", scalar(KeepCluster))
	}

	sender := port.without("batch", "steps", "counters")
	for _, key := range []string{"steps", "counters"} {
		if value := batch.child(key); value != nil {
			sender.set(key, value)
		}
	}

	at := keyPath{"send_ports", name}
	for _, endpoint := range []*tree{gatherer, location} {
		d.relocate(endpoint.child("endpoint"), at.with("batch"))
		d.relocate(endpoint.child("adapter"), at.with("batch"))
	}
	d.relocate(location, at)
	d.relocate(sender, at)
	d.relocate(sender.child("steps"), at.with("batch", "steps"))
	d.relocate(sender.child("counters"), at.with("batch", "counters"))

	ports.set(name, gatherer)
	ports.set(senderName, sender)
	d.root.set("receive_locations", cmp.Or(d.root.child("receive_locations"), batch.only()))
	d.root.child("receive_locations").set(locationName, location)
}
