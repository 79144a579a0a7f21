package config

import (
	"errors"
	"net/netip"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// accessRoles must match the roles in runtime/api.
var accessRoles = []string{"viewer", "operator", "admin"}

// signIn validates the sign_in section.
func (c *nodeCheck) signIn() {
	s, at := &c.node.SignIn, keyPath{"sign_in"}
	if s.Issuer == "" {
		if s.ClientID != "" || len(s.Roles)+len(s.Applications) > 0 {
			c.errorf(at, "set issuer: https://...", "has no issuer")
		}
		return
	}
	c.webAddress(at.with("issuer"), s.Issuer)
	if s.Address != "" {
		c.webAddress(at.with("address"), s.Address)
	}
	if s.ClientID == "" {
		c.errorf(at, "set client_id to the ID registered at the issuer", "has no client ID")
	}
	if len(s.Roles)+len(s.Applications) == 0 {
		c.errorf(at, "map claim values to roles, as in roles: {edi-admins: admin}", "has no roles")
	}
	for _, value := range sortedKeys(s.Roles) {
		if role := s.Roles[value]; !slices.Contains(accessRoles, role) {
			c.errorf(at.with("roles", value), "use viewer, operator or admin", "%s is not a role", quoted(role))
		}
	}
	for _, value := range sortedKeys(s.Groups) {
		if s.Roles[value] != "operator" {
			c.errorf(at.with("groups", value), "add "+value+": operator under roles", "restricts %s, which does not have the operator role", quoted(value))
		}
		const remedy = "list the groups separated by spaces, or remove the line"
		switch groups := s.Groups[value]; {
		case strings.TrimSpace(groups) == "":
			c.errorf(at.with("groups", value), remedy, "is empty, which would allow all groups")
		case strings.Contains(groups, ","):
			c.errorf(at.with("groups", value), remedy, "%s contains a comma", quoted(groups))
		}
	}
	for _, value := range sortedKeys(s.Applications) {
		for right := range strings.FieldsSeq(s.Applications[value]) {
			if _, _, err := appname.ParseRight(right); err != nil {
				c.errorf(at.with("applications", value), "separate several rights with spaces", "%v", err)
			}
		}
	}
	c.signInSecret(at.with("client_secret"), s.ClientSecret, "oidc")
	c.signInSecret(at.with("proxy_password"), s.ProxyPassword, "proxy")
	if s.CAFile != "" && !filepath.IsAbs(s.CAFile) {
		c.errorf(at.with("ca_file"), "use an absolute path", "is a relative path")
	}
	for _, err := range s.Connection().Proxy.Problems() {
		if p, ok := errors.AsType[*sdk.PropertyError](err); ok {
			c.errorf(at.with(p.Property), "see docs/reference/connections.md", "%s", p.Problem)
		}
	}
}

func (c *nodeCheck) signInSecret(at keyPath, value sdk.Secret, name string) {
	refs, err := references(value.Reveal())
	if err != nil {
		c.errorf(at, err.remedy, "%s", err.problem)
	} else if value != "" && len(refs) == 0 {
		c.warnf(at, "run `fairlead secret set "+name+"` and use ${secret:"+name+"}", "is a secret stored in plain text")
	}
}

// Connection returns the settings for connections to the issuer, with unresolved references.
func (s *SignInSection) Connection() netconf.Client {
	return netconf.Client{
		ClientTLS: netconf.ClientTLS{CAFile: s.CAFile},
		Proxy:     netconf.Proxy{Proxy: s.Proxy, ProxyUser: s.ProxyUser, ProxyPassword: s.ProxyPassword},
	}
}

// RequiresAuthentication reports whether listen.http rejects anonymous requests.
func (n *Node) RequiresAuthentication() bool {
	return n.Listen.HTTPAccess != HTTPOpen || n.SignIn.Issuer != ""
}

// demandsToken reports whether the file explicitly requires authentication, which the cluster
// settings cannot override.
func (n *Node) demandsToken() bool {
	return n.Listen.HTTPAccess == HTTPToken || n.SignIn.Issuer != ""
}

// webAddress requires HTTPS, except on loopback, because an eavesdropper could otherwise sign in.
func (c *nodeCheck) webAddress(p keyPath, address string) {
	u, err := url.Parse(address)
	switch {
	case err != nil || u.Host == "" || u.RawQuery != "" || u.Fragment != "" || u.User != nil:
		c.errorf(p, "use a form such as https://host/path", "%s is not an HTTPS URL", quoted(address))
	case u.Scheme == "https":
	case u.Scheme != "http" || !localName(u.Hostname()):
		c.errorf(p, "use https://"+strings.TrimPrefix(address, u.Scheme+"://"), "is not encrypted")
	}
}

func localName(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}
