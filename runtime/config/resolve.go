package config

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// maxReferenced is the maximum size of a file read by ${file:...}.
const maxReferenced = 64 << 10

// reference is one ${kind:argument} in a text, from start to end.
type reference struct {
	kind, argument string
	start, end     int
}

type referenceError struct{ problem, remedy string }

var (
	referenceKinds = []string{"secret", "env", "file", "command"}
	variableName   = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)
)

// references returns the references in a string, in order. "$${" is an escape for "${".
func references(text string) ([]reference, *referenceError) {
	const forms = "use ${secret:NAME}, ${env:NAME}, ${file:/path} or ${command:NAME}, or $${ for a literal ${"
	var out []reference
	for at := 0; ; {
		i := strings.Index(text[at:], "${")
		if i < 0 {
			return out, nil
		}
		start := at + i
		if start > 0 && text[start-1] == '$' {
			at = start + 2
			continue
		}
		n := strings.IndexByte(text[start:], '}')
		if n < 0 {
			return nil, &referenceError{"contains ${ without a closing }", forms}
		}
		r := reference{start: start, end: start + n + 1}
		r.kind, r.argument, _ = strings.Cut(text[start+2:start+n], ":")
		if err := r.check(forms); err != nil {
			return nil, err
		}
		out, at = append(out, r), r.end
	}
}

func (r reference) check(forms string) *referenceError {
	switch {
	case !slices.Contains(referenceKinds, r.kind):
		// Do not repeat the text: it may contain a secret.
		return &referenceError{"contains an unknown kind of reference", forms}
	case r.kind == "secret" && !secrets.ValidName(r.argument):
		return &referenceError{"contains a reference with an invalid secret name", secrets.NameRemedy}
	case r.kind == "command" && !commandLine.MatchString(r.argument):
		return &referenceError{"contains a reference with an invalid command name", "use ${command:NAME ARGS}, where NAME is a program in the node's secrets.command_dir"}
	case r.kind == "env" && !variableName.MatchString(r.argument):
		return &referenceError{"contains a reference with an invalid variable name", "use ${env:NAME} with only letters, digits and underscores"}
	case r.kind == "file" && !filepath.IsAbs(r.argument):
		return &referenceError{"contains a file reference with a relative path", "use ${file:/path} with an absolute path"}
	}
	return nil
}

// Resolver resolves references. The zero value resolves only environment variables and files.
type Resolver struct {
	// Secret returns a cluster secret. It is nil if secrets are unavailable.
	Secret func(name string) (string, error)
	// CommandDir contains the programs for ${command:NAME}. If it is empty, commands are disabled.
	CommandDir string
}

// Resolve replaces the references in an endpoint's properties with their values on this node,
// and returns the properties as JSON for the adapter.
//
// ${secret:NAME} is a cluster secret, ${env:NAME} an environment variable, ${file:/path} the
// content of a file of at most 64 KiB, and ${command:NAME} a program's output. The last two lose
// one trailing line break. $${ becomes ${.
//
// A missing or empty value is an error. All errors are returned together, and none contains a
// value. Resolve rereads files on every call and is safe for concurrent use.
func (o Resolver) Resolve(ctx context.Context, properties map[string]any) ([]byte, error) {
	var errs []error
	resolved := o.resolveValue(ctx, properties, "", &errs)
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	data, err := json.Marshal(resolved)
	if err != nil {
		return nil, errors.New("properties: a value cannot be encoded as JSON")
	}
	return data, nil
}

// Text replaces the references of one text, as Resolve does.
func (o Resolver) Text(ctx context.Context, text string) (string, error) {
	return o.expand(ctx, text, true)
}

func (o Resolver) resolveValue(ctx context.Context, v any, path string, errs *[]error) any {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for _, k := range sortedKeys(v) {
			out[k] = o.resolveValue(ctx, v[k], strings.TrimPrefix(path+"."+k, "."), errs)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, item := range v {
			out[i] = o.resolveValue(ctx, item, path+"["+strconv.Itoa(i)+"]", errs)
		}
		return out
	case string:
		text, err := o.expand(ctx, v, true)
		if err == nil && !utf8.ValidString(text) {
			err = errors.New("the referenced value is not valid UTF-8")
		}
		if err != nil {
			*errs = append(*errs, fmt.Errorf("%s: %w", path, err))
		}
		return text
	default:
		return v
	}
}

// expand replaces the references of one text.
func (o Resolver) expand(ctx context.Context, text string, trim bool) (string, error) {
	refs, bad := references(text)
	if bad != nil {
		return "", errors.New(bad.problem + "; " + bad.remedy)
	}
	var b strings.Builder
	at := 0
	for _, r := range refs {
		value, err := o.read(ctx, r)
		if err != nil {
			return "", err
		}
		if trim && (r.kind == "file" || r.kind == "command") {
			value = credential.TrimNewline(value)
		}
		if value == "" {
			return "", fmt.Errorf("${%s:%s} is empty on this node", r.kind, r.argument)
		}
		r.register(value)
		b.WriteString(strings.ReplaceAll(text[at:r.start], "$${", "${"))
		b.WriteString(value)
		at = r.end
	}
	b.WriteString(strings.ReplaceAll(text[at:], "$${", "${"))
	return b.String(), nil
}

// register masks the value in all later output of this process.
func (r reference) register(value string) {
	text := "${" + r.kind + ":" + r.argument + "}"
	if r.kind == "secret" || r.kind == "command" {
		mask.Secret(text, value)
	} else {
		mask.Setting(text, value)
	}
}

func (o Resolver) read(ctx context.Context, r reference) (string, error) {
	if err := ctx.Err(); err != nil {
		return "", fmt.Errorf("resolve ${%s:%s}: %w", r.kind, r.argument, context.Cause(ctx))
	}
	switch r.kind {
	case "secret":
		if o.Secret == nil {
			return "", fmt.Errorf("${secret:%s} can only be resolved by a running node", r.argument)
		}
		return o.Secret(r.argument)
	case "command":
		return o.run(ctx, r.argument)
	case "env":
		value, ok := os.LookupEnv(r.argument)
		if !ok {
			return "", fmt.Errorf("environment variable %s is not set on this node; set it for the service", r.argument)
		}
		return value, nil
	default:
		return ReadReferenced(r.argument)
	}
}

// ReadReferenced returns the content of a file that ${file:} names, in Base64 if it is a binary certificate.
func ReadReferenced(path string) (string, error) {
	// A pipe could block, and a device might never reach EOF.
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return "", fmt.Errorf("file %s does not exist on this node", path)
	case err != nil:
		return "", fmt.Errorf("file %s cannot be read: %s", path, plainError(err))
	case !info.Mode().IsRegular():
		return "", fmt.Errorf("file %s is not a regular file", path)
	case info.Size() > maxReferenced:
		return "", fmt.Errorf("file %s is larger than 64 KiB", path)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("file %s cannot be read: %s", path, plainError(err))
	}
	return certificates.AsText(data), nil
}

// SecretsIn returns the names of the secrets that an endpoint's properties refer to.
func SecretsIn(properties any) []string { return argumentsIn(properties, "secret") }

// ReferencedFiles returns the paths of the files that an endpoint's properties refer to.
func ReferencedFiles(properties any) []string { return argumentsIn(properties, "file") }

func argumentsIn(properties any, kind string) []string {
	names := map[string]bool{}
	eachReference(properties, func(r reference) {
		if r.kind == kind {
			names[r.argument] = true
		}
	})
	return sortedKeys(names)
}

func eachReference(v any, do func(reference)) {
	switch v := v.(type) {
	case map[string]any:
		for _, item := range v {
			eachReference(item, do)
		}
	case []any:
		for _, item := range v {
			eachReference(item, do)
		}
	case string:
		refs, _ := references(v) // invalid references were rejected at deployment
		for _, r := range refs {
			do(r)
		}
	}
}

// refuseReferences adds an error for every string in v that contains a reference.
func (d *document) refuseReferences(v any, p keyPath, remedy, problem string) {
	switch v := v.(type) {
	case map[string]any:
		for k, item := range v {
			d.refuseReferences(item, p.with(k), remedy, problem)
		}
	case []any:
		for i, item := range v {
			d.refuseReferences(item, p.with(strconv.Itoa(i)), remedy, problem)
		}
	case string:
		if refs, bad := references(v); len(refs) > 0 || bad != nil {
			d.errorf(p, remedy, "%s", problem)
			d.suspect(p)
		}
	}
}

// decodeKey decodes a gossip key: as base64 if the result has a key's length, else the text's bytes
// are the key.
func decodeKey(raw string) (string, bool) {
	fits := func(n int) bool { return n == 16 || n == 24 || n == 32 }
	text := strings.TrimRight(raw, "\r\n")
	if key, err := base64.StdEncoding.DecodeString(text); err == nil && fits(len(key)) {
		return string(key), true
	}
	if fits(len(text)) {
		return text, true
	}
	return raw, fits(len(raw))
}
