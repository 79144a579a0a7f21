package stepconfig

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestOfflineRegistryStepNeedsNoConnection(t *testing.T) {
	steps := []config.Step{{Step: "registry", With: map[string]any{
		"action": "decode", "key": true, "url": "https://schemas.example", "password": "${secret:schemas}", "test_schemas": []any{"a"},
	}}}
	for offline, want := range map[bool]string{true: `{"action":"decode","key":true,"schemas":["a"]}`, false: ""} {
		built, err := Build(steps, Env{Offline: offline})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := built[0].Properties(t.Context()); string(got) != want || (err == nil) != offline {
			t.Errorf("offline %t: got %s, %v, want %s", offline, got, err, want)
		}
	}
}
