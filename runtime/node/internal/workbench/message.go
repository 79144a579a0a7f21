package workbench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/control/flowtest"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Each part or response takes a query to every node.
const (
	maxRelatives  = 200
	searchTimeout = 5 * time.Second
)

// Messages checks the caller's rights, and records each read of content.
type Messages interface {
	api.ContentStore
	api.OutputStore
	Message(ctx context.Context, id string) (*api.Message, error)
}

// CaseOf returns a message as a test case. For a part or a response, it starts with the message that
// the location received.
func CaseOf(ctx context.Context, from Messages, id string) (*apitypes.TestCase, error) {
	m, err := originOf(ctx, from, id)
	if err != nil {
		return nil, err
	}
	content, err := from.Content(ctx, m.ID, 0)
	if err != nil {
		return nil, err
	}
	c := &capture{from: from, deadline: time.Now().Add(searchTimeout)}
	c.Case = apitypes.TestCase{Location: appname.Local(m.Location), ID: m.ID, ResponseProperties: map[string]map[string]string{}}
	c.Case.Properties = c.propertiesOf(m)
	c.Case.ContentType = typeOf(content, c.Case.Properties)
	if content.Parts > 1 {
		c.warnf("the message's attachments are left out")
	}
	if err = c.Add("", api.SafeName(content.Name), content.Body); err == nil {
		err = c.addResponses(ctx, m)
	}
	if errors.Is(err, flowtest.ErrCaseTooLarge) {
		return nil, api.Conflict("message %s: %v", m.ID, err)
	}
	return &c.Case, cmp.Or(err, ctx.Err())
}

func originOf(ctx context.Context, from Messages, id string) (*api.Message, error) {
	m, err := from.Message(ctx, id)
	for i := 0; err == nil && i < maxRelatives; i++ {
		parent, _ := pipeline.ParentOf(m.ID, m.Context)
		cause := cmp.Or(parent, m.Context[itemcontext.ResponseOf])
		if cause == "" {
			break
		}
		m, err = from.Message(ctx, cause)
	}
	return m, err
}

// typeOf falls back on the properties, because copies in the history have no content type.
func typeOf(content *api.Content, properties map[string]string) string {
	declared, _ := itemcontext.Find(properties, "content_type", "header.content-type")
	return cmp.Or(content.Type, declared)
}

// capture collects a message's content and responses.
type capture struct {
	flowtest.Builder

	from     Messages
	lookups  int
	deadline time.Time // for lookups
}

func (c *capture) warnf(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(c.Case.Warnings, text) {
		c.Case.Warnings = append(c.Case.Warnings, text)
	}
}

// propertiesOf returns the properties that an adapter gave a message. A run sets the others again.
func (c *capture) propertiesOf(m *api.Message) map[string]string {
	all := m.ReceivedContext
	if all == nil { // without a history, Context has nothing from the steps either
		all = m.Context
	}
	own := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if strings.HasPrefix(name, "fairlead.") {
			continue
		}
		if own[name] = all[name]; own[name] == credential.Withheld {
			c.warnf("property %s is a credential, so its value is left out", name)
		}
	}
	return own
}

// relative returns a part or a response, or nil if the history does not have it.
func (c *capture) relative(ctx context.Context, id string) *api.Message {
	if c.lookups++; c.lookups > maxRelatives || time.Now().After(c.deadline) {
		if len(c.Case.Responses) > 0 {
			c.warnf("the message has too many parts or calls, so later responses are missing")
		}
		return nil
	}
	m, _ := c.from.Message(ctx, id) // a run reports a response that is missing
	return m
}

// addResponses adds the responses to a message and to all that came from it, in the order of a run.
func (c *capture) addResponses(ctx context.Context, m *api.Message) error {
	for i := 0; m.Split; i++ {
		part := c.relative(ctx, pipeline.PartID(m.ID, i))
		if part == nil {
			return nil
		}
		if err := c.addResponses(ctx, part); err != nil {
			return err
		}
	}
	for _, p := range m.Ports {
		if slices.ContainsFunc(p.Receipts, func(r apitypes.DeliveryReceipt) bool { return r.Response != nil }) {
			if err := c.addResponse(ctx, m, p); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *capture) addResponse(ctx context.Context, request *api.Message, at apitypes.PortOutcome) error {
	port := appname.Local(cmp.Or(at.RenamedTo, at.Port))
	response := c.relative(ctx, pipeline.ResponseID(request.ID, at.Port))
	content, err := c.from.Output(ctx, request.ID, api.OutputSelector{Port: at.Port, Response: true})
	why := err
	if err != nil && response != nil { // an unfinished response is stored even without track: content
		content, err = c.from.Content(ctx, response.ID, 0)
	}
	if err != nil {
		c.warnf("a response of port %s is not available: %v", port, why)
		return nil
	}
	if content.Masked {
		c.warnf("credentials in a response of port %s are masked", port)
	}
	if response == nil { // it went only to the caller
		response = &api.Message{}
	}
	properties := c.propertiesOf(response)
	maps.DeleteFunc(properties, func(name, _ string) bool { return itemcontext.IsAlwaysKept(name) })
	if first, repeated := c.Case.ResponseProperties[port]; !repeated {
		c.Case.ResponseProperties[port] = properties
	} else if !maps.Equal(first, properties) {
		c.warnf("all responses of port %s get the properties of the first", port)
	}
	if err := c.Add(port, "response"+flowtest.ExtensionOf(typeOf(content, properties)), content.Body); err != nil {
		return err
	}
	return c.addResponses(ctx, response)
}
