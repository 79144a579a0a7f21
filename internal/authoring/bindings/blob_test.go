package bindings

import (
	"fmt"
	"html"
	"strings"
	"testing"
)

// blobEndpoint makes a FILE endpoint use Blob Storage. Settings are written as "KEY=VALUE ...", and
// the last value of a key counts.
func blobEndpoint(endpoint, settings string) string {
	var xml string
	for _, setting := range strings.Fields("ConnectionString=AccountName=acme;AccountKey=HUSH;EndpointSuffix=example BlobContainerName=orders " + settings) {
		key, value, _ := strings.Cut(setting, "=")
		xml += fmt.Sprintf(`<%s vt="8">%s</%[1]s>`, key, html.EscapeString(value))
	}
	element := "TransportTypeData"
	if strings.HasPrefix(endpoint, "<ReceivePort") {
		element = "ReceiveLocation" + element
	}
	return strings.Replace(endpoint, `Name="FILE"/>`, fmt.Sprintf(`Name="AzureBlobStorage"/><%s>%s</%[1]s>`, element, html.EscapeString("<CustomProps>"+xml+"</CustomProps>")), 1)
}

func TestBlobEndpoints(t *testing.T) {
	for _, c := range []struct{ of, settings, want, lacks string }{
		{"in", "BlobNamePrefix=eu/new/ ParallelDownloads=4", "url=https://acme.blob.example container=orders account=acme directory=eu/new max_depth=32 sas_token=<nil>", ""},
		{"in", "ConnectionString=BlobEndpoint=https://files.example/?sig=HUSH;SharedAccessSignature=sv=1&sig=HUSH", "url=https://files.example sas_token=${secret:sas-of-in}", ""},
		{"in", "BlobNamePrefix=eu/ord", "directory=eu pattern=ord* max_depth=<nil>", "also matches directories"},
		{"in", "BlobNamePrefix=/", "", "plain relative path"},
		{"in", "Prefix=eu/", "", "Prefix (eu/) has no equivalent"},
		{"in", "Login=AccountName=acme;AccountKey=HUSH;SharedAccessSignature=sv=1&sig=HUSH", "", "has no equivalent"},
		{"in", "ConnectionString=******", "", "set url"},
		{"in", "BlobContainerName=", "", "set container"},
		{"in", "NamespaceForBlobMetadata=urn:acme", "", "metadata"},
		{"out", "BlobType=BlockBlob", "directory=eu name={{fairlead.id}}.xml if_exists=fail", ""},
		{"out", "WriteMode=Overwrite BlobName=rates.xml", "latest_only=true if_exists=replace", ""},
		{"out", "WriteMode=Append", "", "cannot append"},
		{"out", "WriteMode=0", "if_exists=fail", "write mode"},
		{"out", "BlobType=PageBlob", "", "only block blobs"},
		{"out", "BlobName=", "", "set name"},
		{"out", "NamespaceForBlobMetadata=urn:acme", "", "metadata"},
	} {
		t.Run(c.of+" "+c.settings, func(t *testing.T) {
			settings := map[string]string{c.of: c.settings}
			f := importFlow(t, nil, blobEndpoint(receivePort("in", "", ""), settings["in"]),
				blobEndpoint(sendPort("out", "BTS.ReceivePortName == in", ""), "BlobName=eu/%MessageID%.xml WriteMode=CreateNew "+settings["out"]))
			f.lacks(c.of, c.lacks)
			got := f.ReceiveLocations["in"].Endpoint
			if c.of == "out" {
				got = f.SendPorts["out"].Endpoint
			}
			for _, property := range strings.Fields(c.want) {
				if key, want, _ := strings.Cut(property, "="); fmt.Sprint(got[key]) != want {
					t.Errorf("%s is %v, want %s", key, got[key], want)
				}
			}
			if all := fmt.Sprintf("%+v", *f.Result); strings.Contains(all, "HUSH") {
				t.Errorf("the result contains a credential:\n%s", all)
			}
		})
	}
}
