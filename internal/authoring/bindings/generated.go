package bindings

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/config"
)

// generated holds the files that the steps need.
type generated struct {
	files map[string][]byte // by path
	// taken holds paths by their lowercase form, because some file systems ignore case.
	taken map[string]string
}

var unsafeInFileName = regexp.MustCompile(`[^A-Za-z0-9_.-]+`)

// fileStem turns an artifact's name into a safe file name without an extension.
func fileStem(name string) string {
	name = unsafeInFileName.ReplaceAllString(name, "_")
	return cmp.Or(strings.TrimLeft(name[max(0, len(name)-200):], ".-"), "unnamed")
}

// add stores a file and returns its path. Different content with the same name gets a number.
func (g *generated) add(dir, name, extension string, content []byte) (string, error) {
	if len(content) > config.MaxStepFileBytes {
		return "", fmt.Errorf("%s is larger than the limit of %d bytes", name, config.MaxStepFileBytes)
	}
	if g.files == nil {
		g.files, g.taken = map[string][]byte{}, map[string]string{}
	}
	stem := dir + "/" + fileStem(name)
	for n, path := 2, stem+extension; ; n, path = n+1, fmt.Sprintf("%s-%d%s", stem, n, extension) {
		switch other := g.taken[strings.ToLower(path)]; {
		case other == "":
			g.files[path], g.taken[strings.ToLower(path)] = content, path
			return path, nil
		case bytes.Equal(g.files[other], content):
			return other, nil
		}
	}
}

// verbatim keeps text in a step's settings from being read as a reference.
func verbatim(text string) string { return strings.ReplaceAll(text, "${", "$${") }
