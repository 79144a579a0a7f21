package amqp10

import (
	"regexp"
	"testing"
)

func TestOnlyFairleadsNamesHaveAJMSForm(t *testing.T) {
	for name, want := range map[string]string{
		"Fairlead-Context-custom.order_id": "Fairlead_Context_custom_order_id",
		"Fairlead-Context-http.header.x-a": "Fairlead_Context_http_header$2Ex$2Da",
		"Fairlead-Property-app_id":         "Fairlead_Property_app_id",
		"Fairlead-Original-_AMQ_DUPL_ID":   "Fairlead_Original__AMQ_DUPL_ID",
		"Fairlead-Original-Message-Id":     "Fairlead_Original_Message_Id",
		"Fairlead-Dead-Letter-Key":         "Fairlead_Dead_Letter_Key",
		"Fairlead-Id":                      "Fairlead_Id",
		"Kafka-Key":                        "Fairlead_Kafka_Key",
		"Fairlead_Source":                  "Fairlead_Source",
		"x-tenant":                         "x-tenant",
	} {
		if got := toJMSName(name); got != want || fromJMSName(got) != name || fromJMSName(name) != name {
			t.Errorf("%s became %s and then %s, want %s and back", name, got, fromJMSName(got), want)
		}
	}
}

func FuzzJMSNamesAreReversible(f *testing.F) {
	identifier := regexp.MustCompile(`^[\w$]+$`)
	for _, property := range []string{"", "a_b.c_d", "custom.größe", "a.$2E%41+", "..", "\xff"} {
		f.Add(property)
	}
	f.Fuzz(func(t *testing.T, property string) {
		name := contextPrefix + property
		if got := toJMSName(name); !identifier.MatchString(got) || fromJMSName(got) != name {
			t.Errorf("%q became %q and then %q", name, got, fromJMSName(got))
		}
	})
}
