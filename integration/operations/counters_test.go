package operations

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const numberedFiles = `
application: pay
counters: {file: {per: "{{filename}}", digits: 3}}
receive_locations:
  in: {adapter: file, endpoint: {directory: DIR/in, stable_for: 0s}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {adapter: file, counters: [file], endpoint: {directory: DIR/out, name: "{{filename}}{{counter.file}}", if_exists: replace}}
`

func TestRestoreRepeatsNoNumber(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.Init("edi")
	m.startHealthy()
	in := m.folder("in")
	out := m.folder("out")
	m.deploy(numberedFiles)
	in.put("a")
	in.has()
	m.Run("backup", "edi.age")
	in.put("b")
	in.has()
	m.Stop()
	if err := os.RemoveAll(filepath.Join(m.Dir, "data")); err != nil {
		t.Fatal(err)
	}
	m.Run("restore", "edi.age", "-c", "node.yaml")
	m.startHeld()
	m.AwaitOutput("pay.file, which is on hold", "status")
	m.Run("location", "release", "pay.in", "--as", "new")
	in.put("b")
	in.put("c")
	m.AwaitOutput("in-flight", "message", "list")
	m.AwaitOutput("This key is new", "counter", "set", "pay.file", "999", "--key", "b")
	m.AwaitOutput("held", "counter", "show", "pay.file")
	m.Run("counter", "release", "pay.file")
	out.has("a001", "b001", "b999", "c001")

	m.AwaitOutput("has run out of numbers", "status")
	if text, err := m.Try("counter", "set", "pay.file", "2", "--key", "b"); err == nil || !strings.Contains(text, "--force") {
		t.Errorf("a lower number: got %v: %s", err, text)
	}
	m.Run("counter", "set", "pay.file", "2", "--key", "b", "--force")
	m.Run("counter", "forget", "pay.file", "--key", "a")
	for _, event := range []string{"from 1000 to 2", "counter-released", "counter-forgotten"} {
		m.AwaitOutput(event, "events")
	}
	m.AwaitOutput("nothing needs attention", "status")
}

func TestMovedFlowRepeatsNoNumber(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.Init("edi")
	m.startHealthy()
	in := m.folder("in")
	out := m.folder("out")
	app := strings.Replace(numberedFiles, `per: "{{filename}}"`, "start: 700", 1)
	m.deploy(app)
	m.Run("port", "stop", "pay.out")
	in.put("a")
	m.AwaitOutput("701", "counter", "show", "pay.file")

	m.deploy("application: pay\nhosts: {idle: {clustered: true}}\ncounters: {file: {}}")
	m.deploy(strings.Replace(app, "application: pay", "application: billing", 1))
	m.AwaitOutput("billing.file, which is on hold", "status")
	m.Run("counter", "release", "billing.file")
	in.put("b")
	out.has("a700", "b701")
}

func TestEachFlowTestStartsItsCounters(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	app := strings.NewReplacer("DIR", m.Dir, `per: "{{filename}}"`, "start: 7").Replace(numberedFiles)
	m.file("app.yaml", app)
	for _, test := range []string{"first", "second"} {
		for _, file := range []string{"input/a", "input/b", "expected/out/a007", "expected/out/b008"} {
			path := filepath.Join("tests", test, file)
			if err := os.MkdirAll(filepath.Join(m.Dir, filepath.Dir(path)), 0o700); err != nil {
				t.Fatal(err)
			}
			m.file(path, "content")
		}
	}
	m.Run("test")
}
