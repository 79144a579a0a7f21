// Package batchconfig defines a send port's batch settings, which the deployment file and the batch
// adapter share.
package batchconfig

import (
	"regexp"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// Adapter is the adapter that gathers batches.
	Adapter = "fairlead-batch"
	// WrittenPrefix, followed by the batch's ID, is where the history says that a member was written.
	WrittenPrefix = "batch "
	// LocationSuffix, after a port's name, names the receive location that picks up its closed batches.
	LocationSuffix = "-batches"
	// SenderSuffix, after a port's name, names the send port that delivers its closed batches.
	SenderSuffix = "-send"
)

// Settings has no defaults in its schema, because they would give every port a batch section.
type Settings struct {
	Format      string       `json:"format,omitempty" jsonschema:"required,enum=csv,enum=json,enum=xml,enum=lines,enum=zip" jsonschema_description:"How messages are combined: CSV with one header, a JSON array, an XML envelope, lines of text, or a zip archive."`
	MaxMessages int          `json:"max_messages,omitempty" jsonschema:"minimum=1,maximum=1000000" jsonschema_description:"Closes a batch when it has this many messages. Default: 1000000."`
	MaxBytes    int64        `json:"max_bytes,omitempty" jsonschema:"minimum=1,maximum=2147483648" jsonschema_description:"Closes a batch before it exceeds this size, in bytes or with a unit. For zip, it is the total size of the messages. A message that is larger on its own fails. Default: 1GiB."`
	MaxAge      sdk.Duration `json:"max_age,omitempty" jsonschema_description:"Closes a batch this long after its first message. Default: 1h, or no limit if cron is set."`
	Cron        string       `json:"cron,omitempty" jsonschema_description:"Closes batches at these times: five crontab fields, such as 0 18 * * 1-5, or @hourly, @daily, @weekly or @monthly."`
	Holidays    []string     `json:"holidays,omitempty" jsonschema_description:"Dates on which cron closes no batch, such as 2026-12-25, or 12-25 for every year."`
	Timezone    string       `json:"timezone,omitempty" jsonschema_description:"IANA time zone of cron and of the property batch.date, such as Europe/Paris. Default: UTC."`
	GroupBy     string       `json:"group_by,omitempty" jsonschema_description:"Message property, such as custom.customer. Each value gets its own batch, and a message without the property fails. Default: one batch for all messages."`
	Columns     []string     `json:"columns,omitempty" jsonschema_description:"CSV columns of the batch. Each message's header must have exactly these, in any order and letter case. Default: messages with different columns go into different batches."`
	Header      *bool        `json:"header,omitempty" jsonschema_description:"Whether each CSV message starts with its column names. If false, the batch has a header only if columns is set. Default: true."`
	Delimiter   string       `json:"delimiter,omitempty" jsonschema_description:"CSV field delimiter of the messages and the batch: one ASCII character, or tab. Default: that of the port's convert step, or a comma."`
	LineEndings string       `json:"line_endings,omitempty" jsonschema:"enum=lf,enum=crlf" jsonschema_description:"Line endings of a csv or lines batch. Default: those of the port's convert or charset step, or lf."`
	Root        string       `json:"root,omitempty" jsonschema_description:"Name of the XML envelope's element. Default: batch."`
	Namespace   string       `json:"namespace,omitempty" jsonschema_description:"Namespace of the XML envelope's element. The messages keep their own. Default: none."`
	Store       string       `json:"store,omitempty" destination:"true" jsonschema_description:"Name under which the queue servers store the batches. When you rename the port, set this to its old name. Default: the port's name."`
}

var idPattern = regexp.MustCompile(`^\d{8}-\d{6}-[a-z0-9]{12}$`)

// IsID reports whether text has the form of a batch's ID.
func IsID(text string) bool { return idPattern.MatchString(text) }

// Carried returns the batch that the item of a location delivers, or "".
func Carried(location, key string) string {
	if strings.HasSuffix(location, LocationSuffix) && IsID(key) {
		return key
	}
	return ""
}

// OpenedAt returns the time in a batch's ID, or the zero time.
func OpenedAt(id string) time.Time {
	const layout = "20060102-150405"
	at, _ := time.Parse(layout, id[:min(len(id), len(layout))])
	return at
}

// Joined returns the batch that a message's written name refers to, or "".
func Joined(written string) string {
	if id, ok := strings.CutPrefix(written, WrittenPrefix); ok && IsID(id) {
		return id
	}
	return ""
}
