package layout

import (
	"bufio"
	"cmp"
	"encoding/xml"
	"errors"
	"html"
	"io"

	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/internal/queue/batchstore"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
)

func convertJSON(w *bufio.Writer, r message, _ batchconfig.Settings) (batchstore.Envelope, error) {
	s, err := jsonscan.New(r, r.charset)
	for err == nil {
		var t *jsonscan.Token
		if t, err = s.Next(); err == nil && (t.Kind != jsonscan.Filler || t.Depth > 0) {
			_, err = w.Write(t.Raw)
		}
	}
	return batchstore.Envelope{Prefix: "[\n", Separator: ",\n", Suffix: "\n]\n"}, unlessEOF(err)
}

func convertXML(w *bufio.Writer, r message, settings batchconfig.Settings) (batchstore.Envelope, error) {
	s, err := xmlscan.NewWithCharset(r, r.charset)
	for err == nil {
		var t *xmlscan.Token
		if t, err = s.Next(); err == nil {
			_, err = w.Write(t.Raw)
		}
	}
	root, declaration := cmp.Or(settings.Root, "batch"), ""
	if settings.Namespace != "" { // a default namespace would capture the members that have none
		root, declaration = "batch:"+root, ` xmlns:batch="`+html.EscapeString(settings.Namespace)+`"`
	}
	return batchstore.Envelope{Prefix: xml.Header + "<" + root + declaration + ">\n", Separator: "\n", Suffix: "\n</" + root + ">\n"}, unlessEOF(err)
}

func unlessEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}
