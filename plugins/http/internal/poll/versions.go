package poll

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"iter"
	"strconv"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
)

// This file gives each version of a collection's record its own item key.

const (
	// With these, the baseline mistakes a change for a known version less than once in 100,000 changes,
	// and once in 10^11 for up to 40,000 records.
	filterBytesPerRecord = 8
	maxFilterBytes       = 320 << 10
	filterHashes         = 20
	// If minSample or more sampled records all change between two polls, they probably contain the time.
	minSample, maxSample = 5, 20
)

var errAllChanged = errors.New("all sampled records have changed since the previous poll, and might be delivered again at every poll; " +
	"list fields such as the current time under volatile, or set volatile: [] if the changes are real")

// baseline has the versions of a location's first poll. Their item keys have no version, like those that
// releases up to 0.8.0 have delivered.
type baseline struct {
	// Filter is a Bloom filter, because 100,000 versions would not fit in the ledger.
	Filter []byte `json:"filter"`
	// Sample has some versions of the latest poll, by key. It is nil once a record has stayed the same,
	// or volatile is set.
	Sample map[string]string `json:"sample,omitzero"`
}

func newBaseline(records []record) baseline {
	b := baseline{Filter: make([]byte, min(filterBytesPerRecord*(len(records)+16), maxFilterBytes)), Sample: map[string]string{}}
	for _, r := range records {
		for at, bit := range b.bitsOf(r) {
			b.Filter[at] |= bit
		}
	}
	return b
}

func (b baseline) bitsOf(r record) iter.Seq2[uint32, byte] {
	return func(yield func(uint32, byte) bool) {
		sum := sha256.Sum256([]byte(r.key + r.version))
		for range filterHashes {
			sum = sha256.Sum256(sum[:])
			if !yield(binary.BigEndian.Uint32(sum[:])%uint32(len(b.Filter)), 1<<(sum[4]%8)) {
				return
			}
		}
	}
}

func (b baseline) has(r record) bool {
	for at, bit := range b.bitsOf(r) {
		if b.Filter[at]&bit == 0 {
			return false
		}
	}
	return true
}

// addVersions sets the version of each record that differs from the baseline, and returns the next baseline.
func (b baseline) addVersions(records []record, volatile []string) (_ baseline, err error) {
	for i, r := range records {
		if records[i].version, err = versionOf(r.body, volatile); err != nil {
			return b, err
		}
	}
	same, changed := b.compareSample(records)
	hasClock := same == 0 && changed >= minSample
	switch {
	case hasClock && volatile == nil:
		return b, errAllChanged
	case hasClock && len(volatile) > 0, len(b.Filter) == 0: // versions that include the clock never return
		b = newBaseline(records)
	}
	if same > 0 || volatile != nil {
		b.Sample = nil
	} else if b.Sample != nil {
		b.Sample = map[string]string{}
		for _, r := range records[:min(len(records), maxSample)] {
			b.Sample[r.key] = r.version
		}
	}
	for i, r := range records {
		if b.has(r) {
			records[i].version = ""
		}
	}
	return b, nil
}

func (b baseline) compareSample(records []record) (same, changed int) {
	for _, r := range records {
		before, sampled := b.Sample[r.key]
		if !sampled {
			continue
		}
		if now, _ := versionOf(r.body, nil); now == before { // addVersions has read the record
			same++
		} else {
			changed++
		}
	}
	return same, changed
}

// versionOf returns the suffix of an item key. It ignores white space, the order of an object's members,
// and the values at the volatile paths.
func versionOf(body section, volatile []string) (string, error) {
	scanner, err := jsonscan.New(body.reader(), nil)
	if err != nil {
		return "", err
	}
	h := contentHasher{scanner: scanner}
	for _, path := range volatile {
		h.volatile = append(h.volatile, &jsonscan.Matcher{Path: pathOf(path)})
	}
	sum, _ := h.next("")
	return "@" + digest(string(binary.BigEndian.AppendUint64(nil, sum)))[:10], h.err
}

type contentHasher struct {
	scanner  *jsonscan.Scanner
	volatile []*jsonscan.Matcher
	err      error
}

// next hashes the next member or element together with its key or position. It returns false at the end
// of an object or array.
func (h *contentHasher) next(name string) (sum uint64, ok bool) {
	t := h.token()
	if t.Kind == jsonscan.Key {
		return h.next(jsonscan.Unquote(t.Raw))
	}
	if t.Kind == jsonscan.Close {
		return 0, false
	}
	ignored := false
	for _, m := range h.volatile {
		matches, repeated := m.Match(h.scanner)
		ignored = ignored || matches && repeated == nil
	}
	hash := sha256.New()
	hash.Write(jsonscan.AppendString(nil, name))
	hash.Write(t.Raw)
	if t.Raw[0] == '{' || t.Raw[0] == '[' {
		for i, more := 0, true; more; i++ {
			var member uint64
			member, more = h.next(strconv.Itoa(i))
			sum += member
		}
	} else {
		for !t.Last {
			t = h.token()
			hash.Write(t.Raw)
		}
	}
	if ignored {
		return 0, true
	}
	hash.Write(binary.BigEndian.AppendUint64(nil, sum))
	return binary.BigEndian.Uint64(hash.Sum(nil)), true
}

// token ends all open values after an error.
func (h *contentHasher) token() (t *jsonscan.Token) {
	if h.err == nil {
		t, h.err = h.scanner.NextSignificant()
	}
	if h.err != nil {
		return &jsonscan.Token{Kind: jsonscan.Close, Last: true}
	}
	return t
}
