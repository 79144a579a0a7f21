package migrate

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/biztalk/biztalktest"
)

func TestMapsThatWereNotCompiledAreNotReady(t *testing.T) {
	u := newUser(t)
	u.write("b.xml", bindingsOf("orders:Bill", "copies"))
	u.env = []string{"PATH=" + t.TempDir()}
	u.run("import biztalk --dir shop b.xml "+project.Folder(t), 0, "1 of 2 flows ready", "has no Mono")
}

func TestEveryBrokerGetsValidSettings(t *testing.T) {
	u := newUser(t)
	u.write("b.xml", strings.ReplaceAll(bindingsOf("orders"), `"FILE"`, `"MSMQ"`))
	for _, broker := range []string{"embedded:", "nats://mq.invalid:4222", "amqp://mq.invalid:5672", "amqps1://mq.invalid:5671", "kafka://mq.invalid:9092"} {
		u.run("import biztalk b.xml --plain-xml --broker "+broker, 0, "1 of 1 flow ready")
	}
}

func TestImportingAgainKeepsEdits(t *testing.T) {
	u := newUser(t)
	u.write("src/dev.xml", bindingsOf("orders:Missing"))
	u.write("src/live.xml", bindingsOf("orders"))
	u.run("import biztalk src --dir shop", 2, "differs", "--bindings")
	const command = "import biztalk src --dir shop --require-flow --application sales --bindings src/live.xml --drive D=/srv/old"
	u.run(command+" --timezone Nowhere", 2, "time zone")
	u.run(command, 1, "0 of 1 flow ready", "application sales")
	u.write("shop/values/production.yaml", strings.ReplaceAll(u.read("shop/values/production.yaml"), "/old/", "/new/"))
	u.run(command+" --plain-xml", 0, "1 of 1 flow ready", "kept your changes")
	u.contains(u.read("shop/values/production.yaml"), "/srv/new/orders/in", "orders_enabled: false")
	u.run("validate shop --values shop/values/production.yaml", 0)

	u.write("shop/app.yaml", u.read("shop/app.yaml")+"# mine\n")
	u.run(command+" --plain-xml --clustered Send", 2, "app.yaml", "nothing was written")
	u.contains(u.read("shop/app.yaml"), "# mine")
}

func TestCapturedFilesBecomeTests(t *testing.T) {
	u := newUser(t)
	u.write("b.xml", bindingsOf("orders"))
	u.run("import biztalk --dir shop b.xml "+project.Folder(t), 0)
	u.run("test shop", 0, "no tests yet")
	order := func(id string) string { return "\ufeff<ns0:Order xmlns:ns0='urn:acme' at='noon' id='" + id + "' />" }
	for name, content := range map[string]string{
		"in/a.xml": batch("11", "12"), "in/b.xml": batch("13"), "in/junk.xml": "<Junk/>",
		"out/{1}.xml": order("13"), "out/{2}.xml": order("12"), "out/{3}.xml": order("11"),
	} {
		u.write(name, content)
	}
	const command = "import tests shop --name may --received orders=in --sent orders-out=out"
	u.run(command, 1, "1 passed, 2 failed", "/Order/@at")
	u.run("test shop --update", 1, "not updated")
	u.contains(u.read("shop/tests/may-b/expected/orders-out/{1}.xml"), order("13"))

	u.run(command+" --ignore //@at", 0, "3 passed, 0 failed", "in/junk.xml")
	u.run("test shop", 0, "3 passed")

	// An output that only BizTalk produced, and then one that only Fairlead produces.
	u.write("out/{4}.xml", order("14"))
	u.run(command+" --ignore //@at", 1, "match no input", "out/{4}.xml")
	u.run("test shop", 1, "may.unmatched", "_suspended/junk.xml")
	u.write("in/c.xml", batch("14", "15"))
	u.run(command+" --ignore //@at", 1, "3 passed, 1 failed", "unexpected: orders-out/")
}

func TestCapturedNamesAndPortsCount(t *testing.T) {
	u := newUser(t)
	u.write("app.yaml", `
receive_locations: {in: {adapter: file, endpoint: {directory: in}, to: [named, other]}}
send_ports:
  named: {adapter: file, endpoint: {directory: a, name: "{{filename}}.xml", if_exists: fail}}
  other: {adapter: file, endpoint: {directory: b, name: "{{fairlead.id}}"}}
`)
	u.write("in/a.csv", "1,2")
	u.write("right/a.csv.xml", "1,2")
	u.write("wrong/a.xml", "1,2")
	u.run("import tests --received in --sent named=right", 1, "unexpected: other/")
	u.run("import tests --received in --sent named=wrong --ignore-port other", 1, "missing: named/a.xml")
	u.run("import tests --received in --sent named=right --ignore-port other", 0)
	u.run("import tests --received in --sent named=right --sent other=wrong", 0)
	u.run("test", 0, "1 passed")
}

func TestUnenlistedPortsAreReportedOrOmitted(t *testing.T) {
	u := newUser(t)
	u.write("b.xml", strings.ReplaceAll(bindingsOf("orders", "copies"), "copies out", "copies-out"))
	const command = "import biztalk b.xml --plain-xml --dir shop"
	u.run(command, 0, "2 of 2 flows ready", "--unenlisted")
	u.contains(u.read("shop/report.html"), "--unenlisted")
	u.run(command+" --unenlisted none", 0, "2 of 2 flows ready")
	u.run(command+" --unenlisted typo", 2, `"typo"`)
	u.run(command+" --unenlisted copies-out", 0, "1 of 2 flows ready", "no subscriber")
}

func TestMissingBindingsOfOneMSIAreReported(t *testing.T) {
	u := newUser(t)
	a := biztalktest.Export{Name: "A", Environments: map[string]string{"Prod": bindingsOf("orders")}}.MSI(t)
	b := biztalktest.Export{Name: "B", Environments: map[string]string{"Live": bindingsOf("copies")}}.MSI(t)
	c := biztalktest.Export{Name: "C"}.MSI(t)
	u.run("import biztalk --dir shop --require-flow --environment prod "+a+" "+b+" "+c, 1, "--environment Live", "C.msi: the MSI has no bindings")
}
