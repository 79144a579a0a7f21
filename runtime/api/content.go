package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"mime"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// Content is one part of a message's content. The caller closes Body.
type Content struct {
	// Name is the name of the part or file. Type is the content type declared by the sender.
	Name, Type string
	// Size is in bytes. Parts is the number of parts in the message.
	Size  int64
	Parts int
	// From describes where the content was found, for display.
	From string
	// Masked means that credentials were replaced, so the content differs from its receipt.
	Masked bool
	Body   io.ReadCloser
}

// ContentStore is a [Backend] that can retrieve message content.
type ContentStore interface {
	// Content returns a part, numbered from 0, from a stored copy or from the source. It returns
	// a NotFound problem if the content no longer exists.
	Content(ctx context.Context, id string, part int) (*Content, error)
}

// OutputSelector selects content that a message's receipt describes.
type OutputSelector struct {
	Port string
	// Receipt is the number of one of the port's receipts, starting at 1. 0 means the latest.
	Receipt int
	Part    int
	// Response selects the body of the port's response instead of a part.
	Response bool
}

// OutputStore is a [Backend] that can retrieve what ports were sent, and what they responded.
type OutputStore interface {
	// Output returns a NotFound problem if there is no copy.
	Output(ctx context.Context, id string, s OutputSelector) (*Content, error)
}

const (
	// findContent is the timeout for locating content. contentPause is the timeout for sending
	// each chunk to the client.
	findContent  = 2 * time.Minute
	contentPause = 30 * time.Second
	// shownContent is the maximum number of bytes shown as text.
	shownContent = 1 << 20
)

var getMessageContent = newRoute(routes.Route{
	Pattern: "GET /v1/messages/{id}/content", ID: "getMessageContent", Role: RoleOperator, Access: routes.Filtered,
	Summary: "Download a part of a message, as it was received or as a port was sent it.",
	Media:   []string{binaryType, "text/plain"},
	Params: []routes.Param{
		{Name: "part", Type: 0, Description: "The part's number, starting at 0."},
		{Name: "port", Type: "", Description: "Return what this send port was sent, after all steps."},
		{Name: "receipt", Type: 0, Description: "With port: the number of one of its receipts, starting at 1. Default: the latest."},
		{Name: "response", Type: false, Description: "With port: return the body of its response."},
		{Name: "offset", Type: 0, Description: "The number of bytes to skip."},
		{Name: "limit", Type: 0, Description: "The maximum number of bytes to return. Default: all."},
		{Name: "show", Type: "", Values: []string{"text"}, Description: "Return the first MiB as plain text."},
	},
	Headers: []routes.Param{
		{Name: "Fairlead-Content-Parts", Type: 0, Description: "The number of parts in the message."},
		{Name: "Fairlead-Content-Type", Type: "", Description: "The content type that the sender declared, percent-encoded."},
		{Name: "Fairlead-Content-From", Type: "", Description: "Where the content was found, percent-encoded."},
		{Name: "Fairlead-Content-Size", Type: 0, Description: "The size of the whole part in bytes, regardless of offset and limit."},
		{Name: "Fairlead-Content-Port", Type: "", Description: "The parameter port, percent-encoded. Versions before 0.7 ignore that parameter, and omit this header."},
		{Name: "Fairlead-Content-Masked", Type: false, Description: "Whether credentials were masked, so that the content differs from its receipt."},
	},
}, streaming((*Server).content))

// content serves one part. Content is untrusted and is never rendered as HTML: it is sent as a
// download or, with ?show=text, as sandboxed plain text.
func (s *Server) content(w http.ResponseWriter, r *http.Request) {
	if !s.allow(w, r, http.MethodGet) {
		return
	}
	release := s.streamSlots.take(clientOf(r))
	if release == nil {
		s.fail(w, r, Unavailable("too many streams are open; try again later"))
		return
	}
	defer release()
	var found *Content
	q, err := parseContentQuery(r.URL.Query())
	if err == nil {
		found, err = s.findContent(w, r, q)
	}
	if err != nil {
		s.fail(w, r, err)
		return
	}
	defer func() { _ = found.Body.Close() }()
	h := w.Header()
	h.Set("Content-Security-Policy", "default-src 'none'; sandbox; frame-ancestors 'none'")
	h.Set("Fairlead-Content-From", url.PathEscape(found.From))
	h.Set("Fairlead-Content-Parts", strconv.Itoa(found.Parts))
	h.Set("Fairlead-Content-Type", url.PathEscape(found.Type))
	h.Set("Fairlead-Content-Size", strconv.FormatInt(found.Size, 10))
	h.Set("Fairlead-Content-Masked", strconv.FormatBool(found.Masked))
	if q.Port != "" {
		h.Set("Fairlead-Content-Port", url.PathEscape(q.Port))
	}
	body := io.Reader(found.Body)
	length := max(found.Size-q.offset, 0)
	if q.limit > 0 && q.limit < length {
		length = q.limit
		body = io.LimitReader(body, length)
	}
	if r.URL.Query().Get("show") == "text" {
		h.Set("Content-Type", "text/plain; charset=utf-8")
		body = io.LimitReader(body, shownContent)
	} else {
		h.Set("Content-Type", "application/octet-stream")
		h.Set("Content-Disposition", disposition(found.Name))
		h.Set("Content-Length", strconv.FormatInt(length, 10))
	}
	if r.Method == http.MethodHead {
		return
	}
	if err := copyChunks(w, body); err != nil {
		s.log.Warn("message content was only partially sent", "path", r.URL.Path, "error", err)
		// Abort, so that the client does not mistake the truncated body for the whole.
		panic(http.ErrAbortHandler)
	}
}

// contentQuery has the parameters of getMessageContent. A limit of 0 means none.
type contentQuery struct {
	OutputSelector

	offset, limit int64
}

func parseContentQuery(values url.Values) (q contentQuery, err error) {
	number := func(name string, least int64) int64 {
		text := values.Get(name)
		n, invalid := strconv.ParseInt(text, 10, 64)
		if text != "" && (invalid != nil || n < least) {
			err = BadRequest("invalid %s %q: must be a number, starting at %d", name, text, least)
		}
		return n
	}
	q.Port = values.Get("port")
	q.Part = int(min(number("part", 0), math.MaxInt32))
	q.Receipt = int(min(number("receipt", 1), math.MaxInt32))
	q.offset = number("offset", 0)
	q.limit = number("limit", 1)
	response, invalid := strconv.ParseBool(cmp.Or(values.Get("response"), "false"))
	q.Response = response
	switch {
	case invalid != nil:
		return q, BadRequest("invalid response %q: must be true or false", values.Get("response"))
	case q.Port == "" && (q.Response || q.Receipt > 0):
		return q, BadRequest("response and receipt need a port")
	}
	return q, err
}

// open returns the content that the query selects, positioned at its offset.
func (q contentQuery) open(ctx context.Context, b Backend, id string) (found *Content, err error) {
	if outputs, ok := b.(OutputStore); ok && q.Port != "" {
		found, err = outputs.Output(ctx, id, q.OutputSelector)
	} else if inputs, ok := b.(ContentStore); ok && q.Port == "" {
		found, err = inputs.Content(ctx, id, q.Part)
	} else {
		return nil, NotFound("this node does not provide that content")
	}
	if err == nil {
		_, err = io.CopyN(io.Discard, found.Body, min(q.offset, found.Size))
	}
	return found, err
}

func (s *Server) findContent(w http.ResponseWriter, r *http.Request, q contentQuery) (*Content, error) {
	if _, ok := s.backend.(ContentStore); !ok {
		return nil, NotFound("no such path %s", r.URL.Path)
	}
	rc := http.NewResponseController(w)
	_ = rc.SetReadDeadline(time.Now().Add(findContent + writeSlack))
	_ = rc.SetWriteDeadline(time.Now().Add(findContent + writeSlack))
	id, err := resolveID(r.Context(), s.backend, r.PathValue("id"), true)
	if err != nil {
		return nil, err
	}
	// Only the search has a timeout. The body can be read for as long as the request lasts.
	ctx, cancel := context.WithCancel(r.Context())
	limit := time.AfterFunc(findContent, cancel)
	found, err := q.open(ctx, s.backend, id)
	if !limit.Stop() || err != nil {
		cancel()
		if found != nil {
			_ = found.Body.Close()
		}
		return nil, cmp.Or(err, context.DeadlineExceeded)
	}
	found.Body = &closeNotifier{found.Body, cancel}
	return found, nil
}

// closeNotifier calls a function after the body is closed.
type closeNotifier struct {
	io.ReadCloser
	end func()
}

func (e *closeNotifier) Close() error {
	defer e.end()
	return e.ReadCloser.Close()
}

// copyChunks copies body with a deadline per chunk instead of one for the whole transfer.
func copyChunks(w http.ResponseWriter, body io.Reader) error {
	rc := http.NewResponseController(w)
	piece := make([]byte, 64<<10)
	for {
		n, err := body.Read(piece)
		limit := time.Now().Add(contentPause)
		_ = rc.SetReadDeadline(limit)
		_ = rc.SetWriteDeadline(limit)
		if n > 0 {
			if _, err := w.Write(piece[:n]); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// disposition returns a Content-Disposition that makes a browser save the content under a safe
// name.
func disposition(name string) string {
	text := mime.FormatMediaType("attachment", map[string]string{"filename": SafeName(name)})
	if text == "" {
		return "attachment"
	}
	return text
}

// SafeName returns the last element of an untrusted name, without characters that a file system
// or terminal could interpret.
func SafeName(name string) string {
	name = path.Base(strings.ReplaceAll(strings.ToValidUTF8(name, "_"), `\`, "/"))
	name = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) || strings.ContainsRune(`<>:"/|?*`, r) {
			return '_'
		}
		return r
	}, name)
	if name = strings.TrimLeft(name, "."); name == "" || name == "_" {
		return "content"
	}
	if letters := []rune(name); len(letters) > 120 {
		name = string(letters[len(letters)-120:])
	}
	return name
}

// Content implements ContentStore. The ID may be a prefix.
func (c *Client) Content(ctx context.Context, id string, part int) (*Content, error) {
	return c.content(ctx, id, url.Values{"part": {strconv.Itoa(part)}})
}

// Output implements OutputStore. The ID may be a prefix.
func (c *Client) Output(ctx context.Context, id string, s OutputSelector) (*Content, error) {
	query := url.Values{"port": {s.Port}, "part": {strconv.Itoa(s.Part)}, "response": {strconv.FormatBool(s.Response)}}
	if s.Receipt != 0 {
		query.Set("receipt", strconv.Itoa(s.Receipt))
	}
	return c.content(ctx, id, query)
}

func (c *Client) content(ctx context.Context, id string, query url.Values) (*Content, error) {
	resp, err := c.send(ctx, http.MethodGet, getMessageContent.path(id)+"?"+query.Encode(), "*/*", nil)
	if err != nil {
		return nil, err
	}
	h := resp.Header
	parts, err := strconv.Atoi(h.Get("Fairlead-Content-Parts"))
	if err != nil {
		_ = resp.Body.Close()
		return nil, fmt.Errorf("%s did not return message content; check that it is a Fairlead node of a compatible version", c.address)
	}
	found := &Content{Parts: parts, Size: resp.ContentLength, Masked: h.Get("Fairlead-Content-Masked") == "true", Body: resp.Body}
	found.From, _ = url.PathUnescape(h.Get("Fairlead-Content-From"))
	found.Type, _ = url.PathUnescape(h.Get("Fairlead-Content-Type"))
	if _, params, err := mime.ParseMediaType(h.Get("Content-Disposition")); err == nil {
		found.Name = SafeName(params["filename"])
	}
	return found, nil
}
