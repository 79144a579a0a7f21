package config

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/go-viper/mapstructure/v2"
	"github.com/knadh/koanf/providers/confmap"
	"github.com/knadh/koanf/providers/env/v2"
	"github.com/knadh/koanf/providers/posflag"
	"github.com/knadh/koanf/v2"
	"github.com/spf13/pflag"

	"github.com/fairlead-io/fairlead/internal/lib/bom"
)

const (
	envPrefix = "FAIRLEAD_"
	// envLevel separates the levels of a key in a variable's name, so that keys
	// may contain the underscore: FAIRLEAD_NODE__DATA_DIR is node.data_dir.
	envLevel = "__"
)

// Option adds a layer over the node file, or changes how it is read.
type Option func(*nodeOptions)

type nodeOptions struct {
	environ   func() []string
	flags     *pflag.FlagSet
	overrides map[string]any
	offline   bool
	hostname  func() (string, error)
	examine   CertificateCheck
	adapters  []string
}

// CertificateCheck returns a problem with the files of a node's tls section and its remedy; an empty
// problem means that there is none. certain is false if the files cannot be read here.
type CertificateCheck func(n *Node) (problem, remedy string, certain bool)

// WithCertificates enables validation of the files in the tls section.
func WithCertificates(check CertificateCheck) Option {
	return func(o *nodeOptions) { o.examine = check }
}

// WithEnvironment lets variables such as FAIRLEAD_NODE__DATA_DIR override the file. environ is
// os.Environ except in tests. Lists are separated by commas, and labels are written as a=b,c=d.
// Empty variables are ignored, as are variables without a double underscore, except
// FAIRLEAD_DEPLOY.
func WithEnvironment(environ func() []string) Option {
	return func(o *nodeOptions) { o.environ = environ }
}

// WithFlags lets the flags of fs that were given on the command line override the
// file and the environment. Flags other than those of [AddFlags] are left alone.
func WithFlags(fs *pflag.FlagSet) Option {
	return func(o *nodeOptions) { o.flags = fs }
}

// WithOverrides overrides all other layers, by key path: {"node.name": "node-a", "cluster.join":
// []string{...}}. It is for programs that embed a node.
func WithOverrides(values map[string]any) Option {
	return func(o *nodeOptions) { o.overrides = values }
}

// WithAdapterDirs adds directories to the default of node.adapter_dirs. It has no effect if that key
// is set.
func WithAdapterDirs(dirs []string) Option { return func(o *nodeOptions) { o.adapters = dirs } }

// Offline leaves references such as ${file:/etc/fairlead/gossip.key} as they are,
// for checking the file of another machine.
func Offline() Option { return func(o *nodeOptions) { o.offline = true } }

// LoadNode loads a node file. In increasing precedence, the layers are defaults, the file, the
// environment, flags and overrides. An empty path means no file. If the merged configuration is
// invalid, the error is of type [Findings].
func LoadNode(path string, opts ...Option) (*Node, error) {
	if path == "" {
		return parseNode("", nil, opts)
	}
	data, err := readFile(path)
	if err != nil {
		return nil, err
	}
	return ParseNode(path, data, opts...)
}

// ParseNode is LoadNode for data in memory. name determines the format and the base directory of
// relative paths.
func ParseNode(name string, data []byte, opts ...Option) (*Node, error) {
	if data == nil {
		data = []byte{}
	}
	return parseNode(name, data, opts)
}

func parseNode(name string, data []byte, opts []Option) (*Node, error) {
	o := nodeOptions{hostname: os.Hostname}
	for _, opt := range opts {
		opt(&o)
	}
	s, err := nodeSchema()
	if err != nil {
		return nil, err
	}
	d := &document{file: name, minimal: "at least node: {name: node-a}", origins: map[string]string{}}
	if data != nil {
		d.parse(data)
	}
	if d.failed() {
		return nil, d.findings.listed()
	}
	k, err := d.layers(s, o)
	if err != nil {
		return nil, err
	}
	d.value = k.Raw()
	wrong, err := d.check(s, nil, d.value)
	if err != nil {
		return nil, err
	}
	n, err := typedNode(s, k.Raw(), wrong)
	if err != nil {
		if d.failed() {
			return nil, d.findings.listed()
		}
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	c := nodeCheck{document: d, node: n, options: o}
	c.run()
	if n.Warnings, err = d.result(); err != nil {
		return nil, err
	}
	return n, nil
}

// typedNode decodes the values. Defaults replace wrong values, so that the remaining rules can
// still be checked.
func typedNode(s *schema, values map[string]any, wrong []keyPath) (*Node, error) {
	for _, p := range wrong {
		remove(values, p)
	}
	k := koanf.New(".")
	if err := k.Load(confmap.Provider(withDefaults(s.raw, s.raw, values), ""), nil); err != nil {
		return nil, err
	}
	var n Node
	return &n, decode(k, &n)
}

// remove deletes the value at the path. If the path leads into a list, it deletes the whole list.
func remove(values map[string]any, p keyPath) {
	for len(p) > 1 {
		section, ok := values[p[0]].(map[string]any)
		if !ok {
			break
		}
		values, p = section, p[1:]
	}
	if len(p) > 0 {
		delete(values, p[0])
	}
}

// layers merges defaults, file, environment, flags and overrides.
func (d *document) layers(s *schema, o nodeOptions) (*koanf.Koanf, error) {
	k := koanf.New(".")
	var errs []error
	load := func(p koanf.Provider) { errs = append(errs, k.Load(p, nil)) }
	// With no delimiter, koanf does not split keys at dots.
	load(confmap.Provider(withDefaults(s.raw, s.raw, map[string]any{}), ""))
	load(confmap.Provider(systemDefaults(), "."))
	for _, dir := range o.adapters {
		if dirs, _ := k.Get("node.adapter_dirs").([]any); !slices.Contains(dirs, any(dir)) {
			errs = append(errs, k.Set("node.adapter_dirs", append(dirs, dir)))
		}
	}
	if d.root != nil {
		d.root.fill(s.raw)
		load(confmap.Provider(d.root.plain().(map[string]any), ""))
	}
	if o.environ != nil {
		load(env.Provider(".", env.Opt{Prefix: envPrefix, EnvironFunc: o.environ, TransformFunc: func(name, value string) (string, any) {
			key := strings.ToLower(strings.TrimPrefix(name, envPrefix))
			if value == "" || !strings.Contains(key, envLevel) && key != "deploy" {
				return "", nil
			}
			return d.outside(s, "environment "+name, strings.Split(key, envLevel), value)
		}}))
	}
	if o.flags != nil {
		load(posflag.ProviderWithFlag(o.flags, ".", nil, func(f *pflag.Flag) (string, any) {
			p := strings.Split(strings.ReplaceAll(f.Name, "-", "_"), ".")
			if !f.Changed || len(f.Annotations[flagAnnotation]) == 0 {
				return "", nil
			}
			value := f.Value.String()
			if l, ok := f.Value.(pflag.SliceValue); ok {
				value = strings.Join(l.GetSlice(), ",")
			}
			return d.outside(s, "flag --"+f.Name, p, value)
		}))
	}
	if len(o.overrides) > 0 {
		values, err := plainOverrides(o.overrides)
		errs = append(errs, err)
		for key := range values {
			d.origins[joined(strings.Split(key, "."))] = "override " + key
		}
		load(confmap.Provider(values, "."))
	}
	errs = append(errs, d.normalizeLimits(k))
	return k, errors.Join(errs...)
}

// outside adds a value from outside of the file: it stores the value's origin and converts the text
// to the type that the schema wants. A text that cannot be converted stays, and the schema reports it.
func (d *document) outside(s *schema, origin string, p []string, text string) (string, any) {
	d.origins[joined(p)] = origin
	key := strings.Join(p, ".")
	if slices.Contains(p, "") {
		d.found(Finding{Severity: Error, File: origin, Problem: "does not name a key", Remedy: "separate the levels with two underscores, as in FAIRLEAD_NODE__DATA_DIR"})
		return "", nil
	}
	switch sub := subschema(s.raw, p...); sub["type"] {
	case "integer":
		if i, err := strconv.ParseInt(text, 10, 64); err == nil {
			return key, i
		}
	case "number":
		if f, err := strconv.ParseFloat(text, 64); err == nil && json.Valid([]byte(text)) { // JSON has no NaN or Inf
			return key, f
		}
	case "boolean":
		if b, err := strconv.ParseBool(text); err == nil {
			return key, b
		}
	case "array":
		items := []any{}
		for item := range strings.SplitSeq(text, ",") {
			if item = strings.TrimSpace(item); item != "" {
				items = append(items, item)
			}
		}
		return key, items
	case "object":
		if object(sub, "additionalProperties") == nil {
			break
		}
		section := map[string]any{}
		for pair := range strings.SplitSeq(text, ",") {
			name, value, ok := strings.Cut(pair, "=")
			if !ok {
				return key, text
			}
			section[strings.TrimSpace(name)] = strings.TrimSpace(value)
		}
		return key, section
	}
	return key, text
}

// plainOverrides converts Go values to the types that a parsed file has.
func plainOverrides(values map[string]any) (map[string]any, error) {
	data, err := json.Marshal(values)
	if err != nil {
		return nil, fmt.Errorf("overrides: %w", err)
	}
	var plain map[string]any
	return plain, json.Unmarshal(data, &plain)
}

// decode writes the checked values into the typed one. It refuses unknown keys, so that no value is
// lost if schema and type ever differ.
func decode(k *koanf.Koanf, into any) error {
	return k.UnmarshalWithConf("", into, koanf.UnmarshalConf{
		DecoderConfig: &mapstructure.DecoderConfig{
			TagName:     "json",
			ErrorUnused: true,
			DecodeHook:  mapstructure.ComposeDecodeHookFunc(decodeHolidays, mapstructure.TextUnmarshallerHookFunc()),
		},
	})
}

// flagAnnotation marks the flags of AddFlags, with the key they set.
const flagAnnotation = "fairlead_node_key"

// AddFlags declares a flag for every key of the node file, --node.data-dir for
// node.data_dir, except for secrets, which other users of the machine could read
// from the command line.
func AddFlags(fs *pflag.FlagSet) error {
	s, err := nodeSchema()
	if err != nil {
		return err
	}
	addFlags(fs, s.raw, nil)
	return nil
}

func addFlags(fs *pflag.FlagSet, section map[string]any, p keyPath) {
	for _, name := range properties(section) {
		sub, p := object(object(section, "properties"), name), p.with(name)
		if sub["properties"] != nil {
			addFlags(fs, sub, p)
			continue
		}
		if sub["writeOnly"] == true || object(sub, "additionalProperties")["writeOnly"] == true {
			continue
		}
		flag := strings.ReplaceAll(strings.Join(p, "."), "_", "-")
		about, _ := sub["description"].(string)
		switch sub["type"] {
		case "array":
			fs.StringSlice(flag, nil, about)
		case "boolean":
			fs.Bool(flag, false, about)
		default:
			fs.String(flag, "", about)
		}
		f := fs.Lookup(flag)
		f.Annotations = map[string][]string{flagAnnotation: {strings.Join(p, ".")}}
	}
}

// readFile reads a configuration file. A failure to read it is a finding, too.
func readFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err == nil && !info.Mode().IsRegular() {
		return nil, Findings{{Severity: Error, File: path, Problem: "is not a regular file", Remedy: "specify a file"}}
	}
	if err == nil && info.Size() > maxFileBytes {
		return nil, Findings{{Severity: Error, File: path, Problem: "is larger than 1 MiB", Remedy: "check that this is the right file"}}
	}
	var data []byte
	if err == nil {
		data, err = os.ReadFile(path)
	}
	if err == nil {
		return bom.Strip(data), nil
	}
	f := Finding{Severity: Error, File: path, Problem: "cannot be read: " + plainError(err)}
	switch {
	case errors.Is(err, os.ErrNotExist):
		f.Problem, f.Remedy = "no such file", "check the path"
		if abs, err := filepath.Abs(path); err == nil && abs != path {
			f.Remedy = "it resolves to " + abs
		}
	case errors.Is(err, os.ErrPermission):
		f.Problem, f.Remedy = "permission denied", "change its owner or mode"
	}
	return nil, Findings{f}
}

// plainError returns an error's reason without operation and path.
func plainError(err error) string {
	var pe *os.PathError
	if errors.As(err, &pe) {
		return pe.Err.Error()
	}
	return err.Error()
}
