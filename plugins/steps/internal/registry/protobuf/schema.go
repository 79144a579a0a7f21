// Package protobuf converts between Protobuf messages and JSON, for schemas that are known only at run
// time. It refuses what the Protobuf library would silently drop or round.
package protobuf

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// rootName is the file name of a schema, which a registry does not store.
const rootName = "(schema)"

// Schema is a compiled file with its imports. It is safe for concurrent use.
type Schema struct {
	file  protoreflect.FileDescriptor
	types *dynamicpb.Types
}

// Compile compiles a schema. find returns an imported file, other than Google's well-known types. Each
// text is source code, or a FileDescriptorProto in base64.
func Compile(ctx context.Context, text string, find func(path string) (string, bool)) (*Schema, error) {
	resolve := func(path string) (protocompile.SearchResult, error) {
		if path == rootName {
			return load(path, text)
		}
		if imported, ok := find(path); ok {
			return load(path, imported)
		}
		return protocompile.SearchResult{}, fmt.Errorf("the import %q is not among the schema's references; add that file to the step's files", path)
	}
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(protocompile.ResolverFunc(resolve)), MaxParallelism: 1}
	compiled, err := compiler.Compile(ctx, rootName)
	if err != nil {
		return nil, err
	}
	files := &protoregistry.Files{}
	if err := register(files, compiled[0]); err != nil {
		return nil, err
	}
	return &Schema{file: compiled[0], types: dynamicpb.NewTypes(files)}, nil
}

// load detects a descriptor by its base64. Source code is never base64, because it has ; or {.
func load(path, text string) (protocompile.SearchResult, error) {
	file := &descriptorpb.FileDescriptorProto{}
	raw, err := base64.StdEncoding.DecodeString(text)
	if err == nil && proto.Unmarshal(raw, file) == nil {
		file.Name = &path
		addJSONNames(file.GetMessageType())
		return protocompile.SearchResult{Proto: file}, nil
	}
	if !strings.Contains(text, "map_entry") {
		return protocompile.SearchResult{Source: strings.NewReader(text)}, nil
	}
	// Source that was printed from a descriptor can have this option, which the compiler accepts only there.
	problems := reporter.NewHandler(nil)
	tree, err := parser.Parse(path, strings.NewReader(text), problems)
	if err != nil {
		return protocompile.SearchResult{}, err
	}
	parsed, err := parser.ResultFromAST(tree, false, problems)
	if err != nil {
		return protocompile.SearchResult{}, err
	}
	return protocompile.SearchResult{Proto: parsed.FileDescriptorProto()}, nil
}

// addJSONNames adds the default names, which the compiler requires and Python's descriptors omit.
func addJSONNames(messages []*descriptorpb.DescriptorProto) {
	for _, m := range messages {
		addJSONNames(m.GetNestedType())
		for _, f := range m.GetField() {
			if f.GetJsonName() != "" {
				continue
			}
			words := strings.Split(f.GetName(), "_")
			for i, word := range words {
				if i > 0 && word != "" {
					words[i] = strings.ToUpper(word[:1]) + word[1:]
				}
			}
			f.JsonName = new(strings.Join(words, ""))
		}
	}
}

func register(files *protoregistry.Files, file protoreflect.FileDescriptor) error {
	if _, err := files.FindFileByPath(file.Path()); err == nil {
		return nil
	}
	for i := range file.Imports().Len() {
		if err := register(files, file.Imports().Get(i).FileDescriptor); err != nil {
			return err
		}
	}
	return files.RegisterFile(file)
}

// Message is a message type of a schema.
type Message struct {
	descriptor protoreflect.MessageDescriptor
	types      *dynamicpb.Types
}

// Name returns the type's full name.
func (m *Message) Name() string { return string(m.descriptor.FullName()) }

// Message returns the type with a full name, such as shop.Order.
func (s *Schema) Message(name string) (*Message, error) {
	var names []string
	for lists := []protoreflect.MessageDescriptors{s.file.Messages()}; len(lists) > 0; lists = lists[1:] {
		for i := range lists[0].Len() {
			d := lists[0].Get(i)
			if d.IsMapEntry() {
				continue
			}
			if string(d.FullName()) == name {
				return &Message{d, s.types}, nil
			}
			names = append(names, string(d.FullName()))
			lists = append(lists, d.Messages())
		}
	}
	return nil, fmt.Errorf("its message types are %.300s", strings.Join(names, ", "))
}

var errIndexes = errors.New("the record's message indexes name no message type of the schema")

// MessageOf reads the message indexes at the start of a record, and returns their type and the rest.
func (s *Schema) MessageOf(record []byte) (*Message, []byte, error) {
	count, size := binary.Varint(record)
	if size <= 0 || count < 0 {
		return nil, nil, errIndexes
	}
	record = record[size:]
	list := s.file.Messages()
	var d protoreflect.MessageDescriptor
	for range max(count, 1) {
		var index int64 // no indexes stand for the first type
		if count > 0 {
			if index, size = binary.Varint(record); size <= 0 {
				return nil, nil, errIndexes
			}
			record = record[size:]
		}
		if index < 0 || index >= int64(list.Len()) || list.Get(int(index)).IsMapEntry() {
			return nil, nil, errIndexes
		}
		d = list.Get(int(index))
		list = d.Messages()
	}
	return &Message{d, s.types}, record, nil
}

// appendIndexes appends the type's path in its file.
func (m *Message) appendIndexes(b []byte) []byte {
	var indexes []int
	for d := protoreflect.Descriptor(m.descriptor); d.Parent() != nil; d = d.Parent() {
		indexes = append(indexes, d.Index())
	}
	if slices.Equal(indexes, []int{0}) {
		return append(b, 0)
	}
	b = binary.AppendVarint(b, int64(len(indexes)))
	for _, index := range slices.Backward(indexes) {
		b = binary.AppendVarint(b, int64(index))
	}
	return b
}
