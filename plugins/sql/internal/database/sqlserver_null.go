package database

import (
	"fmt"
	"slices"
	"strings"
)

// mayTypeResult reports whether the type of a NULL at placeholder i can alter another value. ISNULL
// converts its second argument to the type of its first.
func (s *Statement) mayTypeResult(i int) bool {
	p := s.placeholders[i]
	return p.Nested && !p.Converted && !p.Verbatim && slices.Contains(s.Words, "ISNULL")
}

// nullType returns a type that holds every value of the deduced one, or "" if that is unknown. It
// prefers text, which never forces a conversion on another operand.
func (d deducedType) nullType() string {
	switch name, _, _ := strings.Cut(d.declaration, "("); name {
	case "":
		return ""
	case "datetime", "smalldatetime", "float", "real", "money", "smallmoney": // their text is rounded
		return name
	case "char", "nchar", "varchar", "nvarchar", "text", "ntext":
		return "nvarchar(max)"
	}
	return boundNullType
}

// boundNullType is how the driver declares the NULL of [Value.Arg].
const boundNullType = "nvarchar(4000)"

// null gives a NULL its target's type. The driver cannot bind most of them, so it declares a variable.
func (b *binding) null(i int) {
	d := b.described.Load()
	if d == nil || !b.mayTypeResult(i) {
		return
	}
	switch nullType := d.targets[i].nullType; nullType {
	case boundNullType:
	case "":
		const format = "SQL Server does not report the type of parameter :%s, so if it is NULL, ISNULL may round the other value or cut it to 4000 characters; " +
			"use COALESCE, or CAST the parameter to its column's type"
		d.warn("null:"+b.Names[i], fmt.Sprintf(format, b.Names[i]))
	default:
		b.casts[i] = fmt.Sprintf("@fairlead_null%d", i+1)
		b.declarations += fmt.Sprintf("DECLARE %s %s; ", b.casts[i], nullType)
	}
}
