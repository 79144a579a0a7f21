package ledger

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"

	"github.com/cespare/xxhash/v2"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Digest is a hash of a replica's state after the entry at Index. It is the same on all
// replicas, whether they applied every command or started from a snapshot. The zero value means
// that no digest has been computed yet.
type Digest struct {
	Index, Sum uint64
}

// Digest returns the latest digest. Replicas compute one when a grant requests it with Grant.Count.
func (l *Ledger) Digest() Digest {
	l.fsm.mu.RLock()
	defer l.fsm.mu.RUnlock()
	return l.fsm.machine.Digest()
}

// Digest returns the latest digest. The machine computes one when a grant requests it with Grant.Count.
func (m *Machine) Digest() Digest { return m.digest }

// computeDigest returns the XOR of the hashes of all parts of the state. The fates' part is
// maintained incrementally, because there may be a million fates. Only fields that influence
// decisions are hashed; free-form text may differ between Fairlead versions. The set of hashed
// fields must stay the same in a mixed-version cluster, so new fields require a new state
// machine version.
func (m *Machine) computeDigest() Digest {
	sum := m.fatesDigest ^ digestCounters(m.s)
	for id, s := range m.s.Sessions {
		sum ^= hash("session", []string{id, s.Node}, s.Granted, boolToUint(s.Expired), boolToUint(s.Left))
	}
	for name, g := range m.s.Groups {
		sum ^= hash("group", []string{name, g.Owner, g.Incarnation, g.MovingTo, g.Pinned}, g.Epoch, uint64(g.FailedUntilMs))
	}
	for location, group := range m.s.Holders {
		sum ^= hash("holder", []string{location, group})
	}
	for record, locks := range m.s.Locks {
		for key, l := range locks.GetByKey() {
			sum ^= hash("lock", []string{record, key, l.Incarnation}, l.Token)
		}
	}
	for key, r := range m.s.Records {
		sum ^= hash("record", []string{key, r.Location, r.Source, string(r.Resolved)}, r.Deployment, r.Settings, r.SettingsDeployment)
		if r.ItemKeys != "" || len(r.Predecessors) > 0 {
			sum ^= hash("succession", append([]string{key, r.ItemKeys}, r.Predecessors...))
		}
	}
	for name, p := range m.s.Ports {
		sum ^= hash("port", []string{name}, p.First, p.GetLatest().GetWritten(), p.GetLatest().GetResolved(), p.Deployment)
	}
	for name, secret := range m.s.GetVault().GetSecrets() {
		sum ^= hash("secret", []string{name}, secret.Changed)
	}
	for name, t := range m.s.GetTokens() {
		texts := slices.Concat([]string{name, t.Role, string(t.Sha256)}, t.Hosts, t.Groups, t.Locations, t.Queues, t.Applications)
		if t.Certificate {
			texts = append(texts, "certificate")
		}
		sum ^= hash("token", texts, uint64(t.ExpiresAtMs))
	}
	for _, a := range m.s.GetPushedAdapters() {
		sum ^= hash("adapter", []string{a.Name, a.Sha256})
	}
	for application, g := range m.s.GetGrants() {
		sum ^= hash("grants", append([]string{application}, g.Entries...))
	}
	for _, mute := range m.s.GetMutes() {
		sum ^= hash("mute", []string{mute.Kind, mute.Name}, uint64(mute.UntilMs))
	}
	for record, h := range m.s.GetHeld() {
		sum ^= hash("held", []string{record}, boolToUint(h.Delivered))
	}
	for address, c := range m.s.GetAddresses() {
		sum ^= hash("address", []string{address, c.Incarnation}, c.Index)
	}
	for node, at := range m.s.GetRevokedMs() {
		sum ^= hash("revoked", []string{node}, uint64(at))
	}
	if m.s.Version >= VersionOfSettings {
		sum ^= hash("settings", []string{m.s.GetSettings().GetProfile()})
		for id, s := range m.s.Sessions {
			sum ^= hash("lease", []string{id}, uint64(s.LeaseMs), uint64(s.LongerMs), s.LongerGranted)
		}
	}
	for key, value := range m.s.GetSettings().GetValues() {
		sum ^= hash("setting", []string{key, value}, m.s.Settings.Revision)
	}
	sum ^= hash("key", []string{m.s.GetVault().GetRecipient()}, m.s.GetVault().GetChanged())
	return Digest{Index: m.s.Index, Sum: sum}
}

// digestFates computes the fates' part of the digest from scratch.
func digestFates(s *pb.State) (sum uint64) {
	var h fateHasher
	for location, l := range s.GetLocations() {
		for key, f := range l.GetFates() {
			sum ^= h.hash(s.GetVersion(), location, key, f)
		}
	}
	return sum
}

// versionOfXXHash is the first version that hashes fates with XXH64 instead of truncated SHA-256.
// Each message needs six hashes, and the digest only has to detect accidental differences.
const versionOfXXHash = 7

// fateHasher hashes fates. It caches the hash of the part that the fates of a run have in common.
type fateHasher struct {
	last   *pb.Fate // stored fates never change
	common uint64
}

func (h *fateHasher) hash(version uint32, location, key string, f *pb.Fate) uint64 {
	if f == nil {
		return 0
	}
	b := make([]byte, 0, 512)
	identity := []string{location, key, f.MessageId}
	if version < versionOfXXHash {
		return truncatedSHA256(appendHashedFate(b, identity, f))
	}
	if !sameExceptID(f, h.last) {
		h.last = f
		h.common = xxhash.Sum64(appendHashedFate(b, nil, f))
	}
	return xxhash.Sum64(appendHashed(b, "item", identity, h.common))
}

// appendHashedFate appends identity and the hashed fields of a fate, except its message ID, to b.
func appendHashedFate(b []byte, identity []string, f *pb.Fate) []byte {
	s := f.Summary()
	texts := make([]string, 0, 16)
	texts = append(texts, identity...)
	texts = append(texts, s.OrderKey)
	for _, ports := range [][]string{f.Pending, f.Delivered, s.Waived} {
		texts = append(texts, ports...)
	}
	for _, p := range s.Progress {
		texts = append(texts, p.GetPort(), p.GetState().String(), p.GetReceipt())
	}
	for _, d := range s.Deliveries {
		texts = append(texts, d.GetPort(), strconv.FormatUint(d.GetDestination(), 16))
	}
	if s.HasParts {
		p, open := f.PartsWithoutOpen()
		texts = append(texts, fmt.Sprint(p.GetSerial(), p.GetNext(), open))
	}
	if len(s.EncodedSeeds) > 0 {
		texts = append(texts, string(s.EncodedSeeds))
	}
	if s.Outstanding {
		texts = append(texts, "outstanding")
	}
	return appendHashed(b, "fate", texts, uint64(f.State), f.Epoch, uint64(len(f.Pending)), uint64(len(f.Delivered)),
		boolToUint(f.Recall), boolToUint(f.Unclear), s.Likeness, s.Content)
}

func boolToUint(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

func hash(kind string, texts []string, numbers ...uint64) uint64 {
	return truncatedSHA256(appendHashed(make([]byte, 0, 512), kind, texts, numbers...))
}

// appendHashed appends the input of a hash to b.
func appendHashed(b []byte, kind string, texts []string, numbers ...uint64) []byte {
	b = append(b, kind...)
	for _, n := range numbers {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	for _, t := range texts {
		b = append(binary.AppendUvarint(b, uint64(len(t))), t...)
	}
	return b
}

func truncatedSHA256(b []byte) uint64 {
	sum := sha256.Sum256(b)
	return binary.BigEndian.Uint64(sum[:])
}
