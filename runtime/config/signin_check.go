package config

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// accessRoles are the roles at the API, as runtime/api has them.
var accessRoles = []string{"viewer", "operator", "admin"}

// signIn checks the section about people who sign in elsewhere.
func (c *nodeCheck) signIn() {
	s, at := &c.node.SignIn, keyPath{"sign_in"}
	if s.Issuer == "" {
		if s.ClientID != "" || len(s.Roles) > 0 {
			c.errorf(at, "write issuer: https://...", "names no issuer")
		}
		return
	}
	c.webAddress(at.with("issuer"), s.Issuer)
	if s.Address != "" {
		c.webAddress(at.with("address"), s.Address)
	}
	if s.ClientID == "" {
		c.errorf(at, "write client_id, as the issuer has it", "says not under which name the issuer knows Fairlead")
	}
	if len(s.Roles) == 0 {
		c.errorf(at, "write roles: {edi-admins: admin}, with values of the claim", "gives nobody a role")
	}
	for _, value := range sortedKeys(s.Roles) {
		if role := s.Roles[value]; !slices.Contains(accessRoles, role) {
			c.errorf(at.with("roles", value), "write viewer, operator or admin", "%s is no role", quoted(role))
		}
	}
	for _, value := range sortedKeys(s.Groups) {
		if s.Roles[value] != "operator" {
			c.errorf(at.with("groups", value), "write "+value+": operator under roles", "limits %s, which makes no operators", quoted(value))
		}
		const remedy = "write the groups with spaces between them, or remove the line"
		switch groups := s.Groups[value]; {
		case strings.TrimSpace(groups) == "":
			c.errorf(at.with("groups", value), remedy, "names no group, and would be for all")
		case strings.Contains(groups, ","):
			c.errorf(at.with("groups", value), remedy, "%s has a comma", quoted(groups))
		}
	}
	refs, err := references(s.ClientSecret.Reveal())
	if err != nil {
		c.errorf(at.with("client_secret"), err.remedy, "%s", err.problem)
	} else if s.ClientSecret != "" && len(refs) == 0 {
		c.warnf(at.with("client_secret"), "run `fairlead secret set oidc` and write ${secret:oidc}", "stands in the file, where everybody can read it who reads the file")
	}
}

// RequiresAuthentication reports whether the file closes listen.http to anonymous requests.
// Configuring sign_in implies that.
func (n *Node) RequiresAuthentication() bool {
	return n.Listen.HTTPAccess == HTTPToken || n.SignIn.Issuer != ""
}

// webAddress refuses addresses without TLS, over which anybody on the way could sign in: except on
// this machine.
func (c *nodeCheck) webAddress(p keyPath, address string) {
	u, err := url.Parse(address)
	switch {
	case err != nil || u.Host == "" || u.RawQuery != "" || u.Fragment != "" || u.User != nil:
		c.errorf(p, "write it as https://host/path", "%s is not an address of HTTPS", quoted(address))
	case u.Scheme == "https":
	case u.Scheme != "http" || !localName(u.Hostname()):
		c.errorf(p, "write https://"+strings.TrimPrefix(address, u.Scheme+"://"), "is not encrypted")
	}
}

func localName(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}
