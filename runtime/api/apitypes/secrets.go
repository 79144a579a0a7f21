package apitypes

import (
	"strconv"
	"strings"
	"time"
)

// Secret is a secret's metadata.
type Secret struct {
	Name string `json:"name"`
	// Changed is when the value was last set.
	Changed time.Time `json:"changed"`
	// UsedBy are the receive locations and send ports that refer to the secret.
	UsedBy []string `json:"used_by"`
	// UsedByVersions are the retained deployments that refer to the secret, if UsedBy is empty. A rollback to one needs it.
	UsedByVersions []uint64 `json:"used_by_versions,omitempty"`
	// CertificateExpires is the next expiry among the secret's PEM certificates, or the last one if all have expired.
	CertificateExpires *time.Time `json:"certificate_expires,omitempty"`
	// Settable is true if a set-secret grant lets the caller set the secret. It is absent for admins, who can set all.
	Settable bool `json:"settable,omitempty"`
	// Unset is true for a settable secret that has no value yet.
	Unset bool `json:"unset,omitempty"`
}

// NeededForRollback formats UsedByVersions, such as "versions 3, 4". It returns "" if there are none.
func (s Secret) NeededForRollback() string {
	var numbers []string
	for _, version := range s.UsedByVersions {
		numbers = append(numbers, strconv.FormatUint(version, 10))
	}
	switch len(numbers) {
	case 0:
		return ""
	case 1:
		return "version " + numbers[0]
	}
	return "versions " + strings.Join(numbers, ", ")
}

// SecretValue is the body of POST /v1/secrets/{name}.
type SecretValue struct {
	// Value must not be empty, and is limited to 64 KiB.
	Value string `json:"value" jsonschema:"required"`
	// TrimNewline removes one trailing newline, as the command line does. By default, the value is stored unchanged.
	TrimNewline bool `json:"trim_newline,omitempty"`
}
