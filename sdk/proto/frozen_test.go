package adapterpb

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
)

var update = flag.Bool("update", false, "add new protocol elements to the frozen snapshot")

const frozenFile = "testdata/protocol-2.txt"

// Adapters built for protocol 2, including third-party ones, stay in use for years. Fields and
// message kinds may be added, but existing ones must keep their name, number and type.
func TestProtocol2IsFrozen(t *testing.T) {
	now := described(File_sdk_proto_adapter_proto)
	data, err := os.ReadFile(frozenFile)
	if err != nil && !*update {
		t.Fatal(err)
	}
	frozen := strings.FieldsFunc(string(data), func(r rune) bool { return r == '\n' })
	for _, line := range frozen {
		if !slices.Contains(now, line) {
			t.Errorf("protocol 2 is frozen, but %q was changed or removed; restore it and add a new element instead", line)
		}
	}
	added := slices.DeleteFunc(slices.Clone(now), func(line string) bool { return slices.Contains(frozen, line) })
	if len(added) == 0 || t.Failed() {
		return
	}
	if !*update {
		t.Logf("not yet in %s; run go test ./sdk/proto -update to freeze:\n%s", frozenFile, strings.Join(added, "\n"))
		return
	}
	if err := os.WriteFile(frozenFile, []byte(strings.Join(now, "\n")+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
}

// described returns one line for each field, enum value and method in the file.
func described(f protoreflect.FileDescriptor) (lines []string) {
	say := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	enums := func(all protoreflect.EnumDescriptors) {
		for i := range all.Len() {
			e := all.Get(i)
			for v := range e.Values().Len() {
				say("%s.%s = %d", e.FullName(), e.Values().Get(v).Name(), e.Values().Get(v).Number())
			}
		}
	}
	var messages func(all protoreflect.MessageDescriptors)
	messages = func(all protoreflect.MessageDescriptors) {
		for i := range all.Len() {
			m := all.Get(i)
			for j := range m.Fields().Len() {
				say("%s", field(m.Fields().Get(j)))
			}
			enums(m.Enums())
			messages(m.Messages())
		}
	}
	messages(f.Messages())
	enums(f.Enums())
	for i := range f.Services().Len() {
		s := f.Services().Get(i)
		for j := range s.Methods().Len() {
			m := s.Methods().Get(j)
			say("%s(%s, stream %v) returns (%s, stream %v)", m.FullName(), m.Input().FullName(), m.IsStreamingClient(), m.Output().FullName(), m.IsStreamingServer())
		}
	}
	return lines
}

func field(f protoreflect.FieldDescriptor) string {
	kind := f.Kind().String()
	if f.Message() != nil {
		kind = string(f.Message().FullName())
	} else if f.Enum() != nil {
		kind = string(f.Enum().FullName())
	}
	line := fmt.Sprintf("%s = %d: %s %s", f.FullName(), f.Number(), f.Cardinality(), kind)
	if f.ContainingOneof() != nil {
		line += " of " + string(f.ContainingOneof().Name())
	}
	return line
}
