package main

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
)

func TestImportBindingsPrintsOnlyDeploymentToStdout(t *testing.T) {
	r := fairlead(t, "import", "bindings", "--timezone", "Europe/Paris", "--clustered", "SendHost", "../../internal/authoring/bindings/testdata/estate.xml")
	if r.code != 0 || !strings.HasPrefix(r.out, "# Generated from") || !strings.Contains(r.out, "# Receive locations start as soon as this file is deployed.") || !strings.Contains(r.out, "send-host:\n    clustered: true") {
		t.Errorf("exit %d, printed\n%s", r.code, r.out)
	}
	for _, want := range []string{"estate.xml:4: orchestration Estate.Processes.Approve", "fairlead secret set shop-at-pop-example",
		"send port Web is incomplete:\n", "WCF-WSHttp needs WS-Addressing", "6 of 16 endpoints complete."} {
		if !strings.Contains(r.err, want) {
			t.Errorf("standard error does not say %q", want)
		}
	}
}

func TestImportBindingsRejectsInvalidInput(t *testing.T) {
	const estate = "../../internal/authoring/bindings/testdata/estate.xml"
	for want, args := range map[string][]string{
		`no host "Nowhere" in the bindings; the hosts are PaymentHost, ReceiveHost, SendHost`: {"--clustered", "Nowhere", estate},
		`time zone "Pariss"`: {"--timezone", "Pariss", estate},
		"use a letter":       {"--drive", "data=/srv", estate},
		"no such file":       {"missing.xml"},
	} {
		if r := fairlead(t, append([]string{"import", "bindings"}, args...)...); r.code != 2 || !strings.Contains(r.err, want) {
			t.Errorf("%v: exit %d, %q, want 2 and %q", args, r.code, r.err, want)
		}
	}
}

func TestImportBindingsAsksForZoneAndClusters(t *testing.T) {
	env := environment{in: lineByLine("Europe/Paris\n", "SendHost\n"), terminal: true, keyboard: true}
	r := fairleadIn(t, env, "import", "bindings", "../../internal/authoring/bindings/testdata/estate.xml")
	if r.code != 0 || !strings.Contains(r.out, "timezone: Europe/Paris") || !strings.Contains(r.out, "send-host:\n    clustered: true") {
		t.Errorf("exit %d, %s\n%s", r.code, r.err, r.out)
	}
}

func TestImportBindingsStopsOnSignal(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	in, feed := io.Pipe()
	defer feed.Close()
	go func() {
		io.WriteString(feed, "<BindingInfo>") // returns once the command is reading
		cancel()
	}()
	err := run(ctx, []string{"import", "bindings", "-"}, environment{in: in, out: io.Discard, err: io.Discard, getenv: func(string) string { return "" }})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

// lineByLine returns one text per read, as a terminal does.
func lineByLine(texts ...string) io.Reader {
	readers := make([]io.Reader, len(texts))
	for i, text := range texts {
		readers[i] = strings.NewReader(text)
	}
	return io.MultiReader(readers...)
}

func TestImportWarnsIfNothingWouldMove(t *testing.T) {
	const out = `<SendPortCollection><SendPort Name="out"><PrimaryTransport><Address>/out/%MessageID%</Address><TransportType Name="FILE"/></PrimaryTransport>
<Filter><Group><Statement Property="BTS.ReceivePortName" Operator="0" Value="in"/></Group></Filter></SendPort></SendPortCollection>`
	for want, ports := range map[string]string{
		"no receive locations":  "",
		"every flow is blocked": `<ReceivePort><ReceiveLocations><ReceiveLocation Name="in"/></ReceiveLocations></ReceivePort>`,
		"disabled in BizTalk": `<ReceivePort Name="in"><ReceiveLocations><ReceiveLocation Name="in"><Address>/in/*</Address>
<ReceiveLocationTransportType Name="FILE"/><Enable>false</Enable></ReceiveLocation></ReceiveLocations></ReceivePort>`,
	} {
		for command, code := range map[string]int{"import bindings -": exitOK, "import bindings --require-flow -": exitFailed} {
			in := strings.NewReader("<BindingInfo>" + out + "<ReceivePortCollection>" + ports + "</ReceivePortCollection></BindingInfo>")
			if r := fairleadIn(t, environment{in: in}, strings.Fields(command)...); r.code != code || !strings.Contains(r.err, want) {
				t.Errorf("%s: exit %d, %q, want %d and %q", command, r.code, r.err, code, want)
			}
		}
	}
}
