package pgp

import (
	"bytes"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	openpgp "github.com/ProtonMail/go-crypto/openpgp/v2"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type with = map[string]any

const day = 24 * time.Hour

var (
	payments = tooltest.Payments(20 << 10)
	acme     = newTestKey("acme", 0)
	bank     = newTestKey("bank", 0)
	stranger = newTestKey("stranger", 0)
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// at returns a configuration whose clock is offset from now.
func at(offset time.Duration) *packet.Config {
	t := time.Now().Add(offset)
	return &packet.Config{Time: func() time.Time { return t }}
}

type testKey struct{ *openpgp.Entity }

// newTestKey creates a key that is 100 days old and expires after left, unless that is 0.
func newTestKey(owner string, left time.Duration, adjust ...func(*packet.Config)) testKey {
	c := at(-100 * day)
	c.Algorithm, c.DefaultCipher, c.DefaultCompressionAlgo = packet.PubKeyAlgoEdDSA, packet.CipherAES256, packet.CompressionZIP
	if left != 0 {
		c.KeyLifetimeSecs = uint32((100*day + left).Seconds())
	}
	for _, f := range adjust {
		f(c)
	}
	return testKey{must(openpgp.NewEntity(owner, "", "edi@"+owner+".example", c))}
}

func rsaBits(n int) func(*packet.Config) {
	return func(c *packet.Config) { c.Algorithm, c.RSABits, c.MinRSABits = packet.PubKeyAlgoRSA, n, uint16(n) }
}

func armored(kind string, data []byte) string {
	var b strings.Builder
	w := must(armor.Encode(&b, kind, nil))
	w.Write(data)
	w.Close()
	return b.String() + "\n"
}

func (k testKey) binary() []byte {
	var b bytes.Buffer
	must(0, k.Serialize(&b))
	return b.Bytes()
}

func (k testKey) public() string { return armored(openpgp.PublicKeyType, k.binary()) }

func (k testKey) private() string {
	var b bytes.Buffer
	must(0, k.SerializePrivateWithoutSigning(&b, nil))
	return armored(openpgp.PrivateKeyType, b.Bytes())
}

func (k testKey) fingerprint() string { return fingerprintOf(k.Entity) }

// message describes a partner's message. Without recipients, it is only signed.
type message struct {
	to, by  []testKey
	config  *packet.Config
	name    string
	content []byte // default: payments
}

func keys(k ...testKey) []testKey { return k }

func entities(keys []testKey) (all []*openpgp.Entity) {
	for _, k := range keys {
		all = append(all, k.Entity)
	}
	return all
}

func (m message) bytes() []byte {
	var b bytes.Buffer
	var w io.WriteCloser
	if hints := (&openpgp.FileHints{FileName: m.name}); m.to == nil {
		w = must(openpgp.Sign(&b, entities(m.by), hints, m.config))
	} else {
		w = must(openpgp.Encrypt(&b, entities(m.to), nil, entities(m.by), hints, m.config))
	}
	if m.content == nil {
		m.content = payments
	}
	w.Write(m.content)
	must(0, w.Close())
	return b.Bytes()
}

// settingsFor returns a step's settings. more holds further names and values.
func settingsFor(action string, own, partners []testKey, more ...any) with {
	var private, public []string
	for _, k := range own {
		private = append(private, k.private())
	}
	for _, k := range partners {
		public = append(public, k.public())
	}
	return plus(with{"action": action, "private_keys": private, "public_keys": public}, more...)
}

func plus(settings with, more ...any) with {
	settings = maps.Clone(settings)
	for pair := range slices.Chunk(more, 2) {
		settings[pair[0].(string)] = pair[1]
	}
	return settings
}

func openStep(t testing.TB, settings with) *steptest.Step {
	t.Helper()
	s, err := steptest.Open(t, Step(), steptest.Config{With: settings})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func process(t *testing.T, settings with, content []byte) (steptest.Output, error) {
	t.Helper()
	out, err := openStep(t, settings).Run(t.Context(), steptest.Input{Name: "pay.csv", Content: content})
	if err != nil {
		return steptest.Output{}, err
	}
	return out[0], nil
}

func mustProcess(t *testing.T, settings with, content []byte) steptest.Output {
	t.Helper()
	out, err := process(t, settings, content)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// wantResult expects payments as the output if failure is "", and otherwise that failure.
func wantResult(t *testing.T, settings with, content []byte, failure string) {
	t.Helper()
	out, err := process(t, settings, content)
	if failure != "" {
		tooltest.WantFailure(t, err, failure)
	} else if err != nil || !bytes.Equal(out.Content, payments) {
		t.Fatalf("got %d bytes and error %v, want the original %d bytes", len(out.Content), err, len(payments))
	}
}

func flip(b []byte, at int) []byte {
	b = slices.Clone(b)
	b[at] ^= 1
	return b
}
