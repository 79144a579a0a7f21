package vault

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/sorted"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

var _ api.SecretKeeper = (*Vault)(nil)

// Secrets implements api.SecretKeeper.
func (v *Vault) Secrets(context.Context) ([]api.Secret, error) {
	list := []api.Secret{}
	v.cfg.Deployed.View(func(s *pb.State) {
		users := v.secretUsers(s)
		for _, name := range sorted.Keys(s.GetVault().GetSecrets()) {
			if secrets.Own(name) {
				continue
			}
			at := s.GetVault().GetSecrets()[name].GetAtMs()
			list = append(list, api.Secret{Name: name, Changed: time.UnixMilli(at).UTC(), UsedBy: api.List(users[name])})
		}
	})
	return list, nil
}

// settingUsers returns the cluster settings that refer to each secret, and sign_in of this node's file.
func (v *Vault) settingUsers(s *pb.State) map[string][]string {
	users := config.ClusterValues(s.GetSettings().GetValues()).Secrets()
	for _, secret := range config.SecretsIn(v.cfg.File.SignIn.ClientSecret.Reveal()) {
		users[secret] = append(users[secret], "sign_in")
	}
	return users
}

// secretUsers returns the settings and endpoints that refer to each secret.
func (v *Vault) secretUsers(s *pb.State) map[string][]string {
	users := v.settingUsers(s)
	d := v.cfg.Deployed.Of(s)
	if d == nil {
		return users
	}
	add := func(endpoint string, properties map[string]any) {
		for _, secret := range config.SecretsIn(properties) {
			users[secret] = append(users[secret], endpoint)
		}
	}
	for _, name := range sorted.Keys(d.ReceiveLocations) {
		add(name, d.ReceiveLocations[name].Endpoint)
	}
	for _, name := range sorted.Keys(d.SendPorts) {
		add(name, d.SendPorts[name].Endpoint)
	}
	return users
}

// replicaLag bounds the wait until this replica has applied another node's commit.
const replicaLag = 2 * time.Second

var secretReference = regexp.MustCompile(`\$\{secret:([^}]*)\}`)

// Await returns when the replica has the secrets that a deployment file names, or cannot
// be late any more: a script may set a secret at one node, and deploy at another one at once.
func (v *Vault) Await(ctx context.Context, source string) {
	ctx, cancel := context.WithTimeout(ctx, replicaLag)
	defer cancel()
	_ = v.cfg.Peers.Await(ctx, func() bool {
		known := v.Names()
		return !slices.ContainsFunc(secretReference.FindAllStringSubmatch(source, -1), func(r []string) bool { return !slices.Contains(known, r[1]) })
	}) // else the check of the deployment says which one is missing
}

// Names returns the names of the cluster's secrets.
func (v *Vault) Names() []string {
	names := []string{}
	v.cfg.Ledger.View(func(s *pb.State) { names = append(names, sorted.Keys(s.GetVault().GetSecrets())...) })
	return slices.DeleteFunc(names, secrets.Own)
}

// keyRaces bounds how often a change is tried again because of one at the same time.
const keyRaces = 10

// SetSecret implements api.SecretKeeper.
func (v *Vault) SetSecret(ctx context.Context, name, value string) error {
	if err := v.awaitSupport(ctx); err != nil {
		return err
	}
	for range keyRaces {
		recipient, err := v.clusterKey(ctx)
		if err != nil {
			return err
		}
		sealed, err := secrets.Seal(recipient, name, value)
		if err != nil {
			return api.BadRequest("secret %s: %v", name, err)
		}
		err = v.proposeSecret(ctx, &pb.SetSecret{Name: name, Sealed: sealed, Recipient: recipient})
		if !errors.Is(err, ledger.ErrStale) {
			return secretError(name, err)
		}
	}
	return api.Conflict("the cluster's key is being changed; try again")
}

// RemoveSecret implements api.SecretKeeper.
func (v *Vault) RemoveSecret(ctx context.Context, name string) error {
	var users []string
	var recipient string
	v.cfg.Deployed.View(func(s *pb.State) {
		users = v.secretUsers(s)[name]
		recipient = s.GetVault().GetRecipient()
	})
	if len(users) > 0 {
		return api.Conflict("secret %s is used by %s: take it out there first", name, strings.Join(users, ", "))
	}
	if recipient == "" {
		return api.NotFound("the cluster has no secret %q", name)
	}
	return secretError(name, v.proposeSecret(ctx, &pb.SetSecret{Name: name, Recipient: recipient}))
}

func secretError(name string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ledger.ErrUnknown):
		return api.NotFound("the cluster has no secret %q", name)
	case errors.Is(err, ledger.ErrIllegal):
		return api.Conflict("secret %s not taken: %v", name, err)
	case errors.Is(err, ledger.ErrStale):
		return api.Conflict("the cluster's key is being changed; try again")
	}
	return api.Unavailable("secret %s not committed: %v", name, err)
}

// proposeSecret returns when this node knows of the change.
func (v *Vault) proposeSecret(ctx context.Context, c *pb.SetSecret) error {
	return v.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_SetSecret{SetSecret: c}})
}

// awaitSupport waits until every node can apply changes of secrets.
func (v *Vault) awaitSupport(ctx context.Context) error {
	return v.cfg.Peers.AwaitVersion(ctx, ledger.VersionOfSecrets, "a secret of the cluster")
}

// clusterKey returns the public part of the cluster's key, which is made for the first secret.
func (v *Vault) clusterKey(ctx context.Context) (string, error) {
	for range keyRaces {
		var recipient string
		v.cfg.Ledger.View(func(s *pb.State) { recipient = s.GetVault().GetRecipient() })
		if recipient != "" {
			return recipient, nil
		}
		if err := v.changeKey(ctx); err != nil && !errors.Is(err, ledger.ErrStale) {
			return "", keyError(err)
		}
	}
	return "", api.Conflict("the cluster's key is being changed; try again")
}

// RotateKey implements api.SecretKeeper.
func (v *Vault) RotateKey(ctx context.Context) error {
	if err := v.awaitSupport(ctx); err != nil {
		return err
	}
	for range keyRaces {
		if err := v.changeKey(ctx); !errors.Is(err, ledger.ErrStale) {
			return keyError(err)
		}
	}
	return api.Conflict("secrets are being changed; try again")
}

func keyError(err error) error {
	var p *api.Problem
	if err == nil || errors.As(err, &p) {
		return err
	}
	return api.Unavailable("the cluster's key is not changed: %v", err)
}

// changeKey makes a new key, encrypts all secrets for it, and shares the key with all live
// members. Other members get the key when they return.
func (v *Vault) changeKey(ctx context.Context) error {
	key, err := secrets.NewKey()
	if err != nil {
		return err
	}
	c := &pb.SetKey{Recipient: key.Recipient(), Sealed: map[string][]byte{}}
	var recipients map[string]string
	var sealed map[string][]byte
	var recipient string
	var share []byte
	v.cfg.Ledger.View(func(s *pb.State) {
		c.Seen, recipients = s.GetVault().GetChanged(), ledger.Recipients(s)
		recipient, share = s.GetVault().GetRecipient(), v.shareIn(s)
		sealed = make(map[string][]byte, len(s.GetVault().GetSecrets()))
		for name, secret := range s.GetVault().GetSecrets() {
			sealed[name] = secret.GetSealed()
		}
	})
	// After a restore, the lost nodes count as live until their leases end. A key that only they get
	// would be lost with all its secrets.
	if len(recipients) == 0 || !v.isWitness() && recipients[v.cfg.Node] != v.cfg.Identity.Recipient() {
		return api.Unavailable("this node has not registered its identity yet; try again in a moment")
	}
	if len(sealed) > 0 {
		old, err := v.keyOf(recipient, share)
		if err != nil {
			return api.Conflict("%v", err)
		}
		for name, was := range sealed {
			value, err := old.Open(name, was)
			if err != nil {
				return api.Conflict("%v; set or remove it, then try again", err)
			}
			if c.Sealed[name], err = secrets.Seal(c.Recipient, name, value); err != nil {
				return err
			}
		}
	}
	if c.Shares, err = sharesOf(key, recipients); err != nil {
		return err
	}
	return v.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_SetKey{SetKey: c}})
}
