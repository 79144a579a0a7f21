package certificates

import "strings"

// CleanPEM removes the byte order marks that Windows editors add. Package pem skips a block that follows one.
func CleanPEM(text string) []byte { return []byte(strings.ReplaceAll(text, "\ufeff", "")) }
