package inheritance

import (
	"fmt"
	"strings"
)

// A scope is a prefix that sets a source's identity apart from equal ones in other applications,
// as in application:billing/http:///orders.
const scopePrefix = "application:"

// scope returns the nth scope of an application, counting from 1.
func scope(application string, n int) string {
	if n > 1 {
		application = fmt.Sprintf("%s.%d", application, n)
	}
	return scopePrefix + application + "/"
}

// splitScope splits an identity into its scope, which may be empty, and the rest.
func splitScope(identity string) (scope, rest string) {
	if !strings.HasPrefix(identity, scopePrefix) {
		return "", identity
	}
	end := strings.IndexByte(identity, '/') + 1
	return identity[:end], identity[end:]
}
