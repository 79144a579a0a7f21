package flowtest

import (
	"cmp"
	"encoding/json"
	"path"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/control/steptrial"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

func ownName(o *steptrial.Output) string { return itemcontext.PathElement(cmp.Or(o.Name, o.ID())) }

// nameAt returns the path that a port gives a message, below the fixed part of its directory. At a
// port that writes no files, the message keeps its own name.
func (r *Runner) nameAt(port string, o *steptrial.Output) (string, error) {
	p := r.cfg.Deployment.SendPorts[port]
	name := r.nameTemplate(port)
	if name == "" {
		return ownName(o), nil
	}
	m := &sdk.Message{ID: o.ID(), Context: o.Context, Parts: []sdk.MessagePart{{Name: o.Name}}}
	name, err := expand(name, m, files.FinalPath)
	naming := files.AttachmentNaming{NameUnset: p.Endpoint["name"] == nil}
	name = naming.WithAttachmentName(name, m)
	directory, _ := p.Endpoint["directory"].(string)
	fixed, _, varies := strings.Cut(directory, "{{")
	if err != nil || !varies {
		return name, err
	}
	directory = strings.ReplaceAll(directory[strings.LastIndexAny(fixed, `/\`)+1:], `\`, "/")
	directory, err = expand(directory, m, files.FinalDirectory)
	return path.Join(directory, name), err
}

// nameTemplate returns "" for a port that writes no files.
func (r *Runner) nameTemplate(port string) string {
	p := r.cfg.Deployment.SendPorts[port]
	name := r.defaultName(p.Adapter)
	if text, ok := p.Endpoint["name"].(string); ok && name != "" {
		return text
	}
	return name
}

func expand(text string, m *sdk.Message, final func(sdk.Template, *sdk.Message) (string, error)) (string, error) {
	t, err := sdk.ParseTemplate(text)
	if err != nil {
		return "", err
	}
	return final(t, m)
}

// defaultName returns an adapter's default template for file names, or "" if it has none.
func (r *Runner) defaultName(adapter string) string {
	var schema struct {
		Properties struct{ Name struct{ Default string } }
	}
	for _, b := range r.cfg.Binaries {
		if b.Name == adapter && b.Send != nil && json.Unmarshal(b.Send.Schema, &schema) == nil && strings.Contains(schema.Properties.Name.Default, "{{") {
			return schema.Properties.Name.Default
		}
	}
	return ""
}
