package files

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"iter"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/sdk"
)

// claimPrefix and claimSuffix surround the name of a claimed file. The prefix has no leading dot
// because FTP servers such as vsftpd hide dotfiles, so a dead owner's claims would never be
// found. The suffix keeps claimed files from matching other programs' patterns.
const (
	claimPrefix = "fairlead-claim-"
	claimSuffix = ".claim"
)

// Claims takes exclusive ownership of files by renaming them in place. The new name is unique to
// the location, the owner's epoch and the version of the file:
//
//	fairlead-claim-LOCATION-EPOCH-VERSION-NAME.claim
//
// In every protocol, only one of two concurrent renames of a file succeeds. A writer that reuses
// the old name creates a new file and does not touch the one being read. The epoch fences a
// former owner that wakes up late: it can delete only names with its own epoch, and its
// successor has already adopted the file by renaming it to a later one.
//
// On a host that is not clustered, the epoch is 0 on every node. All nodes then list each other's
// claims, and the runtime's lock on an item decides which of them reads and removes the file. They
// adopt the claims of every epoch, which date from when the host was clustered. VERSION ends with a
// dot and a random tag there, so that a frozen node's late rename cannot replace another node's claim.
//
// If a location's settings no longer select a file that it claimed, it releases the claim by
// renaming the file to a claim without a location, which any location in the cluster may adopt.
// Restoring the original name would be unsafe, because a partner may be writing to that name.
//
// A former owner's last command may reach the server after its successor has listed the
// directory. A file is therefore not considered missing while one of the location's claims names
// it (see [Claims.Hold]). The first listing, and any listing that lacks previously seen files,
// is repeated (see [ListConsistently]).
//
// Create Claims with [NewClaims]. It is safe for concurrent use.
//
// Deprecated: For Fairlead's own use.
type Claims struct {
	location string
	// former are the location's tags under its earlier names. Their claims are adopted at any
	// epoch, because the epochs may be those of another group.
	former []string
	// vacant is the cluster's tag for released claims.
	vacant string
	epoch  uint64
	// process makes this process's names unique if the epoch does not. It is "" otherwise.
	process string
	// consumesDone means that claiming a file deletes its done file; see [source.claimGroup].
	consumesDone bool
	// readsHandovers means that the source checks files against handovers; see [handoverLocation].
	readsHandovers bool

	mu sync.Mutex
	// made holds this process's unsettled claims. A caller with an older listing still knows
	// those files by their previous names.
	made map[string]bool
	// seen holds the paths in the last listing that have not been settled since. It is nil
	// before the first listing.
	seen map[string]bool
}

// claimsMax limits the number of remembered claims. Some are never settled because another
// program removed the file. The next listing rediscovers evicted claims.
const claimsMax = 100_000

// NewClaims returns the claims of one receive location under one owner.
//
// Deprecated: For Fairlead's own use.
func NewClaims(env sdk.Env) *Claims {
	c := &Claims{location: locationTag(env.Cluster, env.Endpoint), vacant: locationTag(env.Cluster, ""), epoch: env.Epoch, made: map[string]bool{}}
	if c.epoch == 0 {
		c.process = fmt.Sprintf("%08x", rand.Uint32())
	}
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

// releasedName returns the name that releases the claim on a rejected file, or "" if this
// location has no claim on it.
func (c *Claims) releasedName(n Name) string {
	dir, base := path.Split(n.At)
	made, _ := parseClaim(base)
	if n.At == n.Path || made.location == c.vacant {
		return ""
	}
	made.location, made.epoch = c.vacant, 0
	return dir + made.String()
}

// Path returns the path that a file must be renamed to before it is read. name is its path
// relative to the location's directory, and key identifies its version. Errors are
// [sdk.Permanent].
func (c *Claims) Path(name, key string) (string, error) {
	dir, base := path.Split(name)
	claimed := claim{location: c.location, epoch: c.epoch, version: versionOf(key), process: c.process, name: base, final: c.consumesDone}.String()
	if len(claimed) > nameMax {
		return "", sdk.Permanent(fmt.Errorf("file name %q is %d bytes too long to claim; shorten the name or set claim: false", base, len(claimed)-nameMax))
	}
	return dir + claimed, nil
}

// uniquePath is like Path, but returns a new name every time, so that no check for an existing file is
// needed. The name may be too long.
func (c *Claims) uniquePath(name, key string) string {
	dir, base := path.Split(name)
	return dir + claim{location: c.location, epoch: c.epoch, version: versionOf(key), process: newSalt(), name: base}.String()
}

// provisionalPath is like Path, for a file whose done file still exists.
func (c *Claims) provisionalPath(name, key, doneTag string) (string, error) {
	final, err := c.Path(name, key)
	if err != nil {
		return "", err
	}
	dir, base := path.Split(final)
	made, _ := parseClaim(base)
	if made.final, made.doneTag = false, doneTag; len(made.String()) > nameMax {
		made.doneTag = ""
	}
	return dir + made.String(), nil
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

// Forget records that the file was settled or no longer exists.
func (c *Claims) Forget(name, key string) {
	claimed, err := c.Path(name, key)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil { // otherwise it cannot have been claimed
		delete(c.made, claimed)
	}
	delete(c.seen, name)
}

// lost records that another process has adopted this one's claim on a file.
func (c *Claims) lost(name, key string) {
	if claimed, err := c.Path(name, key); err == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.made, claimed)
	}
}

// Hold reports whether names, a directory listing, contains this version of a file under a claim
// of this location from any epoch. If so, the file still exists even if an earlier stat missed
// it, and the caller must look it up again. name is the file's path.
func (c *Claims) Hold(names iter.Seq[string], name, key string) bool {
	for there := range names {
		made, ok := parseClaim(there)
		ours := ok && c.owns(made) && made.name == path.Base(name)
		if ours && made.version == versionOf(key) {
			return true
		}
	}
	return false
}

// ListConsistently calls list, and merges in a second call if this is the first listing or
// previously seen files are missing. A listing that races with a rename may contain neither the
// old name nor the new one.
//
// Deprecated: For Fairlead's own use.
func ListConsistently[T any](c *Claims, list func() ([]T, error), of func(T) File) ([]T, error) {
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

// identity normalizes f so that it compares equal whether or not it is claimed.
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

// misses records the listing and reports whether it is the first or lacks previously seen files.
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

// Now returns the current path of a file that was listed under the path at. This process may
// have claimed it since.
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

// claim is the parsed name of a claimed file.
type claim struct {
	location string
	epoch    uint64
	version  string
	process  string
	name     string
	// doneTag identifies the done file of a provisional claim; see [source.claimGroup].
	doneTag string
	// final means that the done file has been deleted. It is written as a leading zero in the
	// epoch, which released versions ignore.
	final bool
}

func isFinalClaim(at string) bool {
	made, ok := parseClaim(path.Base(at))
	return ok && made.final
}

func versionOf(key string) string {
	sum := sha256.Sum256([]byte(key))
	return hex.EncodeToString(sum[:4])
}

func (c claim) String() string {
	version := c.version
	if c.process != "" || c.doneTag != "" {
		version += "." + c.process // released versions accept any text in this field
	}
	if c.doneTag != "" {
		version += "_" + c.doneTag
	}
	epoch := strconv.FormatUint(c.epoch, 10)
	if c.final {
		epoch = "0" + epoch
	}
	return fmt.Sprintf("%s%s-%s-%s-%s%s", claimPrefix, c.location, epoch, version, c.name, claimSuffix)
}

// parseClaim parses the name of a claimed file. ok is false for any other name.
func parseClaim(base string) (c claim, ok bool) {
	rest, begins := strings.CutPrefix(base, claimPrefix)
	rest, ends := strings.CutSuffix(rest, claimSuffix)
	fields := strings.SplitN(rest, "-", 4)
	wellFormed := begins && ends && len(fields) == 4
	if !wellFormed || fields[3] == "" {
		return claim{}, false
	}
	epoch, err := strconv.ParseUint(fields[1], 10, 64)
	version, process, _ := strings.Cut(fields[2], ".")
	process, doneTag, _ := strings.Cut(process, "_")
	final := len(fields[1]) > 1 && fields[1][0] == '0'
	return claim{fields[0], epoch, version, process, fields[3], doneTag, final}, err == nil
}

// original returns a file's name before it was claimed, or the reason why this location must not
// pick it up. The name of an unclaimed file is returned unchanged.
func (c *Claims) original(base string) (name string, why rejection) {
	made, ok := parseClaim(base)
	switch {
	case !ok:
		return base, rejection{}
	case c == nil || !c.owns(made):
		return base, ignored("claimed by another receive location or another cluster")
	case made.location == c.location && made.epoch > c.epoch && c.epoch != 0:
		return base, rejection{reasons.Claimed, fmt.Sprintf("claimed under epoch %d by a later owner; this owner's epoch is %d", made.epoch, c.epoch)}
	}
	return made.name, rejection{}
}
