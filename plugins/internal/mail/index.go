package mail

import (
	"bytes"
	"compress/flate"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// indexPrefix starts a saved index. It is not JSON, because earlier pop3 adapters take any JSON
	// checkpoint to mean that the server reuses UIDLs.
	indexPrefix = "parts1:"
	// indexWait limits a checkpoint request, which a ledger without a quorum does not answer.
	indexWait = 10 * time.Second
	// indexCloseWait limits the last save, which must not delay a drain.
	indexCloseWait = time.Second
	// Each save writes the whole index to the ledger. The next one waits savePausePerByte for each
	// of its bytes, or until unsavedMax emails have been read.
	savePausePerByte = time.Millisecond
	unsavedMax       = 100
	// indexMemory limits an index before compression, in bytes.
	indexMemory = 32 << 20
)

// Checkpointer is the part of [sdk.Env] that passes state to the next owner.
type Checkpointer interface {
	LoadCheckpoint(ctx context.Context) ([]byte, error)
	SaveCheckpoint(ctx context.Context, data []byte) error
}

// Fingerprinter is a Mailbox that uses the emails it has read to detect reused keys. The index
// carries their fingerprints to the next owner, which does not read them.
type Fingerprinter interface {
	// Fingerprint returns the fingerprint of an email that has been read, or "".
	Fingerprint(ctx context.Context, mail sdk.Item) (string, error)
	SetFingerprint(ctx context.Context, mail sdk.Item, fingerprint string) error
}

// IsIndex reports whether a checkpoint belongs to a source with split.
func IsIndex(checkpoint []byte) bool { return bytes.HasPrefix(checkpoint, []byte(indexPrefix)) }

// partIndex saves the outlines of kept emails in the location's checkpoint, so that the next owner
// can list their parts without downloading them. It is only a cache: the keys are the same
// without it, and the ledger alone decides what is delivered. Only List and Close use it.
//
// An adapter never learns which kept items are finished, so any indexed part may be undelivered. Its
// name and size must be listed, because the runtime uses them to recognize a restored mailbox.
type partIndex struct {
	store   Checkpointer // nil if the index cannot be saved
	options PartOptions
	ordered bool
	log     *slog.Logger

	entries  map[string]indexEntry // by ID; nil until loaded
	order    []string              // the IDs in the latest listing, oldest first
	unsaved  int
	saved    []byte // the current checkpoint
	nextSave time.Time
}

type indexEntry struct {
	ID          string `json:"id"`
	Fingerprint string `json:"f,omitempty"`
	outline
}

type savedIndex struct {
	Options string       `json:"options"` // other options select other parts
	Entries []indexEntry `json:"entries"`
}

// indexID includes the size, so that an email that has changed is read again.
func indexID(mail sdk.Item) string { return shortHash(fmt.Sprintf("%d %s", mail.Size, mail.Key)) }

func shortHash(s string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(s))) }

func (x *partIndex) optionsID() string {
	return shortHash(fmt.Sprintf("%#v %t", x.options, x.ordered))
}

// listed drops the emails that the mailbox no longer keeps. It loads the index when first needed.
func (x *partIndex) listed(ctx context.Context, mails []sdk.Item) {
	x.order = nil
	for _, mail := range mails {
		if mail.Kept {
			x.order = append(x.order, indexID(mail))
		}
	}
	if len(x.order) == 0 {
		return
	}
	if x.entries == nil {
		if err := x.load(ctx); err != nil {
			x.store = nil // never replace a checkpoint that may have another purpose
			x.log.Warn("cannot load the index of kept emails; downloading them again", "error", err)
		}
	}
	kept := make(map[string]indexEntry, len(x.entries))
	for _, id := range x.order {
		if e, ok := x.entries[id]; ok {
			kept[id] = e
		}
	}
	x.entries = kept
}

func (x *partIndex) load(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, indexWait)
	defer cancel()
	data, err := x.store.LoadCheckpoint(ctx)
	if err != nil || len(data) == 0 {
		return err
	}
	if !IsIndex(data) {
		return errors.New("the location's checkpoint holds other data")
	}
	x.saved = data
	var saved savedIndex
	text := flate.NewReader(bytes.NewReader(data[len(indexPrefix):]))
	if err := json.NewDecoder(io.LimitReader(text, indexMemory)).Decode(&saved); err != nil {
		return err
	}
	if saved.Options != x.optionsID() {
		return nil
	}
	x.entries = make(map[string]indexEntry, len(saved.Entries))
	for _, e := range saved.Entries {
		x.entries[e.ID] = e
	}
	return nil
}

// find returns an email's outline, and passes its fingerprint to the mailbox. An email that is due
// for deletion is never found, so it is read first.
func (x *partIndex) find(ctx context.Context, box Mailbox, mail sdk.Item) (outline, bool) {
	e, found := x.entries[indexID(mail)]
	if !found || !mail.Kept {
		return outline{}, false
	}
	if f, ok := box.(Fingerprinter); ok && e.Fingerprint != "" {
		found = f.SetFingerprint(ctx, mail, e.Fingerprint) == nil
	}
	return e.outline, found
}

// add records the outline of an email in the latest listing.
func (x *partIndex) add(ctx context.Context, box Mailbox, mail sdk.Item, o outline) {
	if !mail.Kept || x.store == nil {
		return
	}
	if !x.ordered {
		o.Identity = nil // only order_by needs the sender and subject before the email is read
	}
	e := indexEntry{ID: indexID(mail), outline: o}
	if f, ok := box.(Fingerprinter); ok {
		var err error
		if e.Fingerprint, err = f.Fingerprint(ctx, mail); err != nil {
			return // the next owner reads it again
		}
	}
	x.entries[e.ID] = e
	x.unsaved++
}

func (x *partIndex) isDue() bool { return x.unsaved >= unsavedMax || !time.Now().Before(x.nextSave) }

// save only logs a failure, which costs no more than downloads.
func (x *partIndex) save(ctx context.Context, within time.Duration) {
	if x.unsaved == 0 {
		return
	}
	data, err := x.encode()
	if err == nil && !bytes.Equal(data, x.saved) { // reading old emails does not change a full index
		ctx, cancel := context.WithTimeout(ctx, within)
		defer cancel()
		err = x.store.SaveCheckpoint(ctx, data)
	}
	x.unsaved = 0
	x.nextSave = time.Now().Add(time.Duration(len(data)) * savePausePerByte)
	if err != nil {
		x.unsaved = 1 // retry after the pause
		x.log.Warn("cannot save the index of kept emails; a restart downloads the latest ones again", "error", err)
		return
	}
	x.saved = data
}

// encode leaves out the oldest emails if the index does not fit in a checkpoint.
func (x *partIndex) encode() ([]byte, error) {
	saved := savedIndex{Options: x.optionsID()}
	for _, id := range slices.Backward(x.order) {
		if e, ok := x.entries[id]; ok {
			saved.Entries = append(saved.Entries, e)
		}
	}
	all := len(saved.Entries)
	limit := len(x.order) // so that the cut does not depend on how many old emails have been read
	for {
		text, err := json.Marshal(saved)
		if err != nil {
			return nil, err
		}
		data := compressIndex(text)
		if len(data) > sdk.MaxCheckpoint || len(text) > indexMemory {
			for limit >= len(saved.Entries) {
				limit = limit * 4 / 5
			}
			saved.Entries = saved.Entries[:limit]
			continue
		}
		if omitted := all - len(saved.Entries); omitted > 0 {
			x.log.Warn("the index of kept emails is full; a restart downloads the oldest ones again", "mails", omitted)
		}
		return data, nil
	}
}

func compressIndex(text []byte) []byte {
	data := bytes.NewBufferString(indexPrefix)
	w, _ := flate.NewWriter(data, flate.DefaultCompression) // the level is valid
	_, _ = w.Write(text)                                    // a buffer never fails
	_ = w.Close()
	return data.Bytes()
}
