package kafka

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
)

// line is one record of a message that is split.
type line struct {
	key, value []byte
	headers    []kgo.RecordHeader
	// offset is the record's offset at its source, or empty. Only errors use it.
	offset string
}

// position describes the line with this number for an error.
func (l line) position(number int) string {
	if l.offset == "" {
		return fmt.Sprint("record ", number)
	}
	return fmt.Sprintf("record %d (offset %.20s)", number, l.offset)
}

// overrides reports whether the record has its own value of a header that the message has.
func (l line) overrides(shared kgo.RecordHeader) bool {
	return slices.ContainsFunc(l.headers, func(h kgo.RecordHeader) bool { return h.Key == shared.Key })
}

var (
	errNotObject = errors.New(`each record must be an object such as {"key": "4711", "value": "text"}`)
	// A tombstone deletes its key, so a value that a mapping has left null by mistake must not become one.
	errNoValue      = errors.New(`value is missing or null; to skip the record, filter it with select, and to delete its key, set "tombstone": true`)
	errTombstoneHas = errors.New("a tombstone cannot have a value; set one of them to null")
)

// readLines parses content in FormatRecords. A line without the member key gets defaultKey.
func readLines(content, defaultKey []byte) (lines []line, _ error) {
	s, err := jsonscan.New(bytes.NewReader(content), nil)
	if err != nil {
		return nil, err
	}
	s.Sequence = true
	for len(lines) <= maxRecords {
		t, err := s.NextSignificant()
		if errors.Is(err, io.EOF) {
			break
		}
		l := line{key: defaultKey}
		if err == nil {
			err = l.read(s, t)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", l.position(len(lines)+1), err)
		}
		lines = append(lines, l)
	}
	if len(lines) == 0 {
		return nil, errors.New("the message has no records")
	}
	return lines, nil
}

// read parses the line that starts with t. It continues after an unknown member to find the offset.
func (l *line) read(s *jsonscan.Scanner, t *jsonscan.Token) error {
	if t.Raw[0] != '{' {
		return errNotObject
	}
	var unknown error
	isTombstone := false
	err := eachItem(s, func(name string, t *jsonscan.Token) error {
		if name == "headers" {
			return l.readHeaders(s, t)
		}
		value, err := readBytes(s, t)
		switch name {
		case "key":
			l.key = value
		case "value":
			l.value = value
		case "tombstone":
			isTombstone = string(value) == "true"
		case "offset":
			l.offset = string(value)
		case "time": // not restored, because a probe searches from the time when the message was created
		case "decoded_key": // the registry step adds it beside the original key
		default:
			unknown = fmt.Errorf("unknown member %.40q; use key, headers and value, and put the content in value", name)
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case unknown != nil:
		return unknown
	case l.value == nil && !isTombstone:
		return errNoValue
	case l.value != nil && isTombstone:
		return errTombstoneHas
	}
	return nil
}

func (l *line) readHeaders(s *jsonscan.Scanner, t *jsonscan.Token) error {
	if t.Raw[0] == 'n' {
		return nil
	}
	if t.Raw[0] != '{' {
		return fmt.Errorf("headers is %s, but must be an object", t.TypeName())
	}
	return eachItem(s, func(name string, t *jsonscan.Token) error {
		add := func(_ string, t *jsonscan.Token) error {
			value, err := readBytes(s, t)
			l.headers = append(l.headers, kgo.RecordHeader{Key: name, Value: value})
			return err
		}
		if t.Raw[0] == '[' {
			return eachItem(s, add)
		}
		return add(name, t)
	})
}

// eachItem calls read with the first token of each value in the open object or array.
func eachItem(s *jsonscan.Scanner, read func(name string, t *jsonscan.Token) error) error {
	for name := ""; ; {
		t, err := s.NextSignificant()
		switch {
		case err != nil:
		case t.Kind == jsonscan.Close:
			return nil
		case t.Kind == jsonscan.Key:
			name, err = jsonscan.UnquoteExactly(t.Raw)
		default:
			err = read(name, t)
		}
		if err != nil {
			return err
		}
	}
}

// readBytes reverses appendBytes. Any other JSON value stands for its own text.
func readBytes(s *jsonscan.Scanner, t *jsonscan.Token) ([]byte, error) {
	switch t.Raw[0] {
	case 'n':
		return nil, nil
	case '"':
		text, err := s.ReadString(MaxSplit)
		return notNull([]byte(text)), err
	}
	raw, depth, isBinary := bytes.Clone(t.Raw), t.Depth, false
	for !t.Last || t.Depth > depth {
		var err error
		if t, err = s.Next(); err != nil {
			return nil, err
		}
		raw = append(raw, t.Raw...)
		isBinary = isBinary || t.Depth == depth+1 && t.Kind == jsonscan.Key && string(t.Raw) == `"`+binaryMember+`"`
	}
	if !isBinary {
		return raw, nil
	}
	var object map[string][]byte
	if json.Unmarshal(raw, &object) != nil || len(object) > 1 || object[binaryMember] == nil {
		return nil, errors.New(binaryMember + " must be a string in base64, and its object's only member")
	}
	return object[binaryMember], nil
}
