package command

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/bom"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/program"
)

const (
	// propertyPrefix starts the name of every property that a program sets.
	propertyPrefix = "custom."
	maxResultBytes = 16 << 20
)

// result is the content of $FAIRLEAD_RESULT.
type result struct {
	description
	// Parts describes the files in $FAIRLEAD_PARTS, by file name.
	Parts map[string]partDescription `json:"parts"`
}

type description struct {
	Name        string            `json:"name"`
	ContentType string            `json:"content_type"`
	Properties  map[string]string `json:"properties"`
}

type partDescription struct {
	description
	Position string `json:"position"`
	// Error, if not empty, marks a bad part.
	Error string `json:"error"`
}

// readResult reads the result file, which is optional.
func readResult(path string) (result, error) {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return result{}, nil
	case err != nil:
		return result{}, program.SpoolError(err)
	case !info.Mode().IsRegular() || info.Size() > maxResultBytes:
		return result{}, fmt.Errorf("$FAIRLEAD_RESULT must be a regular file of at most %d MiB", maxResultBytes>>20)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return result{}, program.SpoolError(err)
	}
	r, err := parseResult(data)
	if err != nil {
		return result{}, fmt.Errorf(`invalid $FAIRLEAD_RESULT: %w; write one JSON object such as {"properties": {"NAME": "TEXT"}}`, err)
	}
	return r, nil
}

func parseResult(data []byte) (r result, err error) {
	// Windows PowerShell writes UTF-16, or UTF-8 with a byte order mark.
	if data = bom.Strip(data); !utf8.Valid(data) {
		return r, errors.New("the file is not in UTF-8")
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	var wrongType *json.UnmarshalTypeError
	switch err := d.Decode(&r); {
	case errors.Is(err, io.EOF):
		return r, nil
	case errors.As(err, &wrongType):
		return r, fmt.Errorf("unexpected %s at byte %d", wrongType.Value, wrongType.Offset)
	case err != nil:
		return r, err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return r, errors.New("more text follows the object")
	}
	return r, nil
}

// prefixed returns the properties with their full names. If a name is given both with and without
// the prefix, the full name wins.
func prefixed(properties map[string]string) map[string]string {
	full := make(map[string]string, len(properties))
	for name, value := range properties {
		if strings.HasPrefix(name, propertyPrefix) {
			full[name] = value
		} else if _, both := properties[propertyPrefix+name]; !both {
			full[propertyPrefix+name] = value
		}
	}
	return full
}
