// Package manifest describes a stored copy of a message. A resend needs its properties and parts. An erasure
// needs its [Findings], because the copy may outlive the message's history.
package manifest

import (
	"encoding/json"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/runtime/secrets"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// MaxBytes is the size limit of a manifest.
const MaxBytes = 16 << 20

// findingsField is a field number that adapterpb.Message does not use, so every release can read the message.
const findingsField = 1000

// Findings is what the location's steps have found out about a message.
type Findings struct {
	// Name is the message's name in lists, and Key that of its item.
	Name string `json:"name,omitempty"`
	Key  string `json:"key,omitempty"`
	// Properties are those that the steps have set, with credentials masked.
	Properties map[string]string `json:"properties,omitempty"`
	// Examined means that the steps have not failed before they had extracted the properties. PartsExamined is
	// the same for a split message, whose parts have them.
	Examined      bool `json:"examined,omitempty"`
	PartsExamined bool `json:"parts_examined,omitempty"`
	// PartsWithOutputs is the number of parts of a split message, if their outputs are stored.
	PartsWithOutputs int `json:"parts_with_outputs,omitempty"`
}

// Encode returns a message's manifest. identity may be nil.
func Encode(m *adapterpb.Message, found Findings, identity *secrets.Identity) ([]byte, error) {
	bare := &adapterpb.Message{Id: m.GetId(), Context: m.GetContext()}
	for _, p := range m.GetParts() {
		p = proto.CloneOf(p)
		p.Content = nil
		bare.Parts = append(bare.Parts, p)
	}
	data, err := proto.Marshal(bare)
	if err != nil {
		return nil, err
	}
	findings, _ := json.Marshal(found) // its types cannot fail
	data = protowire.AppendTag(data, findingsField, protowire.BytesType)
	data = protowire.AppendBytes(data, findings)
	// Other manifests stay readable after the loss of the identity.
	if identity != nil && hasCredentials(m.GetContext()) {
		return identity.Encrypt(data)
	}
	return data, nil
}

func hasCredentials(properties map[string]string) bool {
	for name, value := range properties {
		if credential.Declared().Property(name, mask.Data(value)) != value {
			return true
		}
	}
	return false
}

// Decode parses a decrypted manifest. The findings are nil if release 0.8.0 or an earlier one has stored it.
func Decode(data []byte) (*adapterpb.Message, *Findings, error) {
	m := &adapterpb.Message{}
	if err := proto.Unmarshal(data, m); err != nil {
		return nil, nil, err
	}
	unknown := m.ProtoReflect().GetUnknown()
	m.ProtoReflect().SetUnknown(nil)
	number, _, length := protowire.ConsumeTag(unknown)
	if number != findingsField {
		return m, nil, nil
	}
	encoded, _ := protowire.ConsumeBytes(unknown[length:])
	found := &Findings{}
	if err := json.Unmarshal(encoded, found); err != nil {
		return nil, nil, fmt.Errorf("decode the findings: %w", err)
	}
	return m, found, nil
}
