package xmlsteps

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func TestMessagesShareALinter(t *testing.T) {
	needEngines(t)
	xmllint, err := exec.LookPath("xmllint")
	must(t, err)
	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/xmllint", []byte("#!/bin/sh\necho $$ >>"+dir+"/pids\nexec "+xmllint+` "$@"`), 0o700))
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	started := func() []string {
		pids, _ := os.ReadFile(dir + "/pids")
		return strings.Fields(string(pids))
	}
	signal := func(s syscall.Signal) error {
		pid, _ := strconv.Atoi(started()[len(started())-1])
		return syscall.Kill(pid, s)
	}
	t.Cleanup(func() { // runs after the step is closed
		if signal(0) == nil {
			t.Error("xmllint outlived its step")
		}
	})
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
		t.Errorf("the messages started %d linters, want 1", n)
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
			for range linterMessages / 2 {
				expect(t, s, valid, valid)
				expect(t, s, "<a><n>x</n></a>", "failed: *'x'*")
			}
		})
	}
	senders.Wait()
}
