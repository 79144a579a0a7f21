package files_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// withTakenName returns a port with if_exists: rename whose file name already exists.
func withTakenName(t *testing.T) (*process, stagingSink) {
	t.Helper()
	p := &process{memory: newMemory(), renameStyle: both}
	p.put("out/orders.json.gz", "another order")
	return p, p.open(t, files.Port{Name: template(t, "orders.json.gz"), Placement: files.Placement{IfExists: files.ExistsRename}})
}

func suffixOf(m *sdk.Message) string { return strings.TrimPrefix(files.MarkedName("x", m.ID), "x") }

func wantFinalNames(t *testing.T, p *process, fallback string) {
	t.Helper()
	want := []string{fallback, "out/orders.json.gz"}
	if got := slices.DeleteFunc(p.names(), isTemporary); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFallbackNameKeepsACompoundExtension(t *testing.T) {
	p, k := withTakenName(t)
	m := newMessage(t, "order")
	if err := k.Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	wantFinalNames(t, p, "out/orders"+suffixOf(m)+".json.gz")
}

func TestFallbackNameOfEarlierReleasesCountsAsArrival(t *testing.T) {
	for _, left := range []string{"nothing", "the staged file", "no receipt"} {
		t.Run(left, func(t *testing.T) {
			p, k := withTakenName(t)
			m := newMessage(t, "order")
			receipt := mustStage(t, k, m)
			former := "out/orders.json" + suffixOf(m) + ".gz"
			p.put(former, "order")
			if left != "the staged file" {
				p.cleanUp()
			}
			if left == "no receipt" {
				if got, err := k.Probe(t.Context(), m); got != sdk.Arrived {
					t.Errorf("probe: got %v, %v, want Arrived", got, err)
				}
				m.Redelivered = true
				receipt = mustStage(t, k, m)
			}
			if got, err := k.Publish(t.Context(), m, receipt, true); got.Arrival != sdk.Arrived || m.Written() != former {
				t.Errorf("publish: got %v, %v and the path %q, want %q", got, err, m.Written(), former)
			}
			wantFinalNames(t, p, former)
		})
	}
}

func TestAttachmentUnderItsBareIDCountsAsArrival(t *testing.T) {
	for _, ifExists := range []string{files.ExistsReplace, files.ExistsFail, files.ExistsRename, files.ExistsAppend} {
		t.Run(ifExists, func(t *testing.T) {
			p := &process{memory: newMemory(), renameStyle: both}
			placement := files.Placement{IfExists: ifExists, AttachmentNaming: files.AttachmentNaming{NameUnset: true}}
			k := p.open(t, files.Port{Name: template(t, "{{fairlead.id}}"), Placement: placement})
			m := newMessage(t, "invoice")
			m.Context, m.Redelivered = map[string]string{"mail.attachment": "a.pdf"}, true
			bare := "out/" + m.ID
			p.put(bare, "invoice")
			if got, err := k.Probe(t.Context(), m); got != sdk.Arrived || m.Written() != bare {
				t.Errorf("probe: got %v, %v and the path %q, want Arrived at %q", got, err, m.Written(), bare)
			}
			if ifExists == files.ExistsAppend {
				return // an append is never checked before it is sent
			}
			if err := k.Send(t.Context(), m); err != nil || !slices.Equal(p.names(), []string{bare}) {
				t.Errorf("send: got %v and the files %q, want only %q", err, p.names(), bare)
			}
		})
	}
}
