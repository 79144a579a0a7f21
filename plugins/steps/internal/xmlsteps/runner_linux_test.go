package xmlsteps

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/command"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

const misbehaving = `
int calls; static int total = 10; static readonly ArrayList seen = new ArrayList();
int Deep(int n) { return Deep(n + 1) + 1; }
public string F(string s) {
	Console.WriteLine("noise");
	switch (s) {
	case "pid": return "" + System.Diagnostics.Process.GetCurrentProcess().Id;
	case "state": return ++calls + " " + ++total + " " + seen.Add(s);
	case "newline": return "" + Environment.NewLine.Length;
	case "american": System.Threading.Thread.CurrentThread.CurrentCulture = new System.Globalization.CultureInfo("en-US"); return s;
	case "hang": System.Threading.Thread.Sleep(-1); break;
	case "exit": Environment.Exit(0); break;
	case "deep": return "" + Deep(0);
	case "grow": seen.Add(new string('x', 100000000)); goto case "hang";
	}
	return DateTime.Parse(s).ToString("yyyy-MM-dd");
}`

func TestRunner(t *testing.T) {
	needEngines(t)
	var pid int
	t.Cleanup(func() { // runs after the step is closed
		if pid > 0 && syscall.Kill(pid, 0) == nil {
			t.Errorf("runner %d outlived its step", pid)
		}
	})
	s := open(t, XSLT(), mapConfig(t, scripted(misbehaving), with{"culture": "en-GB", "max_memory": 128 << 20}))
	findRunner := func() {
		var err error
		pid, err = strconv.Atoi(expect(t, s, "<a>pid</a>", "*"))
		must(t, err)
	}
	findRunner()
	for range 3 {
		expect(t, s, "<a>state</a>", "1 11 0")
		expect(t, s, "<a>03/04/2026</a>", "2026-04-03")
		expect(t, s, "<a>american</a>", "american")
		expect(t, s, "<a>never</a>", "failed: a.xsl failed: *DateTime*")
	}
	expect(t, s, "<a>newline</a>", "2")
	expect(t, s, "<a>pid</a>", strconv.Itoa(pid))

	must(t, syscall.Kill(pid, syscall.SIGKILL))
	expect(t, s, "<a>state</a>", "1 11 0")
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if _, err := s.Run(ctx, steptest.Input{Content: []byte("<a>hang</a>")}); err == nil {
		t.Error("a script that hangs succeeded")
	}
	expect(t, s, "<a>grow</a>", "failed: *max_memory")
	expect(t, s, "<a>deep</a>", "failed: *")
	expect(t, s, "<a>exit</a>", "failed: the engine crashed*")
	findRunner()
}

func TestScriptsRunOnlyWithPermission(t *testing.T) {
	needEngines(t)
	ran := filepath.Join(t.TempDir(), "ran")
	// Static fields in two classes need a new process for each message.
	c := mapConfig(t, scripted(`static object mark = System.IO.Directory.CreateDirectory("`+ran+`"); class B { public static int n; }
		public int F(string s) { return mark == null ? 0 : ++B.n; }`), with{})
	for _, dir := range []string{"", t.TempDir()} {
		_, err := steptest.Open(t, XSLT(), steptest.Config{With: c.With, Files: c.Files, CommandDir: dir})
		match(t, fmt.Sprint(err), "*does not allow scripts*xslt-scripts*")
	}
	if _, err := os.Stat(ran); err == nil {
		t.Fatal("validation ran the script")
	}
	s := open(t, XSLT(), c)
	expect(t, s, "<a/>", "1")
	expect(t, s, "<a/>", "1")
	must(t, os.Remove(ran))
	must(t, os.Remove(filepath.Join(c.CommandDir, stylesheet.Permission)))
	expect(t, s, "<a/>", "retry: *does not allow scripts*")
}

func TestExtensionObjects(t *testing.T) {
	needEngines(t)
	c := mapConfig(t, sheet("", `<x:value-of select="u:Next()"/>`), with{"extensions": "e.xml"})
	c.Files["e.xml"] = inUTF16([]byte(`<ExtensionObjects><ExtensionObject Namespace="urn:u" AssemblyName="Acme, Version=0.0.0.0, Culture=neutral, PublicKeyToken=null" ClassName="Counter"/></ExtensionObjects>`))
	_, err := steptest.Open(t, XSLT(), steptest.Config{With: c.With, Files: c.Files})
	match(t, fmt.Sprint(err), "*does not allow scripts*")
	_, err = steptest.Open(t, XSLT(), c)
	match(t, fmt.Sprint(err), "*cannot load its extensions*Acme*xslt-scripts*")
	source := tooltest.WriteFile(t, filepath.Join(c.CommandDir, stylesheet.Permission), "Acme.cs", []byte(`public class Counter { int n; public int Next() { return ++n; } }`))
	tooltest.Run(t, ".", nil, "mcs", "-target:library", source)
	s := open(t, XSLT(), c)
	expect(t, s, "<a/>", "1")
	expect(t, s, "<a/>", "1")
}

// BenchmarkScriptedMap compares the xslt step with the biztalk-map command, one message at a time.
func BenchmarkScriptedMap(b *testing.B) {
	needEngines(b)
	const recipes = "../../../../configs/recipes/"
	text, err := os.ReadFile(recipes + "maps/OrderToInvoice.xsl")
	must(b, err)
	order, err := os.ReadFile(recipes + "order.xml")
	must(b, err)
	c := mapConfig(b, text, with{})
	tooltest.Run(b, ".", nil, "sh", recipes+"biztalk-map/install", c.CommandDir)
	step := open(b, XSLT(), c)
	c.With = with{"run": []string{"biztalk-map", "a.xsl"}}
	old := open(b, command.Step(), c)
	want := expect(b, step, string(order), "<Invoice*")
	rate := func(s *steptest.Step, n int) float64 {
		start := time.Now()
		for range n {
			if out, err := s.Run(b.Context(), steptest.Input{Content: order}); err != nil || string(out[0].Content) != want {
				b.Fatalf("got %v, %v; want %s", out, err, want)
			}
		}
		return float64(n) / time.Since(start).Seconds()
	}
	var ours, theirs float64
	for b.Loop() {
		ours, theirs = rate(step, 2000), rate(old, 5)
	}
	b.ReportMetric(ours, "msgs/s")
	b.ReportMetric(theirs, "command-msgs/s")
	b.ReportMetric(ours/theirs, "ratio")
}
