package migrate

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/internal/authoring/bindings"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// exported holds BizTalk Server bindings that send files from a folder to an FTP server, and
// from that server to another folder.
const exported = `<?xml version="1.0" encoding="utf-16"?>
<BindingInfo>
  <SendPortCollection>
    <SendPort Name="To Partner" IsStatic="true"><PrimaryTransport>
      <Address>ftp://HOST:PORT/in/%SourceFileName%</Address><TransportType Name="FTP" />
      <TransportTypeData>&lt;CustomProps&gt;&lt;AdapterConfig vt="8"&gt;&amp;lt;Config&amp;gt;&amp;lt;serverAddress&amp;gt;HOST&amp;lt;/serverAddress&amp;gt;&amp;lt;serverPort&amp;gt;PORT&amp;lt;/serverPort&amp;gt;&amp;lt;userName&amp;gt;edi&amp;lt;/userName&amp;gt;&amp;lt;password&amp;gt;******&amp;lt;/password&amp;gt;&amp;lt;targetFolder&amp;gt;in&amp;lt;/targetFolder&amp;gt;&amp;lt;targetFileName&amp;gt;%SourceFileName%&amp;lt;/targetFileName&amp;gt;&amp;lt;/Config&amp;gt;&lt;/AdapterConfig&gt;&lt;/CustomProps&gt;</TransportTypeData>
      <SendHandler Name="Edi Host" /></PrimaryTransport>
      <Filter>&lt;?xml version="1.0" encoding="utf-16"?&gt;&lt;Filter&gt;&lt;Group&gt;&lt;Statement Property="BTS.ReceivePortName" Operator="0" Value="Orders" /&gt;&lt;/Group&gt;&lt;/Filter&gt;</Filter>
    </SendPort>
    <SendPort Name="To Disk" IsStatic="true"><PrimaryTransport>
      <Address>D:\back\%SourceFileName%</Address><TransportType Name="FILE" />
      <TransportTypeData>&lt;CustomProps&gt;&lt;FileName vt="8"&gt;%SourceFileName%&lt;/FileName&gt;&lt;CopyMode vt="19"&gt;1&lt;/CopyMode&gt;&lt;/CustomProps&gt;</TransportTypeData>
      <SendHandler Name="Edi Host" /></PrimaryTransport>
      <Filter>&lt;Filter&gt;&lt;Group&gt;&lt;Statement Property="BTS.ReceivePortName" Operator="0" Value="Answers" /&gt;&lt;/Group&gt;&lt;/Filter&gt;</Filter>
    </SendPort>
  </SendPortCollection>
  <ReceivePortCollection>
    <ReceivePort Name="Orders"><ReceiveLocations><ReceiveLocation Name="Orders">
      <Address>D:\orders\*.xml</Address><ReceiveLocationTransportType Name="FILE" />
      <ReceiveLocationTransportTypeData>&lt;CustomProps&gt;&lt;FileMask vt="8"&gt;*.xml&lt;/FileMask&gt;&lt;PollingInterval vt="19"&gt;500&lt;/PollingInterval&gt;&lt;/CustomProps&gt;</ReceiveLocationTransportTypeData>
      <Enable>true</Enable><ReceiveHandler Name="Edi Host" /></ReceiveLocation></ReceiveLocations></ReceivePort>
    <ReceivePort Name="Answers"><ReceiveLocations><ReceiveLocation Name="Answers">
      <Address>ftp://HOST:PORT/in/*</Address><ReceiveLocationTransportType Name="FTP" />
      <ReceiveLocationTransportTypeData>&lt;CustomProps&gt;&lt;AdapterConfig vt="8"&gt;&amp;lt;Config&amp;gt;&amp;lt;serverAddress&amp;gt;HOST&amp;lt;/serverAddress&amp;gt;&amp;lt;serverPort&amp;gt;PORT&amp;lt;/serverPort&amp;gt;&amp;lt;userName&amp;gt;edi&amp;lt;/userName&amp;gt;&amp;lt;targetFolder&amp;gt;in&amp;lt;/targetFolder&amp;gt;&amp;lt;pollingInterval&amp;gt;1&amp;lt;/pollingInterval&amp;gt;&amp;lt;pollingUnitOfMeasure&amp;gt;Seconds&amp;lt;/pollingUnitOfMeasure&amp;gt;&amp;lt;/Config&amp;gt;&lt;/AdapterConfig&gt;&lt;/CustomProps&gt;</ReceiveLocationTransportTypeData>
      <Enable>true</Enable><ReceiveHandler Name="Edi Host" /></ReceiveLocation></ReceiveLocations></ReceivePort>
  </ReceivePortCollection>
</BindingInfo>`

// A node accepts a deployment imported from BizTalk bindings, and the deployment moves files.
func TestImportedBindingsAreDeployed(t *testing.T) {
	t.Parallel()
	partner, disk := t.TempDir(), t.TempDir()
	for _, dir := range []string{filepath.Join(partner, "in"), filepath.Join(disk, "orders"), filepath.Join(disk, "back")} {
		if err := os.Mkdir(dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	server, err := ftpd.Start(ftpd.Config{Root: partner, User: "edi", Password: "of the partner"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := server.Stop(); err != nil {
			t.Error(err)
		}
	}()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	c := testcluster.Start(t, 1)

	// Larger bindings are only validated, because their servers do not exist here.
	others := map[string]string{"estate.xml": "../../internal/authoring/bindings/testdata/estate.xml", "sample.xml": "../../../shared/reference/bindings-sample.xml"}
	for name, path := range others {
		data, err := os.ReadFile(path)
		if os.IsNotExist(err) && name == "sample.xml" {
			continue // it is not part of the project
		} else if err != nil {
			t.Fatal(err)
		}
		made := imported(ctx, t, c, disk, name, string(data))
		await.Success(t, time.Minute, func() error {
			if err := c.CallAny(ctx, func(ctx context.Context, n *api.Client) error {
				_, err := n.Deploy(ctx, api.DeployRequest{Name: name + ".yaml", Source: made, DryRun: true})
				return err
			}); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			return nil
		})
	}

	host, port, _ := strings.Cut(server.Addr(), ":")
	c.MustDeploy(t, imported(ctx, t, c, disk, "edi.xml", strings.NewReplacer("HOST", host, "PORT", port).Replace(exported)), "edi-host")
	if err := testcluster.PutFile(filepath.Join(disk, "orders", "Order 1.XML"), []byte("<order/>"), 0o644); err != nil {
		t.Fatal(err)
	}
	await.Success(t, time.Minute, func() error {
		if content, err := os.ReadFile(filepath.Join(disk, "back", "Order 1.XML")); err != nil || string(content) != "<order/>" {
			return fmt.Errorf("the file did not come back: %q, %v", content, err)
		}
		return nil
	})
}

// imported converts bindings to a deployment and creates the secrets that it references.
func imported(ctx context.Context, t *testing.T, c *testcluster.Cluster, disk, name, text string) string {
	t.Helper()
	export, err := bindings.Read([]bindings.File{{Name: name, Data: []byte(text)}})
	if err != nil {
		t.Fatal(err)
	}
	made, err := export.Deployment(bindings.Options{Drives: map[string]string{"D": disk}})
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range made.Secrets {
		await.Success(t, time.Minute, func() error { // the node is starting
			if err := c.CallAny(ctx, func(ctx context.Context, n *api.Client) error { return n.SetSecret(ctx, s.Name, "of the partner") }); err != nil {
				return err
			}
			return nil
		})
	}
	return made.Deployment
}
