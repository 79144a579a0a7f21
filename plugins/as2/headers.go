package main

import (
	"net/http"
	"regexp"
	"strings"
	"time"
	"unicode"

	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
)

// maxFieldBytes is the longest line that RFC 5322 allows.
const maxFieldBytes = 998

var (
	urlLogin      = regexp.MustCompile(`^(\w+://)[^/]*@`)
	nameEscaper   = strings.NewReplacer(`\`, `\\`, `"`, `\"`)
	nameUnescaper = strings.NewReplacer(`\\`, `\`, `\"`, `"`)
)

// envelope holds the AS2 headers of a request. No signature covers them.
type envelope struct {
	from, to, id, subject string

	wantsMDN, wantsSignedMDN bool
	// micAlgorithm is the first supported one that the sender has asked for, in its spelling, or "".
	micAlgorithm string
	// mdnURL is set if the sender has asked for an asynchronous MDN. It has no login, because errors show it.
	mdnURL string
}

func parseEnvelope(h http.Header) envelope {
	e := envelope{
		from:    unquoteName(h.Get("AS2-From")),
		to:      unquoteName(h.Get("AS2-To")),
		id:      h.Get("Message-ID"),
		subject: parts.Text(h.Get("Subject")),
		mdnURL:  urlLogin.ReplaceAllString(h.Get("Receipt-Delivery-Option"), "$1"),
	}
	for option := range strings.SplitSeq(h.Get("Disposition-Notification-Options"), ";") {
		name, values, _ := strings.Cut(option, "=")
		switch strings.ToLower(strings.TrimSpace(name)) {
		case "signed-receipt-protocol":
			e.wantsSignedMDN = strings.Contains(strings.ToLower(values), "pkcs7-signature")
		case "signed-receipt-micalg":
			e.micAlgorithm = firstSupported(values)
		}
	}
	e.wantsMDN = len(h.Values("Disposition-Notification-To")) > 0 || e.wantsSignedMDN || e.mdnURL != ""
	return e
}

// isValid reports whether the required headers are present, and safe to repeat in an MDN.
func (e envelope) isValid() bool {
	return isPrintable(e.from) && isPrintable(e.to) && !strings.ContainsFunc(e.id, unicode.IsControl) && e.hasID()
}

func (e envelope) hasID() bool { return bareID(e.id) != "" && len(e.id) <= maxFieldBytes }

func isPrintable(text string) bool {
	unprintable := func(r rune) bool { return r < ' ' || r > '~' }
	return text != "" && len(text) <= maxFieldBytes && !strings.ContainsFunc(text, unprintable)
}

// bareID removes the angle brackets, which some programs omit.
func bareID(id string) string { return strings.Trim(id, "<> ") }

func quoteName(name string) string {
	if !strings.ContainsAny(name, ` "\`) {
		return name
	}
	return `"` + nameEscaper.Replace(name) + `"`
}

// unquoteName also reads names that are quoted twice, as by pyas2.
func unquoteName(name string) string {
	for range 2 {
		if len(name) >= 2 && name[0] == '"' && name[len(name)-1] == '"' {
			name = nameUnescaper.Replace(name[1 : len(name)-1])
		}
	}
	return name
}

// newHeader returns the HTTP headers of a message or an MDN. They have the RFC's spelling, because some
// partners compare it exactly.
func newHeader(from, to, id string, e smime.Entity) http.Header {
	h := http.Header{
		"AS2-Version":  {"1.1"},
		"AS2-From":     {quoteName(from)},
		"AS2-To":       {quoteName(to)},
		"Message-ID":   {id},
		"MIME-Version": {"1.0"},
		"Date":         {time.Now().UTC().Format(http.TimeFormat)},
	}
	for _, f := range e.Header {
		h.Set(f.Name, f.Value)
	}
	return h
}

func messageID(unique string) string { return "<" + unique + "@fairlead>" }
