package main

import (
	"encoding/json"
	"slices"

	"github.com/emersion/go-imap/v2"
)

// uidRanges is a set of UIDs. Its JSON lists the distances between the ends of its ranges, which are
// much shorter than UIDs.
type uidRanges struct{ imap.UIDSet }

// fill adds all UIDs up to last, or up to the highest in the set, other than those in except.
func (u *uidRanges) fill(last imap.UID, except []imap.UID) {
	if n := len(u.UIDSet); n > 0 {
		last = max(last, u.UIDSet[n-1].Stop)
	}
	var filled imap.UIDSet
	next := imap.UID(1)
	for _, uid := range slices.Sorted(slices.Values(except)) {
		if uid > last || u.Contains(uid) {
			continue
		}
		if next < uid {
			filled.AddRange(next, uid-1)
		}
		next = uid + 1
	}
	if next <= last {
		filled.AddRange(next, last)
	}
	u.UIDSet = filled
}

// MarshalJSON implements [json.Marshaler].
func (u uidRanges) MarshalJSON() ([]byte, error) {
	var distances [][2]imap.UID
	var end imap.UID
	for _, r := range u.UIDSet {
		distances = append(distances, [2]imap.UID{r.Start - end, r.Stop - r.Start})
		end = r.Stop
	}
	return json.Marshal(distances)
}

// UnmarshalJSON implements [json.Unmarshaler].
func (u *uidRanges) UnmarshalJSON(data []byte) error {
	var distances [][2]imap.UID
	err := json.Unmarshal(data, &distances)
	var end imap.UID
	for _, d := range distances {
		start := end + d[0]
		end = start + d[1]
		u.AddRange(start, end)
	}
	return err
}
