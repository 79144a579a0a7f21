package send

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/invopop/jsonschema"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/fairlead-io/fairlead/sdk"
)

// soapVersion is "1.1", "1.2", or "" for plain HTTP.
type soapVersion string

const (
	soap11 soapVersion = "1.1"
	soap12 soapVersion = "1.2"

	envelope11 = "http://schemas.xmlsoap.org/soap/envelope/"
	envelope12 = "http://www.w3.org/2003/05/soap-envelope"
)

// UnmarshalJSON also accepts a number, which is how YAML reads an unquoted 1.1.
func (v *soapVersion) UnmarshalJSON(data []byte) error {
	if *v = soapVersion(bytes.Trim(data, `"`)); *v != soap11 && *v != soap12 {
		return errors.New("must be 1.1 or 1.2")
	}
	return nil
}

// JSONSchema allows the versions as strings and as numbers.
func (soapVersion) JSONSchema() *jsonschema.Schema {
	return &jsonschema.Schema{Enum: []any{"1.1", "1.2", 1.1, 1.2}}
}

func (b *builder) addSOAPHeaders(h http.Header, m *sdk.Message, now time.Time) error {
	media, params, _ := mime.ParseMediaType(h.Get("Content-Type")) // an invalid type is replaced
	action, err := b.action.expand(m, now, checkHeaderValue)
	if err != nil {
		return fmt.Errorf("soap_action: %w", err)
	}
	if len(b.action) == 0 {
		action = cmp.Or(params["action"], strings.Trim(m.Context[headerPrefix+"soapaction"], `"`))
	}
	if strings.ContainsAny(action, `"\`) || safeValue(action) != action {
		return errors.New("the SOAP action contains a quote, a backslash or a control character")
	}
	if b.soap == soap11 {
		h["SOAPAction"] = []string{`"` + action + `"`} // some servers require this spelling
	}
	if media == "multipart/related" {
		return nil // MTOM: the content type has the boundary
	}
	charset := cmp.Or(params["charset"], declaredCharset(m.Body()))
	contentType := mime.FormatMediaType("text/xml", map[string]string{"charset": charset})
	if b.soap == soap12 {
		contentType = mime.FormatMediaType("application/soap+xml", map[string]string{"charset": charset})
		if action != "" {
			contentType += `; action="` + action + `"`
		}
	}
	h.Set("Content-Type", contentType)
	return nil
}

var xmlEncoding = regexp.MustCompile(`^<\?xml[^>]*\sencoding\s*=\s*["']([A-Za-z][\w.-]*)["']`)

// declaredCharset returns the encoding of an XML document. Servers trust the header over the
// document, so a wrong charset would corrupt text.
func declaredCharset(part *sdk.MessagePart) string {
	var start []byte
	if r, err := part.Open(); err == nil { // sending reports read errors
		start, _ = io.ReadAll(io.LimitReader(r, 128))
		_ = r.Close()
	}
	if bytes.HasPrefix(start, []byte("\xff\xfe")) || bytes.HasPrefix(start, []byte("\xfe\xff")) {
		return "utf-16"
	}
	// .NET programs often declare UTF-16 in a document that is then saved as UTF-8.
	if found := xmlEncoding.FindSubmatch(start); found != nil && !bytes.EqualFold(found[1], []byte("utf-16")) {
		return strings.ToLower(string(found[1]))
	}
	return "utf-8"
}

// fault is a SOAP fault of either version.
type fault struct {
	Code11   string `xml:"faultcode"`
	Reason11 string `xml:"faultstring"`
	Code12   string `xml:"Code>Value"`
	Reason12 string `xml:"Reason>Text"`
}

func (f *fault) code() string { return strings.TrimSpace(cmp.Or(f.Code11, f.Code12)) }

func (f *fault) String() string {
	return fmt.Sprintf("SOAP fault %s: %s", f.code(), cmp.Or(f.Reason11, f.Reason12))
}

// blamesSender reports whether the server refused the message itself. SOAP 1.1 refines codes with
// dots, as in Client.Authentication.
func (f *fault) blamesSender() bool {
	code := f.code()
	class, _, _ := strings.Cut(code[strings.LastIndexByte(code, ':')+1:], ".")
	return slices.Contains([]string{"Client", "Sender", "VersionMismatch", "MustUnderstand", "DataEncodingUnknown", "ActionNotSupported"}, class)
}

// parseFault returns the fault in a response, or nil. The body may be truncated.
func parseFault(contentType string, body []byte) *fault {
	var r io.Reader = bytes.NewReader(body[:min(len(body), inspectBytes)])
	if media, params, _ := mime.ParseMediaType(contentType); media == "multipart/related" {
		root, err := multipart.NewReader(r, params["boundary"]).NextPart()
		if err != nil {
			return nil
		}
		r = root
	}
	d := xml.NewDecoder(transform.NewReader(r, unicode.BOMOverride(transform.Nop)))
	d.CharsetReader = func(label string, r io.Reader) (io.Reader, error) {
		if e, err := htmlindex.Get(label); err == nil && !strings.HasPrefix(strings.ToLower(label), "utf-16") {
			return e.NewDecoder().Reader(r), nil
		}
		return r, nil // UTF-16 is already decoded
	}
	for _, want := range []string{"Envelope", "Body", "Fault"} {
		start := nextElement(d)
		if want == "Body" && start.Name.Local == "Header" && d.Skip() == nil {
			start = nextElement(d)
		}
		if start.Name.Local != want || start.Name.Space != envelope11 && start.Name.Space != envelope12 {
			return nil
		}
		if want == "Fault" {
			f := new(fault)
			_ = d.DecodeElement(f, &start) // the code comes first, so a damaged detail does not matter
			return f
		}
	}
	return nil
}

// nextElement returns the next child element, or the zero value if there is none.
func nextElement(d *xml.Decoder) xml.StartElement {
	for {
		token, err := d.Token()
		if _, end := token.(xml.EndElement); end || err != nil {
			return xml.StartElement{}
		}
		if start, ok := token.(xml.StartElement); ok {
			return start
		}
	}
}
