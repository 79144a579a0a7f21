package netconf

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
)

// maxTokenResponse is the number of bytes that package oauth2 reads.
const maxTokenResponse = 1 << 20

// lenientTokens corrects token responses that package oauth2 would refuse: JSON with another content
// type, and a fractional expires_in.
type lenientTokens struct{ *http.Transport }

// RoundTrip implements [http.RoundTripper].
func (l lenientTokens) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := l.Transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxTokenResponse))
	if err != nil {
		return nil, err
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(body, &fields) == nil {
		response.Header.Set("Content-Type", "application/json")
		var seconds float64
		if json.Unmarshal(bytes.Trim(fields["expires_in"], `"`), &seconds) == nil {
			fields["expires_in"], _ = json.Marshal(int64(seconds)) // neither call can fail
			body, _ = json.Marshal(fields)
		}
	}
	response.Body = io.NopCloser(bytes.NewReader(body))
	response.ContentLength = int64(len(body))
	return response, nil
}
