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
	const id = "01900000-0000-7000-8000-000000000000"
	room := nameMax - sidecarMax - len(id+"-.pdf")
	for name, c := range map[string]struct {
		properties, attachment, suffix string
		claims                         bool
	}{
		"attachment":    {attachment: "a.pdf", suffix: "-a.pdf"},
		"no attachment": {},
		"explicit name": {properties: `"name": "{{fairlead.id}}"`, attachment: "a.pdf"},
		"claim check":   {attachment: "a.pdf", claims: true},
		"invalid name":  {attachment: "../a:b\n.pdf", suffix: "-.._a_b_.pdf"},
		"long name":     {attachment: strings.Repeat("a", 300) + ".pdf", suffix: "-" + strings.Repeat("a", room) + ".pdf"},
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
