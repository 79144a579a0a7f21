// Package outputs stores copies of what ports were sent and what they responded, beside the copies of
// received content.
//
// A copy's key has the checksum from its receipt, so ports with the same output share one copy. Steps can
// insert credentials and destinations can echo them, so a copy is masked before it is stored: only then
// are their values known for certain.
package outputs

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/runtime/config"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

var (
	reference = regexp.MustCompile(`\$\{(secret|env|file|command):[^}]+\}`)
	// keySteps use their secrets as keys or logins, and never write them.
	keySteps = []string{"pgp", "mime", "registry"}
	// encodingSteps can turn a credential into bytes that masking does not recognize.
	encodingSteps = []string{"assemble", "charset", "command", "compress", "mime", "pgp", "registry", "xlsx"}
)

// Route is the way of a message to one port.
type Route struct {
	Location, Port string
	// Properties are the message's.
	Properties map[string]string
}

// Output is one part that a port was sent, or the body of its response.
type Output struct {
	Route

	Message  string
	Part     *adapterpb.Part
	Response bool
}

// Key returns the name under which a copy is stored in place of a message ID. sha256 is in hexadecimal.
func Key(message, sha256 string, masked bool) string {
	if masked {
		return message + "/" + sha256 + "/masked"
	}
	return message + "/" + sha256
}

// Store is the part of tracking.Store that holds copies.
type Store interface {
	CheckFit(sizes ...int64) error
	Output(key string, r io.Reader) error
	HasContent(key string, parts int) []int
}

// Archive adds copies to a store.
type Archive struct {
	Store      Store
	Deployment *config.Deployment
	// Resolve resolves the references in properties, which registers their values with package mask.
	Resolve func(context.Context, map[string]any) ([]byte, error)
	// HideCredentials returns message properties in the form that may be shown. It may be nil.
	HideCredentials func(map[string]string) map[string]string
}

// Add stores a copy, unless one exists or it cannot be masked; see [Route.WhyUnmaskable].
func (a *Archive) Add(ctx context.Context, o Output) error {
	sum := hex.EncodeToString(o.Part.GetSha256())
	if a.Deployment == nil || sum == "" || a.has(Key(o.Message, sum, false)) || a.has(Key(o.Message, sum, true)) {
		return nil
	}
	shown := o.Route
	if a.HideCredentials != nil {
		shown.Properties = a.HideCredentials(o.Properties)
	}
	if !o.Response && shown.WhyUnmaskable(a.Deployment) != "" {
		return nil
	}
	if err := a.Store.CheckFit(o.Part.GetSize()); err != nil {
		return err
	}
	sources := mask.Sources{References: references(o.steps(a.Deployment)), Values: credential.Echoable(o.Properties, shown.Properties)}
	if o.Response {
		a.addEndpoint(ctx, &sources, o.Port)
	}
	masker := mask.NewContent(sources)
	masked, err := changes(masker, o.Part)
	if err != nil {
		return err
	}
	content, err := Open(o.Part)
	if err != nil {
		return err
	}
	defer content.Close()
	if masked {
		return a.Store.Output(Key(o.Message, sum, true), masker.Reader(content))
	}
	return a.Store.Output(Key(o.Message, sum, false), content)
}

func (a *Archive) has(key string) bool { return len(a.Store.HasContent(key, 1)) > 0 }

// addEndpoint adds the credentials that a destination knows. Its port may run on another node, so this
// one may never have resolved them.
func (a *Archive) addEndpoint(ctx context.Context, s *mask.Sources, port string) {
	endpoint := a.Deployment.SendPorts[port].Endpoint
	config.MaskLiterals(port, nil, endpoint)
	for _, text := range references(endpoint) {
		s.References = append(s.References, text)
		if !strings.HasPrefix(text, "${command:") { // too slow for every message
			_, _ = a.Resolve(ctx, map[string]any{"value": text}) // a file or variable may exist only on that node
		}
	}
	s.Endpoint = port
	s.ByName = true
}

func changes(masker *mask.Content, p *adapterpb.Part) (bool, error) {
	content, err := Open(p)
	if err != nil {
		return false, err
	}
	defer content.Close()
	return masker.Changes(content)
}

// Open returns the content of a part that is in memory or in the spool.
func Open(p *adapterpb.Part) (io.ReadCloser, error) {
	if path := p.GetSpooled(); path != "" {
		return os.Open(path)
	}
	return io.NopCloser(bytes.NewReader(p.GetInline())), nil
}

// steps returns the steps that have made the port's output, in order.
func (r Route) steps(d *config.Deployment) []config.Step {
	caller := d.SendPorts[r.Properties[itemcontext.ResponsePort]]
	return slices.Concat(d.ReceiveLocations[r.Location].Steps, caller.ResponseSteps, d.SendPorts[r.Port].Steps)
}

// WhyUnmaskable explains why a port's output is not stored, or returns "". The properties must have
// their credentials hidden.
func (r Route) WhyUnmaskable(d *config.Deployment) string {
	inserts := ""
	for _, step := range r.steps(d) {
		if inserts != "" && slices.Contains(encodingSteps, step.Step) {
			return fmt.Sprintf("step %s may insert a credential, which cannot be masked after step %s", inserts, step.Step)
		}
		if inserts == "" && !slices.Contains(keySteps, step.Step) && r.hasCredential(step) {
			inserts = step.Step
		}
	}
	return ""
}

// hasCredential reports whether a step's settings have a reference, or name a hidden property.
func (r Route) hasCredential(step config.Step) bool {
	settings := fmt.Sprint(step.With)
	for name, value := range r.Properties {
		hidden := value == credential.Withheld || strings.Contains(value, credential.Mask)
		if hidden && strings.Contains(settings, name) {
			return true
		}
	}
	return reference.MatchString(settings)
}

func references(settings any) []string { return reference.FindAllString(fmt.Sprint(settings), -1) }
