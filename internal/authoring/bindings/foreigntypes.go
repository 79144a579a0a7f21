package bindings

import (
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/route"
)

// A pipeline that lists no schemas accepts the message types of all flows, so every subscriber to a
// type could get its messages. If the location has subscribers of its own, and the type is known to
// arrive elsewhere, such a subscriber does not block it. A message of that type is suspended instead.

// ownTypes returns the types that a location's maps and own subscribers name. ok is false unless it can
// suspend the other types.
func (c *converter) ownTypes(l *location) (named map[string]bool, ok bool) {
	b := &stepBuilder{c: c, endpoint: &endpoint{maps: l.maps}, receiving: true}
	b.expectFrom(l.subscriptions)
	for _, s := range l.subscriptions {
		for _, p := range s.to {
			b.expectMapped(p.maps)
		}
	}
	return b.expected, len(l.subscriptions) > 0 && !l.routesFailures // a port for failures may discard them
}

// builtInType matches the types that BizTalk itself publishes, such as SOAP faults.
var builtInType = regexp.MustCompile(`(?i)^http://(schemas\.xmlsoap\.org/soap/|www\.w3\.org/2003/05/soap-envelope|schemas\.microsoft\.com/BizTalk/2003/)`)

// reportUnknownTypes reports the types that filters name and no imported schema defines.
func (b *stepBuilder) reportUnknownTypes(l *location, names []string) {
	own, ok := b.c.ownTypes(l)
	for name := range own {
		ok = ok && (name == "" || len(b.c.schemas.deployed.named(name)) > 0)
	}
	for _, name := range names {
		ok = ok && builtInType.MatchString(name)
	}
	if ok && b.publishedTypes() != nil {
		b.warn("messages of these types fail, because no imported schema defines them: " + oneLine(listed(names)))
		return
	}
	b.needsFor(causeSchema.of(names[0]), "filters use message types that no imported schema defines: %s; import their assemblies too", listed(names))
}

// refuseBlockedTypes makes a location fail the foreign types whose subscribers are incomplete.
func (c *converter) refuseBlockedTypes(l *location) {
	if l.publishes == nil || !l.acceptsDeployed || len(l.steps) >= maxSteps {
		return
	}
	own, ok := c.ownTypes(l)
	var refused, tests []string
	for s := range c.subscriptionsOf(l) {
		for _, cond := range s.conditions {
			name := cond.messageType
			foreign := name != "" && !own[name] && !slices.Contains(refused, name)
			if ok && foreign && c.reachesIncomplete(s) && c.arrivesElsewhere(name, l) {
				refused = append(refused, name)
				tests = append(tests, hasType(name))
			}
		}
	}
	left := slices.DeleteFunc(slices.Clone(l.publishes), func(name string) bool { return slices.Contains(refused, name) })
	when := strings.Join(tests, " || ")
	if len(refused) == 0 || len(left) == 0 || len(when) > route.MaxExpression {
		return
	}
	l.publishes = left
	l.steps = append(l.steps, onlyWhen(when, failingStep("guard", "the import of a subscriber to this message type is incomplete; complete it, then remove this step")))
	l.warn("messages of these types are suspended until their subscribers are complete: " + oneLine(listed(refused)))
}

func (c *converter) reachesIncomplete(s *subscription) (found bool) {
	c.walks++
	c.follow(func(e *endpoint) { found = found || len(e.gaps) > 0 }, s.to...)
	return found
}

// arrivesElsewhere reports whether a location other than l is meant for a type.
func (c *converter) arrivesElsewhere(messageType string, l *location) bool {
	sources, cached := c.typeSources[messageType]
	if !cached {
		sources = slices.DeleteFunc(slices.Clone(c.locations), func(other *location) bool { return !c.isMeantFor(other, messageType) })
		c.typeSources[messageType] = sources
	}
	return slices.ContainsFunc(sources, func(other *location) bool { return other != l && (other.enabled || !l.enabled) })
}

// isMeantFor reports whether a location's pipeline, maps or own subscribers name a type, or it routes no other.
func (c *converter) isMeantFor(l *location, messageType string) bool {
	own, _ := c.ownTypes(l)
	inPipeline := !l.acceptsDeployed && slices.Contains(l.publishes, messageType)
	return inPipeline || own[messageType] || c.routesOnly(l, messageType)
}

func (c *converter) routesOnly(l *location, messageType string) (found bool) {
	for s := range c.subscriptionsOf(l) {
		if !slices.ContainsFunc(s.conditions, func(cond condition) bool { return cond.messageType == messageType }) {
			return false
		}
		found = true
	}
	return found
}
