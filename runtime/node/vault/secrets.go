package vault

import (
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

var _ api.SecretStore = (*Vault)(nil)

// Secrets implements api.SecretStore.
func (v *Vault) Secrets(context.Context) ([]api.Secret, error) {
	list := []api.Secret{}
	var sealed [][]byte
	var retained []*pb.Deployment // immutable once they are in the ledger
	v.cfg.Deployed.View(func(s *pb.State) {
		retained = slices.Clone(s.GetDeployments())
		users := v.secretUsers(s)
		for _, name := range slices.Sorted(maps.Keys(s.GetVault().GetSecrets())) {
			if secrets.Own(name) {
				continue
			}
			at := s.GetVault().GetSecrets()[name].GetAtMs()
			list = append(list, api.Secret{Name: name, Changed: time.UnixMilli(at).UTC(), UsedBy: api.List(users[name])})
			sealed = append(sealed, s.GetVault().GetSecrets()[name].GetSealed())
		}
	})
	v.addExpiries(list, sealed)
	versions := sync.OnceValue(func() map[string][]uint64 { return v.retained.versions(retained) })
	for i, secret := range list {
		if len(secret.UsedBy) == 0 {
			list[i].UsedByVersions = versions()[secret.Name]
		}
	}
	return list, nil
}

// SettingUsers returns the settings that refer to each secret: cluster settings, and sign_in in
// this node's file.
func (v *Vault) SettingUsers(s *pb.State) map[string][]string {
	users := config.ClusterValues(s.GetSettings().GetValues()).Secrets()
	for _, secret := range config.SecretsIn(v.cfg.File.SignIn.ClientSecret.Reveal()) {
		users[secret] = append(users[secret], "sign_in")
	}
	return users
}

// secretUsers returns the settings and endpoints that refer to each secret.
func (v *Vault) secretUsers(s *pb.State) map[string][]string {
	users := v.SettingUsers(s)
	if d := v.cfg.Deployed.Of(s); d != nil {
		addUsers(users, d, v.cfg.Deployed.Now(s).Applications())
	}
	return users
}

// addUsers adds the endpoints of d, and the notify sections of its applications.
func addUsers(users map[string][]string, d *config.Deployment, applications []*config.Deployment) {
	add := func(endpoint string, properties map[string]any, steps []config.Step) {
		names := append(config.SecretsIn(properties), config.SecretsInSteps(steps)...)
		slices.Sort(names)
		for _, secret := range slices.Compact(names) {
			users[secret] = append(users[secret], endpoint)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		add(name, d.ReceiveLocations[name].Endpoint, d.ReceiveLocations[name].Steps)
	}
	for _, name := range slices.Sorted(maps.Keys(d.SendPorts)) {
		add(name, d.SendPorts[name].Endpoint, d.SendPorts[name].AllSteps())
	}
	for _, application := range applications {
		add(appname.Qualify(application.ApplicationName(), "notify"), application.Notify.Credentials(), nil)
	}
}

// replicaLag is how long to wait for this replica to apply another node's commit.
const replicaLag = 2 * time.Second

var secretReference = regexp.MustCompile(`\$\{secret:([^}]*)\}`)

// Await waits up to replicaLag for the replica to have the secrets that a deployment file refers
// to. A script may set a secret on one node and immediately deploy on another.
func (v *Vault) Await(ctx context.Context, source string) {
	ctx, cancel := context.WithTimeout(ctx, replicaLag)
	defer cancel()
	_ = v.cfg.Peers.Await(ctx, func() bool {
		known := v.Names()
		return !slices.ContainsFunc(secretReference.FindAllStringSubmatch(source, -1), func(r []string) bool { return !slices.Contains(known, r[1]) })
	}) // on timeout, validation reports the missing secret
}

// Names returns the names of the cluster's secrets.
func (v *Vault) Names() []string {
	names := []string{}
	v.cfg.Ledger.View(func(s *pb.State) { names = append(names, slices.Sorted(maps.Keys(s.GetVault().GetSecrets()))...) })
	return slices.DeleteFunc(names, secrets.Own)
}

// keyRaces is the maximum number of attempts when a change conflicts with a concurrent one.
const keyRaces = 10

// SetSecret implements api.SecretStore.
func (v *Vault) SetSecret(ctx context.Context, name, value string) error {
	return v.SetSecretFor(ctx, "", name, value)
}

// SetSecretFor sets a secret under an application's grant, or as an admin if application is empty.
func (v *Vault) SetSecretFor(ctx context.Context, application, name, value string) error {
	for range keyRaces {
		recipient, err := v.clusterKey(ctx)
		if err != nil {
			return err
		}
		sealed, err := secrets.Seal(recipient, name, value)
		if err != nil {
			return api.BadRequest("secret %s: %v", name, err)
		}
		err = v.proposeSecret(ctx, &pb.SetSecret{Name: name, Sealed: sealed, Recipient: recipient, Application: application})
		if !errors.Is(err, ledger.ErrStale) {
			return secretError(name, err)
		}
	}
	return api.Conflict("the cluster's key is being changed; try again")
}

// RemoveSecret implements api.SecretStore.
func (v *Vault) RemoveSecret(ctx context.Context, name string) error {
	var users []string
	var recipient string
	v.cfg.Deployed.View(func(s *pb.State) {
		users = v.secretUsers(s)[name]
		recipient = s.GetVault().GetRecipient()
	})
	if len(users) > 0 {
		return api.Conflict("secret %s is used by %s: remove those references first", name, strings.Join(users, ", "))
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
		return api.Conflict("secret %s was rejected: %v", name, err)
	case errors.Is(err, ledger.ErrStale):
		return api.Conflict("the cluster's key is being changed; try again")
	}
	return api.Unavailable("cannot commit secret %s: %v", name, err)
}

// proposeSecret commits a change and returns when this node has applied it.
func (v *Vault) proposeSecret(ctx context.Context, c *pb.SetSecret) error {
	return v.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_SetSecret{SetSecret: c}})
}

// clusterKey returns the cluster's public key. It generates the key for the first secret.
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

// RotateKey implements api.SecretStore.
func (v *Vault) RotateKey(ctx context.Context) error {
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
	return api.Unavailable("cannot change the cluster's key: %v", err)
}

// changeKey generates a new key, re-encrypts all secrets with it, and shares it with all live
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
	// After a restore, the lost nodes count as live until their leases expire. A key shared only
	// with them would be lost, along with all secrets.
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
				return api.Conflict("%v; set it again or delete it, then retry", err)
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
