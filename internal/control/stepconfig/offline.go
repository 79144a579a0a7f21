package stepconfig

import "github.com/fairlead-io/fairlead/runtime/config"

// conversionSettings are the settings of the registry step that do not concern its connection.
var conversionSettings = []string{"action", "format", "subject", "message", "key", "key_subject", "key_message", "key_property"}

// offlineSettings replaces a registry step's connection, and so its secrets, with its test_schemas.
func offlineSettings(s config.Step) map[string]any {
	schemas := s.With["test_schemas"]
	if s.Step != "registry" || schemas == nil {
		return s.With
	}
	with := map[string]any{"schemas": schemas}
	for _, key := range conversionSettings {
		if value, ok := s.With[key]; ok {
			with[key] = value
		}
	}
	return with
}
