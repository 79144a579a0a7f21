package config

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"regexp"
	"unicode/utf8"
)

// storedDeployment is a deployment as the ledger keeps it. Each file is compressed, because the
// ledger retains many versions, and stylesheets and schemas shrink to about a tenth.
type storedDeployment struct {
	*Deployment

	Packed        map[string][]byte `json:"step_files,omitempty"`
	UnsetInFlight *unsetInFlight    `json:"unset_in_flight,omitempty"`
}

func packFiles(files map[string][]byte) (map[string][]byte, error) {
	packed := make(map[string][]byte, len(files))
	var w *gzip.Writer
	for path, data := range files {
		var b bytes.Buffer
		if w == nil {
			w = gzip.NewWriter(&b)
		}
		w.Reset(&b)
		_, err := w.Write(data)
		if err := errors.Join(err, w.Close()); err != nil {
			return nil, fmt.Errorf("file %s: %w", path, err)
		}
		packed[path] = b.Bytes()
	}
	return packed, nil
}

// unpackFiles replaces each packed file with its content.
func unpackFiles(files map[string][]byte) error {
	// Generous, so that a later version can raise the limit.
	room := int64(64 << 20)
	for path, packed := range files {
		r, err := gzip.NewReader(bytes.NewReader(packed))
		if err == nil {
			files[path], err = io.ReadAll(io.LimitReader(r, room+1))
		}
		if err != nil {
			return fmt.Errorf("file %s: %w", path, err)
		}
		if room -= int64(len(files[path])); room < 0 {
			return errors.New("its files are too large")
		}
	}
	return nil
}

// files describes the differences between the files of two deployments, without their content.
func (c *comparison) files(before, after *Deployment) {
	was, is := filesOf(before), filesOf(after)
	for _, path := range unionKeys(was, is) {
		old, wasListed := was[path].([]byte)
		current, isListed := is[path].([]byte)
		switch {
		case !wasListed:
			c.lines = append(c.lines, "file "+path+": added")
		case !isListed:
			c.lines = append(c.lines, "file "+path+": removed")
		case !bytes.Equal(old, current):
			c.lines = append(c.lines, fmt.Sprintf("file %s: content has changed (%d bytes, was %d)", path, len(current), len(old)))
			if c.showsFiles && mappingFile.MatchString(path) && utf8.Valid(old) && utf8.Valid(current) {
				c.lineDiff(displayed(redactMapping(string(old)), ""), displayed(redactMapping(string(current)), ""))
			}
		}
	}
}

// mappingFile matches the files whose lines a diff shows. Scripts, tables and keys may hold secrets
// that nothing marks as such, and diffs end up in the logs of build servers.
var mappingFile = regexp.MustCompile(`(?i)\.(jq|xslt?|xsd|tmpl|schema\.json)$`)

func filesOf(d *Deployment) map[string]any {
	files := map[string]any{}
	if d != nil {
		for path, data := range d.Files {
			files[path] = data
		}
	}
	return files
}
