package files

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestAttachmentKeepsItsName(t *testing.T) {
	type properties struct {
		Name      sdk.Template `json:"name" jsonschema:"default={{fairlead.id}}"`
		Directory sdk.Template `json:"directory" jsonschema:"default=out"`
		Placement
	}
	const id, on = "01900000-0000-7000-8000-000000000000", `"attachment_names": true`
	room := nameMax - sidecarMax - len(id+"-.pdf")
	for name, c := range map[string]struct {
		properties, attachment, suffix string
		claims                         bool
	}{
		"on":            {properties: on, attachment: "a.pdf", suffix: "-a.pdf"},
		"off":           {attachment: "a.pdf"},
		"no attachment": {properties: on},
		"explicit name": {properties: on + `, "name": "{{fairlead.id}}"`, attachment: "a.pdf"},
		"claim check":   {properties: on, attachment: "a.pdf", claims: true},
		"invalid name":  {properties: on, attachment: "../a:b\n.pdf", suffix: "-.._a_b_.pdf"},
		"long name":     {properties: on, attachment: strings.Repeat("a", 300) + ".pdf", suffix: "-" + strings.Repeat("a", room) + ".pdf"},
	} {
		p, err := sdk.DecodeProperties[properties]([]byte("{" + c.properties + "}"))
		if err != nil {
			t.Fatal(err)
		}
		k := NewSink(Port{Placement: p.Placement}, nil, sdk.Env{HoldsClaims: c.claims}).(*sink)
		m := &sdk.Message{ID: id, Context: map[string]string{"mail.attachment": c.attachment}}
		if got, err := k.Placement.Target(p.Directory, p.Name, m); err != nil || got.Name != id+c.suffix {
			t.Errorf("%s: got %q, %v; want %q", name, got.Name, err, id+c.suffix)
		}
	}
}
