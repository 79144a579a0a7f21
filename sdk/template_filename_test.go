package sdk

import (
	"strings"
	"testing"
	"time"
)

func TestFileNamePlaceholder(t *testing.T) {
	type context = map[string]string
	for _, c := range []struct {
		name       string
		context    context
		part, want string
	}{
		{"file", context{"file.name": "a.csv", "file.path": "sub/a.csv"}, "", "a.csv"},
		{"ftp", context{"ftp.name": " a b.csv"}, "", " a b.csv"},
		{"sftp", context{"sftp.name": "M%FCller.csv"}, "", "M%FCller.csv"},
		{"smb", context{"smb.name": "Müller.csv"}, "", "Müller.csv"},
		{"attachment", context{"mail.attachment": "a-2.pdf", "mail.header.name": "x"}, "a.pdf", "a-2.pdf"},
		{"through a queue", context{"queue.message_id": "7", "queue.header.name": "x", "sftp.name": "a.csv"}, "", "a.csv"},
		{"claim check", context{"claim.name": "0190.bin", "file.name": "a.csv"}, "", "a.csv"},
		{"third-party adapter", context{"webdav.name": "a.csv", "custom.name": "x"}, "b.csv", "a.csv"},
		{"part name", context{"queue.message_id": "7"}, "a.csv", "a.csv"},
		{"no name", context{"mail.subject": "x", "claim.name": "0190.bin", "ftp.name": ""}, "", "0190"},
		{"no context", nil, "", "0190"},
		{"traversal", context{"webdav.name": `../..\a`}, "", ".._.._a"},
		{"absolute path", nil, "/etc/a", "_etc_a"},
		{"parent directory", context{"ftp.name": ".."}, "", "_"},
		{"current directory", context{"mail.attachment": "."}, "", "_"},
		{"control characters", context{"ftp.name": "a\r\nb\x00\x7f"}, "", "a__b__"},
	} {
		m := &Message{ID: "0190", Context: c.context, Parts: []MessagePart{{Name: c.part}}}
		tpl, err := ParseTemplate("in/{{ filename }}")
		if err != nil {
			t.Fatal(err)
		}
		for _, expand := range []func(*Message, time.Time) (string, error){tpl.Expand, tpl.ExpandPath, tpl.ExpandText} {
			if got, err := expand(m, time.Time{}); err != nil || got != "in/"+c.want {
				t.Errorf("%s: got %q, %v; want %q", c.name, got, err, "in/"+c.want)
			}
		}
	}
}

func TestFileNamePlaceholderTruncatesLongAttachmentNames(t *testing.T) {
	tpl, err := ParseTemplate("{{fairlead.id}}-{{filename}}")
	if err != nil {
		t.Fatal(err)
	}
	m := &Message{ID: "0190", Context: map[string]string{"fairlead.id": "0190", "mail.attachment": strings.Repeat("a", 251) + ".pdf"}}
	if got, err := tpl.Expand(m, time.Time{}); err != nil || len(got) != nameMax || !strings.HasSuffix(got, ".pdf") {
		t.Errorf("got %d bytes, %v; want %d bytes that end in .pdf", len(got), err, nameMax)
	}
}

func TestFileNamePlaceholderVariesButIsNotUnique(t *testing.T) {
	tpl, err := ParseTemplate("{{filename}}")
	if err != nil || !tpl.Varies() || tpl.Unique() || len(tpl.Foreign()) > 0 {
		t.Errorf("error %v, varies %v, unique %v, foreign %v", err, tpl.Varies(), tpl.Unique(), tpl.Foreign())
	}
}

func TestMisspelledFileNamePlaceholderGetsSuggestion(t *testing.T) {
	if _, err := ParseTemplate("{{filname}}"); err == nil || !strings.Contains(err.Error(), "{{filename}}?") {
		t.Errorf("got %v, want a suggestion of {{filename}}", err)
	}
}
