package database

import (
	"encoding/json"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"
)

// conversions holds the values of the column_types property. Each function gets the driver's name
// of the column's type, and returns a value that it cannot convert unchanged.
var conversions = map[string]func(v Value, typeName string) Value{"boolean": toBoolean, "number": toNumber, "json": toJSON}

func toBoolean(v Value, typeName string) Value {
	if b, err := strconv.ParseBool(toNumber(v, typeName).Text); err == nil {
		return Value{Bool, strconv.FormatBool(b)}
	}
	return v
}

// The driver has no name for money, and reports its OID instead.
const moneyOID, postgresMoney = 790, "790"

var (
	// amount matches money with two decimals in any locale. Three could also be thousands.
	amount   = regexp.MustCompile(`^(.*\d)[.,](\d\d)\D*$`)
	nonDigit = regexp.MustCompile(`\D`)
)

func toNumber(v Value, typeName string) Value {
	text := v.Text
	switch {
	case v.Kind == Binary && typeName == "BIT":
		return Value{Integer, new(big.Int).SetBytes([]byte(text)).String()}
	case v.Kind != Text && v.Kind != Decimal:
		return v
	case typeName == "BIT", typeName == "VARBIT":
		if n, ok := new(big.Int).SetString(text, 2); ok {
			text = n.String()
		}
	case typeName == postgresMoney:
		m := amount.FindStringSubmatch(text)
		if m == nil {
			return v
		}
		if text = nonDigit.ReplaceAllString(m[1], "") + "." + m[2]; strings.ContainsAny(v.Text, "-−(") {
			text = "-" + text
		}
	}
	if d, ok := parseDecimal(text); ok {
		return Value{Decimal, d.String()}
	}
	return v
}

func toJSON(v Value, typeName string) Value {
	if element, ok := strings.CutPrefix(typeName, "_"); ok && v.Kind == Text {
		return arrayToJSON(v, element)
	}
	if (v.Kind == Text || v.Kind == Binary) && json.Valid([]byte(v.Text)) {
		v.Kind = JSON
	}
	return v
}

var literalElements = wordSet("INT2 INT4 INT8 NUMERIC FLOAT4 FLOAT8 JSON JSONB")

// arrayToJSON converts a PostgreSQL array. Elements other than numbers, booleans and JSON are strings.
func arrayToJSON(v Value, element string) Value {
	var array pgtype.Array[pgtype.Text]
	if element == "BOX" || pgtype.NewMap().Scan(pgtype.TextArrayOID, pgtype.TextFormatCode, []byte(v.Text), &array) != nil {
		return v // boxes have another delimiter
	}
	texts := make([]string, len(array.Elements))
	for i, e := range array.Elements {
		switch {
		case !e.Valid:
			texts[i] = "null"
		case element == "BOOL":
			texts[i] = strconv.FormatBool(e.String == "t")
		case literalElements[element] && json.Valid([]byte(e.String)):
			texts[i] = e.String
		default:
			quoted, _ := json.Marshal(e.String) // strings always encode
			texts[i] = string(quoted)
		}
	}
	for i := len(array.Dims) - 1; i > 0; i-- {
		var rows []string
		for row := range slices.Chunk(texts, max(int(array.Dims[i].Length), 1)) {
			rows = append(rows, "["+strings.Join(row, ",")+"]")
		}
		texts = rows
	}
	return Value{JSON, "[" + strings.Join(texts, ",") + "]"}
}
