package registry

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strconv"

	"github.com/fairlead-io/fairlead/sdk"
)

type schemaFile struct {
	ID         int32    `json:"id" jsonschema:"required,minimum=0" jsonschema_description:"The schema's ID in the prefix of records."`
	File       string   `json:"file" jsonschema:"required" jsonschema_description:"One of the step's files: .avsc for Avro, .proto for Protobuf, or .json for JSON Schema."`
	Subject    string   `json:"subject,omitempty" jsonschema_description:"For encode: the subject that this schema stands for, whatever the version."`
	References []string `json:"references,omitempty" jsonschema_description:"For Avro: the step's files that define the named types that it uses, each after those that it uses itself."`
}

var typesByExtension = map[string]string{".avsc": typeAvro, ".proto": typeProtobuf, ".json": typeJSON}

// fileSource provides the schemas in a step's files.
type fileSource struct {
	ids      map[int32]*schema
	subjects map[string]*schema
}

// ValidateFiles implements [sdk.StepFileValidator].
func (s settings) ValidateFiles(files map[string][]byte) error {
	_, err := s.readFiles("schemas", s.Schemas, files)
	_, testErr := s.readFiles("test_schemas", s.TestSchemas, files)
	return errors.Join(err, testErr)
}

// readFiles compiles the list in a property, and checks that it has the step's targets.
func (s settings) readFiles(property string, list []schemaFile, files map[string][]byte) (*fileSource, error) {
	if len(list) == 0 {
		return nil, nil
	}
	f := &fileSource{ids: map[int32]*schema{}, subjects: map[string]*schema{}}
	for i, entry := range list {
		if err := f.add(entry, files); err != nil {
			return nil, sdk.PropertyErrorf(property+"."+strconv.Itoa(i), "%v", err)
		}
	}
	for _, t := range s.targets() {
		found := f.subjects[t.subject]
		if found == nil {
			return nil, sdk.PropertyErrorf(property, "has no entry with subject: %s", t.subject)
		}
		if _, err := found.encoderFor(t); err != nil {
			return nil, sdk.PropertyErrorf(property, "%v", err)
		}
	}
	return f, nil
}

func (f *fileSource) add(entry schemaFile, files map[string][]byte) error {
	d := definition{schemaType: typesByExtension[path.Ext(entry.File)]}
	switch {
	case d.schemaType == "":
		return fmt.Errorf("%s must end in .avsc, .proto or .json, which selects the type of schema", entry.File)
	case f.ids[entry.ID] != nil:
		return fmt.Errorf("the ID %d is listed twice", entry.ID)
	case f.subjects[entry.Subject] != nil:
		return fmt.Errorf("the subject %s is listed twice; name it only for the version to encode with", entry.Subject)
	}
	for i, name := range append([]string{entry.File}, entry.References...) {
		content, ok := files[path.Clean(name)]
		switch {
		case !ok:
			return fmt.Errorf("%s is not among the step's files; add it to files", name)
		case i == 0:
			d.text = string(content)
		default:
			d.references = append(d.references, reference{name, string(content)})
		}
	}
	compiled, err := d.compile(context.Background(), entry.ID, files)
	if err != nil {
		return fmt.Errorf("%s: %w", entry.File, err)
	}
	f.ids[entry.ID] = compiled
	if entry.Subject != "" {
		f.subjects[entry.Subject] = compiled
	}
	return nil
}

func (f *fileSource) byID(_ context.Context, id int32) (*schema, error) {
	if s := f.ids[id]; s != nil {
		return s, nil
	}
	return nil, fmt.Errorf("schema %d is not among the step's schema files; add an entry with that id", id)
}

// bySubject gets only the subjects that readFiles has found.
func (f *fileSource) bySubject(_ context.Context, subject string, _ version) (*schema, error) {
	return f.subjects[subject], nil
}
