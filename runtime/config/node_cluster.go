package config

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/knadh/koanf/providers/confmap"
	"github.com/knadh/koanf/v2"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/sdk"
)

// ClusterValues are node file settings that are stored in the cluster and apply to every node.
// Keys have the form section.key, and values are JSON.
//
// A cluster value overrides the node file. The sections notify and sign_in are overridden as a
// whole, so that one source's password never reaches the other's server. Authentication is
// required unless one source turns it off and the other does not ask for it.
type ClusterValues map[string]string

// Keys of ClusterValues that callers treat specially.
const (
	KeyHTTPAccess   = "listen.http_access"
	KeyQueueEnabled = "queue_server.enabled"
	keyAddress      = "sign_in.address"
)

// hiddenValue is displayed instead of a value that may be a secret.
const hiddenValue = "(hidden)"

// clusterSections are the sections that have cluster-wide keys.
var clusterSections = []string{"console", "history", "journal", "listen", "masking", "notify", "queue_server", "sign_in"}

// ClusterKeys returns the keys of the node file that can be set cluster-wide, sorted.
func ClusterKeys() []string {
	s, err := nodeSchema()
	if err != nil {
		return nil // generated from a type: every load of a node file would fail, too
	}
	var keys []string
	for _, section := range clusterSections {
		for _, name := range properties(subschema(s.raw, section)) {
			key := section + "." + name
			if perMachine := section == "listen" || strings.HasSuffix(name, "listen"); !perMachine || key == KeyHTTPAccess {
				keys = append(keys, key)
			}
		}
	}
	slices.Sort(keys)
	return keys
}

// HasSection reports whether any key of the section is set.
func (v ClusterValues) HasSection(section string) bool {
	for key := range v {
		if strings.HasPrefix(key, section+".") {
			return true
		}
	}
	return false
}

// Overrides reports whether the node file's value for a key is ignored.
func (v ClusterValues) Overrides(key string) bool {
	_, set := v[key]
	section, _, _ := strings.Cut(key, ".")
	switch {
	case key == KeyHTTPAccess:
		return v.requiresToken()
	case key != keyAddress && (section == "notify" || section == "sign_in"):
		return v.HasSection(section)
	}
	return set
}

func (v ClusterValues) requiresToken() bool {
	return v[KeyHTTPAccess] == strconv.Quote(HTTPToken) || v.HasSection("sign_in")
}

// nested returns the values as sections of a node file.
func (v ClusterValues) nested() (map[string]any, error) {
	sections := map[string]any{}
	for key, text := range v {
		var value any
		if json.Unmarshal([]byte(text), &value) != nil {
			return nil, fmt.Errorf("cluster setting %s is not valid JSON", key)
		}
		section, name, _ := strings.Cut(key, ".")
		if sections[section] == nil {
			sections[section] = map[string]any{}
		}
		object(sections, section)[name] = value
	}
	return sections, nil
}

// flatten is the inverse of nested. It keeps only cluster-wide keys.
func flatten(sections map[string]any) ClusterValues {
	v := ClusterValues{}
	for _, key := range ClusterKeys() {
		section, name, _ := strings.Cut(key, ".")
		if value := object(sections, section)[name]; value != nil {
			text, _ := json.Marshal(value) // decoded values always encode
			v[key] = string(text)
		}
	}
	return v
}

// CredentialKeys returns the cluster settings whose whole value is a credential.
func CredentialKeys() []string {
	return []string{"notify.authorization", "notify.client_key", "notify.client_secret", "notify.password", "notify.proxy_password", "notify.url", "sign_in.client_secret", "sign_in.proxy_password"}
}

// secretKeys adds the settings that may contain one. A template may contain an API key.
var secretKeys = append(CredentialKeys(), "notify.template", "notify.token_parameters", "notify.token_url")

// WithoutSecrets returns a copy for display. Values of type sdk.Secret already hide themselves.
func (n *Node) WithoutSecrets() *Node {
	out := *n
	out.Tracing.URL, out.Notify.TokenURL = credential.HideURLs(n.Tracing.URL), credential.HideURLs(n.Notify.TokenURL)
	if n.Notify.Template != "" {
		out.Notify.Template = hidden
	}
	out.Notify.TokenParameters = maps.Clone(n.Notify.TokenParameters)
	for name := range out.Notify.TokenParameters {
		if !credential.IsPublicTokenParameter(name) {
			out.Notify.TokenParameters[name] = hidden
		}
	}
	return &out
}

// Display returns the values in the syntax of KEY=VALUE. A secret is hidden unless it is just a
// reference.
func (v ClusterValues) Display() map[string]string {
	shown := map[string]string{}
	for key, text := range v {
		var value any
		_ = json.Unmarshal([]byte(text), &value) // anything else is shown as it is
		var items []string
		switch value := value.(type) {
		case string:
			items = []string{value}
		case []any:
			for _, item := range value {
				items = append(items, fmt.Sprint(item))
			}
		case map[string]any:
			for _, name := range sortedKeys(value) {
				items = append(items, fmt.Sprint(name, "=", value[name]))
			}
		default:
			items = []string{text}
		}
		shown[key] = strings.Join(items, ",")
		if slices.Contains(secretKeys, key) && !isPlainReference(shown[key]) {
			shown[key] = hiddenValue
		}
	}
	return shown
}

// isPlainReference reports whether a text is one reference and reveals nothing. The arguments of
// a command could.
func isPlainReference(text string) bool {
	refs, _ := references(text)
	return len(refs) == 1 && refs[0].start == 0 && refs[0].end == len(text) && refs[0].kind != "command"
}

// Secrets returns the keys that refer to each secret of the cluster.
func (v ClusterValues) Secrets() map[string][]string {
	users := map[string][]string{}
	for _, key := range sortedKeys(v) {
		var text string
		_ = json.Unmarshal([]byte(v[key]), &text) // only strings have references
		for _, name := range SecretsIn(text) {
			users[name] = append(users[name], key)
		}
	}
	return users
}

// FileValues returns the node's own values for the cluster-wide keys, including passwords.
func (n *Node) FileValues() ClusterValues {
	var sections map[string]any
	data, _ := json.Marshal(n) // masks secrets; the type always encodes
	_ = json.Unmarshal(data, &sections)
	v := flatten(sections)
	// The escaped secrets were resolved when the file was loaded.
	escape := func(s sdk.Secret) string { return strings.ReplaceAll(s.Reveal(), "${", "$${") }
	for key, text := range map[string]string{
		"notify.authorization": escape(n.Notify.Authorization), "notify.password": escape(n.Notify.Password),
		"notify.url": escape(n.Notify.URL), "sign_in.client_secret": n.SignIn.ClientSecret.Reveal(),
		"notify.client_key": n.Notify.ClientKey.Reveal(), "notify.client_secret": n.Notify.ClientSecret.Reveal(),
		"notify.proxy_password": n.Notify.ProxyPassword.Reveal(), "sign_in.proxy_password": n.SignIn.ProxyPassword.Reveal(),
	} {
		if delete(v, key); text != "" {
			encoded, _ := json.Marshal(text)
			v[key] = string(encoded)
		}
	}
	if n.demandsToken() {
		v[KeyHTTPAccess] = strconv.Quote(HTTPToken)
	}
	return v
}

// WithCluster returns a copy of the node's configuration with the cluster's values applied. If
// the values have a notify section, its references are left for [Resolver.Notify].
//
// The result is usable even with an error: the values that do not fit this node are left out.
func (n *Node) WithCluster(v ClusterValues) (*Node, error) {
	out := *n
	if v.HasSection("notify") {
		out.Notify = NotifySection{}
	}
	if v.HasSection("sign_in") {
		out.SignIn = SignInSection{Address: n.SignIn.Address}
	}
	err := v.decodeInto(&out)
	out.Listen = n.Listen
	switch {
	case n.demandsToken() || v.requiresToken():
		out.Listen.HTTPAccess = HTTPToken
	case v[KeyHTTPAccess] == strconv.Quote(HTTPOpen):
		out.Listen.HTTPAccess = HTTPOpen
	}
	if err == nil && v.HasSection("queue_server") {
		err = out.completeQueueServer()
	}
	if err != nil {
		out.QueueServer = n.QueueServer
	}
	return &out, err
}

// decodeInto skips unknown keys, which a newer release may have stored.
func (v ClusterValues) decodeInto(n *Node) error {
	sections, err := v.nested()
	if err != nil {
		return err
	}
	if sections, err = flatten(sections).nested(); err != nil {
		return err
	}
	k := koanf.New(".")
	if err := k.Load(confmap.Provider(sections, ""), nil); err != nil {
		return err
	}
	if decode(k, n) != nil { // its text may quote a value
		return errors.New("a cluster setting has the wrong type")
	}
	return nil
}

// queuePortOffset is the distance from the default cluster port to the default queue port.
const queuePortOffset = 2

// completeQueueServer checks the section against this machine's addresses. The default port
// follows listen.cluster, so that nodes that share a machine need no entry in their node files.
func (n *Node) completeQueueServer() error {
	if host, text, err := net.SplitHostPort(n.Listen.Cluster); err == nil && n.QueueServer.Listen == "" {
		if port, err := strconv.Atoi(text); err == nil && port != 0 {
			n.QueueServer.Listen = net.JoinHostPort(host, strconv.Itoa(port+queuePortOffset))
		}
	}
	c := nodeCheck{document: &document{file: "node " + n.Node.Name}, node: n, options: nodeOptions{offline: true}}
	c.queueServer()
	_, err := c.result()
	return err
}

// Notify returns the section with its references resolved.
func (o Resolver) Notify(ctx context.Context, n NotifySection) (NotifySection, error) {
	for key, value := range map[string]*sdk.Secret{"password": &n.Password, "url": &n.URL, "authorization": &n.Authorization} {
		text, err := o.Text(ctx, value.Reveal())
		if err != nil {
			return NotifySection{}, fmt.Errorf("notify.%s: %w", key, err)
		}
		*value = sdk.Secret(text)
	}
	return o.NotifyConnection(ctx, n)
}
