package mimebase64

import (
	"bytes"
	"encoding/base64"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

func decode(text string, dropFooter bool) (data []byte, footer string, err error) {
	d := NewReader(strings.NewReader(text))
	d.DropFooter = dropFooter
	data, err = io.ReadAll(d)
	return data, d.Footer, err
}

func randomFile(size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(size)}).Read(data) // it never fails
	return data
}

func encode(data []byte, width int, separator string) string {
	lines := slices.Collect(slices.Chunk(base64.StdEncoding.AppendEncode(nil, data), width))
	return string(bytes.Join(lines, []byte(separator))) + "\r\n"
}

func TestLayoutsOfRealEncoders(t *testing.T) {
	sizes := []int{0, 6144, 36864, 100_000, 100_001, 100_002}
	for size := range 200 {
		sizes = append(sizes, 1500+size)
	}
	for _, layout := range []struct {
		width     int
		separator string
	}{
		{76, "\r\n"}, {64, "\n"}, {60, " \r\n\t"}, {75, "\r\n"}, {20, "\n"}, {1 << 20, ""}, {76, "\r\n\r\n"}, {997, "\r\n "}, {989, "!\r\n "},
	} {
		for _, size := range sizes {
			want := randomFile(size)
			if got, _, err := decode(encode(want, layout.width, layout.separator)+"\r\n", false); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%+v, %d bytes: got %d bytes, %v", layout, size, len(got), err)
			}
		}
	}
}

func TestFooterIsNeverAppended(t *testing.T) {
	for _, text := range []string{
		"Confidential", "Thanks", "Best\r\nJohn", "Thanks\r\nJohnny", "Confidential\r\n\r\nFor you only.", "Sent from a phone", "____\r\nlist", "======\r\nNote",
	} {
		for size := 10; size < 240; size++ {
			want := randomFile(size)
			endsInFullLine := size%3 == 0 && (size%57 == 0 || size >= 45 && size < 57)
			for _, gap := range []string{"\r\n", ""} {
				if gap == "" && endsInFullLine && strings.HasPrefix(text, "Confidential") {
					continue // this is valid base64 in every respect
				}
				part := encode(want, 76, "\r\n") + gap + text + "\r\n"
				got, footer, err := decode(part, true)
				if err == nil && (!bytes.Equal(got, want) || footer == "") {
					t.Fatalf("%q: got %d bytes and the footer %q, want %d bytes", part, len(got), footer, size)
				}
				if err != nil && gap != "" && !endsInFullLine {
					t.Fatalf("%q: the end is certain, but got %v", part, err)
				}
				if _, _, err := decode(part, false); err == nil {
					t.Fatalf("%q is accepted without DropFooter", part)
				}
			}
		}
	}
}

func TestUncertainEndIsAnError(t *testing.T) {
	full := strings.Repeat("QUJD", 19) + "\n"
	for name, text := range map[string]string{
		"missing padding":         full + "QUJDRA\n",
		"missing padding, footer": full + "QUJDRA\n\nThanks\n",
		"one digit too many":      full + "Q=\n",
		"joined blocks":           "QUI=\nQUJD\n",
		"separate blocks":         "QUI=\n\nQUI=\n",
		"a long second block":     "QUI=\n\n" + full,
		"blocks in one line":      full[:72] + "QUI=QUJD\n",
		"data after text":         "QUI=\nsome words\n" + full,
		"damaged last line":       full + "QU?D\n",
		"damaged long line":       full[:72] + "QU?D\n",
		"only text":               "\nnot encoded at all\n",
	} {
		if got, _, err := decode(text, true); err == nil {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestCopyWritesFullLines(t *testing.T) {
	for _, size := range []int{0, 1, LineBytes, 512 * LineBytes, 100_000} {
		data := bytes.Repeat([]byte{0xfb}, size)
		var want []byte
		for line := range slices.Chunk([]byte(base64.StdEncoding.EncodeToString(data)), 76) {
			want = append(append(want, line...), "\r\n"...)
		}
		var got bytes.Buffer
		if err := Copy(&got, iotest.HalfReader(bytes.NewReader(data))); err != nil || !bytes.Equal(got.Bytes(), want) {
			t.Errorf("%d bytes: got %.200q, %v", size, got.Bytes(), err)
		}
	}
}
