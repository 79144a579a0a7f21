package bindings

import (
	"fmt"
	"strings"
	"testing"
)

func TestPasswordsOutsidePasswordFieldsAreNotCopied(t *testing.T) {
	const url = "https://a.example/"
	for _, port := range []string{
		webPort("out", "FTP", "", "serverAddress=u:CANARY@a.example|account=CANARY|beforePut=SITE X;pass CANARY|other=<Password>CANARY</Password>", fromIn, ""),
		webPort("out", "HTTP", url+"hooks/CANARY0123456789abcdef?pwd=CANARY{", "", fromIn, ""),
		webPort("out", "WCF-WebHttp", url, "HttpHeaders=X-A: Bearer CANARY\nX-B: https://u:CANARY@a.example/", fromIn, ""),
		sendPort("out", "BTS.InboundTransportLocation == ftp://u:CANARY@a.example/ || FTP.Password == CANARY", ""),
	} {
		if got := fmt.Sprint(importFlow(t, nil, receivePort("in", "", ""), port).Result); strings.Contains(strings.ToUpper(got), "CANARY") {
			t.Error(got)
		}
	}
	if _, err := Read([]File{exportOf(sendPort("out", "", "<Password>a&CANARY</Password>"))}); err == nil || strings.Contains(err.Error(), "CANARY") {
		t.Error(err)
	}
}

func TestConnectionStringsInMapsLoseTheirPasswords(t *testing.T) {
	for text, want := range map[string]string{
		`&quot;Data Source=db;Password=a&amp;b&quot;,1`: `&quot;Data Source=db;Password=REMOVED&quot;,1`,
		`Open("PWD={a;b};DSN=db")`:                      `Open("PWD=REMOVED;DSN=db")`,
		`"Server=db;Password=" + p`:                     `"Server=db;Password=" + p`,
		`<Login server="{a}" password="{b}"/>`:          `<Login server="{a}" password="{b}"/>`,
	} {
		if got := string(withoutPasswords([]byte(text))); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	a := newArtifacts("string")
	a.Maps[0].XSLT = append(a.Maps[0].XSLT, `<!-- "Server=db;Pwd=CANARY" -->`...)
	f := a.convert(t, receivePort("in", xmlReceive, transforms("Acme.Bill")), sendPort("out", fromIn, ""))
	if f.lacks("in", "password was not imported"); strings.Contains(fmt.Sprintf("%s", f.Result.Files), "CANARY") {
		t.Error("the map still has its password")
	}
}
