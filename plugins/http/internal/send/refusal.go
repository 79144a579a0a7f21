package send

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/fairlead-io/fairlead/plugins/http/internal/inspect"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/sdk"
)

var successFlags = []string{"success", "Success", "ok"}

var errGraphQL = errors.New(`the response has GraphQL errors; check what was applied before you resume the message, or set expect: {json: {data: "*"}} to accept partial results`)

// reportedFailure names the field that a rule in expect can require instead.
func reportedFailure(field string) error {
	return fmt.Errorf(`the response reports a failure; correct the cause and resume the message, or set expect: {json: {%s: "*"}} to accept such responses`, field)
}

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
	flags := map[string]*inspect.Field{}
	for _, name := range successFlags {
		flags[name] = field(name)
	}
	rpcVersion, reason, firstError, message := field("jsonrpc"), field("error"), field("errors[0]"), field("errors[0].message")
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
	for _, name := range successFlags {
		if flags[name].Text() == "false" && !jobIsPending {
			return reportedFailure(name)
		}
	}
	switch {
	case rpcVersion.Text() == "2.0" && (reason.Text() != "" || reason.TooLong):
		return reportedFailure("jsonrpc")
	case isGraphQL && message.Found:
		return errGraphQL
	}
	return nil
}
