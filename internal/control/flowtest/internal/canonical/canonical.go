// Package canonical reduces XML and JSON documents to one line per value, so that documents which
// differ only in formatting compare equal, and a difference names its field.
package canonical

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
)

const (
	maxDepth = 256
	// maxBytes limits the result, which repeats the path on each line.
	maxBytes = 256 << 20
)

var errTooLarge = errors.New("the document is too large or too deeply nested")

// Ignored is a set of fields to leave out.
type Ignored []*regexp.Regexp

var validPath = regexp.MustCompile(`^(//?[^/\[\]()]+)+$`)

// Ignore compiles paths such as /Order/Created, //@id and /Order/*/Date. XML names have no prefix,
// and the items of a JSON array have the array's path.
func Ignore(paths []string) (all Ignored, err error) {
	for _, path := range paths {
		if !validPath.MatchString(path) {
			return nil, fmt.Errorf("invalid path %q: use a form such as /Order/Created or //@id", path)
		}
		re, err := regexp.Compile("^" + strings.NewReplacer("//", "(/.*)?/", `\*`, "[^/]*").Replace(regexp.QuoteMeta(path)) + "$")
		if err != nil {
			return nil, fmt.Errorf("invalid path %q: %w", path, err)
		}
		all = append(all, re)
	}
	return all, nil
}

// Form returns the canonical form of an XML or JSON document, or an error for other content.
func Form(data []byte, ignored Ignored) ([]byte, error) {
	data, err := text.DecodeXML(data)
	if err != nil {
		return nil, err
	}
	w := &writer{ignored: ignored}
	if bytes.HasPrefix(bytes.TrimSpace(data), []byte("<")) {
		err = w.xml(data)
	} else {
		err = w.json(data)
	}
	if w.Len() > maxBytes {
		return nil, errTooLarge
	}
	return w.Bytes(), err
}

type writer struct {
	bytes.Buffer
	ignored Ignored
}

func (w *writer) skips(path string) bool {
	return w.Len() > maxBytes || slices.ContainsFunc(w.ignored, func(re *regexp.Regexp) bool { return re.MatchString(path) })
}
