package mail

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
)

// box is an in-memory mailbox.
type box struct {
	mails      map[string]string
	reads      map[string]int
	lists      int
	keeps      bool
	checkpoint []byte
	settled    []string
	fail       func(key string) error
}

func (b *box) List(context.Context) (items []sdk.Item, err error) {
	b.lists++
	for key := range b.mails {
		items = append(items, sdk.Item{Key: key, Size: -1, Kept: b.keeps, Context: map[string]string{"mail.uid": key}, Handle: key})
	}
	slices.SortFunc(items, func(a, b sdk.Item) int { return strings.Compare(a.Key, b.Key) })
	return items, nil
}

func (b *box) Read(_ context.Context, item sdk.Item) (io.ReadCloser, error) {
	b.reads[item.Key]++
	if b.fail != nil {
		if err := b.fail(item.Key); err != nil {
			return nil, err
		}
	}
	return io.NopCloser(strings.NewReader(b.mails[item.Handle.(string)])), nil
}

func (b *box) Open(context.Context, sdk.Item) (*sdk.Content, error) { panic("not used") }

func (b *box) Settle(_ context.Context, item sdk.Item) error {
	b.settled = append(b.settled, item.Handle.(string))
	delete(b.mails, item.Key)
	return nil
}

func (b *box) Close() error { return nil }

const orderMail = `Subject: two orders
Content-Type: multipart/mixed; boundary=b

--b
Content-Type: text/plain

see attachments
--b
Content-Type: text/xml; name="Order 1/2026.xml"

<order no="1"/>
--b
Content-Type: application/pdf; name=a.pdf

PDF
--b
Content-Type: application/pdf; name=A.pdf

PDF 2
--b--
`

func newBox(mails ...string) *box {
	b := &box{mails: map[string]string{}, reads: map[string]int{}}
	for i, mail := range mails {
		b.mails[fmt.Sprintf("u%d", i+1)] = crlf(mail)
	}
	return b
}

func newSplitSource(t *testing.T, b *box, d PartOptions) sdk.PolledSource {
	t.Helper()
	s := d.Source(b, b, sdk.Env{Log: slog.New(slog.DiscardHandler)})
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func list(t *testing.T, s sdk.PolledSource) []sdk.Item {
	t.Helper()
	items, err := s.List(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return items
}

func keys(items []sdk.Item) string {
	var all []string
	for _, item := range items {
		key := item.Key
		if item.Unopened {
			key += "?"
		}
		all = append(all, key)
	}
	return strings.Join(all, " ")
}

func take(t *testing.T, s sdk.PolledSource, item sdk.Item) (content string, out *sdk.Content) {
	t.Helper()
	c, err := s.Open(t.Context(), item)
	if err != nil {
		t.Fatalf("open %s: %v", item.Key, err)
	}
	for p, err := range c.Parts {
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(p.Reader)
		if err != nil {
			t.Fatal(err)
		}
		content += string(data)
	}
	if err := c.Close(); err != nil {
		t.Error(err)
	}
	return content, c
}

func TestEmailIsSettledWithLastAttachment(t *testing.T) {
	b := newBox(orderMail)
	s := newSplitSource(t, b, PartOptions{Split: SplitAttachments, Unmatched: UnmatchedSuspend})
	items := list(t, s)
	if got := keys(items); got != "u1/2 u1/3 u1/4" {
		t.Fatalf("items are %s", got)
	}
	for i, want := range []struct{ name, content string }{{"Order 1_2026.xml", `<order no="1"/>`}, {"a.pdf", "PDF"}, {"A-2.pdf", "PDF 2"}} {
		content, c := take(t, s, items[i])
		if content != want.content || items[i].Context["mail.attachment"] != want.name || items[i].Size != int64(len(content)) {
			t.Errorf("item %s is %q, %v, want %v", items[i].Key, content, items[i], want)
		}
		if c.Context["mail.subject"] != "two orders" {
			t.Errorf("context %v", c.Context)
		}
	}
	if b.reads["u1"] != 1 {
		t.Errorf("the mail was read %d times, want once for all parts", b.reads["u1"])
	}
	for i, item := range []sdk.Item{items[2], items[0], items[0], items[1]} {
		err := s.Settle(t.Context(), item)
		if last := i == 3; last != (err == nil) || !last && !sdk.IsBusy(err) || last != (len(b.settled) == 1) {
			t.Errorf("settle %s: %v, the mailbox has settled %v", item.Key, err, b.settled)
		}
	}
	if got := keys(list(t, s)); got != "" {
		t.Errorf("afterwards there are %s", got)
	}
}

// The next owner does not know which parts were settled, so the runtime settles them again.
func TestPartKeysAreStableAcrossOwners(t *testing.T) {
	b := newBox(orderMail)
	d := PartOptions{Split: SplitParts, Unmatched: UnmatchedSuspend}
	first := keys(list(t, newSplitSource(t, b, d)))
	next := newSplitSource(t, b, d)
	items := list(t, next)
	if got := keys(items); got != first || got != "u1/1 u1/2 u1/3 u1/4" {
		t.Errorf("keys are %s, then %s", first, got)
	}
	for _, item := range items {
		_ = next.Settle(t.Context(), item)
	}
	if len(b.settled) != 1 {
		t.Errorf("settled %v", b.settled)
	}
}

func TestPartsAreChosenByNameTypeAndSize(t *testing.T) {
	for _, c := range []struct {
		d    PartOptions
		want string
	}{
		{PartOptions{Split: SplitAttachments, PartNames: []string{"*.XML"}}, "u1/2"},
		{PartOptions{Split: SplitAttachments, PartNames: []string{"*.xml", "a*"}}, "u1/2 u1/3 u1/4"},
		{PartOptions{Split: SplitAttachments, PartTypes: []string{"application/*"}}, "u1/3 u1/4"},
		{PartOptions{Split: SplitParts, PartTypes: []string{"Text/Plain"}}, "u1/1"},
		{PartOptions{Split: SplitParts, PartMinSize: 4, PartMaxSize: 10}, "u1/4"},
		{PartOptions{Split: SplitParts, PartNames: []string{"x"}}, "u1"},
		{PartOptions{Split: SplitParts, PartNames: []string{"x"}, Unmatched: UnmatchedLeave}, ""},
	} {
		if got := keys(list(t, newSplitSource(t, newBox(orderMail), c.d))); got != c.want {
			t.Errorf("%+v takes %q, want %q", c.d, got, c.want)
		}
	}
}

func TestUnmatchedEmail(t *testing.T) {
	mail := "Subject: s\n\nhello\n"
	b := newBox(mail)
	s := newSplitSource(t, b, PartOptions{Split: SplitAttachments, Unmatched: UnmatchedSuspend})
	if _, err := s.Open(t.Context(), list(t, s)[0]); !sdk.IsPermanent(err) {
		t.Errorf("suspend: %v, want a permanent error", err)
	}
	s = newSplitSource(t, b, PartOptions{Split: SplitAttachments, Unmatched: UnmatchedDeliver})
	item := list(t, s)[0]
	if content, c := take(t, s, item); content != crlf(mail) || c.Context["mail.parse_error"] == "" || c.Context["mail.attachment"] != "s.eml" {
		t.Errorf("deliver: %q, %v", content, c.Context)
	}
	if err := s.Settle(t.Context(), item); err != nil || len(b.settled) != 1 {
		t.Errorf("settle: %v, %v", err, b.settled)
	}
}

func TestUnparsableEmailIsDeliveredWhole(t *testing.T) {
	mail := "Content-Type: multipart/mixed\n\nno boundary\n"
	s := newSplitSource(t, newBox(mail), PartOptions{Split: SplitAttachments, Unmatched: UnmatchedSuspend})
	if content, c := take(t, s, list(t, s)[0]); content != crlf(mail) || !strings.Contains(c.Context["mail.parse_error"], "boundary") {
		t.Errorf("%q, %v", content, c.Context)
	}
}

func TestUnreadableEmailDoesNotBlockOthers(t *testing.T) {
	b := newBox(orderMail, orderMail)
	bad := errors.New("this mail is corrupt")
	b.fail = func(key string) error {
		if key == "u1" {
			return bad
		}
		return nil
	}
	s := newSplitSource(t, b, PartOptions{Split: SplitAttachments, PartNames: []string{"*.xml"}, Unmatched: UnmatchedSuspend})
	for range maxInspections - 1 {
		if got := keys(list(t, s)); got != "u1? u2/2" {
			t.Fatalf("items are %s", got)
		}
	}
	items := list(t, s)
	if got := keys(items); got != "u1 u2/2" || b.lists != 1 {
		t.Fatalf("items are %s after %d listings, want the bad one as it is", got, b.lists)
	}
	if _, err := s.Open(t.Context(), items[0]); !errors.Is(err, bad) {
		t.Errorf("open: %v", err)
	}
	b.fail = nil
	if _, err := s.Open(t.Context(), items[0]); !sdk.IsGone(err) {
		t.Errorf("open of an email that became readable: %v, want it replaced by its parts", err)
	}
	if got := keys(list(t, s)); got != "u1/2 u2/2" {
		t.Errorf("items are %s", got)
	}
}

func TestDisconnectFailsListing(t *testing.T) {
	b := newBox(orderMail)
	b.fail = func(string) error { return sdk.Disconnected(errors.New("connection refused")) }
	s := newSplitSource(t, b, PartOptions{Split: SplitAttachments})
	if _, err := s.List(t.Context()); !sdk.IsDisconnected(err) {
		t.Errorf("list: %v", err)
	}
}

func TestMailCacheIsBounded(t *testing.T) {
	kept := newMailCache()
	for i := range 200 {
		text, err := storeAll(io.NopCloser(strings.NewReader(strings.Repeat("x", cacheEntryMemory+i%2))), cacheEntryMemory)
		if err != nil {
			t.Fatal(err)
		}
		if i%2 == 1 != (text.file.Size() > 0) {
			t.Errorf("mail of %d bytes: file %v", text.size, text.file.Size() > 0)
		}
		kept.put(fmt.Sprint(i), text)
		_ = text.Close()
	}
	if kept.size > cacheMax || len(kept.byKey) < 50 || kept.get("0") != nil {
		t.Errorf("%d texts with %d bytes are kept", len(kept.byKey), kept.size)
	}
	last := kept.get("199")
	kept.close()
	if data, err := io.ReadAll(last); err != nil || len(data) != cacheEntryMemory+1 {
		t.Errorf("a text that is in use: %d bytes, %v", len(data), err)
	}
	if err := last.Close(); err != nil || last.hold() {
		t.Errorf("close: %v", err)
	}
}

func TestBodyIsChosenByIndexAndType(t *testing.T) {
	for _, c := range []struct {
		index int
		kind  string
		want  string // empty: suspended
	}{
		{0, "", `<order no="1"/>`}, {1, "", "see attachments"}, {3, "", "PDF"}, {9, "", ""},
		{0, "application/pdf", "PDF"}, {2, "application/*", "PDF 2"}, {3, "application/pdf", ""}, {0, "image/png", ""},
	} {
		d := PartOptions{BodyIndex: c.index, BodyType: c.kind}
		out, err := d.Open(io.NopCloser(strings.NewReader(crlf(orderMail))), ContentBody, "1")
		if c.want == "" {
			if !sdk.IsPermanent(err) {
				t.Errorf("%d %q: %v, want a permanent error", c.index, c.kind, err)
			}
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		n := 0
		for p := range out.Parts {
			data, _ := io.ReadAll(p.Reader)
			if n++; string(data) != c.want {
				t.Errorf("%d %q: body is %q, want %q", c.index, c.kind, data, c.want)
			}
		}
		if err := out.Close(); err != nil || n != 1 {
			t.Errorf("%d parts, %v", n, err)
		}
	}
}

func TestTextIsConvertedToUTF8OnRequest(t *testing.T) {
	for _, c := range []struct{ label, body, want, remark string }{
		{"iso-8859-1", "Gr\xfc\xdfe, 5 \x80", "Grüße, 5 €", ""},
		{"ks_c_5601-1987", "\xc7\xd1", "한", ""},
		{"utf-16be", "\x20\xac", "€", ""},
		{"iso-8859-1", "Grüße", "Grüße", "the content is UTF-8, not windows-1252"},
		{"shift_jis", "a\x81 b", "a\x81 b", "byte 0x81 is not valid Shift_JIS"},
		{"x-own", "a\xfc", "a\xfc", `unknown character set "x-own"`},
	} {
		mail := "Content-Type: text/plain; charset=" + c.label + "\r\n\r\n" + c.body
		out, err := PartOptions{TextCharset: CharsetUTF8}.Open(io.NopCloser(strings.NewReader(mail)), ContentParts, "1")
		if err != nil {
			t.Fatal(err)
		}
		defer out.Close()
		label, remark := "utf-8", ""
		if c.remark != "" {
			label, remark = c.label, "part 1 was not converted to UTF-8: "+c.remark
		}
		for p := range out.Parts {
			data, err := io.ReadAll(p.Reader)
			if err != nil || string(data) != c.want || p.ContentType != "text/plain; charset="+label || out.Context["mail.remarks"] != remark {
				t.Errorf("%q as %s: got %q, %q, %q, %v", c.body, c.label, data, p.ContentType, out.Context["mail.remarks"], err)
			}
		}
	}
}

func TestHeadersAreNotGuessed(t *testing.T) {
	const polish = "\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\nContent-Type: text/plain; charset=windows-1250\r\n\r\nx\r\n--b--"
	for subject, want := range map[string]string{
		"=?iso-8859-1?q?5_=80?=":       "5 €",
		"=?iso-8859-1?q?M=C3=BCller?=": "Müller",
		"=?utf-8?q?M=FCller?=":         "M%FCller",
		"Wa\xb3\xeasa":                 "Wa%B3%EAsa",
		"Wa\xb3\xeasa" + polish:        "Wałęsa",
		"Wałęsa" + polish:              "Wałęsa",
	} {
		out, err := PartOptions{}.Open(io.NopCloser(strings.NewReader("Subject: "+subject+"\r\n\r\n")), ContentParts, "1")
		if err != nil {
			t.Fatal(err)
		}
		defer out.Close()
		if got := out.Context["mail.subject"]; got != want {
			t.Errorf("%q: got %q, want %q", subject, got, want)
		}
	}
}

// Regression: the previous listing was reused during inspection. After a slow inspection, an
// email that had been delivered and deleted in the meantime was listed as new and served from
// the cache.
func TestDeletedEmailIsNotListedAfterSlowInspection(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		b := newBox(orderMail, orderMail)
		b.fail = func(key string) error {
			switch {
			case key == "u1":
			case b.reads[key] == 1:
				return errors.New("not now")
			default:
				time.Sleep(2 * time.Minute) // a large email over a slow link
			}
			return nil
		}
		s := newSplitSource(t, b, PartOptions{Split: SplitParts, Unmatched: UnmatchedSuspend})
		items := list(t, s)
		if got := keys(items); got != "u1/1 u1/2 u1/3 u1/4 u2?" {
			t.Fatalf("items are %s", got)
		}
		for _, item := range items[:4] {
			take(t, s, item)
			_ = s.Settle(t.Context(), item)
		}
		if len(b.settled) != 1 {
			t.Fatal("the mail is not settled")
		}
		time.Sleep(time.Second)
		items = list(t, s)
		if got := keys(items); got != "u2/1 u2/2 u2/3 u2/4" {
			content, _ := take(t, s, items[0])
			t.Errorf("items are %s, the first with the content %q", got, content)
		}
	})
}

func TestSettledEmailIsOmittedFromReusedListing(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		b := newBox(orderMail, orderMail)
		b.fail = func(key string) error {
			if key == "u2" {
				return errors.New("not now")
			}
			return nil
		}
		s := newSplitSource(t, b, PartOptions{Split: SplitAttachments, PartNames: []string{"*.xml"}})
		if err := s.Settle(t.Context(), list(t, s)[0]); err != nil {
			t.Fatal(err)
		}
		if got := keys(list(t, s)); got != "u2?" || b.lists != 1 {
			t.Errorf("items are %q after %d listings, want only the unopened email after 1", got, b.lists)
		}
	})
}

func TestDefectInSkippedTextOrLogoDoesNotWithholdAttachments(t *testing.T) {
	const (
		encoded   = "Content-Transfer-Encoding: base64\n\n"
		truncated = encoded + "QUJDR\n"
		pdf       = "--b\nContent-Type: application/pdf; name=a.pdf\n" + encoded + "UERG\n--b--\n"
		logo      = "Content-Type: multipart/related; boundary=r\n\n--r\nContent-Type: text/html\n\n<img src=cid:logo>\n" +
			"--r\nContent-Type: image/png\nContent-Id: <logo>\n" + truncated + "--r--\n"
	)
	for name, c := range map[string]struct{ split, first, want string }{
		"a list's footer": {SplitAttachments, encoded + "QUI=\nQUJD\n", "u1/2"},
		"truncated text":  {SplitAttachments, truncated, "u1/2"},
		"truncated logo":  {SplitAttachments, logo, "u1/3"},
		"text is wanted":  {SplitParts, truncated, "u1"},
		"truncated file":  {SplitAttachments, "Content-Type: application/octet-stream\n" + truncated, "u1"},
	} {
		b := newBox("Content-Type: multipart/mixed; boundary=b\n\n--b\n" + c.first + pdf)
		s := newSplitSource(t, b, PartOptions{Split: c.split, Unmatched: UnmatchedSuspend})
		items := list(t, s)
		if got := keys(items); got != c.want {
			t.Fatalf("%s: items are %s, want %s", name, got, c.want)
		}
		content, message := take(t, s, items[0])
		if isRaw := message.Context["mail.parse_error"] != ""; isRaw == (content == "PDF") {
			t.Errorf("%s: got %q with %v", name, content, message.Context)
		}
	}
}
