package flowtest

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/steptrial"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// replyDir has the replies to a location's callers.
	replyDir = "_reply"
	// requestSuffix names the output with the values of a called port's placeholders.
	requestSuffix = ".request"
	// errorExtension marks a canned response as the reason why the call fails.
	errorExtension = ".error"
)

// contentTypes does not depend on the machine, unlike package mime.
var contentTypes = map[string]string{
	".json": "application/json", ".jsonl": "application/x-ndjson", ".xml": "application/xml", ".csv": "text/csv", ".txt": "text/plain",
}

// cannedResponses are the responses of one test.
type cannedResponses struct {
	settings Settings
	dir      string
	unused   map[string][]string // the paths for each port, in order
}

func loadResponses(test string, s Settings) (*cannedResponses, error) {
	c := &cannedResponses{settings: s, dir: filepath.Join(test, ResponsesDir), unused: map[string][]string{}}
	ports, err := list(c.dir)
	for _, dir := range ports {
		if c.unused[filepath.Base(dir)], err = list(dir); err != nil {
			return nil, fmt.Errorf("%w; put each response in %s", err, filepath.Join(c.dir, "PORT"))
		}
	}
	return c, err
}

type missingResponseError struct{ port, request, dir string }

func (e *missingResponseError) summary() string {
	return fmt.Sprintf("send port %s has no response for %s", e.port, e.request)
}

func (e *missingResponseError) Error() string {
	return e.summary() + "; add a file for each request to " + e.dir
}

// next returns the path of a port's next response.
func (c *cannedResponses) next(port, request string) (string, error) {
	paths := c.unused[port]
	if len(paths) == 0 {
		return "", &missingResponseError{port, request, filepath.Join(c.dir, port)}
	}
	c.unused[port] = paths[1:]
	return paths[0], nil
}

// checkUsed reports a call that the test expects, but that was not made.
func (c *cannedResponses) checkUsed() error {
	for _, port := range slices.Sorted(maps.Keys(c.unused)) {
		if paths := c.unused[port]; len(paths) > 0 {
			return fmt.Errorf("no request to send port %s used the response %s; remove it to see where the message ends instead", port, paths[0])
		}
	}
	return nil
}

// respond continues with a port's response to a message.
func (r *Runner) respond(ctx context.Context, port string, request, sent *steptrial.Output, got *outputs) error {
	if r.canned == nil { // a capture has no responses
		return nil
	}
	d := r.cfg.Deployment
	p := d.SendPorts[port]
	isReply := d.ReceiveLocations[r.canned.settings.Location].ReplyFrom == port
	if wanted := isReply || len(p.ResponsePorts()) > 0; !wanted {
		return nil
	}
	r.trace.markCalled(port)
	_, provided := r.canned.unused[port]
	required := len(p.ResponseSteps)+len(p.ResponseRoutes) > 0
	if !provided && !required {
		return nil
	}
	if err := recordPlaceholders(port, p.Endpoint, sent, got); err != nil {
		return err
	}
	path, err := r.canned.next(port, ownName(sent))
	if err != nil {
		return err
	}
	content, err := readFile(path)
	if err != nil {
		return err
	}
	if filepath.Ext(path) == errorExtension {
		return r.leave(ctx, stepList{port: port}, r.refused(port, *request, fmt.Errorf("%s", bytes.TrimSpace(content))), got)
	}
	steps := stepList{port: port, responses: true}
	t, err := r.open(ctx, steps)
	if err != nil {
		return err
	}
	response := steptrial.Response{
		Request: request, Sent: sent, IsReply: isReply, Content: bytes.NewReader(content),
		ContentType: contentTypes[filepath.Ext(path)], Context: r.canned.settings.ResponseProperties[port],
	}
	return t.Respond(ctx, response, func(o *steptrial.Output) error {
		if err := r.trace.addResult(steps, o); err != nil {
			return err
		}
		if isReply && o.State == steptrial.OK {
			if err := recordReply(o, got); err != nil || len(o.To) == 0 {
				return err
			}
		}
		return r.dispatch(ctx, o, got)
	})
}

func recordReply(o *steptrial.Output, got *outputs) error {
	content, err := o.Open()
	if err != nil {
		return err
	}
	defer content.Close()
	return got.add(replyDir+"/"+ownName(o), content)
}

// recordPlaceholders records what a request takes from the message's properties, as in its URL. It omits
// the text around the placeholders, which differs between environments and may have credentials.
func recordPlaceholders(port string, endpoint map[string]any, o *steptrial.Output, got *outputs) error {
	var lines []string
	var walk func(key string, value any)
	walk = func(key string, value any) {
		nested, _ := value.(map[string]any)
		for name, v := range nested {
			walk(strings.TrimPrefix(key+"."+name, "."), v)
		}
		text, _ := value.(string)
		template, err := sdk.ParseTemplate(text)
		if err != nil { // not every property is a template
			return
		}
		for _, name := range template.Properties() {
			filled := o.Context[name]
			if name == "filename" {
				filled = ownName(o)
			}
			lines = append(lines, fmt.Sprintf("%s: {{%s}} = %s\n", key, name, cmp.Or(filled, "(not set)")))
		}
	}
	walk("", endpoint)
	if len(lines) == 0 {
		return nil
	}
	slices.Sort(lines)
	return got.add(port+"/"+ownName(o)+requestSuffix, strings.NewReader(strings.Join(lines, "")))
}
