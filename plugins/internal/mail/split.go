package mail

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
	"github.com/fairlead-io/fairlead/sdk"
)

// With split, one email is listed as several items. Each key is the email's key, a slash and the
// part number, so keys are the same on every node. The parts are known only after the email has
// been read. Until then it is listed as unopened, which preserves the recorded state of its
// parts.
//
// Invariant: an email is settled only after every wanted part was delivered or discarded. Until
// then, the source keeps all of them.

const (
	// inspectTime limits how long one listing spends reading emails to find their parts.
	inspectTime = 20 * time.Second
	// relistTime is how long a mailbox listing is reused while its emails are being inspected.
	relistTime = 20 * time.Second
	// maxInspections is the number of failed reads after which an email is listed whole. The
	// runtime then handles it like any other unreadable item.
	maxInspections = 3
)

// Mailbox is a source whose items are whole emails.
type Mailbox interface {
	sdk.PolledSource
	// Read returns the raw email. An error from the reader, including from Close after EOF,
	// means that it was not read completely.
	Read(ctx context.Context, item sdk.Item) (io.ReadCloser, error)
}

// Source returns box itself or, with split, a source whose items are the selected parts.
func (d PartOptions) Source(box Mailbox, store Checkpointer, env sdk.Env) sdk.PolledSource {
	if d.Split == SplitNone || d.Split == "" {
		return box
	}
	s := &splitSource{PartOptions: d, box: box, log: env.Log, mails: map[string]*mailState{}, removed: map[string]bool{}, cache: newMailCache()}
	s.index = &partIndex{store: store, options: d, ordered: env.Ordered, log: env.Log}
	if batcher, ok := box.(sdk.Batcher); ok {
		return &splitBatchSource{s, batcher}
	}
	return s
}

// splitSource is a mailbox whose items are the parts of its emails.
type splitSource struct {
	PartOptions
	box   Mailbox
	log   *slog.Logger
	cache *mailCache
	index *partIndex

	mu    sync.Mutex
	mails map[string]*mailState // by email key
	// latest is the mailbox's most recent listing, taken at listed.
	latest []sdk.Item
	listed time.Time
	// removed holds the emails settled since then. Listing them again would look as if the server
	// had kept them. unflushed holds those that wait for Flush.
	removed   map[string]bool
	unflushed []string
}

// splitBatchSource is a splitSource for a mailbox that settles on Flush.
type splitBatchSource struct {
	*splitSource
	batcher sdk.Batcher
}

// Flush implements [sdk.Batcher].
func (d *splitBatchSource) Flush(ctx context.Context) error {
	err := d.batcher.Flush(ctx)
	d.mu.Lock()
	defer d.mu.Unlock()
	if err == nil {
		for _, key := range d.unflushed {
			d.removed[key] = true
		}
	}
	d.unflushed = nil
	return err
}

// mailState tracks one email and its parts.
type mailState struct {
	mail sdk.Item // from the latest listing
	// readCh is a semaphore held while the email is read, so that it is read once for all parts.
	readCh chan struct{}

	mu sync.Mutex
	outline
	failed  int // number of failed reads
	settled map[string]bool
}

// outline holds what a listing needs to know about an email.
type outline struct {
	Parts []part `json:"p"` // wanted parts; nil until inspected
	// Identity holds the sender and subject, for items that are suspended without being read.
	Identity map[string]string `json:"i,omitempty"`
	// Whole, if not empty, is the reason why the email is delivered as a single item.
	Whole string `json:"w,omitempty"`
}

// part holds what a listing needs to know about a part.
type part struct {
	Number string `json:"k"`
	Name   string `json:"n"`
	Size   int64  `json:"s"`
}

// handle locates an item's part. number is empty for the whole email.
type handle struct {
	mail   *mailState
	number string
}

// List implements [sdk.PolledSource]. It inspects new emails for a limited time, and lists the
// rest as unopened.
func (d *splitSource) List(ctx context.Context) ([]sdk.Item, error) {
	mails, earlier, err := d.listMails(ctx)
	if err != nil {
		return nil, err
	}
	d.recall(ctx, mails)
	gone, err := d.inspectNew(ctx, mails)
	if err != nil {
		return nil, err
	}
	if d.index.isDue() {
		d.index.save(ctx, indexWait)
	}
	if earlier && !d.isFresh() {
		// Inspection may have taken a while. Emails that were settled in the meantime must not
		// be listed again.
		if mails, _, err = d.listMails(ctx); err != nil {
			return nil, err
		}
	}
	var items []sdk.Item
	unopened := false
	for _, mail := range mails {
		if gone[mail.Key] {
			continue // the next listing will not include it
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

// recall takes the outlines of emails that an earlier process has read from the index.
func (d *splitSource) recall(ctx context.Context, mails []sdk.Item) {
	d.index.listed(ctx, mails)
	for _, mail := range mails {
		m := d.known(mail)
		if m.isKnown() {
			continue
		}
		if o, ok := d.index.find(ctx, d.box, mail); ok {
			m.mu.Lock()
			m.outline = o
			m.mu.Unlock()
		}
	}
}

// inspectNew reads the emails whose parts are not known yet, for at most inspectTime, and
// returns those that have disappeared. It returns an error if the server fails before any email
// was read.
func (d *splitSource) inspectNew(ctx context.Context, mails []sdk.Item) (gone map[string]bool, err error) {
	gone = map[string]bool{}
	began, found := time.Now(), 0
	for _, mail := range mails {
		m := d.known(mail)
		if m.isKnown() || time.Since(began) >= inspectTime || !d.cache.hasRoom() {
			continue
		}
		switch err := d.inspect(ctx, mail, m); {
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
			d.log.Warn("cannot read the parts of an email yet", "mail", mail.Key, "error", err)
		}
	}
	return gone, nil
}

// listMails lists the mailbox. While emails remain to be inspected, it returns the previous
// listing with earlier set, because some servers block clients that list every second.
func (d *splitSource) listMails(ctx context.Context) (mails []sdk.Item, earlier bool, err error) {
	if d.isFresh() {
		d.mu.Lock()
		defer d.mu.Unlock()
		return slices.DeleteFunc(slices.Clone(d.latest), func(mail sdk.Item) bool { return d.removed[mail.Key] }), true, nil
	}
	d.mu.Lock()
	d.latest = nil
	clear(d.removed) // before listing, so that concurrent settles are kept
	d.mu.Unlock()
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
			d.cache.drop(key)
		}
	}
	return mails, false, nil
}

// isFresh reports whether the latest listing can be reused.
func (d *splitSource) isFresh() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.latest != nil && time.Since(d.listed) < relistTime
}

func (d *splitSource) known(mail sdk.Item) *mailState {
	d.mu.Lock()
	defer d.mu.Unlock()
	m := d.mails[mail.Key]
	if m == nil {
		m = &mailState{readCh: make(chan struct{}, 1), settled: map[string]bool{}}
		d.mails[mail.Key] = m
	}
	m.mu.Lock()
	m.mail = mail
	m.mu.Unlock()
	return m
}

func (m *mailState) isKnown() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.Parts != nil || m.Whole != "" || m.failed >= maxInspections
}

// inspect reads an email and records its parts.
func (d *splitSource) inspect(ctx context.Context, mail sdk.Item, m *mailState) error {
	text, err := d.read(ctx, m, mail)
	if err != nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		if !sdk.IsDisconnected(err) || ctx.Err() != nil { // a timeout counts, since the email may be too large to read during a listing
			m.failed++
		}
		if sdk.IsPermanent(err) {
			m.failed = maxInspections
		}
		return err
	}
	o := d.learn(m, text.parsed)
	d.index.add(ctx, d.box, mail, o)
	return text.Close()
}

// read returns a parsed email, which the caller must close.
func (d *splitSource) read(ctx context.Context, m *mailState, mail sdk.Item) (*bufferedMail, error) {
	select {
	case m.readCh <- struct{}{}:
		defer func() { <-m.readCh }()
	case <-ctx.Done():
		return nil, Waited(context.Cause(ctx))
	}
	if text := d.cache.get(mail.Key); text != nil {
		return text, nil
	}
	r, err := d.box.Read(ctx, mail)
	if err != nil {
		return nil, err
	}
	if r, err = RejectSubstitute(r, mail.Size); err != nil {
		return nil, err
	}
	text, err := storeAll(r, cacheEntryMemory)
	if err != nil {
		return nil, err
	}
	if text.parsed, err = d.parse(text); err != nil {
		return nil, errors.Join(err, text.Close())
	}
	d.cache.put(mail.Key, text)
	return text, nil
}

// parseResult is a parsed email, or the reason why it could not be parsed.
type parseResult struct {
	mail *parts.Mail // nil if parsing failed
	why  string
	selection
}

func (d *splitSource) parse(text *bufferedMail) (parseResult, error) {
	mail, err := parts.ReadStructure(text.at, text.size)
	var selected selection
	if err == nil {
		selected, err = d.selectParts(mail, text.scratch.store)
	}
	if isDiskError(err) {
		return parseResult{}, err
	}
	if err != nil {
		return parseResult{why: plaintext.OneLine(err.Error())}, nil
	}
	return parseResult{mail: mail, selection: selected}, nil
}

// learn records which parts of an email are wanted.
func (d *splitSource) learn(m *mailState, taken parseResult) outline {
	m.mu.Lock()
	defer m.mu.Unlock()
	if taken.mail == nil {
		m.Whole = "the email cannot be parsed: " + taken.why
		return m.outline
	}
	m.Parts, m.Identity = make([]part, len(taken.items)), identity(taken.mail.Header, taken.mail.Charset)
	for i, l := range taken.items {
		size := l.part().Size
		if d.converts(l.part()) {
			size *= 2 // an estimate; a few characters triple in size
		}
		m.Parts[i] = part{l.number, l.name, size}
	}
	if len(m.Parts) == 0 {
		m.Whole = unmatched
	}
	return m.outline
}

// unmatched is the reason for listing an email whole when it has no wanted part.
const unmatched = "no part of the email matches split and the part filters"

// itemsOf returns the items for one email.
func (d *splitSource) itemsOf(m *mailState) []sdk.Item {
	m.mu.Lock()
	defer m.mu.Unlock()
	whole := m.mail
	whole.Key, whole.Handle = mailKey(m.mail.Key), handle{mail: m}
	whole.Context = map[string]string{"mail.uid": m.mail.Context["mail.uid"]}
	maps.Copy(whole.Context, m.Identity)
	switch {
	case m.Whole == unmatched && d.Unmatched == UnmatchedLeave:
		return nil
	case m.Whole != "" || m.Parts == nil && m.failed >= maxInspections:
		return []sdk.Item{whole}
	case m.Parts == nil:
		whole.Unopened = true
		return []sdk.Item{whole}
	}
	items := make([]sdk.Item, 0, len(m.Parts))
	for _, p := range m.Parts {
		item := m.mail
		item.Key = partKey(m.mail.Key, p.Number)
		item.Context = maps.Clone(whole.Context)
		item.Context["mail.attachment"], item.Context["mail.part"] = p.Name, p.Number
		item.Size, item.SizeIs = p.Size, sdk.Estimated // the whole email is buffered, so the size is not needed to detect truncation
		item.Handle = handle{m, p.Number}
		items = append(items, item)
	}
	return items
}

// mailKey returns an email's key, shortened if necessary to leave room for a part number. An
// overlong key would be replaced by its hash, which would hide which email a part belongs to.
func mailKey(mail string) string {
	if len(mail) <= keyMax {
		return mail
	}
	sum := sha256.Sum256([]byte(mail))
	return "long:" + hex.EncodeToString(sum[:])
}

const keyMax = 900

func partKey(mail, number string) string { return mailKey(mail) + "/" + number }

// Open implements [sdk.PolledSource].
func (d *splitSource) Open(ctx context.Context, item sdk.Item) (*sdk.Content, error) {
	h := item.Handle.(handle)
	h.mail.mu.Lock()
	mail, whole := h.mail.mail, h.mail.Whole
	h.mail.mu.Unlock()
	uid := mail.Context["mail.uid"]
	if whole == unmatched && d.Unmatched == UnmatchedSuspend && !sdk.IsInspection(ctx) {
		return nil, sdk.Permanent(errors.New(whole + ", so it has no attachment to deliver; discard it and ask for a new email, or set unmatched"))
	}
	text, err := d.read(ctx, h.mail, mail)
	switch {
	case err != nil:
		return nil, err
	case whole != "":
		return openWhole(text, uid, whole)
	case h.number == "": // earlier reads of this email failed
		d.learn(h.mail, text.parsed)
		return nil, errors.Join(sdk.Gone(errors.New("the email is now readable; its parts will appear in the next listing")), text.Close())
	}
	out, err := d.openPart(text.parsed, h.number, mail)
	if sdk.IsPermanent(err) && sdk.IsInspection(ctx) {
		return openWhole(text, uid, err.Error())
	}
	if err != nil {
		return nil, errors.Join(err, text.Close())
	}
	out.Close = text.Close
	return out, nil
}

// openWhole returns an email without splitting it, for the given reason.
func openWhole(text *bufferedMail, uid, why string) (*sdk.Content, error) {
	out, err := openRaw(io.NopCloser(io.NewSectionReader(text.at, 0, text.size)), uid)
	if err != nil {
		return nil, errors.Join(err, text.Close())
	}
	out.Close = text.Close
	out.Context["mail.parse_error"] = plaintext.Cut(why, valueMax)
	out.Context["mail.attachment"] = mailName(out.Context["mail.subject"])
	return out, nil
}

func (d *splitSource) openPart(taken parseResult, number string, mail sdk.Item) (*sdk.Content, error) {
	i := slices.IndexFunc(taken.items, func(l *leaf) bool { return l.number == number })
	if i < 0 {
		return nil, fmt.Errorf("the email has changed: part %s no longer exists", number)
	}
	l := taken.items[i]
	if l.blocked != nil {
		return nil, sdk.Permanent(fmt.Errorf("part %s: %w", l.label(), l.blocked))
	}
	properties := contextOf(taken.mail, mail.Context["mail.uid"])
	p := d.part(l.mail, l.index, properties)
	if dropped := strings.Join(taken.summary(), "; "); dropped != "" {
		properties["mail.dropped_parts"] = plaintext.Cut(dropped, droppedMax)
		if len(dropped) > droppedMax {
			d.log.Warn("too many dropped parts to list in mail.dropped_parts", "mail", mail.Key, "parts", dropped)
		}
	}
	return &sdk.Content{
		Context: properties,
		Dropped: taken.droppedWith(l),
		Parts:   func(yield func(sdk.Part, error) bool) { yield(p, nil) },
	}, nil
}

// Settle implements [sdk.PolledSource]. The email is settled together with its last part.
func (d *splitSource) Settle(ctx context.Context, item sdk.Item) error {
	h := item.Handle.(handle)
	h.mail.mu.Lock()
	mail := h.mail.mail
	if h.number != "" {
		h.mail.settled[h.number] = true
	}
	left := 0
	for _, p := range h.mail.Parts {
		if !h.mail.settled[p.Number] {
			left++
		}
	}
	h.mail.mu.Unlock()
	if left > 0 && h.number != "" {
		return sdk.Busy(fmt.Errorf("%d other parts of the email are not delivered yet", left))
	}
	if err := d.box.Settle(ctx, mail); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, batches := d.box.(sdk.Batcher); batches {
		d.unflushed = append(d.unflushed, mail.Key)
	} else {
		d.removed[mail.Key] = true
	}
	return nil
}

// Close implements [sdk.PolledSource].
func (d *splitSource) Close() error {
	d.index.save(context.Background(), indexCloseWait)
	d.cache.close()
	return d.box.Close()
}
