package main

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/cloudsoda/go-smb2"
	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/keytab"

	"github.com/fairlead-io/fairlead/internal/lib/bom"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/proxy"
)

const kdcPort = "88"

// kerberos logs in with a keytab. It reads no krb5.conf and no ticket cache, so all nodes behave
// alike.
type kerberos struct {
	user, realm string // as the keytab spells them
	keytab      *keytab.Keytab
	config      *config.Config
}

// newKerberos validates the Kerberos properties. It does not use the network.
func newKerberos(c connection) (*kerberos, error) {
	table, err := parseKeytab(c.Keytab.Reveal())
	if err != nil {
		return nil, sdk.PropertyErrorf("keytab", "%v", err)
	}
	k := &kerberos{keytab: table, config: config.New()}
	types, err := k.selectPrincipal(c.User, c.Domain)
	if err != nil {
		return nil, err
	}
	realm := config.Realm{Realm: k.realm}
	for i, kdc := range c.KDCs {
		address, err := proxy.HostPort(kdc, kdcPort)
		if err != nil {
			return nil, sdk.PropertyErrorf(fmt.Sprintf("kdcs.%d", i), "%v; use host or host:port", err)
		}
		realm.KDC = append(realm.KDC, address)
	}
	k.config.Realms = []config.Realm{realm}
	defaults := &k.config.LibDefaults
	defaults.DefaultRealm, defaults.DNSLookupKDC = k.realm, true
	defaults.UDPPreferenceLimit = 1 // always TCP: Active Directory's tickets rarely fit in a datagram
	// The KDC must not choose an encryption type for which the keytab has no key.
	defaults.DefaultTktEnctypeIDs = slices.DeleteFunc(defaults.DefaultTktEnctypeIDs, func(t int32) bool { return !slices.Contains(types, t) })
	if len(defaults.DefaultTktEnctypeIDs) == 0 {
		return nil, sdk.PropertyErrorf("keytab", "has no key of a supported type for %s; export it again with AES256-SHA1", k.principal())
	}
	return k, nil
}

// parseKeytab decodes a keytab in base64. The library's errors are dropped, because they contain
// the keys.
func parseKeytab(text string) (table *keytab.Keytab, err error) {
	data, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(string(bom.Strip([]byte(text)))), ""))
	if err != nil {
		return nil, errors.New("is not in base64; encode the keytab file with: base64 FILE.keytab")
	}
	invalid := errors.New("is not a valid keytab; create one with ktpass or ktutil, and encode it in base64")
	defer func() {
		if recover() != nil { // the library trusts some of the lengths in the file
			table, err = nil, invalid
		}
	}()
	if table = keytab.New(); table.Unmarshal(data) != nil || len(table.Entries) == 0 {
		return nil, invalid
	}
	return table, nil
}

// selectPrincipal finds the user in the keytab and returns the types of its keys. Active Directory
// ignores case, so this does too. domain is needed only if the user is in several realms.
func (k *kerberos) selectPrincipal(user, domain string) (types []int32, err error) {
	if name, realm, ok := strings.Cut(user, "@"); ok {
		user, domain = name, realm
	}
	var all []string
	for _, e := range k.keytab.Entries {
		name, realm := strings.Join(e.Principal.Components, "/"), e.Principal.Realm
		all = append(all, name+"@"+realm)
		if !strings.EqualFold(name, user) {
			continue
		}
		if k.realm == "" || strings.EqualFold(realm, domain) && !strings.EqualFold(k.realm, domain) {
			k.user, k.realm, types = name, realm, nil
		}
		if name == k.user && realm == k.realm {
			types = append(types, e.Key.KeyType)
		}
	}
	if k.realm == "" {
		slices.Sort(all)
		return nil, sdk.PropertyErrorf("user", "%q is not in the keytab, which has keys for %q", user, slices.Compact(all))
	}
	return types, nil
}

func (k *kerberos) principal() string { return k.user + "@" + k.realm }

// servers returns the hosts that answer for a name. The name of a domain has no service principal,
// so it stands for the domain controllers, which are also the KDCs.
func (k *kerberos) servers(ctx context.Context, name string) ([]string, error) {
	if !strings.EqualFold(name, k.realm) {
		return []string{name}, nil
	}
	return detach(ctx, func() (hosts []string, err error) {
		_, kdcs, err := k.newConfig().GetKDCs(k.realm, true)
		if err != nil {
			return nil, fmt.Errorf("find the domain controllers of %s: %w; check DNS, or set kdcs", k.realm, err)
		}
		for _, rank := range slices.Sorted(maps.Keys(kdcs)) {
			host, _, _ := net.SplitHostPort(kdcs[rank])
			hosts = append(hosts, cmp.Or(host, kdcs[rank]))
		}
		return hosts, nil
	})
}

// newConfig returns a copy of the configuration, because the library shuffles the KDCs in place.
func (k *kerberos) newConfig() *config.Config {
	c := *k.config
	c.Realms = []config.Realm{{Realm: k.realm, KDC: slices.Clone(c.Realms[0].KDC)}}
	return &c
}

// initiator gets a ticket for a server. Each login starts from the keytab, so no ticket has to be
// renewed.
func (k *kerberos) initiator(ctx context.Context, host string) (smb2.Initiator, error) {
	service := "cifs/" + host
	login, err := detach(ctx, func() (smb2.Initiator, error) {
		// Active Directory does not answer the library's FAST negotiation.
		c := client.NewWithKeytab(k.user, k.realm, k.keytab, k.newConfig(), client.DisablePAFXFAST(true))
		defer c.Destroy()
		if err := c.Login(); err != nil {
			return nil, err
		}
		login := &ticketInitiator{Krb5Initiator: &smb2.Krb5Initiator{Client: c, TargetSPN: service}}
		var err error
		login.request, err = login.Krb5Initiator.InitSecContext()
		return login, err
	})
	if err != nil {
		return nil, fmt.Errorf("get a Kerberos ticket for %s as %s: %w%s", service, k.principal(), err, kerberosHint(err))
	}
	return login, nil
}

// ticketInitiator has its first token ready, so the SMB library never waits for the KDC.
type ticketInitiator struct {
	*smb2.Krb5Initiator
	request []byte
}

// InitSecContext implements [smb2.Initiator].
func (t *ticketInitiator) InitSecContext() ([]byte, error) { return t.request, nil }

// detach runs a call that takes no context, and stops waiting for it when ctx is done. The call
// then ends by the Kerberos library's own timeouts, which are five seconds for each KDC.
func detach[T any](ctx context.Context, call func() (T, error)) (value T, err error) {
	type result struct {
		value T
		err   error
	}
	doneCh := make(chan result, 1)
	go func() {
		value, err := call()
		doneCh <- result{value, err}
	}()
	select {
	case r := <-doneCh:
		return r.value, r.err
	case <-ctx.Done():
		return value, context.Cause(ctx)
	}
}

// kerberosHint returns the remedy for an error. The library reports error codes only as text.
func kerberosHint(err error) string {
	has := func(texts ...string) bool {
		return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(err.Error(), text) })
	}
	switch {
	case has("KDC_ERR_S_PRINCIPAL_UNKNOWN"):
		return "; set address to the server's DNS name, or register a service principal name for this one"
	case has("KDC_ERR_C_PRINCIPAL_UNKNOWN", "KDC_ERR_CLIENT_REVOKED", "KDC_ERR_KEY_EXPIRED"):
		return "; the account is unknown, locked or disabled, or its password has expired; contact the domain's administrator"
	case has("KRB_AP_ERR_SKEW", "clock skew"):
		return "; synchronize this node's clock with the domain"
	case has("KDC_ERR_PREAUTH_FAILED", "KDC_ERR_ETYPE_NOSUPP", "keytab"):
		return "; the keytab does not have the account's current keys and key version; export it again"
	case has("Networking_Error"):
		return "; check that this node can reach a KDC, or set kdcs"
	}
	return ""
}
