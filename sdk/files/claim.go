package files

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"iter"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/sdk"
)

// claimPrefix and claimSuffix are around the names of claimed files. They do not begin
// with a dot: FTP servers such as vsftpd do not list names that do, and a dead owner's
// claims would never be seen again. The suffix keeps them out of other programs' patterns.
const (
	claimPrefix = "fairlead-claim-"
	claimSuffix = ".claim"
)

// Claims takes files by renaming them, in their directory, to a name that is unique to
// the location, the owner's epoch and the version of the file:
//
//	fairlead-claim-LOCATION-EPOCH-VERSION-NAME.claim
//
// Of two who rename the same file one finds it gone, whatever the protocol. A writer
// that writes to the old name makes a new file and does not touch the one that is
// read. And a former owner that wakes up late can delete only what bears its own epoch,
// while its successor has adopted the file: renamed it to a name with a later one.
//
// A location whose settings no longer select a file that it has claimed gives the claim up: it
// renames the file to a claim without a location, which any location of the cluster may adopt. The
// original name would not do, because a partner may write to it at that moment.
//
// The last command of a former owner may reach the server after its successor has listed the
// directory. So a file does not count as gone while a claim of the location has its name (see
// [Claims.Hold]). A listing that lacks earlier files is made twice, and so is the first one (see
// [Steady]).
//
// The zero value is of no use. Its methods may be called by several goroutines.
type Claims struct {
	location string
	// former are the location's tags under its earlier names. Their claims are adopted at any
	// epoch, because the epochs may be those of another group.
	former []string
	// vacant is the tag of the cluster's claims that a location has given up.
	vacant string
	epoch  uint64

	mu sync.Mutex
	// made are claims of this process that are not settled: whoever has an older listing
	// in hand knows the file by its former name.
	made map[string]bool
	// seen are the paths in the last listing that were not settled since; nil before it.
	seen map[string]bool
}

// claimsMax bounds the record of claimed files, some of which may never be settled because another
// program has removed them. The next listing finds forgotten ones.
const claimsMax = 100_000

// NewClaims returns the claims of one receive location under one owner.
func NewClaims(env sdk.Env) *Claims {
	c := &Claims{location: locationTag(env.Cluster, env.Endpoint), vacant: locationTag(env.Cluster, ""), epoch: env.Epoch, made: map[string]bool{}}
	for _, name := range env.FormerNames {
		c.former = append(c.former, locationTag(env.Cluster, name))
	}
	return c
}

func locationTag(cluster, location string) string {
	sum := sha256.Sum256([]byte(cluster + "\x00" + location))
	return hex.EncodeToString(sum[:4])
}

// owns reports whether this location made the claim, under its present name or an earlier one, or
// may adopt it.
func (c *Claims) owns(made claim) bool {
	return made.location == c.location || made.location == c.vacant || slices.Contains(c.former, made.location)
}

// vacated returns the name under which a rejected file's claim is given up, or "" if the file has no
// claim of this location.
func (c *Claims) vacated(n Name) string {
	dir, base := path.Split(n.At)
	made, ok := parse(base)
	if !ok || n.At == n.Path || made.location == c.vacant {
		return ""
	}
	return dir + claim{c.vacant, 0, made.version, made.name}.String()
}

// Path is where a file has to be before it is read: name is its path in the location's
// directory, key what tells this version of it from others. Errors are [sdk.Permanent].
func (c *Claims) Path(name, key string) (string, error) {
	dir, base := path.Split(name)
	claimed := claim{c.location, c.epoch, versionOf(key), base}.String()
	if len(claimed) > nameMax {
		return "", sdk.Permanent(fmt.Errorf("the name %q is %d bytes too long to be claimed by a rename: give the file a shorter one, or set claim: false", base, len(claimed)-nameMax))
	}
	return dir + claimed, nil
}

// Made records that the file was renamed to this path.
func (c *Claims) Made(claimed string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for some := range c.made {
		if len(c.made) < claimsMax {
			break
		}
		delete(c.made, some)
	}
	c.made[claimed] = true
}

// Forget notes that the file is settled, or gone.
func (c *Claims) Forget(name, key string) {
	claimed, err := c.Path(name, key)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil { // else it cannot have been claimed
		delete(c.made, claimed)
	}
	delete(c.seen, name)
}

// Hold reports whether this version of a file is among the names of its directory under
// a claim of this location, whoever made it: then it is not gone, whatever an earlier
// look has said, and has to be looked for again. name is the file's path.
func (c *Claims) Hold(names iter.Seq[string], name, key string) bool {
	for there := range names {
		made, ok := parse(there)
		if ok && c.owns(made) && made.version == versionOf(key) && made.name == path.Base(name) {
			return true
		}
	}
	return false
}

// Steady returns what list returns, which it calls once more if files are missing that
// were there before, or nothing is known of before: a directory that is read while a
// file in it is renamed may show neither of its names.
func Steady[T any](c *Claims, list func() ([]T, error), of func(T) File) ([]T, error) {
	listed, err := list()
	if err != nil || !c.misses(pathsOf(listed, of)) {
		return listed, err
	}
	again, err := list()
	if err != nil {
		return nil, err
	}
	there := make(map[File]bool, len(again))
	for _, l := range again {
		there[identity(of(l))] = true
	}
	for _, l := range listed {
		if !there[identity(of(l))] {
			again = append(again, l)
		}
	}
	c.misses(pathsOf(again, of))
	return again, nil
}

// identity is a file without where it is.
func identity(f File) File {
	f.Claimed, f.Modified = false, f.Modified.UTC().Round(0)
	return f
}

func pathsOf[T any](listed []T, of func(T) File) map[string]bool {
	paths := make(map[string]bool, len(listed))
	for _, l := range listed {
		paths[of(l).Name] = true
	}
	return paths
}

// misses reports whether the listing lacks earlier files, and remembers the listing.
func (c *Claims) misses(paths map[string]bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	before := c.seen
	c.seen = paths
	for name := range before {
		if !paths[name] {
			return true
		}
	}
	return before == nil
}

// Now returns the present path of a file that was listed at the path at: this process may have
// renamed it since.
func (c *Claims) Now(name, at, key string) string {
	claimed, err := c.Path(name, key)
	if err != nil {
		return at
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.made[claimed] {
		return claimed
	}
	return at
}

// claim is what a claimed file's name says.
type claim struct {
	location string
	epoch    uint64
	version  string
	name     string
}

func versionOf(key string) string {
	sum := sha256.Sum256([]byte(key))
	return hex.EncodeToString(sum[:4])
}

func (c claim) String() string {
	return fmt.Sprintf("%s%s-%d-%s-%s%s", claimPrefix, c.location, c.epoch, c.version, c.name, claimSuffix)
}

// parse reads a claimed file's name; ok is false if it is none.
func parse(base string) (c claim, ok bool) {
	rest, begins := strings.CutPrefix(base, claimPrefix)
	rest, ends := strings.CutSuffix(rest, claimSuffix)
	fields := strings.SplitN(rest, "-", 4)
	if !begins || !ends || len(fields) != 4 || fields[3] == "" {
		return claim{}, false
	}
	epoch, err := strconv.ParseUint(fields[1], 10, 64)
	return claim{fields[0], epoch, fields[2], fields[3]}, err == nil
}

// original returns the name that a file of the given name had before it was claimed,
// or says why it is not this location's to take. A file that is not claimed keeps its
// name.
func (c *Claims) original(base string) (name, why string) {
	made, ok := parse(base)
	switch {
	case !ok:
		return base, ""
	case c == nil || !c.owns(made):
		return base, "it is claimed by another receive location, or by another cluster"
	case made.location == c.location && made.epoch > c.epoch:
		return base, fmt.Sprintf("it is claimed under epoch %d, and this owner's is %d: there is a later owner", made.epoch, c.epoch)
	}
	return made.name, ""
}
