package adapters

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

// A node has at most one installed binary of an adapter, which it found at startup, and any number
// of stored ones. A stored binary runs only for a deployment that pins it.

// Stored returns the stored binaries, oldest first. The caller must not modify the result.
func (b *Binaries) Stored() []handler.Binary {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.stored
}

// SetStored replaces the stored binaries, and takes ownership of the slice.
func (b *Binaries) SetStored(stored []handler.Binary) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.stored = stored
	b.announceLocked()
}

// Choose returns the binary to run for an adapter: the installed one if the pinned checksums allow
// it or there are none, and otherwise the first of them that is stored.
func (b *Binaries) Choose(adapter string, pinned ...string) (handler.Binary, error) {
	installed, err := b.Lookup(adapter)
	if len(pinned) == 0 {
		return installed, err
	}
	if err == nil && slices.Contains(pinned, installed.SHA256) {
		return installed, nil
	}
	for _, sum := range pinned {
		for _, stored := range b.Stored() {
			if stored.Name == adapter && stored.SHA256 == sum {
				return stored, nil
			}
		}
	}
	return handler.Binary{}, fmt.Errorf("adapter %s: %s", adapter, lacksPinned(pinned))
}

func lacksPinned(sums []string) string {
	return fmt.Sprintf("this node does not have the pinned binary %s; check the name and checksum in `fairlead adapter list --json`, "+
		"then copy the file to node.adapter_dirs, or push it and deploy through a node that sets node.adapter_push", sums[0])
}

// With returns a snapshot of the adapters that describe a deployment with the given pins. Where
// the node lacks a pinned binary, the installed one stands in, so use Choose to run an adapter.
func (b *Binaries) With(pins config.Pins) *Binaries {
	if len(pins) == 0 {
		return b
	}
	found := slices.Clone(b.List())
	for adapter, pin := range pins {
		if chosen, err := b.Choose(adapter, pin.SHA256...); err == nil {
			found = slices.DeleteFunc(found, func(other handler.Binary) bool { return other.Name == adapter })
			found = append(found, chosen)
		}
	}
	slices.SortStableFunc(found, func(a, b handler.Binary) int { return cmp.Compare(a.Name, b.Name) })
	return &Binaries{dirs: b.dirs, log: b.log, found: found, stored: b.Stored(), pins: pins}
}

// WithOnly is like With, but omits an adapter whose pinned binary the node lacks. Use it to decide
// what is secret or permitted, on which versions may disagree.
func (b *Binaries) WithOnly(pins config.Pins) *Binaries {
	if len(pins) == 0 {
		return b
	}
	only := b.With(pins)
	only.found = slices.DeleteFunc(only.found, func(binary handler.Binary) bool {
		pin, pinned := pins[binary.Name]
		return pinned && !slices.Contains(pin.SHA256, binary.SHA256)
	})
	return only
}

// WithAll is like With, but adds the newest stored binary of each adapter that is neither pinned
// nor installed.
func (b *Binaries) WithAll(pins config.Pins) *Binaries {
	all := config.Pins{}
	for _, stored := range b.Stored() {
		if _, err := b.Lookup(stored.Name); err != nil {
			all[stored.Name] = config.AdapterPin{SHA256: []string{stored.SHA256}}
		}
	}
	maps.Copy(all, pins)
	return b.With(all)
}

// Fingerprint is equal for two sets that list the same binaries.
func (b *Binaries) Fingerprint() string {
	var all strings.Builder
	for _, binary := range b.List() {
		all.WriteString(binary.Name + binary.SHA256)
	}
	return all.String()
}

// remedies returns config.Facts.Remedies.
func (b *Binaries) remedies() map[string]string {
	remedies := map[string]string{}
	for _, stored := range b.Stored() {
		remedy := fmt.Sprintf("pin a version by its full checksum from `fairlead adapter list --json`: adapters: {%s: {sha256: [CHECKSUM]}}", stored.Name)
		if pin, pinned := b.pins[stored.Name]; pinned {
			if _, err := b.Choose(stored.Name, pin.SHA256...); err != nil {
				remedy = lacksPinned(pin.SHA256)
			}
		}
		remedies["adapter "+stored.Name] = remedy
		for _, step := range stored.Steps.List() {
			remedies["step "+step.GetName()] = remedy
		}
	}
	for adapter, pin := range b.pins {
		remedies["adapter "+adapter] = lacksPinned(pin.SHA256)
		for _, other := range slices.Concat(b.List(), b.Stored()) {
			if other.Name != adapter && slices.Contains(pin.SHA256, other.SHA256) {
				remedies["adapter "+adapter] = "the pinned checksum belongs to adapter " + other.Name + ", so correct the name or the checksum"
			}
		}
	}
	return remedies
}
