package transform

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/bom"
	"github.com/fairlead-io/fairlead/internal/lib/formula"
	"github.com/fairlead-io/fairlead/internal/steps/checkwarning"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/jq"
	"github.com/fairlead-io/fairlead/sdk"
)

type settings struct {
	Program      string                             `json:"program,omitempty" jsonschema_description:"The jq program. Either program or program_file is required."`
	ProgramFile  string                             `json:"program_file,omitempty" jsonschema_description:"File with the jq program. List it under the step's files."`
	Tables       map[string]string                  `json:"tables,omitempty" jsonschema_description:"Lookup tables by name. Each is a .json file with an object, or a .csv file whose first column is the key. List them under the step's files."`
	InlineTables map[string][]map[string]tableValue `json:"inline_tables,omitempty" jsonschema_description:"Lookup tables by name that are written here. Each is a list of objects, whose member key is a unique string."`

	Input    string `json:"input,omitempty" jsonschema:"enum=document,enum=lines,enum=array" jsonschema_description:"What the program runs on: the whole document, each value of JSON Lines, or each item of an array. Default: lines if the content type or file extension indicates JSON Lines, otherwise document."`
	Output   string `json:"output,omitempty" jsonschema:"enum=document,enum=lines,enum=array,enum=text,enum=base64" jsonschema_description:"How results are written: exactly one as a document, as JSON Lines, as an array, strings as lines of text, or exactly one base64 string as the bytes that it encodes. Default: the same as input."`
	Encoding string `json:"encoding,omitempty" jsonschema_description:"Character set of the input. The output is always UTF-8. Default: UTF-8, or as detected."`

	SpreadsheetSafe *bool `json:"spreadsheet_safe,omitempty" jsonschema_description:"For @csv and @tsv: true puts an apostrophe before text that a spreadsheet could run as a formula, and false writes it unchanged. By default, a formula fails the message."`

	OnNoOutput string `json:"on_no_output" jsonschema:"enum=fail,enum=skip,default=fail" jsonschema_description:"Whether a record without a result fails the message, or is skipped and counted. A message is dropped if all its records are skipped."`
	OnEmpty    string `json:"on_empty" jsonschema:"enum=fail,enum=drop,enum=keep,default=fail" jsonschema_description:"Whether a message without records fails, is dropped with a reason in its history, or continues without records."`

	RecordTimeout sdk.Duration `json:"record_timeout" jsonschema:"default=30s" jsonschema_description:"Maximum time for one record. The step's timeout limits the whole message."`
	MaxMemory     int64        `json:"max_memory" jsonschema:"minimum=67108864,maximum=1099511627776,default=536870912" jsonschema_description:"Maximum memory of each worker process, in bytes."`
	MaxOutput     int64        `json:"max_output" jsonschema:"minimum=1,default=1073741824" jsonschema_description:"Maximum size of the new content, in bytes."`
	MaxProcesses  int          `json:"max_processes" jsonschema:"minimum=1,maximum=1024,default=4" jsonschema_description:"Maximum number of messages that this step processes concurrently on one node."`
}

// Validate checks the settings.
func (s settings) Validate() error {
	switch _, err := formats.Charset(s.Encoding); {
	case err != nil:
		return &sdk.PropertyError{Property: "encoding", Problem: err.Error()}
	case (s.Program == "") == (s.ProgramFile == ""):
		return &sdk.PropertyError{Property: "program", Problem: "set exactly one of program and program_file"}
	case s.RecordTimeout <= 0:
		return &sdk.PropertyError{Property: "record_timeout", Problem: "must be positive"}
	case s.OnEmpty == "keep" && (s.Output == "document" || s.Output == "base64"):
		return sdk.PropertyErrorf("on_empty", "cannot be keep, because output: %s needs a result", s.Output)
	}
	return nil
}

// ValidateFiles compiles the program and reads the tables.
func (s settings) ValidateFiles(files map[string][]byte) error {
	_, err := s.setup(files)
	return err
}

// setup checks and returns what a worker needs.
func (s settings) setup(files map[string][]byte) (setup, error) {
	options := jq.Options{Review: os.Getenv(checkwarning.TrialEnv) != "", Formulas: formula.PolicyOf(s.SpreadsheetSafe)}
	c := setup{Program: s.Program, Options: options, Tables: map[string][]byte{}, Skip: s.OnNoOutput == "skip", MaxMemory: s.MaxMemory, RecordTimeout: time.Duration(s.RecordTimeout)}
	property := "program"
	if s.ProgramFile != "" {
		source, err := listedFile(files, s.ProgramFile)
		if property, c.Program = "program_file", string(bom.Strip(source)); err != nil {
			return c, &sdk.PropertyError{Property: property, Problem: err.Error()}
		}
	}
	program, err := jq.Compile(c.Program, c.Options)
	if err != nil {
		return c, &sdk.PropertyError{Property: property, Problem: "is not a valid jq program: " + err.Error()}
	}
	c.UsesRequest = program.UsesRequest()
	var problems []error
	// This is only a warning, because deployed programs may rely on the last value.
	if len(program.RepeatedKeys) > 0 && os.Getenv(checkwarning.Env) != "" {
		problems = append(problems, sdk.PropertyErrorf(property, "%ssets %s more than once in one object, so only the last value is kept; to repeat a segment or element, use an array",
			checkwarning.Prefix, strings.Join(program.RepeatedKeys, ", ")))
	}
	add := func(property, name string, table []byte, err error) {
		if _, exists := c.Tables[name]; exists {
			err = errors.New("is also listed under tables; rename one")
		}
		if c.Tables[name] = table; err == nil {
			err = program.AddTable(name, table)
		}
		if err != nil {
			problems = append(problems, &sdk.PropertyError{Property: property + "." + name, Problem: err.Error()})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Tables)) {
		table, err := readTable(files, s.Tables[name])
		add("tables", name, table, err)
	}
	for _, name := range slices.Sorted(maps.Keys(s.InlineTables)) {
		table, err := inlineTable(s.InlineTables[name])
		add("inline_tables", name, table, err)
	}
	return c, errors.Join(problems...)
}

func listedFile(files map[string][]byte, name string) ([]byte, error) {
	content, ok := files[path.Clean(name)]
	if !ok {
		return nil, fmt.Errorf("%s is not listed under the step's files", name)
	}
	return content, nil
}
