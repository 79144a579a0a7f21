package outputs

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"maps"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/runtime/config"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

type memory map[string]string

func (memory) CheckFit(...int64) error { return nil }

func (m memory) Output(key string, r io.Reader) error {
	data, err := io.ReadAll(r)
	m[key] = string(data)
	return err
}

func (m memory) HasContent(key string, _ int) []int {
	if _, ok := m[key]; ok {
		return []int{0}
	}
	return nil
}

func TestCopiesNeverHaveCredentials(t *testing.T) {
	mask.Secret("${secret:soap}", "soap-key-4711")
	soap := config.Step{Step: "soap", With: map[string]any{"headers": "<Key>${secret:soap}</Key>"}}
	copiesToken := config.Step{Step: "transform", With: map[string]any{"program": `$context["http.query.token"]`}}
	signs := config.Step{Step: "pgp", With: map[string]any{"private_keys": []any{"${secret:soap}"}}}
	compress := config.Step{Step: "compress"}
	const notStored = ""
	for name, c := range map[string]struct {
		steps         []config.Step
		response      bool
		content, want string
	}{
		"plain output":                   {steps: []config.Step{soap}, content: `{"token":"mine"}`, want: `{"token":"mine"}`},
		"a step's secret":                {steps: []config.Step{soap}, content: "<Key>soap-key-4711</Key>", want: "<Key>${secret:soap}</Key>"},
		"the sender's credential":        {steps: []config.Step{copiesToken}, content: "key senders-token", want: "key ***"},
		"a compressed secret":            {steps: []config.Step{soap, compress}, content: "gzip", want: notStored},
		"a compressed credential":        {steps: []config.Step{copiesToken, compress}, content: "gzip", want: notStored},
		"a key that is never written":    {steps: []config.Step{signs, compress}, content: "gzip", want: "gzip"},
		"an echo of a remote port's key": {response: true, content: "bad key remote-key-4711", want: "bad key ${secret:remote}"},
		"an issued token":                {response: true, content: `{"access_token":"new"}`, want: `{"access_token":"***"}`},
	} {
		store := memory{}
		a := Archive{
			Store: store, HideCredentials: credential.Declared().Properties,
			Deployment: &config.Deployment{SendPorts: map[string]config.SendPort{"erp": {Steps: c.steps, Endpoint: map[string]any{"key": "${secret:remote}"}}}},
			Resolve: func(ctx context.Context, properties map[string]any) ([]byte, error) {
				return config.Resolver{Secret: func(string) (string, error) { return "remote-key-4711", nil }}.Resolve(ctx, properties)
			},
		}
		sum := sha256.Sum256([]byte(c.content))
		err := a.Add(t.Context(), Output{
			Route: Route{Port: "erp", Properties: map[string]string{"http.query.token": "senders-token"}}, Message: "m", Response: c.response,
			Part: &adapterpb.Part{Sha256: sum[:], Content: &adapterpb.Part_Inline{Inline: []byte(c.content)}},
		})
		want := memory{}
		if c.want != notStored {
			want[Key("m", hex.EncodeToString(sum[:]), c.want != c.content)] = c.want
		}
		if err != nil || !maps.Equal(store, want) {
			t.Errorf("%s: stored %q (%v), want %q", name, store, err, want)
		}
	}
}
