package avro

import (
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/registry/jsonvalue"
)

// maxPrecision limits a decimal, because converting its digits takes quadratic time.
const maxPrecision = 1000

// logicalType is a bytesLogical or a timeType.
type logicalType interface{ jsonKind() string }

// bytesLogical is a logical type of bytes or fixed.
type bytesLogical interface {
	logicalType
	appendJSON(b, raw []byte) ([]byte, error)
	// parse takes a value of the kind jsonKind.
	parse(v *jsonvalue.Value) ([]byte, error)
}

// logicalTypeOf returns nil for a logical type that is unknown or invalid, as the specification requires.
func logicalTypeOf(s *Schema, v *jsonvalue.Value) (logicalType, error) {
	name := v.Member("logicalType").Text()
	if t, ok := timeTypes[name]; ok && t.kind == s.kind {
		return t, nil
	}
	if name == "uuid" && s.kind == fixedKind && s.size == len(uuid.UUID{}) {
		return fixedUUID{}, nil
	}
	if name == "uuid" && s.kind == stringKind {
		return textUUID{}, nil
	}
	if name != "decimal" || s.kind != bytesKind && s.kind != fixedKind {
		return nil, nil
	}
	d := decimal{precision: attribute(v, "precision", -1), scale: attribute(v, "scale", 0), size: s.size}
	fits := s.kind == bytesKind || float64(d.precision) <= float64(8*s.size-1)*math.Log10(2)
	switch {
	case d.precision < 1 || d.scale < 0 || d.scale > d.precision || !fits:
		return nil, nil
	case d.precision > maxPrecision:
		return nil, fmt.Errorf("a decimal has the precision %d; the limit is %d", d.precision, maxPrecision)
	}
	return d, nil
}

// decimal is an integer in two's complement, divided by 10^scale. size is 0 unless it is a fixed.
type decimal struct{ precision, scale, size int }

func (decimal) jsonKind() string { return jsonvalue.Number }

func (d decimal) appendJSON(b, raw []byte) ([]byte, error) {
	if len(raw) > maxPrecision {
		return nil, fmt.Errorf("the decimal has %d bytes; the limit is %d", len(raw), maxPrecision)
	}
	digits, negative := strings.CutPrefix(integerText(raw), "-")
	if negative {
		b = append(b, '-')
	}
	if missing := d.scale + 1 - len(digits); missing > 0 {
		digits = strings.Repeat("0", missing) + digits
	}
	point := len(digits) - d.scale
	b = append(b, digits[:point]...)
	if d.scale > 0 {
		b = append(append(b, '.'), digits[point:]...)
	}
	return b, nil
}

// integerText returns the decimal digits of a big-endian integer in two's complement.
func integerText(raw []byte) string {
	negative := len(raw) > 0 && raw[0] >= 0x80
	if len(raw) > 8 {
		n := new(big.Int).SetBytes(raw)
		if negative {
			n.Sub(n, powerOf256(len(raw)))
		}
		return n.String()
	}
	var n int64
	if negative {
		n = -1
	}
	for _, c := range raw {
		n = n<<8 | int64(c)
	}
	return strconv.FormatInt(n, 10)
}

func powerOf256(exponent int) *big.Int { return new(big.Int).Lsh(big.NewInt(1), uint(8*exponent)) }

func (d decimal) parse(v *jsonvalue.Value) ([]byte, error) {
	digits, err := v.Unscaled(d.precision, d.scale)
	if err != nil {
		return nil, err
	}
	n, _ := new(big.Int).SetString(digits, 10)
	if n.Sign() >= 0 {
		return n.FillBytes(make([]byte, max(d.size, n.BitLen()/8+1))), nil
	}
	size := max(d.size, new(big.Int).Not(n).BitLen()/8+1)
	return n.Add(n, powerOf256(size)).FillBytes(make([]byte, size)), nil
}

type fixedUUID struct{}

func (fixedUUID) jsonKind() string { return jsonvalue.String }

func (fixedUUID) appendJSON(b, raw []byte) ([]byte, error) {
	return jsonvalue.AppendString(b, uuid.UUID(raw).String())
}

func (fixedUUID) parse(v *jsonvalue.Value) ([]byte, error) {
	id, err := uuid.Parse(v.Text())
	if err != nil || len(v.Text()) != len(id.String()) { // Java reads only this form
		return nil, fmt.Errorf("%v is not a UUID such as 123e4567-e89b-12d3-a456-426614174000", v)
	}
	return id[:], nil
}

// textUUID is a string that consumers parse as a UUID.
type textUUID struct{}

func (textUUID) jsonKind() string { return jsonvalue.String }

func (textUUID) appendJSON(b, raw []byte) ([]byte, error) { return jsonvalue.AppendString(b, raw) }

func (textUUID) parse(v *jsonvalue.Value) ([]byte, error) {
	_, err := fixedUUID{}.parse(v)
	return []byte(v.Text()), err
}
