package dfs

import (
	"context"
	"crypto/rand"
	"crypto/sha512"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"unicode/utf16"

	"github.com/cloudsoda/go-smb2"
)

// Commands, flags and sizes of [MS-SMB2], section 2.2.
const (
	cmdNegotiate    = 0x0
	cmdSessionSetup = 0x1
	cmdTreeConnect  = 0x3
	cmdIoctl        = 0xB

	headerSize      = 64
	flagSigned      = 0x8
	signingRequired = 0x3
	capDFS          = 0x1
	capEncryption   = 0x40
	shareEncrypts   = 0x8000
	getReferrals    = 0x00060194
	isFsctl         = 0x1

	dialect300 = 0x0300
	dialect311 = 0x0311

	// maxReferral fits in one credit. maxMessage leaves room for its headers.
	maxReferral = 56 << 10
	maxMessage  = 128 << 10
)

// Status codes of [MS-ERREF], section 2.3.1.
const (
	statusPending        = 0x00000103
	statusNoSuchDevice   = 0xC000000E
	statusNoSuchFile     = 0xC000000F
	statusMoreProcessing = 0xC0000016
	statusNameNotFound   = 0xC0000034
	statusPathNotFound   = 0xC000003A
	statusDriverRequired = 0xC000019C
	statusNotFound       = 0xC0000225
)

// ErrNoReferral reports that a path is not in a DFS namespace.
var ErrNoReferral = errors.New("the server has no DFS referral for this path")

var errBadMessage = errors.New("the server sent a malformed SMB message")

type header struct {
	Protocol           [4]byte
	Size, CreditCharge uint16
	Status             uint32
	Command, Credits   uint16
	Flags, Next        uint32
	MessageID          uint64
	_, TreeID          uint32
	SessionID          uint64
	Signature          [16]byte
}

var protocolID = [4]byte{0xFE, 'S', 'M', 'B'}

// Client requests referrals from one server. It is not safe for concurrent use. An error that the
// server returned is an [smb2.ResponseError] or [ErrNoReferral]. After any other, close the client.
type Client struct {
	conn      net.Conn
	dialect   uint16
	messageID uint64
	sessionID uint64
	treeID    uint32
	// preauth is the hash of the messages before the end of the login. SMB 3.1.1 derives its keys
	// from it.
	preauth [sha512.Size]byte
	keys    *keys // nil before the end of the login
	encrypt bool
}

// Connect logs in to server over conn and opens its IPC$ share. The client owns conn, even if
// Connect fails.
func Connect(ctx context.Context, conn net.Conn, server string, login smb2.Initiator) (*Client, error) {
	c := &Client{conn: conn}
	defer context.AfterFunc(ctx, c.Close)()
	err := c.negotiate()
	if err == nil {
		err = c.logIn(login)
	}
	if err == nil {
		err = c.connectTree(Path{server, "IPC$"})
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Close closes the connection. Unlike the other methods, it may be called concurrently.
func (c *Client) Close() { _ = c.conn.Close() }

// Referral returns the referral for the root or link that contains p.
func (c *Client) Referral(ctx context.Context, p Path) (Referral, error) {
	defer context.AfterFunc(ctx, c.Close)()
	input := encodeRequest(p)
	const fixed = 56
	noFile := ^uint64(0)
	h, reply, err := c.call(cmdIoctl, pack(
		uint16(fixed+1), uint16(0), uint32(getReferrals), noFile, noFile,
		uint32(headerSize+fixed), uint32(len(input)), uint32(0), // input: offset, count, maximum in the reply
		uint32(0), uint32(0), uint32(maxReferral), // the same for output
		uint32(isFsctl), uint32(0), input))
	if slices.Contains([]uint32{statusNotFound, statusNoSuchFile, statusNoSuchDevice, statusNameNotFound, statusPathNotFound, statusDriverRequired}, h.Status) {
		return Referral{}, ErrNoReferral
	}
	if err != nil {
		return Referral{}, err
	}
	if len(reply) < headerSize+40 {
		return Referral{}, errBadMessage
	}
	return parseReferral(p, section(reply, le.Uint32(reply[headerSize+32:]), le.Uint32(reply[headerSize+36:])))
}

func (c *Client) negotiate() error {
	const preauthContext, encryptionContext, sha512ID, aes128GCM = 1, 2, 1, 2
	dialects := []uint16{0x0202, 0x0210, dialect300, 0x0302, dialect311}
	const contextsAt = 112 // after the dialects, aligned to 8 bytes
	var guid [16]byte
	var salt [32]byte
	_, _ = rand.Read(guid[:]) // never fails
	_, _ = rand.Read(salt[:])
	_, reply, err := c.call(cmdNegotiate, pack(
		uint16(36), uint16(len(dialects)), uint16(signingRequired), uint16(0), uint32(capDFS|capEncryption), guid,
		uint32(contextsAt), uint16(2), uint16(0), dialects, uint16(0),
		uint16(preauthContext), uint16(6+len(salt)), uint32(0), uint16(1), uint16(len(salt)), uint16(sha512ID), salt, uint16(0),
		uint16(encryptionContext), uint16(4), uint32(0), uint16(1), uint16(aes128GCM)))
	if err != nil {
		return fmt.Errorf("negotiate: %w", err)
	}
	c.hash(reply)
	if c.dialect = le.Uint16(reply[headerSize+4:]); !slices.Contains(dialects, c.dialect) {
		return errBadMessage
	}
	return nil
}

func (c *Client) connectTree(share Path) error {
	name := appendText(nil, utf16.Encode([]rune(share.String())))
	h, reply, err := c.call(cmdTreeConnect, pack(uint16(9), uint16(0), uint16(headerSize+8), uint16(len(name)), name))
	if err != nil {
		return fmt.Errorf("open %s: %w", share, err)
	}
	c.treeID = h.TreeID
	c.encrypt = c.encrypt || le.Uint32(reply[headerSize+4:])&shareEncrypts != 0
	return nil
}

// call sends a request and returns the whole reply, which has a body of at least 8 bytes. The header
// is also returned with an error status.
func (c *Client) call(command uint16, body []byte) (header, []byte, error) {
	request := header{
		Protocol: protocolID, Size: headerSize, CreditCharge: 1, Command: command, Credits: 1,
		MessageID: c.messageID, TreeID: c.treeID, SessionID: c.sessionID,
	}
	c.messageID++
	if err := c.send(pack(request, body)); err != nil {
		return header{}, nil, err
	}
	h, reply, err := c.receive()
	if err == nil && h.Status == statusPending { // an interim reply precedes the result
		h, reply, err = c.receive()
	}
	switch {
	case err != nil:
		return header{}, nil, err
	case h.Command != command || h.MessageID != request.MessageID:
		return header{}, nil, errBadMessage
	case h.Status != 0:
		return h, reply, &smb2.ResponseError{Code: h.Status}
	}
	return h, reply, nil
}

func (c *Client) send(message []byte) error {
	switch {
	case c.keys == nil:
		c.hash(message)
	case !c.encrypt:
		c.keys.sign(message)
	case c.keys.sealer == nil:
		return fmt.Errorf("DFS referrals from a server that requires encryption need SMB 3.1.1: %w", errors.ErrUnsupported)
	default:
		message = c.keys.seal(message, c.sessionID)
	}
	_, err := c.conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(message))), message...))
	return err
}

// receive reads one message. After the login, it accepts only signed or encrypted results.
func (c *Client) receive() (h header, message []byte, err error) {
	var size uint32
	if err := binary.Read(c.conn, binary.BigEndian, &size); err != nil {
		return h, nil, err
	}
	if size > maxMessage {
		return h, nil, errBadMessage
	}
	message = make([]byte, size)
	if _, err := io.ReadFull(c.conn, message); err != nil {
		return h, nil, err
	}
	sealed := c.keys != nil && isSealed(message)
	if sealed {
		if message, err = c.keys.open(message); err != nil {
			return h, nil, err
		}
	}
	if _, err := binary.Decode(message, le, &h); err != nil || h.Protocol != protocolID || len(message) < headerSize+8 {
		return h, nil, errBadMessage
	}
	if c.keys != nil && !sealed && h.Status != statusPending && !c.keys.verify(message) {
		return h, nil, errBadSignature
	}
	return h, message, nil
}

func (c *Client) hash(message []byte) {
	c.preauth = sha512.Sum512(slices.Concat(c.preauth[:], message))
}

// pack concatenates values of fixed size in little-endian order.
func pack(values ...any) (b []byte) {
	for _, v := range values {
		b, _ = binary.Append(b, le, v) // fails only for types of variable size
	}
	return b
}

// section returns a part of a message, or nil if it is out of range.
func section(message []byte, offset, length uint32) []byte {
	if uint64(offset)+uint64(length) > uint64(len(message)) {
		return nil
	}
	return message[offset : offset+length]
}
