package preview

import (
	"cmp"
	"fmt"
	"strings"
)

// Release is a release without its patch number.
type Release struct{ major, minor int }

// Earliest stands for 0.4.0 and all releases before it, which report the same version.
var Earliest = Release{0, 4}

// ParseRelease parses a version such as 0.5 or 0.5.0-dev.
func ParseRelease(version string) (r Release, err error) {
	if _, err := fmt.Sscanf(strings.TrimPrefix(version, "v"), "%d.%d", &r.major, &r.minor); err != nil {
		return r, fmt.Errorf("%q is not a release such as 0.5.0", version)
	}
	if r.Before(Earliest) {
		return Earliest, nil
	}
	return r, nil
}

// Before reports whether r is older than other.
func (r Release) Before(other Release) bool {
	return cmp.Or(cmp.Compare(r.major, other.major), cmp.Compare(r.minor, other.minor)) < 0
}

func (r Release) String() string { return fmt.Sprintf("%d.%d", r.major, r.minor) }

// MarshalText implements encoding.TextMarshaler.
func (r Release) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (r *Release) UnmarshalText(text []byte) (err error) {
	*r, err = ParseRelease(string(text))
	return err
}
