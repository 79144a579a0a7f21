package adapter

import (
	"fmt"
	"slices"
	"strings"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// maxDestination keeps a name well below the length at which a broker closes the connection.
const maxDestination = 1024

// declareTemplates declares the properties that are templates if destinations is set.
func declareTemplates(s *jsonschema.Schema) {
	s.Extras[itemcontext.TemplatesKeyword] = map[string]string{"routing_key": "destinations", "subject": "destinations", "topic": "destinations"}
}

// destinations returns nil if the port has a fixed target.
func (p *sendProperties) destinations() (d *mq.Destinations, err error) {
	var text string
	switch {
	case len(p.Destinations) == 0:
		return nil, nil
	case p.Subject != "":
		text, d = p.Subject, &mq.Destinations{Setting: "subject", Check: checkChosenSubject}
	case p.Topic != "":
		text, d = p.Topic, &mq.Destinations{Setting: "topic", Check: checkChosenTopic, Topics: true}
	default:
		text, d = p.RoutingKey, &mq.Destinations{Setting: "routing_key"}
	}
	d.Patterns = p.Destinations
	if d.Template, err = sdk.ParseTemplate(text); err != nil {
		return nil, sdk.PropertyErrorf(d.Setting, "%v", err)
	}
	return d, nil
}

// checkDestinations refuses the settings with which a template would weaken the broker's guarantee.
func (p *sendProperties) checkDestinations() error {
	d, err := p.destinations()
	if d == nil {
		return err
	}
	hasWildcard := slices.ContainsFunc(d.Patterns, func(pattern string) bool { return strings.Contains(pattern, "*") })
	hasBrokerWildcard := slices.ContainsFunc(d.Patterns, func(pattern string) bool { return strings.ContainsAny(pattern, "#>") })
	switch {
	case !d.Template.Varies():
		return sdk.PropertyErrorf("destinations", "requires a placeholder in routing_key, subject or topic; a queue's name cannot be a template")
	case hasBrokerWildcard:
		return sdk.PropertyErrorf("destinations", "does not support the wildcards # and >; use *, which matches any text")
	case p.Split != nil:
		return sdk.PropertyErrorf("destinations", "cannot be combined with split; use the split step instead")
	case p.Create:
		return sdk.PropertyErrorf("destinations", "cannot be combined with create; create the stream with its subjects on the broker")
	case hasWildcard && driverOf(p.Broker) == driver(amqp10Driver) && !p.AllowLoss:
		return sdk.PropertyErrorf("destinations", "contains *, but an AMQP 1.0 broker may create an unknown topic and discard its messages; list each topic, or set allow_loss: true")
	}
	return nil
}

func checkChosenSubject(name string) error {
	if len(name) > maxDestination {
		return fmt.Errorf("subject %.200q is longer than %d bytes", name, maxDestination)
	}
	return checkSubject("subject", name, false)
}

// checkChosenTopic refuses a prefix such as queue://, with which ActiveMQ would use a queue instead.
func checkChosenTopic(name string) error {
	if name == "" || len(name) > maxDestination || strings.Contains(name, "://") {
		return fmt.Errorf("topic %.200q is invalid: use 1 to %d bytes, without ://", name, maxDestination)
	}
	return nil
}
