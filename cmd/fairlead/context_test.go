package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestConnectionPrecedence(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	write(t, "prod.token", "secret-token\n")
	write(t, "node.yaml", "node: {name: node-a, data_dir: /data}\nlisten: {socket: /data/s}\ncluster: {gossip_key: \"${file:/missing}\"}\n")
	env := environment{configDir: dir, getenv: func(string) string { return "" }}
	for _, args := range []string{"create prod --address https://prod:7948 --token-file prod.token", "create test --address test.sock", "use prod"} {
		if r := fairleadIn(t, env, strings.Fields("context "+args)...); r.code != exitOK {
			t.Fatalf("context %s: %+v", args, r)
		}
	}
	token := must2(filepath.Abs("prod.token"))
	prod, test := connection{Address: "https://prod:7948", TokenFile: token}, connection{Address: "unix:" + must2(filepath.Abs("test.sock"))}
	for name, tt := range map[string]struct {
		flags connectionFlags
		vars  map[string]string
		want  connection
	}{
		"current context":                {want: prod},
		"context from the environment":   {vars: map[string]string{contextEnv: "test"}, want: test},
		"--context over the environment": {flags: connectionFlags{contextName: "test"}, vars: map[string]string{addressEnv: "unix:/e"}, want: test},
		// The current context's token must not be sent to another address.
		"address from the environment": {vars: map[string]string{addressEnv: "unix:/e"}, want: connection{Address: "unix:/e"}},
		"--address":                    {flags: connectionFlags{connection: connection{Address: "unix:/f"}}, want: connection{Address: "unix:/f"}},
		"--config":                     {flags: connectionFlags{nodeFile: "node.yaml"}, vars: map[string]string{addressEnv: "unix:/e"}, want: connection{Address: "unix:/data/s"}},
		"--address with --context": {
			flags: connectionFlags{connection: connection{Address: "https://prod2:7948"}, contextName: "prod"},
			want:  connection{Address: "https://prod2:7948", TokenFile: token},
		},
	} {
		c := &cli{flags: tt.flags, env: environment{configDir: dir, getenv: func(name string) string { return tt.vars[name] }}}
		if got, err := c.selectConnection(); got != tt.want || err != nil {
			t.Errorf("%s: got %+v, %v; want %+v", name, got, err, tt.want)
		}
	}
	if strings.Contains(string(must2(os.ReadFile("fairlead/contexts.yaml"))), "secret-token") {
		t.Error("the contexts file contains the token")
	}
}

func TestEnvironmentTokenStaysWithItsAddress(t *testing.T) {
	vars := map[string]string{addressEnv: "unix:/prod", tokenEnv: "prod-token"}
	env := environment{configDir: t.TempDir(), getenv: func(name string) string { return vars[name] }}
	if r := fairleadIn(t, env, "context", "create", "test", "--address", "unix:/test"); r.code != exitOK {
		t.Fatalf("context create: %+v", r)
	}
	for name, want := range map[string]string{"": "prod-token", "test": ""} {
		client := must2((&cli{flags: connectionFlags{contextName: name}, env: env}).dial())
		if client.Token != want {
			t.Errorf("--context %q: got token %q, want %q", name, client.Token, want)
		}
		client.Close()
	}
}

func TestContextLifecycle(t *testing.T) {
	address := serve(t, healthyNode())
	env := environment{configDir: t.TempDir(), getenv: func(string) string { return "" }}
	for _, step := range []struct {
		args, want string
		code       int
	}{
		{"context create edi", "needs --address", exitInvalid},
		{"context create edi --token=x --address=" + address, "does not store tokens", exitInvalid},
		{"context create edi --address=" + address, "Saved context edi", exitOK},
		{"context use other", `no context "other"`, exitNotFound},
		{"host ls --context=edi", "intake", exitOK},
		{"context use edi", "Using context edi", exitOK},
		{"context ls", "edi   yes", exitOK},
		{"context unset -o json", `"current": ""`, exitOK},
		{"context use edi", "Using context edi", exitOK},
		{"context delete edi -o json", `"current": ""`, exitOK},
		{"host ls --context=edi", `no context "edi"`, exitInvalid},
	} {
		if r := fairleadIn(t, env, strings.Fields(step.args)...); r.code != step.code || !strings.Contains(r.out+r.err, step.want) {
			t.Fatalf("%s: got %+v, want exit status %d and %q", step.args, r, step.code, step.want)
		}
	}
}
