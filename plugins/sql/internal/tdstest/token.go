package tdstest

import (
	"encoding/binary"
	"slices"
	"unicode/utf16"
)

// Token is the outcome of one statement in a batch or procedure.
type Token []byte

const (
	tokenColumns    byte = 0x81
	tokenError      byte = 0xAA
	tokenLoginAck   byte = 0xAD
	tokenRow        byte = 0xD1
	tokenEnvChange  byte = 0xE3
	tokenDone       byte = 0xFD
	tokenDoneProc   byte = 0xFE
	tokenDoneInProc byte = 0xFF
)

// Status bits of the done tokens.
const (
	doneMore      = 0x01
	doneError     = 0x02
	doneAttention = 0x20
)

var transactionID = pack(byte(8), uint64(1))

// The notices that a transaction has begun or ended.
var (
	Begin    = sized(tokenEnvChange, byte(8), transactionID, byte(0))
	Commit   = sized(tokenEnvChange, byte(9), byte(0), transactionID)
	Rollback = sized(tokenEnvChange, byte(10), byte(0), transactionID)
)

// CountMismatch is the error for a procedure that has ended its caller's transaction.
var CountMismatch = Error(266, "the transaction count has changed")

// loginAck announces TDS 7.4 and server version 16.
var loginAck = sized(tokenLoginAck, byte(1), []byte{0x74, 0, 0, 4}, byte(0), []byte{16, 0, 0, 0})

// Error is an error of severity 16.
func Error(number int32, message string) Token {
	text := utf16.Encode([]rune(message))
	return sized(tokenError, number, byte(1), byte(16), uint16(len(text)), text, byte(0), byte(0), uint32(1))
}

// Rows is a result set with one nvarchar column.
func Rows(column string, values ...string) Token {
	return Table([]string{column}, slices.Collect(slices.Chunk(values, 1))...)
}

// Table is a result set with nvarchar columns.
func Table(columns []string, rows ...[]string) Token {
	t := pack(tokenColumns, uint16(len(columns)))
	for _, column := range columns {
		name := utf16.Encode([]rune(column))
		t = append(t, pack(uint32(0), uint16(0), byte(typeNVarChar), uint16(8000), [collationSize]byte{}, byte(len(name)), name)...)
	}
	for _, row := range rows {
		t = append(t, tokenRow)
		for _, value := range row {
			text := utf16.Encode([]rune(value))
			t = append(t, pack(uint16(2*len(text)), text)...)
		}
	}
	return t
}

// response ends each token as a statement of a batch, or of a procedure for sp_executesql.
func response(kind byte, tokens []Token) (out []byte) {
	each, last, failed := tokenDone, tokenDone, uint16(0)
	if kind == packetRPC {
		each, last = tokenDoneInProc, tokenDoneProc
	}
	for _, t := range tokens {
		status := uint16(doneMore)
		if t[0] == tokenError {
			status, failed = doneMore|doneError, doneError
		}
		out = slices.Concat(out, t, done(each, status))
	}
	return append(out, done(last, failed)...)
}

func done(kind byte, status uint16) []byte { return pack(kind, status, uint16(0), uint64(0)) }

// prelogin has one option, which says whether encryption is required or unsupported.
func prelogin(encrypt bool) []byte {
	const option, offset, length, end, unsupported, required = 1, 6, 1, 0xFF, 2, 3
	answer := []byte{option, 0, offset, 0, length, end, unsupported}
	if encrypt {
		answer[offset] = required
	}
	return answer
}

func sized(kind byte, fields ...any) Token {
	body := pack(fields...)
	return pack(kind, uint16(len(body)), body)
}

func pack(fields ...any) (out []byte) {
	for _, field := range fields {
		var err error
		if out, err = binary.Append(out, binary.LittleEndian, field); err != nil {
			panic(err)
		}
	}
	return out
}
