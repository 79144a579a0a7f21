package mask

import (
	"bytes"
	"errors"
	"html"
	"io"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

// contentWindow is how many bytes of content are masked at a time.
const contentWindow = 256 << 10

var xmlText = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// Sources are the credentials that may have entered some content. Other registered values are left
// alone: masking them would garble the content, and confirm a sender's guess.
type Sources struct {
	// References are those in the configuration, such as ${secret:bank}.
	References []string
	// Endpoint, if set, adds the values that [Literal] has for it.
	Endpoint string
	// Values are masked as they are.
	Values []string
	// ByName also masks what [credential.Names.Text] recognizes.
	ByName bool
}

// Content masks message content of any size.
type Content struct {
	known   registry
	longest int // of the patterns
	byName  bool
}

// NewContent returns a Content for the values that the sources have now.
func NewContent(s Sources) *Content {
	c := &Content{byName: s.ByName}
	for _, e := range process.entriesOf(s) {
		c.add(e)
	}
	for _, value := range s.Values {
		c.add(entry{reference: credential.Mask, value: value})
	}
	for _, patterns := range c.known.patterns {
		c.longest = max(c.longest, len(patterns[0].text))
	}
	return c
}

func (r *registry) entriesOf(s Sources) (found []entry) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	literals := credential.Mask + s.Endpoint + "."
	for _, e := range r.entries {
		if slices.Contains(s.References, e.reference) || strings.HasPrefix(e.reference, literals) {
			found = append(found, *e)
		}
	}
	return found
}

func (c *Content) add(e entry) {
	if len(e.value) < minLength {
		return
	}
	// The registry lacks the spellings of XML, and of other languages' JSON.
	c.known.index(&e, append(e.forms(), xmlText.Replace(e.value), html.EscapeString(e.value)))
	c.known.index(&e, slices.DeleteFunc(credential.Spellings([]string{e.value}), func(s string) bool { return len(s) < minLength }))
}

// Changes reports whether masking would change the content of r.
func (c *Content) Changes(r io.Reader) (bool, error) {
	if c.longest == 0 && !c.byName {
		return false, nil
	}
	m := &contentReader{Content: c, from: r}
	for !m.changed && !m.ended {
		if err := m.advance(); err != nil {
			return false, err
		}
	}
	return m.changed, nil
}

// Reader returns the content of r with its credentials masked.
func (c *Content) Reader(r io.Reader) io.Reader { return &contentReader{Content: c, from: r} }

type contentReader struct {
	*Content

	from io.Reader
	// Content moves from unmasked through unnamed, where its values are masked, to ready.
	unmasked       bytes.Buffer
	unnamed, ready string
	changed, ended bool
}

func (m *contentReader) Read(b []byte) (int, error) {
	for m.ready == "" {
		if m.ended {
			return 0, io.EOF
		}
		if err := m.advance(); err != nil {
			return 0, err
		}
	}
	n := copy(b, m.ready)
	m.ready = m.ready[n:]
	return n, nil
}

// advance masks the next window, and holds back what may be the start of a credential.
func (m *contentReader) advance() error {
	_, err := io.CopyN(&m.unmasked, m.from, contentWindow)
	m.ended = errors.Is(err, io.EOF)
	if err != nil && !m.ended {
		return err
	}
	text := m.unmasked.String()
	end := len(text)
	if !m.ended {
		end = max(end-m.longest, 0)
	}
	masked, n := m.known.replaceBefore(text, end, false)
	m.unmasked.Next(n)
	m.changed = m.changed || masked != text[:n]
	m.ready = masked
	if m.byName {
		m.maskNames()
	}
	return nil
}

func (m *contentReader) maskNames() {
	text := m.unnamed + m.ready
	end := len(text)
	if field := strings.LastIndexAny(text, ",\n") + 1; !m.ended && end-field < contentWindow {
		end = field
	}
	m.unnamed = text[end:]
	m.ready = credential.Declared().Text(text[:end])
	m.changed = m.changed || m.ready != text[:end]
}
