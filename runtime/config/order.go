package config

import "slices"

// This file has the sources and splits whose order has a meaning, so that it is kept by default.
// record_order: ignore declares that a location's messages are independent, and turns both off.

// isOutbox reports whether a location reads events, each of which builds on those before it.
func (l ReceiveLocation) isOutbox() bool { return l.Adapter == "sql" && l.Endpoint["outbox"] != nil }

var batchFormat = keyPath{"endpoint", "batch", "format"}

// batchesRecords reports whether a location's batches hold versions of many records, so that a later batch
// cannot replace a suspended one.
func batchesRecords(l *tree) bool {
	format := l.descend(batchFormat)
	return format != nil && format.value == "records" && l.textAt("adapter") == "queue" && l.textAt("record_order") != ignoreRecords
}

// addDefaultOrder orders each outbox, and makes a suspended event or batch of records hold the later ones.
func (d *document) addDefaultOrder() {
	locations := d.root.fields["receive_locations"]
	if locations == nil {
		return
	}
	for _, l := range locations.fields {
		if batchesRecords(l) && l.child("on_failure") == nil {
			format := l.descend(batchFormat)
			l.set("on_failure", &tree{key: format.key, at: format.where(), value: FailureHolds})
		}
		outbox := l.descend(keyPath{"endpoint", "outbox"})
		if outbox == nil || l.textAt("adapter") != "sql" {
			continue
		}
		if l.child("ordered") == nil {
			l.set("ordered", &tree{key: outbox.key, at: outbox.where(), value: l.textAt("record_order") != ignoreRecords})
		}
		if l.child("ordered").value == true && l.child("on_failure") == nil {
			l.set("on_failure", &tree{key: outbox.key, at: outbox.where(), value: FailureHolds})
		}
	}
}

// orUnordered adds the way out of a default order to a remedy.
func (c *deploymentCheck) orUnordered(location, remedy string) string {
	if c.lookup(keyPath{"receive_locations", location, "endpoint", "outbox"}) == nil {
		return remedy
	}
	return remedy + "; an outbox is ordered by default, so set ordered: false if its events are independent"
}

// OrdersParts reports whether the parts of an item are sent in order even if the location is not ordered.
// HL7 messages are events, such as an admission and the discharge.
func (l ReceiveLocation) OrdersParts() bool {
	splitsHL7 := func(s Step) bool { return s.Step == "split" && s.With["format"] == "hl7" }
	return !l.IgnoresRecords() && slices.ContainsFunc(l.Steps, splitsHL7)
}
