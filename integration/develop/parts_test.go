//go:build unix

package develop

import "testing"

func TestStepsAfterASplitSeePartIDs(t *testing.T) {
	skipIfShort(t)
	const want = `["2",true]`
	p := newProject(t)
	p.write("app.yaml", `
base_directory: /srv/parts
receive_locations:
  inbox:
    adapter: file
    endpoint: {directory: in}
    schedule: {every: 1s}
    to: [outbox]
    steps:
      - {step: split, with: {format: json}}
      - step: transform
        with:
          program: '$context | [.["fairlead.part"], (.["fairlead.id"] | endswith("00000001"))]'
send_ports:
  outbox: {adapter: file, endpoint: {directory: out, name: "{{filename}}", if_exists: rename}}
`)
	p.write("in/a.json", "[1, 2]")
	p.run("test step -f app.yaml --location inbox in/a.json", 0, want)
	stop := p.dev("")
	p.await("out/a-000002.json", want)
	stop()
}
