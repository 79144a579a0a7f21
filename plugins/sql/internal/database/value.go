package database

import (
	"database/sql"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"

	mssql "github.com/microsoft/go-mssqldb"
)

// Kind is the type of a [Value].
type Kind uint8

// The kinds of values. Cursors store these numbers, so only append to the list.
const (
	Null       Kind = iota
	Text            // also UUIDs, times of day and every type not listed here
	Bool            // "true" or "false"
	Integer         // signed or unsigned, 64 bits
	Decimal         // exact digits
	Float           // the shortest digits that identify the number
	Binary          // Text holds the raw bytes
	JSON            // a JSON document
	Date            // 2006-01-02
	Timestamp       // 2006-01-02T15:04:05.999999999, without a zone
	Instant         // RFC 3339
	NullBinary      // NULL as a parameter for a binary column
)

// Column types that need a conversion. No Value has these kinds.
const (
	real32 Kind = 100 + iota
	guid
	timeOfDay
)

func (k Kind) isNumber() bool { return k == Integer || k == Decimal }

const timestampLayout = "2006-01-02T15:04:05.999999999"

// Value is a column value or parameter in an exact text form. The zero Value is NULL.
type Value struct {
	Kind Kind
	Text string
}

// String returns the value as text: base64 for binary data, and empty for NULL.
func (v Value) String() string {
	if v.Kind == Binary {
		return base64.StdEncoding.EncodeToString([]byte(v.Text))
	}
	return v.Text
}

// Arg returns the value as an argument for a driver. Bind data for a binary column as [Binary]:
// PostgreSQL interprets backslashes in text that it converts to bytea.
func (v Value) Arg(d Driver) any {
	switch {
	case v.Kind == NullBinary && d == SQLServer:
		return []byte(nil) // the driver declares nil as nvarchar, which does not convert to varbinary
	case v.Kind == Null && d == SQLServer:
		return sql.NullString{} // nvarchar(4000), the longest text that sql_variant accepts; nil is nvarchar(1)
	case v.Kind == Null, v.Kind == NullBinary:
		return nil
	case v.Kind == Binary:
		return []byte(v.Text)
	case d == Postgres:
		return v.Text // the server parses it as the parameter's type
	}
	switch v.Kind {
	case Bool:
		return v.Text == "true"
	case Integer:
		if n, err := strconv.ParseInt(v.Text, 10, 64); err == nil {
			return n
		}
		if n, err := strconv.ParseUint(v.Text, 10, 64); err == nil && d == MySQL {
			return n
		}
	case Float:
		if f, err := strconv.ParseFloat(v.Text, 64); err == nil {
			return f
		}
	case Instant:
		if t, err := time.Parse(time.RFC3339Nano, v.Text); err == nil && d == MySQL {
			return t.UTC().Format(timestampLayout) // MariaDB accepts no offset, and the session is in UTC
		}
	}
	return v.Text
}

// KeyArg is Arg for a comparison with a key column. SQL Server would convert a varchar column to
// the nvarchar of a string argument, which can sort differently and defeats its index. The driver
// does not convert a VarChar to the server's code page, so only ASCII can be bound as one.
func (v Value) KeyArg(d Driver) any {
	if d == SQLServer && v.Kind == Text && !strings.ContainsFunc(v.Text, func(r rune) bool { return r > unicode.MaxASCII }) {
		return mssql.VarChar(v.Text)
	}
	return v.Arg(d)
}

// newValue converts a driver's value. column is the kind of its column, or Null if the dialect
// lists none.
func newValue(d Driver, column Kind, raw any) Value {
	switch raw := raw.(type) {
	case nil:
		return Value{}
	case bool:
		return Value{Bool, strconv.FormatBool(raw)}
	case int64:
		return Value{Integer, strconv.FormatInt(raw, 10)}
	case uint64:
		return Value{Integer, strconv.FormatUint(raw, 10)}
	case float32:
		return Value{Float, strconv.FormatFloat(float64(raw), 'g', -1, 32)}
	case float64:
		if column == real32 {
			return newValue(d, column, float32(raw))
		}
		return Value{Float, strconv.FormatFloat(raw, 'g', -1, 64)}
	case time.Time:
		return timeValue(d, column, raw)
	case []byte:
		if d == SQLite {
			column = Binary
		}
		return textValue(d, column, string(raw))
	case string:
		return textValue(d, column, raw)
	}
	return Value{Text, fmt.Sprint(raw)}
}

func timeValue(d Driver, column Kind, t time.Time) Value {
	switch column {
	case Date:
		return Value{Date, t.Format(time.DateOnly)}
	case timeOfDay:
		return Value{Text, t.Format("15:04:05.999999999")}
	case Timestamp:
		return Value{Timestamp, t.Format(timestampLayout)}
	}
	if d == Postgres {
		t = t.UTC() // it stores no offset, and the driver would use the node's
	}
	return Value{Instant, t.Format(time.RFC3339Nano)}
}

func textValue(d Driver, column Kind, text string) Value {
	switch {
	case column == guid:
		var id mssql.UniqueIdentifier // Scan corrects the byte order
		if id.Scan([]byte(text)) != nil {
			return Value{Binary, text}
		}
		return Value{Text, strings.ToLower(id.String())}
	case d == MySQL && (column == Timestamp || column == Instant):
		t, err := time.Parse(time.DateTime, text)
		if err != nil {
			return Value{Text, text} // a zero date
		}
		return timeValue(d, column, t)
	case column == Null || column >= real32:
		return Value{Text, text}
	}
	return Value{column, text}
}
