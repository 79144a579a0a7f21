package migrate

import (
	"strings"
	"testing"
)

const customPipeline = `<BindingInfo><SendPortCollection><SendPort Name="north">
<PrimaryTransport><Address>D:\north\%SourceFileName%</Address><TransportType Name="FILE"/></PrimaryTransport>
<Filter><Group><Statement Property="Acme.Region" Operator="0" Value="N"/></Group></Filter></SendPort></SendPortCollection>
<ReceivePortCollection><ReceivePort Name="in"><ReceiveLocations><ReceiveLocation Name="in"><Address>D:\in\*.csv</Address>
<ReceiveLocationTransportType Name="FILE"/><Enable>true</Enable><ReceivePipeline Name="Acme.Receive"/>
<ReceivePipelineData><Root><Stages><Stage><Components>
<Component Name="Acme.Prepare"><Properties><Region>N</Region><Folder>D:\archive</Folder></Properties></Component>
</Components></Stage></Stages></Root></ReceivePipelineData></ReceiveLocation></ReceiveLocations></ReceivePort></ReceivePortCollection></BindingInfo>`

func TestSecondImportAppliesTheComponentsFile(t *testing.T) {
	if testing.Short() {
		t.Skip("needs the built programs")
	}
	t.Parallel()
	d := importDir{t, t.TempDir()}
	d.write("bindings.xml", customPipeline)
	args := []string{"import", "biztalk", "bindings.xml", "--dir", "acme", "--require-flow"}
	if report := d.fairlead(1, "", args...); strings.Contains(report, "fairlead deploy") {
		t.Errorf("the report suggests deploying a blocked flow:\n%s", report)
	}
	d.write("acme/import/components.yaml", `Acme.Prepare:
  archive: ${setting:Folder}
  steps: [{step: charset, with: {from: iso-8859-1}}]
  set: {Acme.Region: "${quoted:Region}", FILE.ReceivedFileName: '${quoted:Region} + filename'}`)
	d.fairlead(0, "", args...)
	d.write("acme/tests/text/input/a.csv", "M\xfcller")
	d.write("acme/tests/text/expected/north/Na.csv", "Müller")
	d.write("acme/tests/empty/input/a.csv", "")
	d.write("acme/tests/empty/expected/_dropped/a.csv", "the file is empty")
	importDir{t, d.dir + "/acme"}.fairlead(0, "", "test")
}
