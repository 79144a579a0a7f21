package send

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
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

// parseSOAP returns the fault in a response, or nil. valid reports whether the response is an
// envelope, or the empty response of a one-way operation. The body may be truncated.
func parseSOAP(resp *response) (f *fault, valid bool) {
	if len(bytes.TrimSpace(resp.body)) == 0 {
		return nil, resp.incomplete == ""
	}
	var r io.Reader = bytes.NewReader(resp.body)
	if strings.EqualFold(resp.header.Get("Content-Encoding"), "gzip") { // headers can ask for it
		unzipped, err := gzip.NewReader(r)
		if err != nil {
			return nil, false
		}
		r = unzipped
	}
	r = io.LimitReader(r, inspectBytes)
	cutOff := resp.incomplete != "" && len(resp.body) < inspectBytes
	media, params, _ := mime.ParseMediaType(resp.header.Get("Content-Type"))
	if media != "multipart/related" {
		return parseEnvelope(r, cutOff)
	}
	for parts := multipart.NewReader(r, params["boundary"]); !valid; { // the root need not be first
		part, err := parts.NextPart()
		if err != nil {
			break
		}
		f, valid = parseEnvelope(part, cutOff)
	}
	return f, valid
}

func parseEnvelope(r io.Reader, cutOff bool) (f *fault, valid bool) {
	d := newXMLDecoder(r)
	if !isSOAPElement(nextElement(d), "Envelope") {
		return nil, false
	}
	start := nextElement(d)
	if start.Name.Local == "Header" && d.Skip() == nil {
		start = nextElement(d)
	}
	if !isSOAPElement(start, "Body") {
		return nil, !cutOff // the header may be longer than inspectBytes
	}
	if start = nextElement(d); !isSOAPElement(start, "Fault") {
		return nil, !cutOff || start.Name.Local != ""
	}
	f = new(fault)
	_ = d.DecodeElement(f, &start) // the code comes first, so a damaged detail does not matter
	return f, true
}

func isSOAPElement(e xml.StartElement, name string) bool {
	return e.Name.Local == name && (e.Name.Space == envelope11 || e.Name.Space == envelope12)
}

func newXMLDecoder(r io.Reader) *xml.Decoder {
	buffered := bufio.NewReader(r)
	var withoutBOM transform.Transformer = transform.Nop
	switch start, _ := buffered.Peek(2); string(start) {
	case "<\x00":
		withoutBOM = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewDecoder()
	case "\x00<":
		withoutBOM = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewDecoder()
	}
	d := xml.NewDecoder(transform.NewReader(buffered, unicode.BOMOverride(withoutBOM)))
	d.CharsetReader = func(label string, r io.Reader) (io.Reader, error) {
		if e, err := htmlindex.Get(label); err == nil && !strings.HasPrefix(strings.ToLower(label), "utf-16") {
			return e.NewDecoder().Reader(r), nil
		}
		return r, nil // UTF-16 is already decoded
	}
	return d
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
