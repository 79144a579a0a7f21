package xmlsteps

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
	"github.com/fairlead-io/fairlead/internal/steps/xmlengine"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type (
	with  = map[string]any
	files = map[string][]byte
)

func TestMain(m *testing.M) {
	stepBudget, deploymentBudget = time.Hour, time.Hour // a busy machine must not skip compilation
	m.Run()
}

func needEngines(t testing.TB) {
	t.Helper()
	for _, name := range []string{"xsltproc", "xmllint", xmlengine.Compiler()} {
		if _, err := exec.LookPath(name); err != nil || testing.Short() {
			t.Skipf("needs %s, and runs only without -short; run integration/servers/install xml mono", name)
		}
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sheet has top on line 2 and body on line 3.
func sheet(top, body string) []byte {
	return []byte(`<x:stylesheet version="1.0" xmlns:x="http://www.w3.org/1999/XSL/Transform" xmlns:u="urn:u" exclude-result-prefixes="u">` +
		"\n" + top + `<x:output omit-xml-declaration="yes"/><x:template match="/a">` + "\n" + body + `</x:template></x:stylesheet>`)
}

// scripted outputs the result of the function F for the message's text.
func scripted(code string) []byte {
	return sheet(`<script xmlns="urn:schemas-microsoft-com:xslt" language="C#" implements-prefix="u"><![CDATA[`+code+`]]></script>`, `<x:value-of select="u:F(string(.))"/>`)
}

func inUTF16(data []byte) []byte {
	data, _ = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes(data)
	return data
}

// permitted returns a command directory that allows scripts.
func permitted(t testing.TB) string {
	dir := t.TempDir()
	must(t, os.Mkdir(filepath.Join(dir, stylesheet.Permission), 0o700))
	return dir
}

func open(t testing.TB, step sdk.StepType, c steptest.Config) *steptest.Step {
	t.Helper()
	s, err := steptest.Open(t, step, c)
	must(t, err)
	return s
}

func mapConfig(t testing.TB, text []byte, settings with) steptest.Config {
	settings["stylesheet"] = "a.xsl"
	return steptest.Config{With: settings, Files: files{"a.xsl": text}, CommandDir: permitted(t)}
}

// expect matches the output, or the error after "failed: " or "retry: ", and returns it.
func expect(t testing.TB, s *steptest.Step, content, pattern string) (got string) {
	t.Helper()
	out, err := s.Run(t.Context(), steptest.Input{Content: []byte(content)})
	if _, failed := errors.AsType[*steptest.Failure](err); failed {
		got = "failed: " + err.Error()
	} else if err != nil {
		got = "retry: " + err.Error()
	} else {
		got = strings.TrimSuffix(string(out[0].Content), "\n")
	}
	match(t, got, pattern)
	return got
}

// match compares text with a pattern in which * is any text.
func match(t testing.TB, got, pattern string) {
	t.Helper()
	if !regexp.MustCompile(`(?s)^` + strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*") + `$`).MatchString(got) {
		t.Errorf("got %.1500q, want %q", got, pattern)
	}
}
