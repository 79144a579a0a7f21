package main

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/internal/authoring/devmode"
)

func TestDevIsChosenOnlyIfNoOtherNodeCanBeMeant(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, dir := range []string{".fairlead", "fairlead", "data"} {
		must(os.Mkdir(dir, 0o700))
	}
	write(t, "fairlead/contexts.yaml", "current: a\ncontexts: {a: {address: 'unix:saved.sock'}}")
	socket := filepath.Join(".fairlead", "dev.sock")
	defer must2(net.Listen("unix", socket)).Close()
	for name, tt := range map[string]struct {
		env  environment
		vars map[string]string
		want string
	}{
		"only dev":     {env: environment{nodePaths: []string{"missing"}}, want: "unix:" + socket},
		"stopped node": {env: environment{nodePaths: []string{"missing", "data"}}, want: defaultAddress},
		"context":      {env: environment{configDir: "."}, want: "unix:saved.sock"},
		"address":      {vars: map[string]string{addressEnv: "unix:other.sock"}, want: "unix:other.sock"},
		"token":        {vars: map[string]string{tokenEnv: "t"}, want: defaultAddress},
	} {
		c := &cli{env: tt.env}
		c.env.err = io.Discard
		c.env.getenv = func(name string) string { return tt.vars[name] }
		if got, err := c.selectConnection(); err != nil || got.Address != tt.want {
			t.Errorf("%s: got %s, %v; want %s", name, got.Address, err, tt.want)
		}
	}
}

func TestDeployDoesNotChooseDev(t *testing.T) {
	t.Chdir(t.TempDir())
	must(os.Mkdir(".fairlead", 0o700))
	defer must2(net.Listen("unix", filepath.Join(".fairlead", "dev.sock"))).Close()
	if devmode.FindSocket(".") == "" {
		t.Fatal("dev was not found, so the command would use the default socket")
	}
	write(t, "app.yaml", "hosts: {}")
	env := environment{getenv: func(string) string { return "" }}
	fairleadIn(t, env, "deploy", ".", "--dry-run", "--timeout", "1s").expect(t, exitInvalid, "no node is selected")
}

func TestBundledAdaptersAreDescribedOnlyWithoutANode(t *testing.T) {
	t.Chdir(t.TempDir())
	must(os.Mkdir("adapters", 0o700))
	for _, tt := range []struct {
		address, nodePath string
		want              int
	}{{"", "missing", 1}, {"unix:own.sock", "missing", 0}, {"", ".", 0}} {
		c := &cli{env: environment{executable: "fairlead", nodePaths: []string{tt.nodePath}, getenv: func(string) string { return "" }}}
		c.flags.Address = tt.address
		if got := c.offlineAdapterDirs(nil); len(got) != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}
