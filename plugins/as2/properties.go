package main

import (
	"crypto/x509"
	"errors"
	"fmt"
	"mime"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/keys"
	"github.com/fairlead-io/fairlead/plugins/http/client"
	"github.com/fairlead-io/fairlead/plugins/internal/httpserver"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// Values of the properties sign, encrypt and mdn.
const (
	none      = "none"
	mdnSigned = "signed"
)

// Station holds the properties of our own side.
type Station struct {
	ID                   string     `json:"id" jsonschema:"required,minLength=1,maxLength=128,example=OURS" jsonschema_description:"Your AS2 name. It is case-sensitive."`
	Identity             sdk.Secret `json:"identity" jsonschema:"required" jsonschema_description:"Your RSA key and its certificate, as PEM or .pfx. Use a reference such as ${secret:as2}."`
	IdentityPassword     sdk.Secret `json:"identity_password,omitempty" jsonschema_description:"Password of identity, if it has one."`
	NextIdentity         sdk.Secret `json:"next_identity,omitempty" jsonschema_description:"A second identity, for a renewal. Partners can encrypt for either. A port signs with it once identity has expired."`
	NextIdentityPassword sdk.Secret `json:"next_identity_password,omitempty" jsonschema_description:"Password of next_identity, if it has one."`
	ArchiveDirectory     string     `json:"archive_directory,omitempty" local:"true" jsonschema_description:"Existing directory that gets each message with its signature and MDN, unencrypted. Messages wait while it cannot be written."`
}

// Partner holds the properties of the other side.
type Partner struct {
	ID               string `json:"id" jsonschema:"required,minLength=1,maxLength=128,example=ACME" jsonschema_extras:"x-fairlead-destination=true" jsonschema_description:"The partner's AS2 name. It is case-sensitive."`
	Certificates     string `json:"certificates,omitempty" jsonschema_description:"The partner's certificates, as PEM, DER or .p7b. Use a reference such as ${secret:acme}. Required to verify signatures and to encrypt."`
	NextCertificates string `json:"next_certificates,omitempty" jsonschema_description:"Further certificates, for a renewal. The partner can sign and decrypt with any that is valid."`
	AllowExpired     bool   `json:"allow_expired,omitempty" jsonschema_description:"Keep using this partner's certificates after they have expired. The alert about the expiry stays."`
}

// accepts reports whether one of the partner's certificates may be used now.
func (p Partner) accepts(c *x509.Certificate, now time.Time) bool {
	if p.AllowExpired {
		return !now.Before(c.NotBefore)
	}
	return keys.IsValid(c, now)
}

type sendingPartner struct {
	Partner
	AllowUnsigned    bool       `json:"allow_unsigned,omitempty" jsonschema_description:"Accept unsigned messages. Anyone who can reach the port can then send in this partner's name, so also set client_ca."`
	AllowUnencrypted bool       `json:"allow_unencrypted,omitempty" jsonschema_description:"Accept unencrypted messages."`
	MDNURL           string     `json:"mdn_url,omitempty" jsonschema_description:"The only URL at which this partner may ask for an asynchronous MDN."`
	MDNUser          string     `json:"mdn_user,omitempty" jsonschema_description:"User name for basic authentication at mdn_url."`
	MDNPassword      sdk.Secret `json:"mdn_password,omitempty" jsonschema_description:"Password for mdn_user."`
	MDNTLS           string     `json:"mdn_tls,omitempty" jsonschema:"enum=auto,enum=none" jsonschema_description:"With none, mdn_password may be sent to an http:// mdn_url on another machine. Default: auto."`
}

type receiveProperties struct {
	Listen string `json:"listen" in_flight:"64" jsonschema:"required,example=:4080" jsonschema_extras:"x-fairlead-listener=address" jsonschema_description:"Address to listen on, as HOST:PORT, or :PORT for all addresses. The as2 locations of one host can share it."`
	Path   string `json:"path" source:"true" jsonschema:"default=/*" jsonschema_extras:"x-fairlead-listener=path" jsonschema_description:"URL path, such as /as2. With /* at the end, it also matches every path below."`
	Station
	OtherIDs       []string         `json:"other_ids,omitempty" jsonschema_description:"Further AS2 names of yours that partners may address at this URL. They share identity."`
	Partners       []sendingPartner `json:"partners" jsonschema:"required,minItems=1" jsonschema_description:"The partners that may send."`
	Remember       sdk.Duration     `json:"remember" jsonschema:"default=120h" jsonschema_description:"How long a repeated Message-ID gets an MDN without being delivered again."`
	PartnerOrder   bool             `json:"partner_order" jsonschema:"default=true" jsonschema_description:"With keep: cluster: deliver each partner's messages one at a time, in the order in which they were accepted."`
	MaxSize        int64            `json:"max_size" jsonschema:"minimum=1024,maximum=1099511627776,default=1073741824" jsonschema_description:"Maximum size of a message in bytes, both before and after decompression."`
	MaxConnections int              `json:"max_connections" jsonschema:"minimum=1,maximum=65536,default=256" jsonschema_description:"Maximum number of connections to the address."`
	ReadTimeout    sdk.Duration     `json:"read_timeout" jsonschema:"default=10m" jsonschema_description:"Maximum time to receive a message."`
	Timeout        sdk.Duration     `json:"timeout" jsonschema:"default=50s" jsonschema_description:"Maximum time to store or deliver a message after it has arrived, and to post an asynchronous MDN."`
	netconf.ServerTLS
	// Client applies to asynchronous MDNs.
	netconf.Client
}

func (p receiveProperties) hasName(id string) bool {
	return id == p.ID || slices.Contains(p.OtherIDs, id)
}

// Validate implements [sdk.Properties].
func (p receiveProperties) Validate() error {
	errs := []error{
		errors.Join(httpserver.Problems(p.Listen, p.Path)...),
		errors.Join(p.ServerTLS.Problems()...),
		errors.Join(p.CertificateProblems()...),
		errors.Join(p.Client.Problems()...),
		p.Station.problems(),
		problemIf(slices.ContainsFunc(p.OtherIDs, func(id string) bool { return !isName(id) }), "other_ids", nameRule),
		problemIf(p.Remember <= 0, "remember", "must be greater than 0"),
		problemIf(p.ReadTimeout <= 0, "read_timeout", "must be greater than 0"),
		problemIf(p.Timeout <= 0, "timeout", "must be greater than 0"),
	}
	seen := map[string]bool{}
	for _, partner := range p.Partners {
		exposesLogin := partner.MDNUser != "" && p.Client.CleartextProblem("mdn_url", partner.MDNURL, partner.MDNTLS) != nil
		errs = append(errs,
			partner.problemIf(exposesLogin, "mdn_url would send credentials over the network unencrypted; use https://, or set mdn_tls: none to allow that"),
			partner.problemIf(!isName(partner.ID), "id "+nameRule),
			partner.problemIf(seen[partner.ID], "id is listed twice; for a second certificate, use next_certificates"),
			partner.problemIf(partner.Certificates == "" && !partner.AllowUnsigned, "certificates is required, unless allow_unsigned is set"),
			partner.problemIf(partner.MDNURL != "" && !isMDNURL(partner.MDNURL), "mdn_url must be an http:// or https:// URL without placeholders; put a login into mdn_user and mdn_password"),
			partner.problemIf(partner.MDNUser != "" && partner.MDNURL == "", "mdn_user has no effect without mdn_url"),
			partner.problemIf(partner.MDNPassword != "" && partner.MDNUser == "", "mdn_password has no effect without mdn_user"),
		)
		seen[partner.ID] = true
	}
	return errors.Join(errs...)
}

// problemIf returns no PropertyError, because a deployment's validation ignores those for a property
// that contains a reference, as nearly every partner does.
func (p Partner) problemIf(invalid bool, problem string) error {
	if !invalid {
		return nil
	}
	return fmt.Errorf("partner %q: %s", p.ID, problem)
}

func isMDNURL(text string) bool {
	if strings.Contains(text, "${") {
		return true // it is checked again once it is resolved
	}
	u, err := url.Parse(text)
	if err != nil || strings.Contains(text, "{{") {
		return false
	}
	return (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && u.User == nil
}

type sendProperties struct {
	URL string `json:"url" reach:"443" destination:"true" jsonschema:"required,minLength=1,example=https://as2.acme.example/in" jsonschema_description:"The partner's AS2 URL."`
	Station
	Partner     Partner      `json:"partner" jsonschema:"required" jsonschema_description:"The partner that receives the messages."`
	Sign        string       `json:"sign" jsonschema:"enum=sha-256,enum=sha-384,enum=sha-512,enum=sha1,enum=none,default=sha-256" jsonschema_description:"Digest algorithm of the signature and of the MDN."`
	Encrypt     string       `json:"encrypt" jsonschema:"enum=aes-256-cbc,enum=aes-192-cbc,enum=aes-128-cbc,enum=3des,enum=none,default=aes-256-cbc" jsonschema_description:"Cipher for the message."`
	Compress    bool         `json:"compress" jsonschema:"default=false" jsonschema_description:"Compress the message after signing it."`
	MDN         string       `json:"mdn" jsonschema:"enum=signed,enum=unsigned,enum=none,default=signed" jsonschema_description:"The synchronous receipt to require. With none, any 2xx status counts as delivered, even if the partner cannot read the message."`
	Name        sdk.Template `json:"name" jsonschema:"default={{filename}}" jsonschema_description:"File name for the partner. May contain placeholders."`
	Subject     sdk.Template `json:"subject" jsonschema:"default=AS2 message" jsonschema_description:"Subject, which is not encrypted. May contain placeholders."`
	ContentType string       `json:"content_type,omitempty" jsonschema:"example=application/edi-x12" jsonschema_description:"Type of the document. Default: the message's own, or application/octet-stream."`
	Timeout     sdk.Duration `json:"timeout" jsonschema:"default=5m" jsonschema_description:"How long a connection attempt or an upload may go without progress, and how long the partner may take to return its MDN."`
	client.Connection
}

func (p sendProperties) clientConfig() client.Config {
	return client.Config{URL: p.URL, Timeout: p.Timeout, Connection: p.Connection}
}

// Validate implements [sdk.Properties].
func (p sendProperties) Validate() error {
	connection := problemIf(strings.Contains(p.URL, "{{"), "url", "cannot contain placeholders; use one port for each partner")
	if connection == nil {
		connection = errors.Join(p.clientConfig().Problems()...)
	}
	needsCertificates := p.Encrypt != none || p.MDN == mdnSigned
	return errors.Join(
		connection,
		p.Station.problems(),
		p.Partner.problemIf(!isName(p.Partner.ID), "id "+nameRule),
		problemIf(needsCertificates && p.Partner.Certificates == "", "partner.certificates", "is required to encrypt messages and to verify MDNs"),
		problemIf(p.ContentType != "" && documentType(p.ContentType) == "", "content_type", "must be the type of a single document, such as application/edi-x12"),
	)
}

// documentType returns a content type that is safe in a header, or "" if it is invalid or a partner
// would unpack the content.
func documentType(contentType string) string {
	mediaType, parameters, err := mime.ParseMediaType(contentType)
	kind, subtype, _ := strings.Cut(mediaType, "/")
	isContainer := kind == "multipart" || kind == "message" || strings.Contains(subtype, "pkcs7")
	if err != nil || subtype == "" || isContainer {
		return ""
	}
	return mime.FormatMediaType(mediaType, parameters)
}

func (s Station) problems() error {
	isRelative := s.ArchiveDirectory != "" && localpath.SystemOf(s.ArchiveDirectory) == ""
	return errors.Join(problemIf(!isName(s.ID), "id", nameRule), problemIf(isRelative, "archive_directory", "must be an absolute path"))
}

const nameRule = "must be printable ASCII, without surrounding spaces or quotes"

func isName(name string) bool {
	return isPrintable(name) && name == strings.TrimSpace(name) && name == unquoteName(name)
}

func problemIf(invalid bool, property, problem string) error {
	if !invalid {
		return nil
	}
	return &sdk.PropertyError{Property: property, Problem: problem}
}
