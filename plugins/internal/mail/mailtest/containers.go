package mailtest

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"strings"
	"unicode/utf16"
)

// Multipart builds an email from entities. The boundary depends on their nesting depth.
func Multipart(subtype string, entities ...string) string {
	boundary := fmt.Sprintf("b%d_", strings.Count(strings.Join(entities, ""), "boundary="))
	delimiter := "\r\n--" + boundary
	return "From: Ann <ann@example.org>\r\nSubject: Invoice\r\nContent-Type: multipart/" + subtype + "; boundary=" + boundary + "\r\n" +
		delimiter + "\r\n" + strings.Join(entities, delimiter+"\r\n") + delimiter + "--\r\n"
}

// Entity builds a MIME entity without a transfer encoding.
func Entity(contentType, content string) string {
	return "Content-Type: " + contentType + "\r\n\r\n" + content
}

// Base64Entity builds a MIME entity in base64.
func Base64Entity(contentType, content string) string {
	return Entity(contentType+"\r\nContent-Transfer-Encoding: base64", base64.StdEncoding.EncodeToString([]byte(content)))
}

func le32(n int) string { return string(binary.LittleEndian.AppendUint32(nil, uint32(n))) }

func tnefAttribute(id int, data string) string {
	var sum uint16
	for _, b := range []byte(data) {
		sum += uint16(b)
	}
	return "\x02" + le32(id) + le32(len(data)) + data + le32(int(sum))[:2]
}

func tnefProperty(kind, id int, value string) string {
	return le32(id<<16|kind) + le32(1) + le32(len(value)) + value + strings.Repeat("\x00", -len(value)&3)
}

// TNEF builds a winmail.dat from the results of TNEFFile and TNEFMessage.
func TNEF(attachments ...string) string {
	version := "\x01" + tnefAttribute(0x00089006, le32(0x10000))[1:]
	return le32(0x223e9f78) + "\x01\x00" + version + strings.Join(attachments, "")
}

// TNEFFile builds an attachment with a short title and, after other properties, its full name.
func TNEFFile(name, content string) string {
	var wide []byte
	for _, u := range utf16.Encode([]rune(name + "\x00")) {
		wide = binary.LittleEndian.AppendUint16(wide, u)
	}
	method := le32(0x3705<<16|0x03) + le32(1)
	named := le32(0x8001<<16|0x0b) + strings.Repeat("g", 16) + le32(1) + le32(6) + "a\x00b\x00\x00\x00\x00\x00" + le32(1)
	return tnefAttribute(0x00069002, strings.Repeat("\x00", 14)) + tnefAttribute(0x00018010, "SHORT~1.BIN\x00") + tnefAttribute(0x0006800f, content) +
		tnefAttribute(0x00069005, le32(3)+method+named+tnefProperty(0x1f, 0x3707, string(wide)))
}

// TNEFMessage builds an attachment that embeds another winmail.dat.
func TNEFMessage(inner string) string {
	const iid = "\x07\x03\x02\x00\x00\x00\x00\x00\xc0\x00\x00\x00\x00\x00\x00\x46"
	return tnefAttribute(0x00069002, strings.Repeat("\x00", 14)) + tnefAttribute(0x00069005, le32(1)+tnefProperty(0x0d, 0x3701, iid+inner))
}

// Signed wraps content in CMS SignedData without signers. Like mail clients, it uses indefinite
// lengths and splits the content into chunks.
func Signed(content string) string {
	const oid = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07"
	var chunks strings.Builder
	for content != "" {
		n := min(len(content), 50)
		chunks.Write(append([]byte{4, byte(n)}, content[:n]...))
		content = content[n:]
	}
	return "\x30\x80" + oid + "\x02\xa0\x80\x30\x80\x02\x01\x01\x31\x00\x30\x80" + oid + "\x01\xa0\x80\x24\x80" + chunks.String() +
		"\x00\x00\x00\x00\x00\x00\x31\x00\x00\x00\x00\x00\x00\x00"
}

// ExchangeNotice is the kind of notice that Exchange sends in place of an email that it cannot convert.
func ExchangeNotice(protocol string) string {
	return "From: Microsoft Exchange Server\r\nSubject: Retrieval using the " + protocol + " protocol failed for the following\r\n message: 2\r\n\r\n" +
		"The email cannot be retrieved.\r\n\r\nSubject: \"Order 7\"\r\nFrom: \"Ann\"\r\n"
}
