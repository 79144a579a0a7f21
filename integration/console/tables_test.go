package console

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const shopsApplication = `base_directory: %s
tables:
  shops:
    rows:
      north: {title: North}
      south: {title: South}
      west: {title: West}
receive_locations:
  inbox: {adapter: file, endpoint: {directory: in}}
send_ports:
  out:
    for_each: shops
    adapter: file
    endpoint: {directory: out, name: "${row}-{{fairlead.id}}"}
    steps:
      - step: transform
        with: {program: '{shop: "${row:title}"}'}
routes:
  - {for_each: shops, name: own, to: ["out-${row}"]}
  - {name: last, when: "false", to: [out-west]}
`

func TestTablesInTheConsole(t *testing.T) {
	u := user{chromium.Start(t), t}
	n := startNode(t, "node-a", "cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	n.folder("in")
	n.folder("out")
	source := fmt.Sprintf(shopsApplication, n.Dir)
	n.mustDeploy(source)
	u.signIn(n, "admin")

	u.sees("3 file ports")
	n.Run("port", "stop", "out-south")
	if status := n.Run("status"); !strings.Contains(status, "\nout-*(2) ") || !strings.Contains(status, "\nout-south ") {
		t.Errorf("status does not fold exactly the healthy ports:\n%s", status)
	}
	u.Open(n.url + "/")
	u.sees("2 file ports")
	u.sees("out-south")
	u.inspect("tables-flow")

	u.Open(n.url + "/routes?only=1")
	u.click("Edit")
	u.sees("repeated for each row of table shops")
	u.Open(n.url + "/routes?only=3")
	u.click("Edit")
	u.Await(`document.querySelector("[name=name]")?.value === "last"`)

	u.Open(n.url + "/ports/out-west")
	u.click("Edit for all rows")
	u.sees("repeated for each row of table shops")
	u.click("Test connection")
	u.sees("Port out-north: The test found no error")
	u.inspect("tables-edit")
	u.fill("textarea", strings.Replace(u.Run(`document.querySelector("textarea").value`).(string), "${row}-", "${row}_", 1))
	u.click("Save to draft")
	u.sees("send port out-north: endpoint.name")
	u.click("Deploy version 2")
	u.sees("Version 2 is deployed")
	source = strings.Replace(source, "${row}-", "${row}_", 1)
	n.runs(source)

	u.Open(n.url + "/workbench?port=out-south")
	u.fill("#inputs textarea", "{}")
	u.sees("shared by all rows")
	u.sees(`"South"`)
	u.fill("[aria-label='Send port out, step 1']", "step: transform\nwith: {program: '{store: \"${row:title}!\"}'}\n")
	u.sees(`"South!"`)
	u.fill("#entry", "location inbox")
	u.sees("3 messages would be sent")
	u.click("Save to draft")
	u.click("Deploy version 3")
	u.sees("Version 3 is deployed")
	n.runs(strings.Replace(source, `{shop: "${row:title}"}`, `{store: "${row:title}!"}`, 1))
}
