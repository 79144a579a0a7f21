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
