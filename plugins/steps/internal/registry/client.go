package registry

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/internal/steps/commanddir"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

const (
	requestTimeout = 10 * time.Second
	// maxResponseBytes allows for the escapes in a schema's text.
	maxResponseBytes = 4 * maxSchemaBytes
	// codeUnknownSchema is the only answer that is about a record. Any other 404 may come from a wrong URL.
	codeUnknownSchema = 40403
)

// client reads from a registry with Confluent's API. It never writes.
type client struct {
	connection
	url  string
	http *http.Client
}

func newClient(ctx context.Context, s settings, commandDir string) (*client, error) {
	c := &client{connection: s.connection, url: strings.TrimRight(s.URL, "/")}
	if len(c.TokenCommand) > 0 { // the runtime restricts only the commands of endpoints
		program, err := commanddir.Find(commandDir, c.TokenCommand[0])
		if err != nil {
			return nil, sdk.PropertyErrorf("token_command", "%v", err)
		}
		c.TokenCommand = append([]string{program}, c.TokenCommand[1:]...)
	}
	dialer, err := netconf.Open(ctx, c.Client, requestTimeout)
	if err != nil {
		return nil, err
	}
	c.UseHTTPDialer(dialer)
	c.http = dialer.HTTPClient()
	return c, nil
}

// storedSchema is the answer for an ID, or for a version of a subject.
type storedSchema struct {
	ID         *int32 `json:"id"`
	Schema     string `json:"schema"`
	SchemaType string `json:"schemaType"`
	References []storedReference
}

type storedReference struct {
	Name, Subject string
	Version       int
}

// definition returns a schema with all its references.
func (c *client) definition(ctx context.Context, id int32) (*definition, error) {
	root, err := c.schema(ctx, fmt.Sprint("/schemas/ids/", id))
	if status, ok := errors.AsType[*statusError](err); ok && status.status == http.StatusNotFound && status.Code == codeUnknownSchema {
		return nil, fmt.Errorf("the registry at %s has no schema %d; the record was written with another registry, or its schema was deleted", c.url, id)
	}
	d := &definition{schemaType: typeAvro, text: root.Schema}
	if root.SchemaType != "" {
		d.schemaType = root.SchemaType
	}
	if err == nil && d.schemaType != typeJSON {
		err = c.addReferences(ctx, d, root.References, map[storedReference]bool{})
	}
	switch {
	case errors.Is(err, errSchemaTooLarge), errors.Is(err, errTooManyReferences):
		return nil, unusable(id, err)
	case err != nil:
		return nil, c.unavailable(err)
	}
	return d, nil
}

func (c *client) addReferences(ctx context.Context, d *definition, list []storedReference, seen map[storedReference]bool) error {
	for _, r := range list {
		if seen[r] {
			continue
		}
		seen[r] = true
		if len(seen) > maxReferences {
			return errTooManyReferences
		}
		// Records outlive the versions that their schemas refer to.
		stored, err := c.schema(ctx, versionPath(r.Subject, fmt.Sprint(r.Version))+"?deleted=true")
		if err != nil {
			return err
		}
		// It counts toward the size now, and moves behind its own references afterward.
		position := len(d.references)
		d.references = append(d.references, reference{r.Name, stored.Schema})
		if d.size() > maxSchemaBytes {
			return errSchemaTooLarge
		}
		if err := c.addReferences(ctx, d, stored.References, seen); err != nil {
			return err
		}
		d.references = append(slices.Delete(d.references, position, position+1), reference{r.Name, stored.Schema})
	}
	return nil
}

// idOf returns the ID of a subject's version. Apicurio omits the schema's type from that answer, so
// callers then ask for the ID.
func (c *client) idOf(ctx context.Context, subject string, v version) (int32, error) {
	path := versionPath(subject, string(v))
	stored, err := c.schema(ctx, path)
	if err == nil && stored.ID == nil {
		err = notRegistry(path)
	}
	if err != nil {
		return 0, c.unavailable(err)
	}
	return *stored.ID, nil
}

func versionPath(subject, version string) string {
	return "/subjects/" + url.PathEscape(subject) + "/versions/" + version
}

// ping checks that the URL is a registry that accepts the login.
func (c *client) ping(ctx context.Context) error {
	var types []string
	if err := c.get(ctx, "/schemas/types", &types); err != nil {
		return c.unavailable(err)
	}
	return nil
}

func (c *client) unavailable(err error) error {
	return sdk.Busy(fmt.Errorf("schema registry %s: %w", c.url, err))
}

func (c *client) schema(ctx context.Context, path string) (stored storedSchema, err error) {
	if err = c.get(ctx, path, &stored); err == nil && stored.Schema == "" {
		err = notRegistry(path)
	}
	return stored, err
}

func notRegistry(path string) error {
	return fmt.Errorf("the answer to GET %s is not that of a schema registry; check url", path)
}

func (c *client) get(ctx context.Context, path string, result any) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	status, body, err := c.roundTrip(ctx, path)
	switch {
	case err != nil && ctx.Err() != nil:
		return fmt.Errorf("no answer within %v", requestTimeout)
	case err != nil:
		return err
	case status != http.StatusOK:
		return c.statusError(path, status, body)
	case len(body) > maxResponseBytes:
		return errSchemaTooLarge
	case json.Unmarshal(body, result) != nil:
		return notRegistry(path)
	}
	return nil
}

func (c *client) roundTrip(ctx context.Context, path string) (status int, body []byte, _ error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.url+path, nil)
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("Accept", "application/vnd.schemaregistry.v1+json, application/json")
	if c.UsesToken() {
		token, err := c.AccessToken(ctx)
		if err != nil {
			return 0, nil, err
		}
		request.Header.Set("Authorization", "Bearer "+token)
	} else if c.User != "" {
		request.SetBasicAuth(c.User, c.Password.Reveal())
	}
	response, err := c.http.Do(request)
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		return 0, nil, withURL.Err // so that all schemas report an outage in the same words
	} else if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusUnauthorized {
		c.TokenRefused()
	}
	body, err = io.ReadAll(io.LimitReader(response.Body, maxResponseBytes+1))
	return response.StatusCode, body, err
}

// statusError is an answer other than 200.
type statusError struct {
	path    string
	status  int
	Code    int    `json:"error_code"`
	Message string `json:"message"`
}

func (c *client) statusError(path string, status int, body []byte) error {
	e := &statusError{path: path, status: status}
	_ = json.Unmarshal(body, e) // a proxy answers in HTML
	basic := base64.StdEncoding.EncodeToString([]byte(c.User + ":" + c.Password.Reveal()))
	e.Message = plaintext.Cut(credential.Hide(e.Message, c.Password.Reveal(), basic, c.LatestToken()), 200)
	return e
}

func (e *statusError) Error() string {
	text := fmt.Sprintf("GET %s returned %d %s", e.path, e.status, http.StatusText(e.status))
	if e.Message != "" {
		text += " (" + e.Message + ")"
	}
	switch {
	case e.status == http.StatusUnauthorized:
		return text + "; check user and password, or the token"
	case e.status == http.StatusForbidden:
		return text + "; give the account read access to the subjects"
	case e.status == http.StatusNotFound && strings.HasPrefix(e.path, "/subjects/"):
		return text + "; check url, the subject and its version, or register the schema"
	case e.status == http.StatusNotFound, e.status/100 == 3:
		return text + "; check url"
	}
	return text
}
