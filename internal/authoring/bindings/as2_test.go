package bindings

import (
	"strings"
	"testing"
)

func TestAS2EndpointsWaitForTheirAgreements(t *testing.T) {
	const backup = `<SecondaryTransport><Address>https://b.example/in</Address><TransportType Name="HTTP"/></SecondaryTransport>`
	for _, name := range []string{"Microsoft.BizTalk.EdiInt.DefaultPipelines.AS2", "Microsoft.BizTalk.EdiInt.DefaultPipelines.AS2Edi", "Acme.CustomAS2"} {
		location := webLocation("in", "HTTP", "/acme/BTSHTTPReceive.dll", "", "")
		location = strings.Replace(location, "<Enable>", `<ReceivePipeline Name="`+name+`Receive"/><Enable>`, 1)
		port := webPort("out", "HTTP", "https://a.example/in", "AuthenticationScheme=Basic|Username=u", "BTS.ReceivePortName == in", `<TransmitPipeline Name="`+name+`Send"/>`+backup)
		f := importFlow(t, nil, twoWay(location), twoWay(port), webLocation("plain", "HTTP", "/plain", "", ""))
		in, out := f.ReceiveLocations["in"], f.SendPorts["out"]
		if in.Adapter != "as2" || out.Adapter != "as2" || f.SendPorts["out-backup"].Adapter != "as2" || in.ReplyFrom != "" {
			t.Errorf("%s:\n%s", name, f.Result.Deployment)
		}
		if in.Endpoint["listen"] == f.ReceiveLocations["plain"].Endpoint["listen"] {
			t.Error("two adapters share a port")
		}
		f.has(out.Endpoint, "url:https://a.example/in user:u")
		f.lacks("in", "agreements are not imported")
		f.lacks("out", "agreements are not imported")
	}
}
