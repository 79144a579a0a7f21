package files_test

import (
	"cmp"
	"errors"
	"io/fs"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// deliver sends a message in two steps if the port can.
func deliver(t *testing.T, k stagingSink, m *sdk.Message) error {
	t.Helper()
	if !k.Stages() {
		return k.Send(t.Context(), m)
	}
	receipt, err := k.Stage(t.Context(), m)
	if err != nil {
		return err
	}
	if _, err := k.Publish(t.Context(), m, receipt, false); err != nil {
		return err
	}
	return k.Release(t.Context(), receipt)
}

func isPlain(err error) bool {
	return err != nil && !sdk.IsDisconnected(err) && !sdk.IsPermanent(err) && !sdk.IsBusy(err) && !sdk.IsUnanswered(err)
}

func TestDirectoryOfOneMessageFailsOnlyThatMessage(t *testing.T) {
	refuse := func(err error) func(*process) {
		return func(p *process) {
			p.dirs["out/acme"] = true
			p.intercept = func(call, _ string, do func() error) error {
				if call == "create" {
					return err
				}
				return do()
			}
		}
	}
	for name, c := range map[string]struct {
		port   files.Port
		change func(*process)
		outage bool
	}{
		"missing":                 {},
		"missing, write-only":     {port: files.Port{Placement: files.Placement{WriteOnly: true}}},
		"missing at the rename":   {port: files.Port{TemporaryDirectory: "tmp"}},
		"a file":                  {port: files.Port{Placement: files.Placement{CreateDirectories: true}}, change: func(p *process) { p.put("out/acme", "") }},
		"forbidden":               {change: refuse(fs.ErrPermission)},
		"fixed part missing":      {change: func(p *process) { delete(p.dirs, "out") }, outage: true},
		"unmounted":               {port: files.Port{Marker: "mounted"}, outage: true},
		"date":                    {port: files.Port{Directory: template(t, "out/{{now:2006}}")}, outage: true},
		"full":                    {change: refuse(files.NoSpace(errBroke)), outage: true},
		"read-only":               {change: refuse(files.Refused(errors.New("read-only file system"))), outage: true},
		"temporary one forbidden": {port: files.Port{TemporaryDirectory: "tmp"}, change: refuse(fs.ErrPermission), outage: true},
	} {
		t.Run(name, func(t *testing.T) {
			p := &process{memory: newMemory()}
			if c.change != nil {
				c.change(p)
			}
			c.port.Directory = template(t, cmp.Or(c.port.Directory.String(), "out/{{custom.customer}}"))
			c.port.Name, c.port.Placement.IfExists = template(t, "order.xml"), files.ExistsReplace
			k, m := files.NewSink(c.port, p, env(t)).(stagingSink), newMessage(t, "order")
			m.Context = map[string]string{"custom.customer": "acme"}
			check := func(step string, err error) {
				if sdk.IsDisconnected(err) != c.outage || isPlain(err) == c.outage || sdk.IsNotSent(err) == c.outage {
					t.Errorf("%s: got %v, want outage = %v", step, err, c.outage)
				}
			}
			for range 2 {
				check("send", k.Send(t.Context(), m))
				if got, err := k.Probe(t.Context(), m); !c.outage && (got != sdk.Absent || err != nil) {
					t.Errorf("probe: got %v, %v, want Absent", got, err)
				}
				m.Attempted = true
			}
			check("staged send", deliver(t, k, m))
		})
	}
}
