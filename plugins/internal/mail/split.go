package mail

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
	"github.com/fairlead-io/fairlead/sdk"
)

// A mail whose parts become messages of their own is offered as several items. Their keys are
// the mail's with a slash and the part's number, so that they are the same on every node. What
// the parts are shows only when the mail was read: until then it is listed as unopened, which
// keeps what is known of its parts. The invariant: a mail is settled when each of its parts that
// are wanted was delivered or discarded, and not before; until then the source has them all.

const (
	// lookTime bounds how long one listing looks into mails.
	lookTime = 20 * time.Second
	// relistTime is how long a listing of the mailbox is good enough while its mails are
	// being looked into.
	relistTime = 20 * time.Second
	// looksMax is how often a mail may fail to be read in a listing. Then it is offered as it
	// is, and the runtime decides as for any item that cannot be read.
	looksMax = 3
)

// Mailbox is a source whose items are whole mails.
type Mailbox interface {
	sdk.PolledSource
	// Read returns a mail as it is. An error of the reader, or of its Close after the end,
	// means that it was not read whole.
	Read(ctx context.Context, item sdk.Item) (io.ReadCloser, error)
}

// Source returns the mailbox itself, or one whose items are the parts that d asks for.
func (d Division) Source(box Mailbox, log *slog.Logger) sdk.PolledSource {
	if d.Split == SplitNone || d.Split == "" {
		return box
	}
	s := &divided{Division: d, box: box, log: log, mails: map[string]*looked{}, texts: newTexts()}
	if batcher, ok := box.(sdk.Batcher); ok {
		return &dividedBatch{s, batcher}
	}
	return s
}

// divided is a mailbox whose items are the parts of its mails.
type divided struct {
	Division
	box   Mailbox
	log   *slog.Logger
	texts *texts

	mu    sync.Mutex
	mails map[string]*looked // by the mail's key
	// latest is the mailbox's latest listing, of the time listed.
	latest []sdk.Item
	listed time.Time
}

// dividedBatch is one whose settling counts only after a Flush.
type dividedBatch struct {
	*divided
	batcher sdk.Batcher
}

// Flush implements [sdk.Batcher].
func (d *dividedBatch) Flush(ctx context.Context) error { return d.batcher.Flush(ctx) }

// looked is what is known of a mail.
type looked struct {
	mail sdk.Item // as the latest listing has it
	// readCh holds a token while the mail is being read, so that it is read once for all parts.
	readCh chan struct{}

	mu    sync.Mutex
	parts map[int]part // that are wanted, by their number; nil: not known yet
	order []int
	// whole says why the mail is an item itself; empty: it is not.
	whole   string
	failed  int // times that it could not be read
	settled map[int]bool
}

// part is what has to be known of a part before it is read.
type part struct {
	name string
	size int64
}

// handle finds an item's part; number is 0 for the mail itself.
type handle struct {
	mail   *looked
	number int
}

// List implements [sdk.PolledSource]. It looks into mails that it does not know yet, for a
// while; the others are listed as unopened.
func (d *divided) List(ctx context.Context) ([]sdk.Item, error) {
	mails, earlier, err := d.listMails(ctx)
	if err != nil {
		return nil, err
	}
	gone, err := d.lookInto(ctx, mails)
	if err != nil {
		return nil, err
	}
	if earlier && !d.isFresh() {
		// Reading mails may have taken long. Mails that were settled meanwhile must not be listed
		// again.
		if mails, _, err = d.listMails(ctx); err != nil {
			return nil, err
		}
	}
	var items []sdk.Item
	unopened := false
	for _, mail := range mails {
		if gone[mail.Key] {
			continue // the next listing does not have it
		}
		more := d.itemsOf(d.known(mail))
		unopened = unopened || len(more) == 1 && more[0].Unopened
		items = append(items, more...)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if !unopened {
		d.latest = nil
	}
	return items, nil
}

// lookInto reads mails whose parts are not known yet, for at most lookTime, and returns the mails
// that have disappeared. It fails if the server fails before any mail was read.
func (d *divided) lookInto(ctx context.Context, mails []sdk.Item) (gone map[string]bool, err error) {
	gone = map[string]bool{}
	began, found := time.Now(), 0
	for _, mail := range mails {
		m := d.known(mail)
		if m.isKnown() || time.Since(began) >= lookTime || !d.texts.hasRoom() {
			continue
		}
		switch err := d.look(ctx, mail, m); {
		case err == nil:
			found++
		case sdk.IsGone(err):
			gone[mail.Key] = true
		case sdk.IsDisconnected(err) || ctx.Err() != nil:
			if found == 0 {
				return nil, err
			}
			return gone, nil
		default:
			d.log.Warn("the parts of a mail are not known yet", "mail", mail.Key, "error", err)
		}
	}
	return gone, nil
}

// listMails lists the mailbox. While there are mails left to read, it returns the previous listing,
// with earlier set, because some servers refuse clients that list every second.
func (d *divided) listMails(ctx context.Context) (mails []sdk.Item, earlier bool, err error) {
	if d.isFresh() {
		d.mu.Lock()
		defer d.mu.Unlock()
		return d.latest, true, nil
	}
	if mails, err = d.box.List(ctx); err != nil {
		return nil, false, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.latest, d.listed = mails, time.Now()
	there := make(map[string]bool, len(mails))
	for _, mail := range mails {
		there[mail.Key] = true
	}
	for key := range d.mails {
		if !there[key] {
			delete(d.mails, key)
			d.texts.drop(key)
		}
	}
	return mails, false, nil
}

// isFresh reports whether the mailbox's latest listing can be used again.
func (d *divided) isFresh() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.latest != nil && time.Since(d.listed) < relistTime
}

func (d *divided) known(mail sdk.Item) *looked {
	d.mu.Lock()
	defer d.mu.Unlock()
	m := d.mails[mail.Key]
	if m == nil {
		m = &looked{readCh: make(chan struct{}, 1), settled: map[int]bool{}}
		d.mails[mail.Key] = m
	}
	m.mu.Lock()
	m.mail = mail
	m.mu.Unlock()
	return m
}

func (m *looked) isKnown() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.parts != nil || m.whole != "" || m.failed >= looksMax
}

// look reads a mail and finds out what its parts are.
func (d *divided) look(ctx context.Context, mail sdk.Item, m *looked) error {
	text, taken, err := d.read(ctx, m, mail)
	if err != nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		if !sdk.IsDisconnected(err) || ctx.Err() != nil { // it may be too large for a listing
			m.failed++
		}
		if sdk.IsPermanent(err) {
			m.failed = looksMax
		}
		return err
	}
	d.learn(m, taken)
	return text.Close()
}

// read returns a mail's text, to be closed, and its parts. Of one that cannot be taken apart
// there is the reason alone.
func (d *divided) read(ctx context.Context, m *looked, mail sdk.Item) (*stored, division, error) {
	select {
	case m.readCh <- struct{}{}:
		defer func() { <-m.readCh }()
	case <-ctx.Done():
		return nil, division{}, Waited(context.Cause(ctx))
	}
	if text := d.texts.get(mail.Key); text != nil {
		return d.divide(text)
	}
	r, err := d.box.Read(ctx, mail)
	if err != nil {
		return nil, division{}, err
	}
	text, err := storeAll(r, textMemory)
	if err != nil {
		return nil, division{}, err
	}
	d.texts.put(mail.Key, text)
	return d.divide(text)
}

// division is what a mail was taken apart to.
type division struct {
	mail *parts.Mail // nil: it cannot be taken apart
	why  string
}

func (d *divided) divide(text *stored) (*stored, division, error) {
	mail, err := parts.Read(text.at, text.size)
	if broken := (*fs.PathError)(nil); errors.As(err, &broken) {
		return nil, division{}, errors.Join(err, text.Close())
	}
	if err != nil {
		return text, division{why: parts.OneLine(err.Error())}, nil
	}
	return text, division{mail: mail}, nil
}

// learn notes which parts of a mail are wanted.
func (d *divided) learn(m *looked, taken division) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if taken.mail == nil {
		m.whole = "it cannot be taken apart: " + taken.why
		return
	}
	m.parts, m.order = map[int]part{}, nil
	names := attachmentNames(taken.mail.Parts)
	for i, p := range taken.mail.Parts {
		if d.dropReason(p) != "" {
			continue
		}
		size := p.Size
		if d.converts(p) {
			size *= 2 // at most three times, for a few characters
		}
		m.parts[i+1] = part{names[i], size}
		m.order = append(m.order, i+1)
	}
	if len(m.order) == 0 {
		m.whole = unmatched
	}
}

// unmatched is why a mail is an item itself that has no wanted part.
const unmatched = "it has no part that split and the filters of parts ask for"

// itemsOf are the items of one mail.
func (d *divided) itemsOf(m *looked) []sdk.Item {
	m.mu.Lock()
	defer m.mu.Unlock()
	whole := m.mail
	whole.Key, whole.Handle = mailKey(m.mail.Key), handle{mail: m}
	switch {
	case m.whole == unmatched && d.Unmatched == UnmatchedLeave:
		return nil
	case m.whole != "" || m.parts == nil && m.failed >= looksMax:
		return []sdk.Item{whole}
	case m.parts == nil:
		whole.Unopened = true
		return []sdk.Item{whole}
	}
	items := make([]sdk.Item, 0, len(m.order))
	for _, number := range m.order {
		p := m.parts[number]
		item := m.mail
		item.Key = partKey(m.mail.Key, number)
		item.Context = map[string]string{
			"mail.uid": m.mail.Context["mail.uid"], "mail.attachment": p.name, "mail.part": strconv.Itoa(number),
		}
		item.Size, item.SizeIs = p.size, sdk.Estimated // what is read is all in the text
		item.Handle = handle{m, number}
		items = append(items, item)
	}
	return items
}

// mailKey is a mail's key with room for the number of a part: longer keys would travel as
// hashes, which do not show what belongs together.
func mailKey(mail string) string {
	if len(mail) <= keyMax {
		return mail
	}
	sum := sha256.Sum256([]byte(mail))
	return "long:" + hex.EncodeToString(sum[:])
}

const keyMax = 900

func partKey(mail string, number int) string { return mailKey(mail) + "/" + strconv.Itoa(number) }

// Open implements [sdk.PolledSource].
func (d *divided) Open(ctx context.Context, item sdk.Item) (*sdk.Content, error) {
	h := item.Handle.(handle)
	h.mail.mu.Lock()
	mail, whole := h.mail.mail, h.mail.whole
	h.mail.mu.Unlock()
	uid := mail.Context["mail.uid"]
	if whole == unmatched && d.Unmatched == UnmatchedSuspend {
		return nil, sdk.Permanent(errors.New(whole + "; discard it, or set unmatched"))
	}
	text, taken, err := d.read(ctx, h.mail, mail)
	switch {
	case err != nil:
		return nil, err
	case whole != "":
		out, err := openRaw(io.NopCloser(io.NewSectionReader(text.at, 0, text.size)), uid)
		if err != nil {
			return nil, errors.Join(err, text.Close())
		}
		out.Close = text.Close
		out.Context["mail.parse_error"] = cut(whole, valueMax)
		out.Context["mail.attachment"] = mailName(out.Context["mail.subject"])
		return out, nil
	case h.number == 0: // it could not be read before
		d.learn(h.mail, taken)
		return nil, errors.Join(sdk.Gone(errors.New("the mail can be read now, and its parts are listed the next time")), text.Close())
	case taken.mail == nil || h.number > len(taken.mail.Parts):
		return nil, errors.Join(fmt.Errorf("the mail has changed: part %d is not there", h.number), text.Close())
	}
	p := d.part(taken.mail, h.number-1)
	properties := contextOf(taken.mail, uid)
	if dropped := strings.Join(d.dropped(taken.mail.Parts), "; "); dropped != "" {
		properties["mail.dropped_parts"] = cut(dropped, droppedMax)
		if len(dropped) > droppedMax {
			d.log.Warn("too many dropped parts to list in mail.dropped_parts", "mail", mail.Key, "parts", dropped)
		}
	}
	return &sdk.Content{
		Context: properties,
		Parts:   func(yield func(sdk.Part, error) bool) { yield(p, nil) },
		Close:   text.Close,
	}, nil
}

// Settle implements [sdk.PolledSource]. The mail goes with the last of its parts.
func (d *divided) Settle(ctx context.Context, item sdk.Item) error {
	h := item.Handle.(handle)
	h.mail.mu.Lock()
	mail := h.mail.mail
	if h.number > 0 {
		h.mail.settled[h.number] = true
	}
	left := 0
	for _, number := range h.mail.order {
		if !h.mail.settled[number] {
			left++
		}
	}
	h.mail.mu.Unlock()
	if left > 0 && h.number > 0 {
		return sdk.Busy(fmt.Errorf("%d other parts of the mail are not delivered yet", left))
	}
	return d.box.Settle(ctx, mail)
}

// Close implements [sdk.PolledSource].
func (d *divided) Close() error {
	d.texts.close()
	return d.box.Close()
}
