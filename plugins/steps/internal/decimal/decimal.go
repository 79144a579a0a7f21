// Package decimal does exact arithmetic on decimal numbers, and keeps their trailing zeros.
package decimal

import (
	"errors"
	"math/big"
	"strconv"
	"strings"
)

// MaxDigits limits the length of a parsed number, its exponent, and the places of a rounded one.
const MaxDigits = 1000

// Number is an immutable decimal number.
type Number struct {
	units  *big.Int // the value times 10^places
	places int
}

// Zero has no decimal places.
var Zero = Number{new(big.Int), 0}

// FromInt returns a whole number.
func FromInt(n int64) Number { return Number{big.NewInt(n), 0} }

// Int returns n if it has no decimal places and fits.
func (n Number) Int() (int, bool) {
	units := n.units.Int64()
	return int(units), n.places == 0 && n.units.IsInt64() && int64(int(units)) == units
}

// Parse reads a number such as -12.50, +.5, 007 or 1e3.
func Parse(text string) (Number, bool) {
	exponent, err := 0, error(nil)
	if i := strings.IndexAny(text, "eE"); i >= 0 {
		exponent, err = strconv.Atoi(text[i+1:])
		text = text[:i]
	}
	whole, fraction, _ := strings.Cut(text, ".")
	if err != nil || len(text) > MaxDigits || exponent > MaxDigits || exponent < -MaxDigits || strings.ContainsAny(fraction, "+-") {
		return Zero, false
	}
	units, ok := parseInteger(whole + fraction)
	if !ok {
		return Zero, false
	}
	places := len(fraction) - exponent
	return Number{shift(units, -places), max(places, 0)}, true
}

func parseInteger(digits string) (*big.Int, bool) {
	if n, err := strconv.ParseInt(digits, 10, 64); err == nil {
		return big.NewInt(n), true
	}
	return new(big.Int).SetString(digits, 10)
}

// shift appends zeros to n, if digits is positive.
func shift(n *big.Int, digits int) *big.Int {
	if digits <= 0 {
		return n
	}
	return new(big.Int).Mul(powerOfTen(digits), n)
}

// smallPowers are enough for ordinary quotients. Calculating them is most of the cost of an operation.
var smallPowers = func() (powers [2 * Precision]*big.Int) {
	powers[0] = big.NewInt(1)
	for i := 1; i < len(powers); i++ {
		powers[i] = new(big.Int).Mul(powers[i-1], big.NewInt(10))
	}
	return powers
}()

// powerOfTen returns a value that the caller must not modify.
func powerOfTen(exponent int) *big.Int {
	if exponent < len(smallPowers) {
		return smallPowers[exponent]
	}
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(exponent)), nil)
}

// String returns a JSON number without an exponent.
func (n Number) String() string {
	digits, negative := strings.CutPrefix(n.units.String(), "-")
	if n.places > 0 {
		digits = strings.Repeat("0", max(0, n.places+1-len(digits))) + digits
		digits = digits[:len(digits)-n.places] + "." + digits[len(digits)-n.places:]
	}
	if negative {
		return "-" + digits
	}
	return digits
}

// Add returns n + m.
func (n Number) Add(m Number) Number {
	return Number{new(big.Int).Add(shift(n.units, m.places-n.places), shift(m.units, n.places-m.places)), max(n.places, m.places)}
}

// Sub returns n - m.
func (n Number) Sub(m Number) Number { return n.Add(Number{new(big.Int).Neg(m.units), m.places}) }

// Mul returns n * m.
func (n Number) Mul(m Number) Number {
	return Number{new(big.Int).Mul(n.units, m.units), n.places + m.places}
}

// Compare returns -1, 0 or 1.
func (n Number) Compare(m Number) int { return n.Sub(m).units.Sign() }

// Round returns n with exactly the given places, from 0 to MaxDigits.
func (n Number) Round(places int, mode string) (Number, error) {
	return n.Div(Number{big.NewInt(1), 0}, places, mode)
}

// Div returns n / m, rounded like [Number.Round].
func (n Number) Div(m Number, places int, mode string) (Number, error) {
	if m.units.Sign() == 0 {
		return Zero, errors.New("division by zero")
	}
	divisor, sign := shift(m.units, n.places), n.units.Sign()*m.units.Sign()
	quotient, remainder := new(big.Int).QuoRem(shift(n.units, m.places+places), divisor, new(big.Int))
	var awayFromZero bool
	switch half := remainder.Lsh(remainder, 1).CmpAbs(divisor); mode {
	case "half_up":
		awayFromZero = half >= 0
	case "half_even":
		awayFromZero = half > 0 || half == 0 && quotient.Bit(0) == 1
	case "up", "down":
		awayFromZero = mode == "up"
	case "ceiling", "floor":
		awayFromZero = (sign > 0) == (mode == "ceiling")
	default:
		return Zero, errors.New("the rounding mode must be half_up, half_even, up, down, ceiling or floor")
	}
	if awayFromZero && remainder.Sign() != 0 {
		quotient.Add(quotient, big.NewInt(int64(sign)))
	}
	return Number{quotient, places}, nil
}

// Precision is the number of significant digits of a quotient, as in IEEE 754's decimal128.
const Precision = 34

// Quotient returns n / m, rounded half to even at Precision digits, but never before the decimal
// point. An exact result keeps the places that n has beyond those of m, so 5.00 / 2 is 2.50.
func (n Number) Quotient(m Number) (Number, error) {
	magnitude := n.digits() - m.digits()
	if shift(n.units, -magnitude).CmpAbs(shift(m.units, magnitude)) >= 0 {
		magnitude++
	}
	ideal := n.places - m.places
	q, err := n.Div(m, max(Precision-magnitude+ideal, 0), "half_even")
	if err != nil || q.Mul(m).Compare(n) != 0 {
		return q, err
	}
	return q.trim(max(ideal, 0)), nil
}

func (n Number) digits() int {
	count := n.units.BitLen() * 3 / 10 // never too many
	for n.units.CmpAbs(powerOfTen(count)) >= 0 {
		count++
	}
	return count
}

// trim removes the trailing zeros after the given places.
func (n Number) trim(places int) Number {
	if n.units.Sign() == 0 {
		return Number{n.units, places}
	}
	digits := n.units.String()
	zeros := min(len(digits)-len(strings.TrimRight(digits, "0")), max(n.places-places, 0))
	return Number{new(big.Int).Quo(n.units, powerOfTen(zeros)), n.places - zeros}
}

// Remainder returns what is left of n after a division by m. It has the sign of n.
func (n Number) Remainder(m Number) (Number, error) {
	whole, err := n.Div(m, 0, "down")
	return n.Sub(whole.Mul(m)), err
}

// Power returns n to the power of exponent. The caller must limit the size of the result.
func (n Number) Power(exponent int) (Number, error) {
	count := max(exponent, -exponent)
	product := Number{new(big.Int).Exp(n.units, big.NewInt(int64(count)), nil), n.places * count}
	if exponent < 0 {
		return FromInt(1).Quotient(product)
	}
	return product, nil
}
