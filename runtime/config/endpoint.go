package config

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/internal/steps/checkwarning"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Timeouts of the adapters' own validation: for one endpoint, and for a whole deployment.
const (
	adapterCheckTimeout = 10 * time.Second
	allChecksTimeout    = time.Minute
)

// endpoints checks the properties of every endpoint against its adapter, and the settings of its
// steps.
func (c *deploymentCheck) endpoints() error {
	e := newEndpointCheck(c)
	warned := false
	for _, section := range []string{"receive_locations", "send_ports"} {
		for _, name := range c.names(section) {
			if c.facts.Adapters == nil && !warned {
				warned = true
				c.add(Warning, keyPath{section}, true, "no adapters were found, so endpoint properties are not checked", "validate the file on a node, or specify the adapter directory")
			}
			if err := e.run(section, name); err != nil {
				return err
			}
			for _, key := range stepKeys {
				if err := e.steps(keyPath{section, name, key}); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// endpointCheck validates endpoints and steps.
type endpointCheck struct {
	*deploymentCheck
	broken map[string]bool // adapters whose own check failed to run
	until  time.Time       // deadline for all checks; zero before the first
	// longestStart is the longest start_timeout so far, which extends that deadline.
	longestStart time.Duration
}

func newEndpointCheck(c *deploymentCheck) *endpointCheck {
	return &endpointCheck{deploymentCheck: c, broken: map[string]bool{}}
}

func (e *endpointCheck) run(section, name string) error {
	p := keyPath{section, name, "endpoint"}
	values, ok := e.lookup(p).(map[string]any)
	if !ok {
		return nil // reported by the deployment schema
	}
	before := e.errors
	s := e.schemaOf(section, name, e.text(section, name, "adapter"))
	if s != nil {
		e.resolveRelativePaths(s, p, values)
	}
	referring := e.references(values, p)
	if s == nil {
		return nil
	}
	e.normalizeEndpoint(s, p, values)
	e.collectLocalPaths(section, name, s, values)
	e.referringTypes(s, p, referring)
	wrong, err := e.check(s, p, values)
	if err != nil {
		return err
	}
	e.literalSecrets(s.raw, values, p)
	e.ownCheck(section, name, s, values, e.errors > before, wrong)
	if e.errors == before {
		e.placeholders(section, name, s, values)
		if section == "receive_locations" {
			e.multipart(name, s, values)
		}
	}
	return nil
}

// references checks the references in the properties and returns their paths. Their values are
// unknown here, so the schema does not apply to them.
func (e *endpointCheck) references(v any, p keyPath) []keyPath {
	var found []keyPath
	switch v := v.(type) {
	case map[string]any:
		for _, k := range sortedKeys(v) {
			found = append(found, e.references(v[k], p.with(k))...)
		}
	case []any:
		for i, item := range v {
			found = append(found, e.references(item, p.with(strconv.Itoa(i)))...)
		}
	case string:
		refs, err := references(v)
		if err != nil && !e.isHandled(p) {
			e.errorf(p, err.remedy, "%s", err.problem)
			e.handle(p)
		} else if len(refs) > 0 {
			found = append(found, p)
			e.missingSecrets(refs, p)
		}
	}
	return found
}

// missingSecrets rejects references to secrets that the cluster does not have.
func (e *endpointCheck) missingSecrets(refs []reference, p keyPath) {
	for _, r := range refs {
		if r.kind == "secret" && e.facts.Secrets != nil && !slices.Contains(e.facts.Secrets, r.argument) {
			f := e.newFinding(Error, p, false, "the cluster has no secret "+quoted(r.argument), "create it with: fairlead secret set "+r.argument)
			f.secret = r.argument
			e.found(f)
		}
	}
}

// referringTypes rejects references in properties that are not strings.
func (e *endpointCheck) referringTypes(s *schema, base keyPath, referring []keyPath) {
	for _, p := range referring {
		sub := subschema(s.raw, p[len(base):]...)
		if want, ok := sub["type"].(string); ok && want != "string" {
			e.errorf(p, "use a literal value", "a reference yields a string, want %s", wanted([]string{want}, sub))
		}
		if sub != nil { // otherwise the unknown key must still be reported
			e.handle(p)
		}
	}
}

// schemaOf returns the endpoint's schema, or nil if the adapter or its schema is not usable.
func (e *endpointCheck) schemaOf(section, name, adapter string) *schema {
	p := keyPath{section, name, "adapter"}
	if e.facts.Adapters == nil || adapter == "" {
		return nil
	}
	facts, ok := e.facts.Adapters[adapter]
	if !ok && e.facts.Partial {
		return nil
	}
	if !ok && e.reportFailure(p, adapter) {
		return nil
	}
	if !ok {
		known := sortedKeys(e.facts.Adapters)
		suggestion := e.suggestion(adapter, known, "adapters", "put fairlead-adapter-"+adapter+" into a directory of node.adapter_dirs")
		e.errorf(p, cmp.Or(e.facts.Remedies["adapter "+adapter], suggestion), "there is no adapter %s", quoted(adapter))
		return nil
	}
	data, verb, other := facts.ReceiveSchema, "receive", "send_ports"
	if section == "send_ports" {
		data, verb, other = facts.SendSchema, "send", "receive_locations"
	}
	if len(data) == 0 {
		e.errorf(p, "use another adapter, or put it under "+other, "adapter %s cannot %s", adapter, verb)
		return nil
	}
	key := adapter + " " + verb
	s, ok := e.schemas[key]
	if !ok {
		var err error
		if s, err = compileSchema(data); err != nil {
			e.errorf(p, "install another version of the adapter, and report this to its author", "adapter %s %s has an invalid schema: %v", adapter, facts.Version, err)
		}
		e.schemas[key] = s
	}
	return s
}

// eachText calls do with every string in v and its subschema. p is v's path.
func eachText(root, s map[string]any, v any, p keyPath, do func(s map[string]any, text string, at keyPath)) {
	s = resolveRef(root, s)
	switch v := v.(type) {
	case map[string]any:
		for _, k := range sortedKeys(v) {
			sub := object(object(s, "properties"), k)
			if sub == nil {
				sub = object(s, "additionalProperties")
			}
			eachText(root, sub, v[k], p.with(k), do)
		}
	case []any:
		for i, item := range v {
			eachText(root, object(s, "items"), item, p.with(strconv.Itoa(i)), do)
		}
	case string:
		do(s, v, p)
	}
}

// ownCheck runs the adapter's own validation, for rules that a schema cannot express. If the
// schema check failed, the invalid properties are withheld from the adapter, and only its
// findings about the remaining properties are reported.
func (e *endpointCheck) ownCheck(section, name string, s *schema, values map[string]any, incomplete bool, wrong []keyPath) {
	adapter, p := e.text(section, name, "adapter"), keyPath{section, name, "endpoint"}
	if check := e.facts.Adapters[adapter].Check; check != nil {
		e.askPlugin(pluginCheck{
			adapter: adapter, at: p, nameAt: keyPath{section, name, "adapter"}, schema: s, values: values, incomplete: incomplete, wrong: wrong,
			ask: func(ctx context.Context, properties []byte) ([]Problem, error) {
				return check(ctx, section == "receive_locations", properties)
			},
		})
	}
}

// startTimeout returns the start_timeout of the host of the endpoint that contains p, or 0.
func (e *endpointCheck) startTimeout(p keyPath) time.Duration {
	host := e.text(p[0], p[1], "host")
	d, _ := time.ParseDuration(e.text("hosts", host, "start_timeout")) // an invalid value is reported elsewhere
	return min(max(d, 0), time.Hour)
}

// pluginCheck is a request to an adapter's binary to validate an endpoint or a step.
type pluginCheck struct {
	extraTime time.Duration
	adapter   string
	// at is the path of the values, and nameAt that of the adapter's or step's name.
	at, nameAt keyPath
	schema     *schema
	values     map[string]any
	// incomplete means that the values already have errors, and wrong has their paths.
	incomplete bool
	wrong      []keyPath
	ask        func(ctx context.Context, properties []byte) ([]Problem, error)
}

func (e *endpointCheck) askPlugin(q pluginCheck) {
	adapter, p, s, values, incomplete := q.adapter, q.at, q.schema, q.values, q.incomplete
	if e.broken[adapter] {
		return
	}
	asked := e.checkable(s, values)
	for _, at := range q.wrong {
		if len(at) > len(p) {
			delete(asked, at[len(p)])
		}
	}
	data, err := json.Marshal(asked)
	if err != nil {
		e.errorf(p, "", "cannot be encoded as JSON")
		return
	}
	if e.until.IsZero() {
		e.until = time.Now().Add(allChecksTimeout)
	}
	start := e.startTimeout(q.at)
	e.longestStart = max(e.longestStart, start)
	ctx, cancel := context.WithDeadline(context.Background(), e.until.Add(e.longestStart))
	defer cancel()
	ctx, cancel = context.WithTimeout(ctx, start+adapterCheckTimeout+q.extraTime)
	defer cancel()
	problems, err := q.ask(ctx, data)
	if err != nil && incomplete {
		return // the adapter may have needed a withheld property
	}
	if err != nil {
		e.broken[adapter] = true
		e.errorf(q.nameAt, "check that the adapter starts: fairlead adapter describe "+adapter, "adapter %s could not check its properties: %s", adapter, withoutSecrets(err.Error(), s, values))
		return
	}
	for _, found := range problems {
		at := p
		if found.Property != "" {
			at = p.with(strings.Split(found.Property, ".")...)
		}
		top, _, _ := strings.Cut(found.Property, ".")
		_, shown := asked[top]
		_, given := values[top]
		withheld := !shown && (given || incomplete)
		if withheld || e.isHandled(at) {
			continue
		}
		if text, ok := strings.CutPrefix(found.Problem, checkwarning.Prefix); ok {
			e.warnf(at, "", "%s", withoutSecrets(text, s, values))
			continue
		}
		remedy := ""
		if text, _ := values[top].(string); isRelativePath(s, top, text) {
			remedy = "to use relative paths, set " + baseDirectoryKey + " at the top of the deployment"
		}
		e.errorf(at, remedy, "%s", withoutSecrets(found.Problem, s, values))
	}
}

// checkable removes references where the adapter would parse the text, such as a duration.
func (e *endpointCheck) checkable(s *schema, values map[string]any) map[string]any {
	out := map[string]any{}
	for k, v := range values {
		sub := subschema(s.raw, k)
		understood := sub["pattern"] != nil || sub["enum"] != nil || sub["format"] != nil
		if text, ok := v.(string); ok && understood {
			if refs, _ := references(text); len(refs) > 0 {
				continue
			}
		}
		out[k] = v
	}
	return out
}

// withoutSecrets hides the values of secrets in an adapter's finding.
func withoutSecrets(text string, s *schema, values map[string]any) string {
	eachText(s.raw, s.raw, values, nil, func(about map[string]any, secret string, _ keyPath) {
		if secret != "" && about["writeOnly"] == true {
			text = strings.ReplaceAll(text, secret, hidden)
		}
	})
	return text
}

// sameSources rejects locations that read the same source as an earlier one, and returns them.
func (c *deploymentCheck) sameSources() (found map[string]bool) {
	found = map[string]bool{}
	first, schemas := map[string]string{}, map[string]*schema{}
	for _, name := range c.inFileOrder("receive_locations") {
		values, ok := c.lookup(keyPath{"receive_locations", name, "endpoint"}).(map[string]any)
		adapter := c.text("receive_locations", name, "adapter")
		if !ok || adapter == "" || len(values) == 0 || c.isBatchLocation(name) {
			continue
		}
		if _, ok := schemas[adapter]; !ok {
			// A schema that cannot be compiled has been reported; it provides no defaults.
			schemas[adapter], _ = compileSchema(c.facts.Adapters[adapter].ReceiveSchema)
		}
		key := adapter + " " + source(schemas[adapter], values)
		other, ok := first[key]
		if !ok {
			first[key] = name
			continue
		}
		if rules := c.reads(adapter); rules.Meets(values, rules.Lock) {
			continue // the source's lock gives each item to one location
		}
		severity := Error
		if !c.flag("receive_locations", name, "enabled", true) || !c.flag("receive_locations", other, "enabled", true) {
			severity = Warning
		}
		c.add(severity, keyPath{"receive_locations", name, "endpoint"}, true,
			"is the same source as "+c.formatPosition(keyPath{"receive_locations", other, "endpoint"})+": the locations would compete for items",
			"remove one of them, or make them select different items")
		found[name] = true
	}
	return found
}

// source returns a key that is equal for endpoints with the same source: their properties with
// defaults applied and secrets removed, since a secret can be referenced in several ways.
func source(s *schema, values map[string]any) string {
	out := map[string]any{}
	for k, v := range values {
		out[k] = v
	}
	if s != nil {
		for k, sub := range object(s.raw, "properties") {
			about, _ := sub.(map[string]any)
			if _, ok := out[k]; !ok && about["default"] != nil {
				out[k] = about["default"]
			}
			if text, ok := out[k].(string); ok && about[protocol.LocalPathKeyword] == true {
				out[k] = localpath.Fold(text)
			}
			if about["writeOnly"] == true {
				delete(out, k)
			}
		}
	}
	data, err := json.Marshal(out)
	if err != nil {
		return ""
	}
	return string(data)
}

// inFileOrder returns a section's names in file order.
func (c *deploymentCheck) inFileOrder(section string) []string {
	t := c.root.child(section)
	if t == nil || t.kind != mapKind {
		return nil
	}
	return slices.Clone(t.keys)
}
