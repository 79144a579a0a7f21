//go:build unix

package develop

import "testing"

func TestTheDefaultsDecideWhetherStepsSeePartIDs(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for version, want := range map[string]string{"0.7": `[null,false]`, "0.8": `["2",true]`} {
		t.Run(version, func(t *testing.T) {
			p := newProject(t)
			p.write("app.yaml", `
defaults: "`+version+`"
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
		})
	}
}
