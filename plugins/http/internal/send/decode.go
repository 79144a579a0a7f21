package send

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"io"
	"mime"
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// decompress returns as much of a response's content as can be read, and whether that is all of it.
// Headers can ask for compression, and some servers apply it unasked.
func decompress(resp *response) (content []byte, complete bool) {
	var r io.Reader
	var err error
	switch encoding := strings.ToLower(resp.header.Get("Content-Encoding")); {
	case len(resp.body) > 0 && (encoding == "gzip" || encoding == "x-gzip"):
		if r, err = gzip.NewReader(bytes.NewReader(resp.body)); err != nil {
			return nil, false
		}
	case len(resp.body) > 0 && encoding == "deflate":
		if r, err = zlib.NewReader(bytes.NewReader(resp.body)); err != nil {
			r = flate.NewReader(bytes.NewReader(resp.body)) // RFC 9110, 8.4.1.2: some servers omit the zlib header
		}
	default:
		return resp.body, resp.incomplete == ""
	}
	content, err = io.ReadAll(io.LimitReader(r, sdk.MaxResponseBytes))
	return content, err == nil && len(content) < sdk.MaxResponseBytes && resp.incomplete == ""
}

var mediaParameter = regexp.MustCompile(`;\s*([\w-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^;\s]*))`)

// parseContentType tolerates values that lack required quotes, such as type=application/xop+xml.
func parseContentType(value string) (media string, params map[string]string) {
	media, params, err := mime.ParseMediaType(value)
	if err != nil {
		params = map[string]string{}
		for _, found := range mediaParameter.FindAllStringSubmatch(value, -1) {
			params[strings.ToLower(found[1])] = found[2] + found[3]
		}
	}
	return media, params
}
