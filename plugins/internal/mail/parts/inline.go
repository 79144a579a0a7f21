package parts

import (
	"fmt"
	"io"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// htmlMax limits how much of a mail's HTML is searched for references. An image that is referred
// to only beyond it counts as an attachment.
const htmlMax = 2 << 20

var cidURL = regexp.MustCompile(`(?i:cid):([^\s"'<>()]+)`) // RFC 2392

// markShownImages marks the inline images that the mail's HTML refers to. A Content-ID alone proves
// nothing: some senders give one to every attachment.
func (m *Mail) markShownImages() error {
	if !slices.ContainsFunc(m.Parts, func(p Part) bool { return p.imageID != "" }) {
		return nil
	}
	referred, left := map[string]bool{}, int64(htmlMax)
	for i, p := range m.Parts {
		if p.MediaType != "text/html" || p.Attached || p.Err != nil {
			continue
		}
		html, err := io.ReadAll(io.LimitReader(m.Open(i), left))
		if err != nil {
			return fmt.Errorf("part %d: %w", i+1, err)
		}
		left -= int64(len(html))
		for _, match := range cidURL.FindAllSubmatch(html, -1) {
			if id, err := url.PathUnescape(string(match[1])); err == nil {
				referred[id] = true
			}
		}
	}
	for i, p := range m.Parts {
		if referred[p.imageID] {
			m.Parts[i].Shown = true
		}
	}
	return nil
}

// isProse reports whether a part of this type is the text of the message rather than data such as
// text/csv. parent is the type of the enclosing multipart, if any.
func isProse(mediaType, parent string) bool {
	if parent == "" || parent == "multipart/alternative" {
		return strings.HasPrefix(mediaType, "text/")
	}
	return mediaType == "text/plain" || mediaType == "text/html" || mediaType == "text/enriched"
}
