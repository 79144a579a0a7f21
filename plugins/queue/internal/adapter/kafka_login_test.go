package adapter

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestKafkaLoginValidation(t *testing.T) {
	for properties, want := range map[string]string{
		`"broker": "kafka://h:1", "sasl_mechanism": "OAUTHBEARER"`:                      "requires token_file",
		`"broker": "kafka://h:1", "sasl_mechanism": "PLAIN"`:                            "requires user",
		`"broker": "kafka://h:1", "token_file": "/t", "user": "u"`:                      "cannot be used with a token",
		`"broker": "kafka://h:1", "token_file": "/t", "sasl_extensions": {"auth": "x"}`: "is invalid",
		`"broker": "kafka://h:1", "client_certificate": "/etc/kafka.crt"`:               "use the file's content",
		`"broker": "amqp://h:1", "token_file": "/t"`:                                    "token_file: is not supported",
		`"broker": "amqp://h:1", "compression": "none"`:                                 "compression: is not supported",
	} {
		_, err := sdk.DecodeProperties[sendProperties]([]byte(`{"topic": "t", ` + properties + `}`))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", properties, err, want)
		}
	}
}
