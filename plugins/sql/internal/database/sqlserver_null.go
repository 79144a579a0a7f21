package database

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/outline"
)

// nullType returns a type that holds every value of the deduced one, or "" if that is unknown. It
// prefers text, which never forces a conversion on another operand.
func (d deducedType) nullType() string {
	switch name, _, _ := strings.Cut(d.declaration, "("); name {
	case "":
		return ""
	case "datetime", "smalldatetime", "float", "real", "money", "smallmoney": // their text is rounded
		return name
	case "char", "nchar", "varchar", "nvarchar", "text", "ntext":
		return longText
	}
	return boundNullType
}

// boundNullType is how the driver declares the NULL of [Value.Arg].
const boundNullType = "nvarchar(4000)"

const longText = "nvarchar(max)"

// declaredNullTypes has the declared types whose columns may be rounded as text.
var declaredNullTypes = map[Kind]string{Decimal: "decimal(38,19)", Instant: "datetimeoffset"}

// null types a NULL in an expression, where other values may be converted to its type, as in
// ISNULL(:name, name). The driver cannot bind most types, so it declares a variable.
func (b *binding) null(i int) {
	d, p := b.described.Load(), b.placeholders[i]
	inExpression := p.Nested || p.Usage == outline.Selected
	if d == nil || !inExpression || p.Converted || p.Verbatim {
		return
	}
	name, kind := d.targets[i].nullType, b.declaredKind(i)
	if p.Sentinel != "" && !strings.HasPrefix(name, "nvarchar") {
		name = "" // the sentinel may not convert to that type
	}
	switch declared := declaredNullTypes[kind]; {
	case name == boundNullType:
		return
	case name != "":
	case declared != "":
		name = declared
	default:
		name = longText
		// Only ISNULL converts a stored value to the type of the NULL.
		if kind == Null && slices.Contains(b.Words, "ISNULL") {
			d.reportDoubt(b.Names[i])
		}
	}
	b.casts[i] = fmt.Sprintf("@fairlead_null%d", i+1)
	b.declarations += fmt.Sprintf("DECLARE %s %s; ", b.casts[i], name)
}
