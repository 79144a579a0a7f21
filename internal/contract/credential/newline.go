package credential

import "strings"

// TrimNewline removes the one line ending that the Enter key, an editor or echo adds to a secret.
func TrimNewline(value string) string {
	value = strings.TrimSuffix(value, "\n")
	return strings.TrimSuffix(value, "\r")
}
