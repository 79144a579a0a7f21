package dfs

import (
	"encoding/asn1"
	"errors"
	"fmt"

	"github.com/cloudsoda/go-smb2"
)

// Session flags of [MS-SMB2], section 2.2.6.
const (
	sessionAnonymous = 0x1 | 0x2 // guest or null
	sessionEncrypts  = 0x4
)

// negTokenInit and negTokenResp are the tokens of SPNEGO (RFC 4178, section 4.2).
type negTokenInit struct {
	Mechanisms []asn1.ObjectIdentifier `asn1:"explicit,tag:0"`
	Token      []byte                  `asn1:"explicit,tag:2"`
}

type negTokenResp struct {
	State     asn1.Enumerated       `asn1:"explicit,optional,tag:0"`
	Mechanism asn1.ObjectIdentifier `asn1:"explicit,optional,tag:1"`
	Token     []byte                `asn1:"explicit,optional,omitempty,tag:2"`
	MIC       []byte                `asn1:"explicit,optional,omitempty,tag:3"`
}

const acceptIncomplete = 1

// logIn sets up the session. Kerberos takes one round trip, and NTLM two.
func (c *Client) logIn(login smb2.Initiator) error {
	token, err := firstToken(login)
	if err != nil {
		return err
	}
	h, reply, err := c.setUpSession(token)
	if err != nil {
		return err
	}
	body := reply[headerSize:]
	if token, err = nextToken(login, section(reply, uint32(le.Uint16(body[4:])), uint32(le.Uint16(body[6:])))); err != nil {
		return err
	}
	if h.Status == statusMoreProcessing {
		c.hash(reply)
		if h, reply, err = c.setUpSession(token); err != nil {
			return err
		}
	}
	flags := le.Uint16(reply[headerSize+2:])
	if h.Status != 0 || flags&sessionAnonymous != 0 {
		return errors.New("the server did not authenticate the user")
	}
	if c.keys, err = deriveKeys(c.dialect, login.SessionKey(), c.preauth[:]); err != nil {
		return err
	}
	if c.dialect == dialect311 && !c.keys.verify(reply) {
		return errBadSignature
	}
	c.encrypt = flags&sessionEncrypts != 0
	return nil
}

func (c *Client) setUpSession(token []byte) (header, []byte, error) {
	const fixed = 24
	h, reply, err := c.call(cmdSessionSetup, pack(
		uint16(fixed+1), uint8(0), uint8(signingRequired), uint32(capDFS), uint32(0),
		uint16(headerSize+fixed), uint16(len(token)), uint64(0), token))
	if err != nil && h.Status != statusMoreProcessing {
		return h, nil, fmt.Errorf("log in: %w", err)
	}
	c.sessionID = h.SessionID
	return h, reply, nil
}

func firstToken(login smb2.Initiator) ([]byte, error) {
	token, err := login.InitSecContext()
	if err != nil {
		return nil, err
	}
	return asn1.MarshalWithParams(struct {
		SPNEGO asn1.ObjectIdentifier
		Init   negTokenInit `asn1:"explicit,tag:0"`
	}{asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 2}, negTokenInit{[]asn1.ObjectIdentifier{login.OID()}, token}}, "application,tag:0")
}

func nextToken(login smb2.Initiator, received []byte) ([]byte, error) {
	var response negTokenResp
	if _, err := asn1.UnmarshalWithParams(received, &response, "explicit,tag:1"); err != nil {
		return nil, fmt.Errorf("parse the server's login token: %w", err)
	}
	token, err := login.AcceptSecContext(response.Token)
	if err != nil {
		return nil, err
	}
	offered, err := asn1.Marshal([]asn1.ObjectIdentifier{login.OID()})
	if err != nil {
		return nil, err
	}
	return asn1.MarshalWithParams(negTokenResp{State: acceptIncomplete, Token: token, MIC: login.Sum(offered)}, "explicit,tag:1")
}
