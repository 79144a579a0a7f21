package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/mail"
	"github.com/fairlead-io/fairlead/sdk"
)

// An email's key is its UIDL, but some servers reuse UIDLs, for example by deriving them from the
// position. So an email is compared with what was read before another session deletes it. Once a
// UIDL has been seen on two different emails, the location identifies emails by fingerprint. Those
// that were read by then keep their keys.

const (
	// verifyTime limits how long Flush compares emails. It is checked after every verifyBytes.
	verifyTime  = 15 * time.Second
	verifyBytes = 1 << 20
	// redownloadMax is the size above which downloading an email again could outlast Flush. Its
	// exact size is accepted as evidence instead.
	redownloadMax = 8 << 20
	// checkpointWait limits a checkpoint request, which a ledger without a quorum does not answer.
	checkpointWait = 3 * time.Second
	// savedMax limits the number of keys in a checkpoint.
	savedMax = 3000
)

// errReassigned means that a message number or UIDL now refers to another email.
var errReassigned = errors.New("the server has renumbered its emails; deletion is retried after the next poll")

// identities records which email each key refers to.
type identities struct {
	byKey map[string]identity
	// reused means that the server reuses UIDLs.
	reused bool

	store         mail.Checkpointer
	loaded, saved bool
}

type identity struct {
	sum      string
	byHeader bool
	size     int64
	deleted  bool // DELE was sent
}

// remember records an email that a session has read completely.
func (ids *identities) remember(se *session, key string, f *fingerprinter) {
	id := identity{size: se.sizeOf(key)}
	id.sum, id.byHeader = f.sum()
	ids.byKey[key], se.verified[key] = id, true
}

func (ids *identities) noteDeleted(key string) {
	if id, ok := ids.byKey[key]; ok {
		id.deleted = true
		ids.byKey[key] = id
	}
}

// identify ensures that the keys of a new session refer to the same emails as before.
func (s *source) identify(ctx context.Context, se *session) error {
	if len(se.mails) == 0 {
		return nil
	}
	if err := s.ids.load(ctx); err != nil {
		s.log.Debug("cannot load the checkpoint", "error", err)
	}
	defer se.bind(ctx)()
	if !s.ids.reused {
		if err := s.compare(ctx, se, s.ids.suspects(se)); !errors.Is(err, errReassigned) {
			return err
		}
	}
	if err := s.ids.save(ctx); err != nil {
		s.log.Warn("cannot record that the server reuses UIDLs; emails in flight may be duplicated after a restart", "error", err)
	}
	keys := make([]string, len(se.mails))
	for i, m := range se.mails {
		keys[i] = m.uidl
	}
	sums, err := se.fingerprints(keys, func() { sdk.Progressed(ctx) })
	if err == nil {
		s.ids.rekey(se, sums)
	}
	return err
}

// suspects returns the keys that show signs of reuse.
func (ids *identities) suspects(se *session) (keys []string) {
	last := ""
	for _, m := range se.mails {
		switch id, known := ids.byKey[m.uidl]; {
		case !known:
		case id.deleted, id.size != m.octets:
			keys = append(keys, m.uidl)
		default:
			last = m.uidl
		}
	}
	for key, id := range ids.byKey {
		if last != "" && !id.deleted && se.numbers[key] == 0 {
			return append(keys, last) // another client's deletion may have shifted the rest
		}
	}
	return keys
}

// compare returns errReassigned if one of the keys refers to another email than the one that was read.
func (s *source) compare(ctx context.Context, se *session, keys []string) error {
	keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		id, known := s.ids.byKey[key]
		cheap := id.size <= redownloadMax || id.byHeader && se.hasTop()
		return !known || se.verified[key] || !cheap && id.size == se.sizeOf(key)
	})
	if len(keys) == 0 {
		return nil
	}
	sums, err := se.fingerprints(keys, func() { sdk.Progressed(ctx) })
	if err != nil {
		return err
	}
	for _, key := range keys {
		id := s.ids.byKey[key]
		// Some servers allow only one download, which leaves only the size to compare.
		if sums[key] != id.sum && (sums[key] != "" || id.size != se.sizeOf(key)) {
			if !s.ids.reused {
				s.log.Warn("the server has reused a UIDL; identifying emails by their content from now on", "mail", key)
			}
			s.ids.reused = true
			return errReassigned
		}
		id.size = se.sizeOf(key)
		s.ids.byKey[key], se.verified[key] = id, true
	}
	return nil
}

// verify compares emails that are about to be deleted, and returns those that it had time for.
// After an error, the caller must end the session without QUIT.
func (s *source) verify(ctx context.Context, keys []string) ([]string, error) {
	n := 0
	for began := time.Now(); n < len(keys) && time.Since(began) < verifyTime; {
		from := n
		for size := int64(0); n < len(keys) && n-from < aheadMails && size < verifyBytes; n++ {
			size += s.session.sizeOf(keys[n])
		}
		if err := s.compare(ctx, s.session, keys[from:n]); err != nil {
			return nil, markTemporary(fmt.Errorf("check emails before deleting them: %w", mail.Ended(ctx, err)))
		}
	}
	return keys[:n], nil
}

// rekey replaces a session's UIDLs with keys that follow the content. sums is indexed by UIDL.
func (ids *identities) rekey(se *session, sums map[string]string) {
	free, used := ids.keysBySum(), make(map[string]int, len(ids.byKey))
	for key := range ids.byKey {
		used[key] = 1
	}
	numbers, read := se.numbers, se.read
	se.numbers, se.read, se.verified = map[string]int{}, map[string]bool{}, map[string]bool{}
	for i, m := range se.mails {
		sum := cmp.Or(sums[m.uidl], fmt.Sprintf("unreadable-%d", m.octets))
		key := "content:" + sum
		if earlier := free[sum]; len(earlier) > 0 {
			key, free[sum] = earlier[0], earlier[1:]
		} else if used[key] != 0 {
			key = copyKey(key, used)
		}
		used[key] = 1
		ids.byKey[key] = identity{sum: sum, size: m.octets, byHeader: !read[m.uidl]}
		se.mails[i].uidl, se.numbers[key], se.verified[key] = key, numbers[m.uidl], true
		if read[m.uidl] {
			se.read[key] = true
		}
	}
	for _, gone := range free {
		for _, key := range gone {
			ids.noteDeleted(key)
		}
	}
}

// keysBySum returns the known keys of each fingerprint. Deleted ones come last, so that the
// remaining copy of an email keeps its own key.
func (ids *identities) keysBySum() map[string][]string {
	bySum, keys := map[string][]string{}, slices.Sorted(maps.Keys(ids.byKey))
	for _, deleted := range []bool{false, true} {
		for _, key := range keys {
			if id := ids.byKey[key]; id.deleted == deleted {
				bySum[id.sum] = append(bySum[id.sum], key)
			}
		}
	}
	return bySum
}

// checkpoint is saved once, when the server turns out to reuse UIDLs.
type checkpoint struct {
	// Sums has the fingerprints of the emails that keep a UIDL as their key.
	Sums map[string]string `json:"sums"`
}

func (ids *identities) save(ctx context.Context) error {
	if ids.saved {
		return nil
	}
	ids.saved = true
	c := checkpoint{Sums: map[string]string{}}
	for key, id := range ids.byKey {
		if len(c.Sums) < savedMax {
			c.Sums[key] = id.sum
		}
	}
	data, err := json.Marshal(c)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, checkpointWait)
	defer cancel()
	return ids.store.SaveCheckpoint(ctx, data)
}

func (ids *identities) load(ctx context.Context) error {
	if ids.loaded {
		return nil
	}
	ids.loaded = true
	ctx, cancel := context.WithTimeout(ctx, checkpointWait)
	defer cancel()
	data, err := ids.store.LoadCheckpoint(ctx)
	if err != nil || len(data) == 0 {
		return err
	}
	if mail.IsIndex(data) {
		return nil
	}
	var c checkpoint
	if err := json.Unmarshal(data, &c); err != nil {
		return err
	}
	ids.reused, ids.saved = true, true
	for key, sum := range c.Sums {
		ids.byKey[key] = identity{sum: sum}
	}
	return nil
}
