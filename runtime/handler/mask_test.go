package handler

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const canary = "canary-4711"

// verbatimFields identify or carry messages, and must reach the runtime unchanged.
var verbatimFields = []string{
	"location", "endpoint", "key", "former_key", "record", "unstable_keys", "Sent.receipt", "followers", "connection_checkers", "request_finishers", "stagers", "batch_stagers", "ahead_stagers",
	"Format.type", "Format.encoding", "Format.delimiter", "Format.quoting", "Format.columns",
	"context", "Part.name", "content_type", "spooled",
	"Request.feed", "Acknowledged.message_id",
}

// plant sets a field, and every string below it, to the canary.
func plant(m protoreflect.Message, f protoreflect.FieldDescriptor) {
	var inner protoreflect.Message
	switch {
	case f.IsMap():
	case f.Kind() == protoreflect.StringKind && f.IsList():
		m.Mutable(f).List().Append(protoreflect.ValueOfString(canary))
	case f.Kind() == protoreflect.StringKind:
		m.Set(f, protoreflect.ValueOfString(canary))
	case f.Kind() == protoreflect.MessageKind && f.IsList():
		inner = m.Mutable(f).List().AppendMutable().Message()
	case f.Kind() == protoreflect.MessageKind:
		inner = m.Mutable(f).Message()
	}
	for i := 0; inner != nil && i < inner.Descriptor().Fields().Len(); i++ {
		plant(inner, inner.Descriptor().Fields().Get(i))
	}
}

func checkMasked(t *testing.T, m protoreflect.Message) {
	t.Helper()
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		if f.IsList() {
			v = v.List().Get(0)
		}
		verbatim := slices.ContainsFunc(verbatimFields, func(name string) bool { return strings.HasSuffix(string(f.FullName()), "."+name) })
		verbatim = verbatim && f.FullName() != "fairlead.adapter.v1.Refused.key" // this key is only displayed
		if f.Kind() == protoreflect.MessageKind {
			checkMasked(t, v.Message())
		} else if (v.String() == canary) != verbatim {
			t.Errorf("%s is %q: mask it in mask.go, or list it in verbatimFields", f.FullName(), v)
		}
		return true
	})
}

func TestAllProtocolTextIsMasked(t *testing.T) {
	mask.Secret("${secret:a}", canary)
	kinds := (&adapterpb.FromAdapter{}).ProtoReflect().Descriptor().Fields()
	for i := range kinds.Len() {
		m := &adapterpb.FromAdapter{}
		plant(m.ProtoReflect(), kinds.Get(i))
		maskMessage(m)
		checkMasked(t, m.ProtoReflect())
	}
	e := &adapterpb.Examination{}
	for i, fields := 0, e.ProtoReflect().Descriptor().Fields(); i < fields.Len(); i++ {
		plant(e.ProtoReflect(), fields.Get(i))
	}
	maskExamination(e)
	checkMasked(t, e.ProtoReflect())
}

func TestOutputIsMaskedBeforeTruncation(t *testing.T) {
	mask.Secret("${secret:a}", canary)
	var last tail
	last.add([]byte(strings.Repeat(" ", tailWidth-7) + canary))
	if got := last.lines()[0]; strings.Contains(got, "canary") {
		t.Errorf("got %q", got)
	}
}
