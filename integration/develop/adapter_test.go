//go:build unix

package develop

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

// versionEnv makes the test binary run as the adapter "erp", in the given version.
const versionEnv = "ERP_VERSION"

func TestMain(m *testing.M) {
	version := os.Getenv(versionEnv)
	if version == "" {
		os.Exit(m.Run())
	}
	sdk.Serve(sdk.Adapter{
		Name: "erp", Version: version, Summary: "Discards messages.",
		Send: sdk.Sends(func(_ context.Context, _ struct{}, env sdk.Env) (sdk.Sink, error) {
			env.Log.Info("opened by version " + version)
			return erp{env}, nil
		}),
	})
}

type erp struct{ env sdk.Env }

func (e erp) Send(context.Context, *sdk.Message) error {
	return nil
}

func (erp) Close() error { return nil }

const toERP = `
receive_locations:
  inbox: {adapter: file, endpoint: {directory: in, stable_for: 0s}, to: [orders]}
send_ports:
  orders: {adapter: erp, endpoint: {}}
`

// build installs a version of the adapter in dir.
func (p project) build(dir, version string) {
	self, err := os.Executable()
	p.must(err)
	p.write(dir+"/.new", fmt.Sprintf("#!/bin/sh\n%s=%s exec %q\n", versionEnv, version, self))
	built := filepath.Join(p.dir, dir, ".new")
	p.must(os.Chmod(built, 0o700))
	p.must(os.Rename(built, filepath.Join(p.dir, dir, "fairlead-adapter-erp")))
}

func TestDevFindsAndReloadsTheProjectsAdapter(t *testing.T) {
	skipIfShort(t)
	p := newProject(t)
	p.write("app.yaml", toERP)
	p.dev("")
	p.await("dev.log", `there is no adapter "erp"`)
	for _, version := range []string{"1.0.0", "1.1.0"} {
		p.build("adapters", version)
		p.await("dev.log", "reloaded   adapter erp "+version)
		p.await(".fairlead/node.log", "opened by version "+version)
	}
}

func TestAdaptersFlagComesFirstAndHidesNothing(t *testing.T) {
	skipIfShort(t)
	p := newProject(t)
	p.write("app.yaml", toERP)
	p.build("adapters", "1.0.0")
	p.build("other", "2.0.0")
	p.dev("--adapters other")
	p.await(".fairlead/node.log", "opened by version 2.0.0")
}
