package send

import (
	"errors"
	"net/http"

	"github.com/fairlead-io/fairlead/plugins/http/internal/inspect"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/sdk"
)

var (
	errUnsuccessful = errors.New(`the response reports a failure; correct the cause and resume the message, or set expect: {json: {success: "*"}} to accept such responses`)
	errGraphQL      = errors.New(`the response has GraphQL errors; check what was applied before you resume the message, or set expect: {json: {data: "*"}} to accept partial results`)
)

// detectsRefusals reports whether the port looks for the common forms of an error in a 2xx response. It
// does not if expect describes the body, or if a waiting sender gets the response and judges it.
func (s *sink) detectsRefusals(m *sdk.Message, resp *response) bool {
	return resp.status/100 == 2 && !s.props.Expect.ReadsBody() && !m.SenderWaits()
}

// refusalIn returns the failure that a JSON response reports at its top level, or nil.
func refusalIn(resp *response) error {
	var visitors []func(*jsonscan.Scanner, *jsonscan.Token) error
	field := func(expression string) *inspect.Field {
		path, _ := jsonscan.ParsePath(expression) // a constant
		f := inspect.NewField(path)
		visitors = append(visitors, f.Add)
		return f
	}
	success, reason, firstError, message := field("success"), field("error"), field("errors[0]"), field("errors[0].message")
	isGraphQL := true
	visitors = append(visitors, func(_ *jsonscan.Scanner, t *jsonscan.Token) error {
		if t.Kind == jsonscan.Key && t.Depth == 1 {
			key := jsonscan.Unquote(t.Raw)
			isGraphQL = isGraphQL && (key == "data" || key == "errors" || key == "extensions") // its specification allows no others
		}
		return nil
	})
	_ = inspect.ScanJSON(resp.reader(), visitors...) // the body may be another format, or only the start
	jobIsPending := resp.status == http.StatusAccepted && reason.Text() == "" && !firstError.Found
	switch {
	case success.Text() == "false" && !jobIsPending:
		return errUnsuccessful
	case isGraphQL && message.Found:
		return errGraphQL
	}
	return nil
}
