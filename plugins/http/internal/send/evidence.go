package send

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"golang.org/x/text/encoding/unicode"

	"github.com/fairlead-io/fairlead/plugins/http/internal/inspect"
	"github.com/fairlead-io/fairlead/sdk"
)

// expectation describes the response that confirms a delivery.
type expectation struct {
	inspect.Rules
	Otherwise outcome `json:"otherwise,omitempty" jsonschema:"enum=in_doubt,enum=permanent,enum=retry,default=in_doubt" jsonschema_description:"Outcome of a complete 2xx response that breaks a rule. Use permanent or retry only if the server has then not processed the message."`
}

func (p properties) expectProblems() []error {
	errs := p.Expect.Problems()
	for _, status := range p.OnStatus.Delivered {
		if status/100 == 2 && (p.Expect.ReadsBody() || p.Expect.ContentType != "") {
			errs = append(errs, sdk.PropertyErrorf("on_status.delivered", "accepts every response with status %d, regardless of expect; remove one of them", status))
		}
	}
	return errs
}

// largeBodyProblem returns the reason why a body that exceeds the limit confirms nothing, or nil.
func (s *sink) largeBodyProblem(resp *response) error {
	switch {
	case resp.large == nil:
	case resp.large.err != nil:
		return fmt.Errorf("cannot check the response: %w", resp.large.err)
	case s.props.SOAP != "" && !resp.notSOAP:
		return resp.large.soapProblem(resp.header.Get("Content-Type"))
	}
	return nil
}

// confirm returns the outcome of a 2xx response. If that is no delivery, it sets resp.doubt.
func (s *sink) confirm(m *sdk.Message, resp *response) outcome {
	e, problem := s.props.Expect, s.largeBodyProblem(resp)
	switch err := e.Check(resp.status, resp.header, resp.reader); {
	case resp.cut:
		resp.doubt = errors.New(resp.incomplete)
	case resp.notSOAP && e.Text == "" && len(e.JSON) == 0:
		resp.doubt = errors.New("the response is not a complete SOAP envelope, so check url and that the service is running")
	case problem != nil:
		resp.doubt = problem
	case errors.Is(err, inspect.ErrHTML), errors.Is(err, inspect.ErrMalformed), err != nil && resp.unframed && e.Text != "":
		resp.doubt = err // the service may not have given this answer
	case err != nil:
		resp.doubt = err
		return cmp.Or(e.Otherwise, inDoubt)
	case endsEarly(resp):
		resp.doubt = errors.New("the connection closed in the middle of the response")
	case s.detectsRefusals(m, resp):
		if resp.doubt = refusalIn(resp); resp.doubt != nil {
			return permanent
		}
		return delivered
	default:
		return delivered
	}
	return inDoubt
}

// endsEarly reports whether a body without a length is the start of a JSON or XML document.
func endsEarly(resp *response) bool {
	body := bytes.TrimSpace(resp.body)
	if !resp.unframed || !resp.hasWholeBody() || len(body) == 0 {
		return false
	}
	var whole inspect.Rules
	switch media, _ := parseContentType(resp.header.Get("Content-Type")); {
	case (media == "application/json" || strings.HasSuffix(media, "+json")) && (body[0] == '{' || body[0] == '['):
		whole.JSON = map[string]inspect.Value{"$": "*"}
	case strings.HasSuffix(media, "xml") && body[0] == '<':
		whole.XML = map[string]inspect.Value{"/*": "*"}
	}
	text := func() io.Reader { // a mislabeled charset is no sign of truncation
		r := resp.reader()
		_, _ = io.CopyN(io.Discard, r, int64(bytes.IndexByte(resp.body, body[0]))) // leading white space
		return unicode.UTF8.NewDecoder().Reader(r)
	}
	return errors.Is(whole.Check(http.StatusOK, nil, text), inspect.ErrMalformed)
}
