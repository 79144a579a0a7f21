package sdk_test

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type settings struct {
	Prefix string `json:"prefix" jsonschema:"required" jsonschema_description:"Text to put before the content."`
}

var step = sdk.NewStep(sdk.StepInfo{Name: "prefix", Summary: "Adds a prefix."},
	func(_ context.Context, s settings, _ sdk.StepEnv) (sdk.Step, error) {
		return sdk.StepFunc(func(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
			_, err := io.Copy(out.Replace(""), io.MultiReader(strings.NewReader(s.Prefix), in.Content))
			return err
		}), nil
	})

type properties struct {
	Address  string       `json:"address" jsonschema:"required" reach:"443" source:"true" jsonschema_description:"Server, as host:port."`
	User     string       `json:"user" jsonschema:"required" source:"true" jsonschema_description:"Account on the server."`
	Password sdk.Secret   `json:"password,omitempty" jsonschema_description:"Password for the server."`
	Timeout  sdk.Duration `json:"timeout" jsonschema:"default=30s" jsonschema_description:"Timeout for each request."`
}

// The declarations above are those of the guides.
func TestGuidesShowTestedCode(t *testing.T) {
	read := func(path string) string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Join(strings.Fields(string(text)), " ")
	}
	for _, c := range []struct{ guide, start, source string }{
		{"writing-a-step.md", "type settings", "guides_test.go"},
		{"writing-an-adapter.md", "type properties", "guides_test.go"},
		{"writing-an-adapter.md", "var content", "example_listener_test.go"},
	} {
		code := regexp.MustCompile("```go (" + c.start + ".*?) (func main|```)").FindStringSubmatch(read("../docs/" + c.guide))
		if code == nil || !strings.Contains(read(c.source), code[1]) {
			t.Errorf("%s: the code that starts with %q differs from %s", c.guide, c.start, c.source)
		}
	}
}

func TestGuideStep(t *testing.T) {
	steptest.Conformance(t, steptest.Case{
		Step: step, Config: steptest.Config{With: map[string]any{"prefix": "> "}},
		Samples: []steptest.Input{{Name: "a.txt", Content: []byte("order")}},
	})
}

func TestGuideProperties(t *testing.T) {
	p, err := sdk.DecodeProperties[properties]([]byte(`{"address": "dav.example.com:443", "user": "edi"}`))
	if err != nil || p.Timeout.D() != 30*time.Second {
		t.Errorf("got %+v, %v; want the default timeout", p, err)
	}
}

func TestExamplesImportOnlyPublicPackages(t *testing.T) {
	names, _ := filepath.Glob("example*_test.go")
	if len(names) == 0 {
		t.Fatal("found no examples")
	}
	for _, name := range names {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(source), "/internal/") {
			t.Errorf("%s imports an internal package, so other modules cannot copy it", name)
		}
	}
}
