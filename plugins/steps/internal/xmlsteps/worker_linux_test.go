package xmlsteps

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

// spyOn records the processes of a tool. signal reaches the latest one.
func spyOn(t *testing.T, name string) (started func() []string, signal func(syscall.Signal) error) {
	needEngines(t)
	path, err := exec.LookPath(name)
	must(t, err)
	reportsTermination() // it starts a process only once
	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/"+name, []byte("#!/bin/sh\necho $$ >>"+dir+"/pids\nexec "+path+` "$@"`), 0o700))
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	started = func() []string {
		pids, _ := os.ReadFile(dir + "/pids")
		return strings.Fields(string(pids))
	}
	t.Cleanup(func() { // runs after the steps are closed
		for _, pid := range started() {
			if _, err := os.Stat("/proc/" + pid); err == nil {
				t.Errorf("%s outlived its step", name)
			}
		}
	})
	return started, func(s syscall.Signal) error {
		pid, _ := strconv.Atoi(started()[len(started())-1])
		return syscall.Kill(pid, s)
	}
}

func TestMessagesShareAnXmllint(t *testing.T) {
	started, signal := spyOn(t, "xmllint")
	text := schema("", `<element name="a"><complexType><sequence><element name="n" type="int" maxOccurs="unbounded"/></sequence><attribute name="id" type="ID"/></complexType></element>`)
	s := open(t, XSD(), steptest.Config{With: with{"schemas": []string{"a"}}, Files: files{"a": text}})
	const valid = `<a id="x"><n>1</n></a>`
	before := len(started())
	for range 3 {
		expect(t, s, valid, valid)
		expect(t, s, "<a>\n<n>x\n- validates\ny</n></a>", "failed: the message does not match a: line 2: Element 'n': 'x*")
		expect(t, s, "<a>"+strings.Repeat("<n>1</n>", 30_000)+"</a>", "<a>*")      // more than a pipe holds
		expect(t, s, `<a><n xmlns="relative">1</n></a>`, "failed: *not expected*") // with a warning
		expect(t, s, "<a/>", "failed: the message does not match a: line 1: Element 'a': Missing child element(s). Expected is ( n ).")
	}
	if n := len(started()) - before; n != 1 {
		t.Errorf("the messages started %d processes, want 1", n)
	}

	must(t, signal(syscall.SIGKILL))
	expect(t, s, valid, valid)
	expect(t, s, "<a>"+strings.Repeat("<n>x</n>", 2*maxErrors)+"</a>", "failed: *'x'*")
	expect(t, s, "<a><"+strings.Repeat("n", 900)+` xml:id="1"/></a>`, "failed: *")
	expect(t, s, valid, valid)
	must(t, signal(syscall.SIGSTOP))
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if _, err := s.Run(ctx, steptest.Input{Content: []byte(valid)}); err == nil {
		t.Error("a message passed without a verdict")
	}

	var senders sync.WaitGroup
	for range 3 {
		senders.Go(func() {
			for range workerMessages / 2 {
				expect(t, s, valid, valid)
				expect(t, s, "<a><n>x</n></a>", "failed: *'x'*")
			}
		})
	}
	senders.Wait()
}

// moody copies a message's text, unless an element asks for something else.
var moody = sheet(`<x:param name="p"/><x:key name="k" match="n" use="."/><x:variable name="all" select="/a"/>`, `<o>
	<x:if test="note"><x:message><x:value-of select="note"/></x:message></x:if>
	<x:if test="stop"><x:message terminate="yes"><x:value-of select="stop"/></x:message></x:if>
	<x:if test="error"><x:value-of select="unknown()"/></x:if>
	<x:if test="wide"><x:for-each select="*"><x:value-of select="$all"/></x:for-each></x:if>
	<x:value-of select="concat($p, $all, count(key('k', 1)))"/></o>`)

func TestMessagesShareAnXsltproc(t *testing.T) {
	started, signal := spyOn(t, "xsltproc")
	if !reportsTermination() {
		t.Skip("needs libxslt 1.1.32 or later")
	}
	config := mapConfig(t, moody, with{})
	s := open(t, XSLT(), config)
	config.With = with{"stylesheet": "a.xsl", "parameters": with{"p": "p"}}
	other := open(t, XSLT(), config)
	before := len(started())
	long := strings.Repeat("x", 300_000) // more than a pipe holds
	for range 3 {
		expect(t, other, "<a>b</a>", "<o>pb0</o>")
		expect(t, s, "<a><n>1</n><n>1</n></a>", "<o>112</o>")
		expect(t, s, "<a>"+long+"</a>", "<o>"+long+"0</o>")
	}
	if n := len(started()) - before; n != 2 {
		t.Errorf("the messages started %d processes, want one for each set of parameters", n)
	}

	must(t, signal(syscall.SIGKILL))
	for _, c := range [][2]string{
		{"<a>after a crash</a>", "<o>after a crash0</o>"},
		{"<a><note>unable to parse -</note></a>", "<o>unable to parse -0</o>"},
		{"<a><stop>no orders</stop></a>", "failed: a.xsl failed: no orders"},
		{"<a><stop/></a>", "failed: a.xsl failed"},
		{"<a><error/></a>", "failed: *unknown*"},
		{`<a><b xmlns="relative">with a warning</b></a>`, "<o>with a warning0</o>"},
		{"<a>" + strings.Repeat("<wide/>", 15) + long + "</a>", "<o>x*x0</o>"}, // above maxWorkerOutput
	} {
		expect(t, s, c[0], c[1])
		expect(t, s, "<a>second</a>", "<o>second0</o>")
		expect(t, s, "<a>third</a>", "<o>third0</o>")
	}
	must(t, signal(syscall.SIGSTOP))
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if _, err := s.Run(ctx, steptest.Input{Content: []byte("<a/>")}); err == nil {
		t.Error("a message passed without a result")
	}

	var senders sync.WaitGroup
	for sender := range 3 {
		senders.Go(func() {
			for i := range workerMessages * 3 / 4 { // more than two workers take
				id := fmt.Sprint(sender, "-", i)
				expect(t, s, "<a>"+id+"</a>", "<o>"+id+"0</o>")
			}
		})
	}
	senders.Wait()
}

// The step's own parser refuses what is known to stop xsltproc, so this test bypasses it.
func TestXsltprocIsNotReusedAfterASyntaxError(t *testing.T) {
	needEngines(t)
	step, err := xsltSettings{Stylesheet: "a"}.newStep(sdk.StepEnv{Files: files{"a": moody}})
	must(t, err)
	defer step.engine.close()
	const broken = "<a></b>"
	file, err := os.Open(tooltest.WriteFile(t, t.TempDir(), "m", []byte(broken)))
	must(t, err)
	defer file.Close()
	err = step.engine.process(t.Context(), &message{file: file, size: int64(len(broken))}, io.Discard)
	match(t, fmt.Sprint(err), "a failed: *mismatch*")
	if w, ok := step.engine.(xsltproc).workers.Take(); ok {
		w.stop()
		t.Error("the worker was kept")
	}
}

func TestEqualStepsShareTheirWorkers(t *testing.T) {
	for name, c := range map[string]struct {
		step sdk.StepType
		with with
		text []byte
	}{
		"xmllint":  {XSD(), with{"schemas": []string{"a"}}, schema("", `<element name="a"/>`)},
		"xsltproc": {XSLT(), with{"stylesheet": "a"}, sheet("", "<a/>")},
	} {
		t.Run(name, func(t *testing.T) {
			started, _ := spyOn(t, name)
			if name == "xsltproc" && !reportsTermination() {
				t.Skip("needs libxslt 1.1.32 or later")
			}
			config := steptest.Config{With: c.with, Files: files{"a": c.text}}
			var last *steptest.Step
			var before int
			t.Run("first", func(first *testing.T) { // its end closes the first step
				s := open(first, c.step, config)
				last = open(t, c.step, config)
				before = len(started())
				expect(first, s, "<a/>", "<a/>")
			})
			expect(t, last, "<a/>", "<a/>")
			if n := len(started()) - before; n != 1 {
				t.Errorf("the steps started %d processes, want 1", n)
			}
		})
	}
}
