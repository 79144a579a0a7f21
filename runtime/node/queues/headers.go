package queues

import (
	"net/url"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

// contextHeader starts the name of a header that carries a percent-encoded message property.
const contextHeader = "Fairlead-Context-"

// hideCredentials returns a copy of a queued message's headers for display.
func hideCredentials(headers map[string][]string) map[string][]string {
	shown := make(map[string][]string, len(headers))
	for name, values := range headers {
		property, ours := strings.CutPrefix(name, contextHeader)
		if !ours {
			property = "queue.header." + name
		}
		for _, value := range values {
			decoded := value
			if ours {
				decoded = unescape(value)
			}
			if hidden := credential.Declared().Property(unescape(property), decoded); hidden != decoded {
				value = strings.ReplaceAll(hidden, credential.Withheld, credential.Mask) // the queue does keep it
			}
			shown[name] = append(shown[name], value)
		}
	}
	return shown
}

func unescape(text string) string {
	if decoded, err := url.PathUnescape(text); err == nil {
		return decoded
	}
	return text
}
