package bindings

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/biztalk"
)

func TestMIMEEncoderFollowsItsSettings(t *testing.T) {
	// In old exports, only the qualified name has to be right.
	const pipeline = `<TransmitPipeline Name="Other" FullyQualifiedName="Acme:1.0.0.0:Acme.P"/><EncryptionCert LongName="CN=partner"/>`
	a := newArtifacts("int")
	for want, settings := range map[string]map[string]string{
		"":                  {"SignatureType": "1", "EnableEncryption": "true", "EncryptionAlgorithm": "5"},
		"3DES":              {"EnableEncryption": "true"},
		"signature type":    {"SignatureType": "x"},
		"transfer encoding": {"ContentTransferEncoding": "uuencode"},
	} {
		a.design("", biztalk.Component{Name: "MIME_SMIME_Encoder", Properties: settings})
		f := a.convert(t, receivePort("in", "", ""), sendPort("out", fromIn, pipeline))
		if f.lacks("out", want); want != "" {
			continue
		}
		if with := f.steps("out", "mime")[0].With; with["sign"] != "detached" || with["encrypt"] != true {
			t.Error(with)
		}
		a.convert(t, receivePort("in", "", ""), webPort("out", "HTTP", "https://erp.example", "", fromIn, pipeline)).lacks("out", "headers")
	}
}

func TestMIMEDecoderThatSelectsAPartIsHeld(t *testing.T) {
	for index, want := range map[string]string{"0": "", "2": "BodyPartIndex"} {
		a := newArtifacts("int")
		a.design("", biztalk.Component{Name: "MIME_SMIME_Decoder", Properties: map[string]string{"BodyPartIndex": index}})
		a.convert(t, receivePort("in", `<ReceivePipeline Name="Acme.P"/>`, ""), sendPort("out", fromIn, "")).lacks("in", want)
	}
}
