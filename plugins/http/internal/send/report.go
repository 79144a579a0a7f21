package send

import (
	"net/url"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/sdk"
)

// requestIDHeaders name a request in the server's logs. The first one present is reported.
var requestIDHeaders = []string{"X-Request-Id", "Request-Id", "X-Correlation-Id", "X-Amzn-Requestid", "X-Amz-Request-Id", "X-Ms-Request-Id"}

// reportMask hides the port's credentials, and the parts of the URL that the displayed configuration
// hides. Unlike an error, a report keeps the rest of the path.
func reportMask(p properties, b *builder) *strings.Replacer {
	secrets, shown := secretsOutsidePath(p, b), credential.HideURLs(p.URL)
	path, _, _ := strings.Cut(strings.Join(b.target.rest.Literals(), "/"), "?")
	for segment := range strings.SplitSeq(path, "/") {
		if len(segment) >= credential.MinEchoedBytes && !strings.Contains(shown, segment) {
			secrets = append(secrets, segment)
		}
	}
	var pairs []string
	for _, spelling := range credential.Spellings(secrets) {
		pairs = append(pairs, spelling, credential.Mask)
	}
	return strings.NewReplacer(pairs...)
}

// report records the URL that accepted a message, and its response.
func (s *sink) report(m *sdk.Message, r *request, resp *response, redirected bool) {
	address, answer := r.url.String(), resp.statusLine
	if redirected {
		address = withoutQuery(r.url)
	}
	for _, name := range requestIDHeaders {
		if id := resp.header.Get(name); id != "" {
			answer += "; " + name + ": " + id
			break
		}
	}
	if location := resp.header.Get("Location"); location != "" {
		if u, err := url.Parse(location); err == nil {
			answer += "; Location: " + withoutQuery(u)
		}
	}
	m.ReportAnswer(s.hideInReport(address, r), s.hideInReport(answer, r))
}

// withoutQuery shortens a URL that the server chose, because it may be signed.
func withoutQuery(u *url.URL) string {
	return (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path, RawPath: u.RawPath}).String()
}

func (s *sink) hideInReport(text string, r *request) string {
	if token := s.props.LatestToken(); token != "" {
		text = strings.ReplaceAll(text, token, credential.Mask)
	}
	if len(r.secrets) > 0 {
		text = credential.Hide(text, r.secrets...)
	}
	return s.reported.Replace(text)
}
