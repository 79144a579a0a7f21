package poll

import (
	"net/url"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

// position is a feed's stored state. Every record up to the end of Page is either delivered or listed
// in Undelivered.
type position struct {
	// Page is the token of the page that the next poll starts with, and First the key that was first on it.
	Page  string `json:"page"`
	First string `json:"first,omitempty"`
	// Undelivered is in the server's order.
	Undelivered []undelivered `json:"undelivered,omitempty"`
	// Recent lists the latest keys, oldest first. Complete means that it has every key so far.
	Recent   []string `json:"recent,omitempty"`
	Complete bool     `json:"complete,omitempty"`
	// Inserted means that the server has added records before Page, which were not picked up.
	Inserted bool `json:"inserted,omitempty"`
	// Scrolls means that reading Page again has returned other records, so it marks no position.
	Scrolls bool       `json:"scrolls,omitempty"`
	Order   orderCheck `json:"order,omitzero"`
	// Prefix starts the item keys of new records.
	Prefix string `json:"prefix,omitempty"`
	// Settings is a hash of the settings that give tokens and keys their meaning.
	Settings string `json:"settings,omitempty"`
}

// undelivered lists unsettled records and the page on which they were found.
type undelivered struct {
	Page   string   `json:"page"`
	Prefix string   `json:"prefix"`
	Keys   []string `json:"keys"`
}

func (p *position) undeliveredKeys() (keys []string) {
	for _, u := range p.Undelivered {
		keys = append(keys, u.Keys...)
	}
	return keys
}

func (p *position) settle(key string) {
	for i, u := range p.Undelivered {
		if at := slices.Index(u.Keys, key); at >= 0 {
			if p.Undelivered[i].Keys = slices.Delete(u.Keys, at, at+1); len(u.Keys) == 1 {
				p.Undelivered = slices.Delete(p.Undelivered, i, i+1)
			}
			return
		}
	}
}

// advanced returns the position after reading a page, and the page's new records. The first old
// records of the page are known to precede the recent ones.
func (p position) advanced(to *page, old, keep int) (next position, added []record) {
	recent, pending, onPage := setOf(p.Recent), setOf(p.undeliveredKeys()), map[string]bool{}
	var keys, addedKeys []string
	for i, r := range to.records {
		if onPage[r.key] {
			continue
		}
		onPage[r.key], keys = true, append(keys, r.key)
		if i >= old && !recent[r.key] && !pending[r.key] {
			added, addedKeys = append(added, r), append(addedKeys, r.key)
		}
	}
	if p.Page = to.token; len(keys) > 0 {
		p.First = keys[0]
	}
	if len(added) > 0 {
		p.Undelivered = append(slices.Clip(p.Undelivered), undelivered{to.token, p.Prefix, addedKeys})
	}
	// After a step back, the keys of later pages must stay behind those of this one.
	others := slices.DeleteFunc(slices.Clone(p.Recent), func(key string) bool { return onPage[key] })
	at := slices.IndexFunc(p.Recent, func(key string) bool { return onPage[key] })
	if at < 0 {
		at = len(others)
	}
	drop := min(at, max(len(others)-keep, 0))
	p.Recent, p.Complete = slices.Concat(others[drop:at], keys, others[at:]), p.Complete && drop == 0
	return p, added
}

// isAligned reports whether the current page starts where it did, or later among the records already
// read. Otherwise an unread record may have moved to an earlier page.
func (p *position) isAligned(current *page) bool {
	if len(p.Recent) == 0 {
		return true
	}
	return len(current.records) > 0 && slices.Index(p.Recent, current.records[0].key) >= max(slices.Index(p.Recent, p.First), 0)
}

func setOf(keys []string) map[string]bool {
	set := make(map[string]bool, len(keys))
	for _, key := range keys {
		set[key] = true
	}
	return set
}

// settingsHash ignores credentials in the query, so that they can be rotated.
func settingsHash(p *properties) string {
	_, raw, _ := strings.Cut(p.URL, "?")
	query, _ := url.ParseQuery(raw)
	for name := range query {
		if credential.IsParameter(name) {
			delete(query, name)
		}
	}
	return digest(append([]string{keyPrefix(p.URL), query.Encode(), p.Paging.By, p.Paging.Parameter, p.Records}, p.Key...)...)
}
