package main

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// Any node may validate a deployment, so the results must not depend on the operating system.
func TestWindowsPropertiesAreValidatedEverywhere(t *testing.T) {
	move := func(directory, to string) map[string]any {
		return map[string]any{"directory": directory, "after_delivery": "move", "move_to": to}
	}
	for _, c := range []struct {
		send       bool
		properties map[string]any
		want       string
	}{
		{false, move(`C:\in`, `c:\done\{{now:2006}}`), ""},
		{false, move(`\\server\share`, `done\{{now:2006}}`), ""},
		{true, map[string]any{"directory": `C:\{{file.name}}`, "name": "{{now:150405}}.xml"}, ""},
		{false, map[string]any{"directory": `C:in`}, "not an absolute path"},
		{false, map[string]any{"directory": `\in`}, "not an absolute path"},
		{false, map[string]any{"directory": `C:\in\*.xml`}, "does not allow"},
		{false, move(`C:\in\`, `C:/in`), "picked up again"},
		{false, move(`C:\in`, `D:\done`), "only within a drive or share"},
		{false, move(`\\server\share\in`, `..\..\done`), "only within a drive or share"},
		{true, map[string]any{"directory": `C:\out`, "name": "{{now:15:04}}.xml"}, "contains ':'"},
		{true, map[string]any{"directory": `C:\out\nul`}, "device"},
		{true, map[string]any{"directory": `C:\out\{{file.name}}\..\a`}, ". or .. element"},
		{true, map[string]any{"directory": `\\server\{{file.name}}`}, "one send port for each share"},
	} {
		_, err := decode[receiveProperties](t, c.properties)
		if c.send {
			_, err = decode[sendProperties](t, c.properties)
		}
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: got %v, want %q", c.properties, err, c.want)
		}
	}
}

func TestWindowsArchiveNameHasNoColon(t *testing.T) {
	p, err := decode[receiveProperties](t, map[string]any{"directory": `C:\in`, "after_delivery": "move", "move_to": `C:\done`, "move_name": "{{file.modified}}"})
	if err != nil {
		t.Fatal(err)
	}
	p = p.slashed()
	dir, name := p.Target(p.Directory, "a.txt", sdk.Item{Context: map[string]string{"file.modified": "03:04"}}, time.Now())
	if dir != "C:/done" || name != "03_04" {
		t.Errorf("got %s and %s, want C:/done and 03_04", dir, name)
	}
}

func TestDirectoryOfAnotherSystemIsNotOpened(t *testing.T) {
	foreign := map[string]any{"directory": `C:\out`}
	if onWindows {
		foreign["directory"] = "/out"
	}
	in, _ := decode[receiveProperties](t, foreign)
	out, _ := decode[sendProperties](t, foreign)
	_, sourceErr := openSource(t.Context(), in, quiet)
	_, sinkErr := openSink(t.Context(), out, quiet)
	for _, err := range []error{sourceErr, sinkErr} {
		if err == nil || !strings.Contains(err.Error(), "possible_owners") {
			t.Errorf("got %v, want a refusal with a remedy", err)
		}
	}
}
