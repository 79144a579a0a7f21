package parts

import (
	"bytes"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
)

func unpack(name, data string) (*Mail, error) {
	m := &Mail{at: strings.NewReader(data), Parts: []Part{file(name, "", 0, int64(len(data)))}}
	return m.Unpack(0, func(r io.Reader) (*io.SectionReader, error) {
		b, err := io.ReadAll(r)
		return io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b))), err
	})
}

func TestContentSignedByOpenSSLIsUnpacked(t *testing.T) {
	if _, err := exec.LookPath("openssl"); err != nil || testing.Short() {
		t.Skip("needs openssl, and does not run with -short")
	}
	content := strings.Repeat("\x00\x00order\xff", 5000)
	openssl := func(args ...string) string {
		cmd := exec.Command("openssl", args...)
		cmd.Stdin = strings.NewReader(content)
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("openssl %v: %v", args, err)
		}
		return string(out)
	}
	key, cert := filepath.Join(t.TempDir(), "key"), filepath.Join(t.TempDir(), "cert")
	openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=a", "-keyout", key, "-out", cert)
	for _, form := range []string{"-stream", "-noindef"} {
		m, err := unpack("a.xml.p7m", openssl("cms", "-sign", "-nodetach", "-binary", form, "-outform", "DER", "-signer", cert, "-inkey", key))
		if err != nil {
			t.Fatalf("%s: %v", form, err)
		}
		if got, _ := io.ReadAll(m.Open(0)); string(got) != content || m.Parts[0].Name != "a.xml" {
			t.Errorf("%s: %s has %d bytes, want a.xml with %d", form, m.Parts[0].Name, len(got), len(content))
		}
	}
	_, err := unpack("smime.p7m", openssl("cms", "-encrypt", "-binary", "-outform", "DER", cert))
	mailtest.Contains(t, err, "encrypted")
}

func TestSignedContentIsUnpackedDespiteDamageAroundIt(t *testing.T) {
	whole := mailtest.Signed("order")
	end := strings.Index(whole, "order") + len("order\x00\x00")
	for name, data := range map[string]string{
		"truncated":          whole[:end],
		"damaged signature":  whole[:end] + "\xff\xff\xff",
		"damaged algorithms": strings.Replace(whole, "\x31\x00", "\x31\x02\xff\xff", 1),
		"wrong outer length": "\x30\x01" + whole[2:],
		"many chunks":        strings.Replace(whole, "\x24\x80", "\x24\x80"+strings.Repeat("\x24\x00", 300_000), 1),
	} {
		if m, err := unpack("a.xml.p7m", data); err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got, _ := io.ReadAll(m.Open(0)); string(got) != "order" {
			t.Errorf("%s: got %q", name, got)
		}
	}
	for n := 1; n < end; n++ {
		if _, err := unpack("a.xml.p7m", whole[:n]); err == nil {
			t.Errorf("unpacked the first %d bytes, which end before the content does", n)
		}
	}
}

func TestTNEFAttributesNeedNoType(t *testing.T) {
	untyped := strings.Replace(mailtest.TNEF(mailtest.TNEFFile("a.pdf", "PDF")), "\x0f\x80\x06\x00", "\x0f\x80\x00\x00", 1)
	if m, err := unpack("winmail.dat", untyped); err != nil || len(m.Parts) != 1 || m.Parts[0].Size != 3 {
		t.Errorf("got %+v, %v", m, err)
	}
}

// FuzzUnpack checks that every container parser terminates and returns only readable parts.
func FuzzUnpack(f *testing.F) {
	tnef := mailtest.TNEF(mailtest.TNEFFile("a.pdf", "PDF"))
	f.Add(tnef)
	f.Add(mailtest.TNEF(mailtest.TNEFMessage(tnef)))
	f.Add(mailtest.Signed(mailtest.Entity("text/xml", strings.Repeat("<a/>", 30))))
	f.Add("begin 644 a.pdf\n%:&5L;&\\\n`\nend\n")
	f.Fuzz(func(t *testing.T, data string) {
		for _, name := range []string{"winmail.dat", "smime.p7m", "a.xml.p7m", "a.txt", "a.eml"} {
			m, err := unpack(name, data)
			if err != nil || m == nil {
				continue
			}
			for i, p := range m.Parts {
				if n, err := io.Copy(io.Discard, m.Open(i)); err != nil || n != p.Size || p.to < p.from || strings.ContainsAny(p.Name, "\r\n\x00") {
					t.Fatalf("%s: part %+v has %d bytes: %v", name, p, n, err)
				}
			}
		}
	})
}
