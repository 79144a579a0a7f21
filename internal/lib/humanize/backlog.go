package humanize

// Backlog qualifies a formatted count if there may be more.
func Backlog(count string, unknown bool) string {
	switch {
	case !unknown:
		return count
	case count == "0":
		return "unknown"
	}
	return count + " or more"
}

// AtLeast is like [Plural], but begins with "at least" if the count is incomplete.
func AtLeast(n int, incomplete bool, noun string) string {
	if incomplete {
		return "at least " + Plural(n, noun)
	}
	return Plural(n, noun)
}
