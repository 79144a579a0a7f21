package propertyrole

import (
	"fmt"
	"strings"
)

// The fallbacks in this file apply if an adapter makes no declaration or is not installed on this
// node. Released adapter binaries depend on them. Do not extend them: add a declaration instead.

// undeclared has the property that gets each role by default.
var undeclared = Roles{
	listenAddress:   "listen",
	listenPath:      "path",
	listenTLS:       "tls",
	replaceProperty: "if_exists",
	replaceValue:    "replace",
}

// UndeclaredSuspendedAt infers where a suspended item is stored from its location's endpoint and
// its context. It is the fallback for sdk.SuspendedAt.
func UndeclaredSuspendedAt(endpoint map[string]any, context map[string]string, key string) string {
	subject, _ := endpoint["dead_letter_subject"].(string)
	switch {
	case endpoint["directory"] != nil:
		return "at its source, untouched: " + key
	case subject != "":
		return "in the dead-letter queue, under the subject " + subject
	case endpoint["stream"] != nil:
		return fmt.Sprintf("in stream %v; it will not be redelivered", endpoint["stream"])
	}
	for name := range context {
		if strings.HasPrefix(name, "mail.") {
			return "in the mailbox, untouched"
		}
	}
	return "at its source"
}
