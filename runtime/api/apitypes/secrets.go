package apitypes

import "time"

// Secret is a secret's metadata.
type Secret struct {
	Name string `json:"name"`
	// Changed is when the value was last set.
	Changed time.Time `json:"changed"`
	// UsedBy are the receive locations and send ports that refer to the secret.
	UsedBy []string `json:"used_by"`
}

// SecretValue is the body of POST /v1/secrets/{name}.
type SecretValue struct {
	// Value must not be empty, and is limited to 64 KiB.
	Value string `json:"value" jsonschema:"required"`
}
