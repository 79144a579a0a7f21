package mail

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"log/slog"
	"reflect"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func (b *box) LoadCheckpoint(context.Context) ([]byte, error) { return b.checkpoint, nil }

func (b *box) SaveCheckpoint(_ context.Context, data []byte) error {
	b.checkpoint = data
	return nil
}

func TestNextOwnerListsKeptEmailsWithoutReadingThem(t *testing.T) {
	b := newBox(orderMail, "Subject: no attachment\n\ntext\n")
	b.keeps = true
	options := PartOptions{Split: SplitAttachments}
	want := list(t, newSplitSource(t, b, options))
	clear(b.reads)

	next := newSplitSource(t, b, options)
	got := list(t, next)
	if len(b.reads) > 0 || keys(got) != keys(want) {
		t.Fatalf("read %v and listed %s, want no reads and %s", b.reads, keys(got), keys(want))
	}
	for i := range got {
		delete(want[i].Context, "mail.from")
		delete(want[i].Context, "mail.subject")
		if got[i].Size != want[i].Size || !reflect.DeepEqual(got[i].Context, want[i].Context) {
			t.Errorf("listed %+v, want %+v", got[i], want[i])
		}
	}
	// The previous owner may have left a part undelivered.
	content, err := next.Open(t.Context(), got[1])
	if err != nil {
		t.Fatal(err)
	}
	defer content.Close()
	for part := range content.Parts {
		if data, _ := io.ReadAll(part.Reader); string(data) != "PDF" {
			t.Errorf("the part has %q, want PDF", data)
		}
	}

	if got := list(t, newSplitSource(t, b, PartOptions{Split: SplitParts})); len(got) != 5 {
		t.Errorf("other options listed %s, want 5 parts", keys(got))
	}
}

func TestIndexKeepsAnotherCheckpoint(t *testing.T) {
	b := newBox(orderMail)
	b.keeps = true
	b.checkpoint = []byte("{}")
	list(t, newSplitSource(t, b, PartOptions{Split: SplitAttachments}))
	if string(b.checkpoint) != "{}" {
		t.Errorf("the checkpoint was replaced by %q", b.checkpoint)
	}
}

func TestFullIndexKeepsTheNewestEmails(t *testing.T) {
	b := newBox()
	mails := make([]sdk.Item, 12000)
	for i := range mails {
		mails[i] = sdk.Item{Key: fmt.Sprint(i), Kept: true}
	}
	open := func() *partIndex {
		x := &partIndex{store: b, log: slog.New(slog.DiscardHandler)}
		x.listed(t.Context(), mails)
		return x
	}
	x := open()
	for _, mail := range mails {
		x.add(t.Context(), b, mail, outline{Parts: []part{{"1", rand.Text() + rand.Text(), 1}}})
	}
	x.save(t.Context(), indexWait)
	if len(b.checkpoint) > sdk.MaxCheckpoint {
		t.Fatalf("the checkpoint has %d bytes", len(b.checkpoint))
	}
	x = open()
	if _, found := x.find(t.Context(), b, mails[0]); found {
		t.Error("the index still has the oldest email")
	}
	for _, mail := range mails[5000:] {
		if _, found := x.find(t.Context(), b, mail); !found {
			t.Fatalf("the index lacks email %s", mail.Key)
		}
	}
	b.checkpoint = nil
	for _, mail := range mails {
		if _, found := x.find(t.Context(), b, mail); !found {
			x.add(t.Context(), b, mail, outline{Parts: []part{{"1", rand.Text() + rand.Text(), 1}}})
		}
	}
	x.save(t.Context(), indexWait)
	if b.checkpoint != nil {
		t.Error("reading the oldest emails again rewrote the checkpoint")
	}
}

func TestIndexKeepsTheSubjectForOrderBy(t *testing.T) {
	b := newBox(orderMail)
	b.keeps = true
	for _, ordered := range []bool{false, true, true} {
		s := PartOptions{Split: SplitAttachments}.Source(b, b, sdk.Env{Ordered: ordered, Log: slog.New(slog.DiscardHandler)})
		t.Cleanup(func() { s.Close() })
		if item := list(t, s)[0]; item.Context["mail.subject"] == "" {
			t.Errorf("listed %v, want a subject", item.Context)
		}
	}
}
