// Package dfs requests, parses and caches referrals of the Distributed File System ([MS-DFSC]).
//
// The SMB library cannot send the request for a referral, so [Client] implements the few commands
// of [MS-SMB2] that lead up to it. This package never accesses files.
package dfs

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf16"
)

var le = binary.LittleEndian

// Path is a UNC path: a server, a share and the names below the share.
type Path []string

// rootLength is the length of a Path that names the root of a share.
const rootLength = 2

// Server returns the name of the server or domain.
func (p Path) Server() string { return p[0] }

// Share returns the name of the share or namespace.
func (p Path) Share() string { return p[1] }

// Root returns the path of the share.
func (p Path) Root() Path { return p[:rootLength] }

// InShare returns the path relative to the share, with forward slashes.
func (p Path) InShare() string { return strings.Join(p[rootLength:], "/") }

// String returns the path as Windows writes it.
func (p Path) String() string { return `\\` + strings.Join(p, `\`) }

// Key is equal for paths that differ only in case.
func (p Path) Key() string { return strings.ToLower(p.String()) }

// wire returns the path as the protocol writes it, with one leading backslash.
func (p Path) wire() []uint16 { return utf16.Encode([]rune(p.String()[1:])) }

func splitPath(text string) Path {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\\' || r == '/' })
}

// Referral maps a namespace root or a link to the folders that hold its files.
type Referral struct {
	// Prefix is the root or the link.
	Prefix Path
	// Targets can each replace Prefix. They are in order of preference.
	Targets []Path
	// TTL is how long the referral may be cached.
	TTL time.Duration
	// Failback means that clients should return to a preferred target after an outage.
	Failback bool
}

// Constants of [MS-DFSC], sections 2.2.2 to 2.2.5.
const (
	maxVersion        = 4
	responseHeader    = 8
	targetFailback    = 0x4
	nameListReferral  = 0x2
	targetSetBoundary = 0x4
	// defaultTTL applies to version 1, which has no TTL.
	defaultTTL = 5 * time.Minute
)

var errMalformed = errors.New("the server sent a malformed DFS referral")

func encodeRequest(p Path) []byte {
	return appendText(le.AppendUint16(nil, maxVersion), append(p.wire(), 0))
}

func appendText(b []byte, text []uint16) []byte {
	for _, unit := range text {
		b = le.AppendUint16(b, unit)
	}
	return b
}

// parseReferral parses the response to a request for p.
func parseReferral(p Path, b []byte) (Referral, error) {
	if len(b) < responseHeader {
		return Referral{}, errMalformed
	}
	asked := p.wire()
	prefix := splitPath(string(utf16.Decode(asked[:min(int(le.Uint16(b)/2), len(asked))])))
	if len(prefix) < rootLength || len(prefix) > len(p) || prefix.Key() != p[:len(prefix)].Key() {
		return Referral{}, errMalformed
	}
	r := Referral{Prefix: prefix, Failback: le.Uint32(b[4:])&targetFailback != 0}
	rest, setStart := b[responseHeader:], 0
	for i := range int(le.Uint16(b[2:])) {
		e, err := parseEntry(rest)
		if err != nil {
			return Referral{}, err
		}
		if e.startsSet {
			sortTargets(r.Targets[setStart:])
			setStart = i
		}
		r.Targets, r.TTL, rest = append(r.Targets, e.target), e.ttl, rest[e.size:]
	}
	sortTargets(r.Targets[setStart:])
	if len(r.Targets) == 0 {
		return Referral{}, fmt.Errorf("DFS folder %s has no enabled targets; enable one in DFS Management", prefix)
	}
	return r, nil
}

// sortTargets orders targets of equal priority. Servers shuffle them, but all nodes should use the
// same replica, because replication lags.
func sortTargets(set []Path) {
	slices.SortFunc(set, func(a, b Path) int { return strings.Compare(a.Key(), b.Key()) })
}

// entry is one target of a referral.
type entry struct {
	size      int
	target    Path
	ttl       time.Duration
	startsSet bool // the target has a lower priority than the previous one
}

// parseEntry parses the entry at the start of b. Its strings may follow later entries.
func parseEntry(b []byte) (entry, error) {
	const common, fixedV2, fixedV3 = 8, 22, 18
	if len(b) < common {
		return entry{}, errMalformed
	}
	version, flags := le.Uint16(b), le.Uint16(b[6:])
	e := entry{size: int(le.Uint16(b[2:])), startsSet: version < 4 || flags&targetSetBoundary != 0}
	var seconds uint32
	var address uint16
	switch {
	case e.size < common || e.size > len(b):
		return entry{}, errMalformed
	case version == 1:
		seconds, address = uint32(defaultTTL.Seconds()), common
	case version == 2 && e.size >= fixedV2:
		seconds, address = le.Uint32(b[12:]), le.Uint16(b[20:])
	case (version == 3 || version == 4) && e.size >= fixedV3 && flags&nameListReferral == 0:
		seconds, address = le.Uint32(b[8:]), le.Uint16(b[16:])
	default:
		return entry{}, errMalformed
	}
	e.ttl, e.target = time.Duration(seconds)*time.Second, splitPath(textAt(b, int(address)))
	if len(e.target) < rootLength || slices.Contains(e.target, "..") {
		return entry{}, errMalformed
	}
	return e, nil
}

// maxTarget limits the length of a target, in UTF-16 units.
const maxTarget = 1024

// textAt returns the NUL-terminated UTF-16 string at offset, or "" if there is none.
func textAt(b []byte, offset int) string {
	var units []uint16
	for ; offset+2 <= len(b) && len(units) <= maxTarget; offset += 2 {
		unit := le.Uint16(b[offset:])
		if unit == 0 {
			return string(utf16.Decode(units))
		}
		units = append(units, unit)
	}
	return ""
}
