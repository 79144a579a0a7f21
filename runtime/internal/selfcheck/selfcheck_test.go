package selfcheck

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
)

func TestObstaclesNameTheGroupsTheyAffect(t *testing.T) {
	t.Setenv("FAIRLEAD_TEST_SET", "value")
	port := func(host, password string) config.SendPort {
		return config.SendPort{Host: host, Adapter: "ftp", Endpoint: map[string]any{"password": password}}
	}
	d := &config.Deployment{
		Hosts: map[string]config.Host{
			"bank": {Clustered: true}, "erp": {Clustered: true}, "fine": {Clustered: true}, "local": {},
			"mail": {Clustered: true, Limits: config.Limits{Memory: 1 << 30}},
		},
		ReceiveLocations: map[string]config.ReceiveLocation{"inbox": {Host: "mail", Keep: config.KeepCluster}},
		SendPorts: map[string]config.SendPort{
			"a": port("bank", "${secret:a}"), "b": port("erp", "${secret:b}"), "c": port("erp", "${command:vault read}"),
			"d": port("fine", "${env:FAIRLEAD_TEST_SET}"), "e": port("local", "${env:FAIRLEAD_TEST_UNSET}"),
		},
	}
	c := New(Config{
		Adapters: adapters.Of(), HasQueueServer: func() bool { return false },
		Resolver: config.Resolver{CommandDir: t.TempDir(), Secret: func(string) (string, error) { return "", errors.New("no key") }},
	})
	c.os = "windows"
	want := []string{
		"[mail] has no queue server",
		"[erp] cannot resolve a reference (command vault is missing",
		"[bank erp] cannot resolve a reference (no key)",
		"[mail] runs windows, where hosts.mail.limits.memory is not valid",
	}
	got := c.check(t.Context(), c.needsOf(t.Context(), d, false))
	if len(got) != len(want) {
		t.Fatalf("obstacles are %+v, want %q", got, want)
	}
	for i, o := range got {
		if text := fmt.Sprint(o.Groups, " ", o.Problem); !strings.HasPrefix(text, want[i]) || o.Remedy == "" {
			t.Errorf("obstacle %d is %+v, want %q", i, o, want[i])
		}
	}
}

func TestAdapterChecksResolvedProperties(t *testing.T) {
	t.Setenv("FAIRLEAD_TEST_DIR", "/mnt/in")
	adapter := config.AdapterFacts{Check: func(_ context.Context, _ bool, properties []byte) ([]config.Problem, error) {
		if strings.Contains(string(properties), "/mnt/in") {
			return []config.Problem{{Property: "directory"}}, nil
		}
		return nil, nil
	}}
	got := New(Config{}).rejected(t.Context(), adapter, endpoint{properties: map[string]any{"directory": "${env:FAIRLEAD_TEST_DIR}"}})
	if len(got) != 1 {
		t.Errorf("problems are %+v, want one", got)
	}
}
