package mq

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"maps"
	"slices"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/transform"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/sdk"
)

// Parts, responses and the results of steps inherit the properties of the message that was received.
// Some of those are true only of that message. A location therefore notes which body they came
// with, and a port revises them for any other message.

const (
	// propBodySum is the checksum of the received body. It is set only if a property depends on it.
	propBodySum = "queue.body_sha256"
	// propDuplicateID is the sender's ID for duplicate detection, once the delivery ID has replaced it.
	propDuplicateID   = "queue.duplicate_id"
	headerDuplicateID = headerOwn + "Original-Duplicate-Id"

	// HeaderArtemisID is the property by which ActiveMQ Artemis drops repeats.
	HeaderArtemisID = "_AMQ_DUPL_ID"
)

// statement is what a property says about its message.
type statement int

const (
	// identifiesSend: the broker drops a message whose value it has seen.
	identifiesSend statement = iota + 1
	// identifiesSubject: the broker or a consumer keeps one message per value.
	identifiesSubject
	// measuresBody: a length or a checksum.
	measuresBody
	namesEncoding
	namesContentType
)

// headerStatements has lowercase names.
var headerStatements = map[string]statement{
	"_amq_dupl_id": identifiesSend, "x-deduplication-header": identifiesSend,
	"_amq_lvq_name": identifiesSubject, "ce_id": identifiesSubject, "ce-id": identifiesSubject,
	"cloudevents_id": identifiesSubject, "cloudevents:id": identifiesSubject,
	"content-length": measuresBody, "content-md5": measuresBody, "content-digest": measuresBody, "_amq_large_size": measuresBody,
	"content-encoding": namesEncoding,
	"content-type":     namesContentType,
}

// statementOf returns 0 for a property that any message may inherit.
func statementOf(property string) statement {
	if property == propPrefix+"content_encoding" {
		return namesEncoding
	}
	header, ok := strings.CutPrefix(property, propHeader)
	if !ok || describesHop(header) {
		return 0
	}
	return headerStatements[strings.ToLower(header)]
}

// IdentifiesMessage reports whether each part of a message needs its own value of a header.
func IdentifiesMessage(header string) bool {
	s := statementOf(propHeader + header)
	return s == identifiesSend || s == identifiesSubject
}

// MeasuresBody reports whether a header has the length or checksum of the whole body.
func MeasuresBody(header string) bool { return statementOf(propHeader+header) == measuresBody }

// noteBody adds propBodySum to the context of a received message.
func noteBody(context map[string]string, m *Message) {
	if m.ContentType == claimType { // the properties describe the real body
		return
	}
	for property, value := range context {
		s := statementOf(property)
		followsBody := s == namesContentType && value == m.ContentType // a port can tell when that changes
		if s != 0 && s != identifiesSubject && !followsBody {
			sum := sha256.Sum256(m.Body)
			context[propBodySum] = hex.EncodeToString(sum[:])
			return
		}
	}
}

// reviseInherited corrects the properties that are not true of the draft's message.
func (d *draft) reviseInherited() {
	m, body := d.origin, d.origin.Body()
	sum, part := m.Context[propBodySum], m.Context[itemcontext.Part]
	isClaim := body.ContentType == claimType
	newBody := sum != "" && sum != hex.EncodeToString(body.SHA256) && !isClaim
	derived := part != "" || m.Context[itemcontext.ResponseOf] != "" || m.Context[propResendOf] != ""
	onlyCopy := !newBody && !derived && m.DeliveryID() == m.ID

	d.remove(propBodySum)
	if m.Context[itemcontext.ResponseOf] != "" {
		d.remove(propExpiresAt) // the request's deadline
	}
	stale := map[string]bool{}
	for property, value := range m.Context {
		switch statementOf(property) {
		case identifiesSend:
			if !onlyCopy {
				d.set(propDuplicateID, value)
				d.setTyped(property, m.DeliveryID(), "")
			}
		case identifiesSubject:
			if part != "" {
				d.setTyped(property, value+"/"+part, "")
			}
		case measuresBody:
			stale[property] = newBody
		case namesEncoding:
			stale[property] = newBody && !canHaveEncoding(body, value)
		case namesContentType:
			differs := body.ContentType != "" && body.ContentType != value && !isClaim
			if differs && (newBody || sum == "") {
				d.setTyped(property, body.ContentType, "")
			}
		}
	}
	for _, property := range slices.Sorted(maps.Keys(stale)) {
		if stale[property] {
			d.remove(property)
			reportDropped(m, property, "it describes the content that was received, which has changed since")
		}
	}
}

// classProperties name the Java class into which Spring's converters read the body.
var classProperties = []string{propHeader + "_type", propHeader + "__TypeId__", propHeader + "__ContentTypeId__", propHeader + "__KeyTypeId__"}

// dropClass removes the class that a part has inherited, unless the port replaces it.
func (d *draft) dropClass(c Composition) {
	for _, property := range classProperties {
		if _, ok := d.message.Context[property]; ok && !c.sets(property) {
			d.remove(property)
			reportDropped(d.origin, property, "it names the class of the whole message; set a part's class with set_headers")
		}
	}
}

// dropCredentials removes an HTTP caller's credentials from the selected properties, as a lookup does.
func (d *draft) dropCredentials(selected func(property string) bool) {
	for property, value := range d.origin.Context {
		if !strings.HasPrefix(property, "http.") || !selected(property) {
			continue
		}
		if itemcontext.IsCredential(property, value) {
			d.remove(property)
			reportDropped(d.origin, property, "it looks like a caller's credential; to send it, list its full name under headers")
		} else if rest := itemcontext.WithoutCredentials(property, value); rest != value {
			d.set(property, rest)
		}
	}
}

// signatures are the first bytes of content with these encodings.
var signatures = map[string]string{"gzip": "\x1f\x8b", "x-gzip": "\x1f\x8b", "zstd": "\x28\xb5\x2f\xfd", "zip": "PK", "bzip2": "BZh"}

// canHaveEncoding reports whether a content encoding can still apply to a new body, as when a flow
// decompresses, maps and compresses again. Some senders name a character set there.
func canHaveEncoding(body *sdk.MessagePart, name string) bool {
	name, _, _ = strings.Cut(strings.ToLower(name), ",")
	name, _, _ = strings.Cut(name, ":") // Spring AMQP writes gzip:UTF-8
	r, err := body.Open()
	if err != nil {
		return true // the send fails too
	}
	defer r.Close()
	if signature, ok := signatures[name]; ok {
		start, _ := io.ReadAll(io.LimitReader(r, int64(len(signature))))
		return bytes.Equal(start, []byte(signature))
	}
	if name == "binary" || name == "identity" {
		return true
	}
	_, err = io.Copy(io.Discard, transform.NewReader(r, encoding.UTF8Validator))
	isUTF8 := err == nil
	return isUTF8 == (name == "utf-8" || name == "utf8")
}

// IsPart reports whether an outgoing message was split from another.
func (m *Message) IsPart() bool { return m.origin != nil && m.origin.Context[itemcontext.Part] != "" }

// SetDuplicateID makes Artemis drop repeats of the result of [Message.Fit]. The sender's own ID moves to
// a header, because two senders may use the same one.
func (m *Message) SetDuplicateID(deliveryID string) {
	if own := Text(m.Headers[HeaderArtemisID]); own != "" && own != deliveryID {
		m.Headers[headerDuplicateID] = own
	}
	m.Headers[HeaderArtemisID] = deliveryID
}
