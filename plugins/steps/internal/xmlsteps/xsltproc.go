package xmlsteps

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// wrapper imports the stylesheet. It adds msxsl:node-set, and overrides the parameters, which every
// local user could see on a command line.
const wrapper = `<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform" xmlns:exsl="http://exslt.org/common"
	xmlns:func="http://exslt.org/functions" xmlns:msxsl="` + stylesheet.MicrosoftNamespace + `" extension-element-prefixes="func">
<xsl:import href="%s"/>
<func:function name="msxsl:node-set"><xsl:param name="tree"/><func:result select="exsl:node-set($tree)"/></func:function>
%s</xsl:stylesheet>`

func newXsltproc(s xsltSettings, sheet *stylesheet.Sheet) (engine, error) {
	charset, err := text.Lookup(sheet.Encoding)
	if err != nil { // libxslt would write UTF-8 under that name
		return nil, sdk.PropertyErrorf("stylesheet", "%s: xsl:output: %v", s.Stylesheet, err)
	}
	files, overrides, err := sheet.ForLibxslt()
	if err != nil {
		return nil, sdk.PropertyErrorf("stylesheet", "%v", err)
	}
	t := newTool(files, s.MaxMemory, "xsltproc", "--nonet", "--nowrite", "--nomkdir")
	t.brokenCodes, t.messageCodes, t.failure = []int{4, 5, 7}, []int{3, 6, 9, 10, 11}, s.Stylesheet+" failed"
	for _, name := range slices.Sorted(maps.Keys(s.Parameters)) {
		// XPath has no escapes in strings.
		value, err := xmlscan.AppendEscaped(nil, "concat('', '"+strings.ReplaceAll(s.Parameters[name], "'", `', "'", '`)+"')")
		if err != nil {
			return nil, sdk.PropertyErrorf("parameters."+name, "%v", err)
		}
		overrides = fmt.Appendf(overrides, `<xsl:param name="%s" select="%s"/>`, name, value)
	}
	var e engine = xsltproc{t}
	if sheet.Method == "text" && !charset.IsUnicode() && !sheet.SeveralEncodings && !sheet.SeveralMethods {
		e, overrides = textEncoder{e, charset.StandardNewline()}, append(overrides, `<xsl:output encoding="UTF-8"/>`...)
	}
	t.dir.Files["wrapper.xsl"] = fmt.Appendf(nil, wrapper, files[0].Name, overrides)
	t.args = append(t.args, "wrapper.xsl", "-")
	return e, nil
}

// xsltproc is the libxslt engine.
type xsltproc struct{ *tool }

func (x xsltproc) process(ctx context.Context, m *message, out io.Writer) error {
	var output []byte
	var quiet bool
	receive := func(w *worker) (answered bool) {
		output, quiet, answered = w.result()
		return answered
	}
	// Only a new process can get a request as its argument, or show by its exit code whether diagnostics are errors.
	if m.request != nil || !reportsTermination() || !x.ask(ctx, m, receive) || !quiet {
		return x.processWithLog(ctx, m, out, io.Discard, m.requestOptions()...)
	}
	_, err := out.Write(output)
	return err
}

// reportsTermination reports whether libxslt is 1.1.32 or later. After an xsl:message that terminates
// without text, earlier versions may write a partial result, which only their exit code reveals.
var reportsTermination = sync.OnceValue(func() bool {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	banner, _ := exec.CommandContext(ctx, "xsltproc", "--version").Output()
	var libxml, libxslt int
	_, _ = fmt.Sscanf(string(banner), "Using libxml %d, libxslt %d", &libxml, &libxslt)
	return libxslt >= 10132
})

// textEncoder encodes an engine's UTF-8 output. libxslt would write a character that the encoding
// lacks as a reference such as &#321;, even in plain text.
type textEncoder struct {
	engine
	charset *text.Charset
}

func (e textEncoder) process(ctx context.Context, m *message, out io.Writer) error {
	w := text.NewWriter(out, e.charset, false)
	if err := e.engine.process(ctx, m, w); err != nil {
		return err
	}
	return w.Close()
}
