package timelayout

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// sample differs from Go's reference time in every element.
var sample = time.Date(1999, time.November, 28, 9, 39, 48, 123456789, time.UTC)

var (
	number = regexp.MustCompile(`[0-9]+`)
	// goNumber matches the digits of one unpadded element of a Go layout, or of several padded ones.
	goNumber = regexp.MustCompile(`^([1-5]|(2006|002|0[1-7]|15)+(0*|9*)|0+|9+)$`)
)

// StrayNumbers returns the numbers in a layout that are not elements, such as the 3339 of RFC3339.
// Go replaces some of their digits anyway.
func StrayNumbers(text string) []string {
	return slices.DeleteFunc(number.FindAllString(text, -1), goNumber.MatchString)
}

// HasTime reports whether a layout yields any part of the date or time, other than by its stray numbers.
func HasTime(text string) bool {
	if strings.Contains(text, "2006") {
		return true
	}
	text = number.ReplaceAllStringFunc(text, goNumber.FindString)
	return Parse(text).Format(sample) != text
}

var (
	word        = regexp.MustCompile(`[A-Za-z]+`)
	patternWord = regexp.MustCompile(`^T?((yy|YY|MMM?|dd|DD|HH|hh|mm|ss|SSS?|fff)T?)+Z?$`)
)

// Ignored returns the words in a Go layout that look like a pattern, and are copied unchanged.
func Ignored(text string) (words []string) {
	if _, ok := parsePattern(text); ok {
		return nil
	}
	for _, w := range word.FindAllString(text, -1) {
		if patternWord.MatchString(w) {
			words = append(words, w)
		}
	}
	return words
}

var minutes = regexp.MustCompile(`(HH[^A-Za-z]*)MM`)

// Suggest returns the pattern that differs from text only in case, such as yyyyMMdd for YYYYMMDD.
func Suggest(text string) (pattern string, ok bool) {
	pattern = strings.NewReplacer("Y", "y", "D", "d", "m", "M", "h", "H", "SSS", "SSS", "S", "s").Replace(text)
	pattern = minutes.ReplaceAllString(pattern, "${1}mm")
	_, ok = parsePattern(pattern)
	return pattern, ok
}
