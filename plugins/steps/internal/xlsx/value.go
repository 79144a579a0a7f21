package xlsx

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

const (
	dayMillis = 24 * 60 * 60 * 1000
	// maxSerial is the day after 9999-12-31.
	maxSerial = 2958466
	// floatDigits is the number of digits that a writer needs to preserve a float.
	floatDigits = 17
	excelDigits = 15
)

var errBadDate = errors.New("the cell is formatted as a date or time, but its number is not a valid one; correct the cell or its format")

// exactValue returns a cell's value without the rounding of its format.
func (b *workbook) exactValue(c cell) (string, error) {
	switch {
	case c.value == "", c.isText(), c.kind == "e":
		return c.value, nil
	case c.kind == "d": // already ISO 8601
		return c.value, nil
	case c.kind == "b":
		value, err := strconv.ParseBool(c.value)
		if err != nil {
			return "", damaged(errors.New("the cell's boolean is invalid"))
		}
		return strconv.FormatBool(value), nil
	}
	number, err := strconv.ParseFloat(c.value, 64)
	if err != nil || math.IsNaN(number) || math.IsInf(number, 0) {
		return "", damaged(errors.New("the cell's number is invalid"))
	}
	var format numberFormat
	if c.style < len(b.styles) {
		format = b.styles[c.style]
	} else if c.style > 0 { // it might be a date
		return "", damaged(errors.New("the cell's format is missing"))
	}
	if format.date || format.time {
		return formatSerial(number, format, b.date1904)
	}
	return format.sectionFor(number).mask.apply(decimal(c.value, number)), nil
}

// decimal removes the noise of binary storage, as in 59.699999999999996, by rounding to Excel's 15
// digits. Integers, and numbers that never were floats, keep all their digits.
func decimal(stored string, number float64) string {
	digits := strings.Trim(strings.Replace(stored, ".", "", 1), "-0")
	if isDigits(digits) && (!strings.Contains(stored, ".") || len(digits) > floatDigits) {
		return stored
	}
	if math.Abs(number) < 1e15 {
		number, _ = strconv.ParseFloat(strconv.FormatFloat(number, 'g', excelDigits, 64), 64)
	}
	return strconv.FormatFloat(number, 'f', -1, 64)
}

func isDigits(s string) bool { return strings.Trim(s, "0123456789") == "" }

// formatSerial converts a number of days, to the millisecond. It includes a date or a time of day
// that the format hides.
func formatSerial(serial float64, f numberFormat, date1904 bool) (string, error) {
	if math.Abs(serial) >= maxSerial || serial < 0 && !f.elapsed {
		return "", errBadDate
	}
	millis := int64(math.Round(math.Abs(serial) * dayMillis))
	days, clock := int(millis/dayMillis), time.UnixMilli(millis).UTC()
	epoch := time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)
	switch {
	case f.elapsed, days == 0 && !f.date:
		text := fmt.Sprintf("%02d:%s", millis/(dayMillis/24), clock.Format("04:05.999"))
		if serial < 0 {
			text = "-" + text
		}
		return text, nil
	case date1904:
		epoch = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)
	case days == 0, days == 60: // Excel's January 0 and February 29, 1900
		return "", errBadDate
	case days < 60:
		days++
	}
	text := epoch.AddDate(0, 0, days).Format(time.DateOnly)
	if f.time || millis%dayMillis != 0 {
		text += clock.Format("T15:04:05.999")
	}
	return text, nil
}
