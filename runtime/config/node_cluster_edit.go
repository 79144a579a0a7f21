package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/knadh/koanf/providers/confmap"
	"github.com/knadh/koanf/v2"
)

// ClusterEdit is a change of ClusterValues. Its parts are applied in the order of the fields.
type ClusterEdit struct {
	// Unset has keys, entries such as sign_in.roles.staff, or whole sections.
	Unset []string
	// File is in the format of a node file, and replaces the sections that it has.
	FileName string
	File     []byte
	// Set has values by key, in the syntax of environment variables.
	Set map[string]string
}

// editOrigin is the origin of findings about values that are not from a file.
const editOrigin = "cluster settings"

// Edit returns the changed values, validated like a node file. The error is of type [Findings]
// if the input is invalid.
func (v ClusterValues) Edit(e ClusterEdit) (ClusterValues, error) {
	s, err := nodeSchema()
	if err != nil {
		return nil, err
	}
	d := &document{file: cmp.Or(e.FileName, editOrigin), minimal: "a section such as notify: {url: ...}", origins: map[string]string{}}
	// A newer release may have stored other keys. They stay, unless the edit unsets them.
	known, unknown := ClusterValues{}, ClusterValues{}
	for key, value := range v {
		if slices.Contains(ClusterKeys(), key) {
			known[key] = value
		} else if !slices.Contains(e.Unset, key) {
			unknown[key] = value
		}
	}
	e.Unset = slices.DeleteFunc(slices.Clone(e.Unset), func(key string) bool { return v[key] != "" && known[key] == "" })
	if d.value, err = known.editLayers(d, s, e); err != nil {
		return nil, err
	}
	if !d.failed() {
		if err := d.checkClusterValues(s); err != nil {
			return nil, err
		}
	}
	if _, err := d.result(); err != nil {
		return nil, err
	}
	edited := flatten(d.value)
	if edited.HasSection("sign_in") { // so that removing sign_in later does not open the API
		edited[KeyHTTPAccess] = strconv.Quote(HTTPToken)
	}
	maps.Copy(edited, unknown)
	return edited, nil
}

// editLayers merges the stored values, the file and the assignments.
func (v ClusterValues) editLayers(d *document, s *schema, e ClusterEdit) (map[string]any, error) {
	stored, err := v.nested()
	if err != nil {
		return nil, err
	}
	for _, key := range e.Unset {
		if p := splitKey(key); d.checkClusterKey(p, true) {
			remove(stored, p)
		}
	}
	var file map[string]any
	if e.File != nil {
		if d.parse(e.File); d.root != nil {
			d.root.fill(s.raw)
			file = d.root.plain().(map[string]any)
		}
	}
	for section := range file {
		if delete(stored, section); d.checkClusterKey(keyPath{section}, true) {
			for name := range object(file, section) {
				d.checkClusterKey(keyPath{section, name}, false)
			}
		}
	}
	for section := range stored {
		d.origins[section] = editOrigin
	}
	layers := []map[string]any{stored, file}
	for _, key := range sortedKeys(e.Set) {
		p := splitKey(key)
		if d.origins[joined(p)] = editOrigin; !d.checkClusterKey(p, false) {
			continue
		}
		if e.Set[key] == "" {
			d.errorf(p, "to remove it, run `fairlead cluster unset "+key+"`", "has no value")
			continue
		}
		remove(stored, p) // koanf would merge a map with its old entries
		remove(file, p)
		_, value := d.outside(s, editOrigin, p, e.Set[key])
		for _, name := range slices.Backward(p[1:]) {
			value = map[string]any{name: value}
		}
		layers = append(layers, map[string]any{p[0]: value})
	}
	k := koanf.New(".")
	var errs []error
	for _, layer := range layers {
		errs = append(errs, k.Load(confmap.Provider(layer, ""), nil))
	}
	errs = append(errs, d.normalizeLimits(k))
	return k.Raw(), errors.Join(errs...)
}

// splitKey leaves dots in the name of a map entry, such as a claim's value in sign_in.roles.
func splitKey(key string) keyPath { return strings.SplitN(key, ".", 3) }

// checkClusterKey reports whether the path is a cluster-wide key, an entry of one or, if
// allowed, a section with such keys.
func (d *document) checkClusterKey(p keyPath, allowSection bool) bool {
	keys, key := ClusterKeys(), strings.Join(p[:min(len(p), 2)], ".")
	if slices.Contains(keys, key) || allowSection && slices.Contains(clusterSections, key) {
		return true
	}
	remedy := "use listen.http_access or a key of console, history, journal, masking, notify, queue_server or sign_in"
	if siblings := slices.DeleteFunc(keys, func(k string) bool { return !strings.HasPrefix(k, p[0]+".") }); len(siblings) > 0 {
		remedy = "use " + strings.Join(siblings, ", ")
	}
	if s, err := nodeSchema(); err == nil && len(p) > 1 && subschema(s.raw, p[:2]...) != nil {
		remedy = "set it in each node's file"
	}
	d.keyErrorf(p, remedy, "is not a cluster-wide setting")
	return false
}

// checkClusterValues applies the node file's schema and rules. References are not resolved,
// because each node resolves them for itself.
func (d *document) checkClusterValues(s *schema) error {
	if _, err := d.check(s, nil, d.value); err != nil || d.failed() {
		return err
	}
	n, err := typedNode(s, maps.Clone(d.value), nil)
	if err != nil {
		return fmt.Errorf("%s: %w", editOrigin, err)
	}
	n.QueueServer.Enabled = true // a node file may enable it
	c := nodeCheck{document: d, node: n, options: nodeOptions{offline: true}}
	c.noReferences()
	c.notify()
	c.signIn()
	c.queueServer()
	c.retention()
	if d.failed() {
		return nil
	}
	// An incomplete section would replace a working one in the node files.
	if len(object(d.value, "notify")) > 0 && n.Notify.SMTP == "" && n.Notify.URL == "" {
		d.errorf(keyPath{"notify"}, "set notify.url or notify.smtp, or run `fairlead cluster unset notify`", "has no destination")
	}
	if len(object(d.value, "sign_in")) > 0 && n.SignIn.Issuer == "" {
		d.errorf(keyPath{"sign_in"}, "set sign_in.issuer, or run `fairlead cluster unset sign_in`", "has no issuer")
	}
	if n.SignIn.Issuer != "" && n.Listen.HTTPAccess == HTTPOpen {
		d.errorf(keyPath{"listen", "http_access"}, "run `fairlead cluster unset sign_in` first", "cannot be open, because sign_in requires authentication")
	}
	return nil
}
