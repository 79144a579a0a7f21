package poll

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/plugins/http/internal/inspect"
	"github.com/fairlead-io/fairlead/plugins/http/internal/send"
	"github.com/fairlead-io/fairlead/sdk"
)

// requestBody is the JSON object of a POST request.
type requestBody map[string]any

// UnmarshalJSON keeps the digits of large numbers.
func (b *requestBody) UnmarshalJSON(data []byte) error {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	return d.Decode((*map[string]any)(b))
}

// render returns the body that requests a page, or nil for a GET request.
func (b requestBody) render(since time.Time, paging paging, token string) []byte {
	if b == nil {
		return nil
	}
	root := expandValue(map[string]any(b), since).(map[string]any)
	if paging.In != inBody || token == "" {
		return encode(root)
	}
	names := strings.Split(paging.Parameter, ".")
	parent := root
	for _, name := range names[:len(names)-1] {
		child, ok := parent[name].(map[string]any)
		if !ok {
			child = map[string]any{}
			parent[name] = child
		}
		parent = child
	}
	var value any = token
	if json.Valid([]byte(token)) { // see cursorOf
		value = json.RawMessage(token)
	}
	parent[names[len(names)-1]] = value
	return encode(root)
}

// cursorOf returns the token for a value in a response. A cursor in a body keeps its JSON type, so a
// string that could be mistaken for another type keeps its quotes.
func (p paging) cursorOf(field *inspect.Field) string {
	text := field.Text()
	if p.In == inBody && field.IsString() && json.Valid([]byte(text)) {
		return string(encode(text))
	}
	return text
}

// hasCredential reports whether a member of a body, at any depth, is a credential.
func hasCredential(name string, member any) bool {
	switch v := member.(type) {
	case string:
		return send.IsCredential(name, v)
	case []any:
		return slices.ContainsFunc(v, func(item any) bool { return hasCredential(name, item) })
	case map[string]any:
		for name, child := range v {
			if hasCredential(name, child) {
				return true
			}
		}
	}
	return false
}

// splitCredentials separates the strings that are named like credentials from the rest of an object.
func splitCredentials(members map[string]any) (rest map[string]any, secrets []string) {
	rest = map[string]any{}
	for name, member := range members {
		if text, ok := member.(string); ok && credential.IsName(name) {
			secrets = append(secrets, text)
			continue
		}
		if child, ok := member.(map[string]any); ok {
			var nested []string
			member, nested = splitCredentials(child)
			secrets = append(secrets, nested...)
		}
		rest[name] = member
	}
	return rest, secrets
}

// expandValue returns a deep copy with the placeholders replaced.
func expandValue(value any, since time.Time) any {
	switch v := value.(type) {
	case map[string]any:
		members := make(map[string]any, len(v))
		for name, member := range v {
			members[name] = expandValue(member, since)
		}
		return members
	case []any:
		elements := make([]any, len(v))
		for i, element := range v {
			elements[i] = expandValue(element, since)
		}
		return elements
	case string:
		text := expandSince(v, since, func(s string) string { return s })
		if v == "{{since:"+unixSeconds+"}}" || v == "{{since:"+unixMilliseconds+"}}" {
			return json.Number(text)
		}
		return text
	}
	return value
}

// text returns the value at a dotted path, or "".
func (b requestBody) text(path string) string {
	var value any = map[string]any(b)
	for name := range strings.SplitSeq(path, ".") {
		members, _ := value.(map[string]any)
		if value = members[name]; value == nil {
			return ""
		}
	}
	return fmt.Sprint(value)
}

// checkGraphQL rejects a response with errors. GraphQL sends them with status 200, and possibly with
// part of the data.
func (f *fetcher) checkGraphQL(r *response) error {
	if _, isQuery := f.p.Body["query"].(string); !isQuery {
		return nil
	}
	first := inspect.NewField(pathOf("errors[0]"))
	code := inspect.NewField(pathOf("errors[0].extensions.code"))
	kind := inspect.NewField(pathOf("errors[0].type"))
	_ = inspect.ScanJSON(r.body.reader(), first.Add, code.Add, kind.Add) // a document need not be JSON
	if !first.Found {
		return nil
	}
	r.body.discard()
	err := errors.New("the query has failed: " + f.client.Excerpt(first.Text()))
	if code.Text() == "THROTTLED" || kind.Text() == "RATE_LIMITED" { // Shopify and GitHub
		return sdk.Throttled(err, r.RetryAfter())
	}
	return fmt.Errorf("%w; check body and the account's permissions", err)
}
