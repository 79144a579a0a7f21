package send

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/fairlead-io/fairlead/plugins/http/internal/webhook"
	"github.com/fairlead-io/fairlead/sdk"
)

// signatureProperties describe the signature of outgoing webhooks.
type signatureProperties struct {
	Scheme         string     `json:"scheme" jsonschema:"required,enum=standard_webhooks,enum=svix,enum=stripe,enum=slack,enum=hmac" jsonschema_description:"Format of the signature. All but hmac also sign the time."`
	Secret         sdk.Secret `json:"secret" jsonschema:"required" jsonschema_description:"Signing secret. For standard_webhooks and svix it is base64, optionally after whsec_."`
	PreviousSecret sdk.Secret `json:"previous_secret,omitempty" jsonschema_description:"Secret for a second signature during a rotation. Not for slack and hmac."`
	Header         string     `json:"header,omitempty" jsonschema_description:"For hmac: header for the signature. Default: X-Hub-Signature-256. Only X-Hub-Signature headers get a prefix such as sha256=."`
	Algorithm      string     `json:"algorithm,omitempty" jsonschema:"enum=sha1,enum=sha256,enum=sha512" jsonschema_description:"For hmac: hash function. The default is sha256."`
	Encoding       string     `json:"encoding,omitempty" jsonschema:"enum=hex,enum=base64" jsonschema_description:"For hmac: encoding of the signature. The default is hex."`
}

// signer adds webhook signatures to requests.
type signer struct {
	format webhook.Format
	keys   [][]byte
}

// newSigner returns nil for a port that does not sign.
func newSigner(p properties) (*signer, error) {
	c := p.Signature
	if c == nil {
		return nil, nil
	}
	s := &signer{format: webhook.Format{Scheme: c.Scheme, Header: c.Header, Algorithm: c.Algorithm, Encoding: c.Encoding}}
	switch {
	case !s.format.Known():
		return nil, sdk.PropertyErrorf("signature", "has an unknown scheme or algorithm")
	case c.Secret == "":
		return nil, sdk.PropertyErrorf("signature.secret", "is required")
	case c.Scheme != webhook.HMAC && c.Header+c.Algorithm+c.Encoding != "":
		return nil, sdk.PropertyErrorf("signature", "header, algorithm and encoding apply only to scheme: hmac; remove them")
	case c.PreviousSecret != "" && (c.Scheme == webhook.HMAC || c.Scheme == webhook.Slack):
		return nil, sdk.PropertyErrorf("signature.previous_secret", "cannot be used with scheme: %s, which has only one signature; remove it", c.Scheme)
	case c.Header != "" && (!httpguts.ValidHeaderFieldName(c.Header) || reservedHeader(c.Header) ||
		strings.EqualFold(c.Header, p.IdempotencyHeader) || strings.EqualFold(c.Header, "Authorization") && p.Auth != authNone):
		return nil, sdk.PropertyErrorf("signature.header", "%q is invalid or has another use; choose a name such as X-Signature", c.Header)
	}
	errs := []error{s.addKey("signature.secret", c.Secret), s.addKey("signature.previous_secret", c.PreviousSecret)}
	sample, _ := s.format.Sign(nil, "", time.Time{}, http.NoBody)
	for name := range p.Headers {
		if sample.Values(name) != nil {
			errs = append(errs, sdk.PropertyErrorf("headers."+name, "is set by signature; remove it"))
		}
	}
	return s, errors.Join(errs...)
}

func (s *signer) addKey(property string, secret sdk.Secret) error {
	key, err := webhook.Key(s.format.Scheme, secret.Reveal())
	if err != nil {
		return sdk.PropertyErrorf(property, "%v", err)
	}
	if len(key) > 0 {
		s.keys = append(s.keys, key)
	}
	return nil
}

// sign adds the signature of the request's final body.
func (s *signer) sign(r *request, id string, now time.Time) (err error) {
	var body io.ReadCloser = http.NoBody
	if r.body != nil {
		if body, err = r.body.Open(); err != nil {
			return sdk.Disconnected(fmt.Errorf("open the message: %w", err))
		}
		defer body.Close()
	}
	signed, err := s.format.Sign(s.keys, id, now, body)
	if err != nil {
		return sdk.Disconnected(fmt.Errorf("read the message: %w", err))
	}
	for name, values := range signed {
		r.header[name], r.secrets = values, append(r.secrets, values...)
	}
	return nil
}
