// Package plaintext shortens and cleans text for messages, logs and records.
package plaintext

import (
	"strings"
	"unicode"
)

// Cut returns at most limit bytes of text, without invalid UTF-8.
func Cut(text string, limit int) string {
	return strings.ToValidUTF8(text[:min(len(text), limit)], "")
}

// Shorten ends text with "..." if it exceeds limit bytes. The dots count toward the limit.
func Shorten(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return Cut(text, max(limit-len("..."), 0)) + "..."
}

// Fit ends text with "…" if it exceeds width characters. The mark counts toward the width.
func Fit(text string, width int) string {
	if runes := []rune(text); len(runes) > width {
		return string(runes[:width-1]) + "…"
	}
	return text
}

// OneLine replaces control characters with spaces, and invalid UTF-8 with U+FFFD.
func OneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
}

// Printable replaces each character that is not printable, such as one that reverses the text's direction.
func Printable(text string, replacement rune) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return replacement
		}
		return r
	}, text)
}

// LineEnding returns the characters for a line_endings setting. The default is LF.
func LineEnding(setting string) string {
	if setting == "crlf" {
		return "\r\n"
	}
	return "\n"
}
