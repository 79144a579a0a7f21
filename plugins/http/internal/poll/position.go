package poll

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/sdk"
)

// position is a feed's stored state. Every record that a walk has passed is either delivered or listed
// in Undelivered.
type position struct {
	// Page is the token of the page that the next poll starts with, and First the key that was first on it.
	Page  string `json:"page"`
	First string `json:"first,omitempty"`
	// Window takes the place of Page and Recent if the position is a time.
	Window window `json:"window,omitzero"`
	// Undelivered is in the server's order.
	Undelivered []undelivered `json:"undelivered,omitempty"`
	// Recent lists the latest keys, oldest first. Complete means that it has every key so far.
	Recent   []string `json:"recent,omitempty"`
	Complete bool     `json:"complete,omitempty"`
	// Inserted means that the server has added records before Page, which were not picked up.
	Inserted bool `json:"inserted,omitempty"`
	// SkippedTies means that records before Page may have been missed; see tiesWarning.
	SkippedTies bool `json:"skipped_ties,omitempty"`
	// Scrolls means that reading Page again has returned other records, so it marks no position.
	Scrolls bool  `json:"scrolls,omitempty"`
	Trial   trial `json:"order,omitzero"`
	// Prefix starts the item keys of new records.
	Prefix string `json:"prefix,omitempty"`
	// Settings is a hash of the settings that give tokens and keys their meaning.
	Settings string `json:"settings,omitempty"`

	// displaced is a key that has moved to a later place, until the walk finds a new record before it.
	displaced string
}

// undelivered lists unsettled records and the request that returned them.
type undelivered struct {
	Page   string    `json:"page"`
	Since  time.Time `json:"since,omitzero"`
	Prefix string    `json:"prefix"`
	Keys   []string  `json:"keys"`
}

func (p *position) isAtStart() bool {
	return p.Page == "" && len(p.Recent) == 0 && p.Window.From.IsZero()
}

func keysOf(all []undelivered) (keys []string) {
	for _, u := range all {
		keys = append(keys, u.Keys...)
	}
	return keys
}

func (p *position) settle(itemKey string) {
	for i, u := range p.Undelivered {
		key, ok := strings.CutPrefix(itemKey, u.Prefix)
		if !ok {
			continue
		}
		if at := slices.Index(u.Keys, key); at >= 0 {
			if p.Undelivered[i].Keys = slices.Delete(u.Keys, at, at+1); len(u.Keys) == 1 {
				p.Undelivered = slices.Delete(p.Undelivered, i, i+1)
			}
			return
		}
	}
}

func (p *position) giveUp(records []undelivered) {
	for _, u := range records {
		for _, key := range u.Keys {
			p.settle(u.Prefix + key)
		}
	}
}

// forget makes a key new again.
func (p *position) forget(key string) {
	isKey := func(other string) bool { return other == key }
	p.Recent = slices.DeleteFunc(p.Recent, isKey)
	for second, keys := range p.Window.Seen {
		p.Window.Seen[second] = slices.DeleteFunc(keys, isKey)
	}
}

// isTooLarge leaves room for the flags that are set later.
func (p *position) isTooLarge() bool { return len(encode(p)) > sdk.MaxCheckpoint-100 }

// addChanges moves past a page of a delta query, and returns the records that differ from their previous
// version. Recent has only a record's latest version, so a change that is reverted is delivered too.
func (p *position) addChanges(from *page, keep int) (added []record) {
	p.Recent = slices.Clone(p.Recent)
	for _, r := range from.records {
		if slices.Contains(p.Recent, r.key) {
			continue
		}
		identity := identityOf(r.key)
		p.Recent = slices.DeleteFunc(p.Recent, func(key string) bool { return identityOf(key) == identity })
		p.Recent = append(p.Recent, r.key)
		added = slices.DeleteFunc(added, func(other record) bool { return other.key == r.key })
		added = append(added, r)
	}
	p.Recent = p.Recent[max(len(p.Recent)-keep, 0):]
	if from.next != "" {
		p.Page = from.next
	}
	return added
}

func setOf(keys []string) map[string]bool {
	set := make(map[string]bool, len(keys))
	for _, key := range keys {
		set[key] = true
	}
	return set
}

// settingsHash ignores credentials in the query and the body, so that they can be rotated.
func settingsHash(p *properties) string {
	_, raw, _ := strings.Cut(p.URL, "?")
	query, _ := url.ParseQuery(raw)
	for name := range query {
		if credential.IsParameter(name) {
			delete(query, name)
		}
	}
	values := append([]string{keyPrefix(p.URL), query.Encode(), p.Paging.By, p.Paging.Parameter, p.Records}, p.Key...)
	if p.Body != nil {
		body, _ := splitCredentials(p.Body)
		values = append(values, string(encode(body)))
	}
	if version := p.Since.Field + p.Since.Timezone + p.Paging.Delta + p.Paging.DeltaParameter; version != "" {
		values = append(values, version)
	}
	return digest(values...)
}
