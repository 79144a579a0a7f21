package access

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/node/internal/grants"
)

// secretSource is the part of Source that stores secrets.
type secretSource interface {
	api.SecretStore
	SetSecretFor(ctx context.Context, application, name, value string) error
	ReservedSecrets(names ...string) map[string]string
}

// Secrets implements api.SecretStore.
func (f *Filter) Secrets(ctx context.Context) ([]api.Secret, error) {
	all, err := f.source.Secrets(ctx)
	if err != nil {
		return nil, err
	}
	if own := visible(ctx); !own.All {
		granted := f.source.GrantedTo(own.Names...)
		all = only(all, func(s api.Secret) bool {
			return granted.Allows(grants.Secret, s.Name) || granted.Allows(grants.SetSecret, s.Name)
		})
		for i := range all {
			all[i].UsedBy = only(all[i].UsedBy, own.Owns)
			all[i].UsedByVersions = nil // they may be those of other applications
		}
	}
	for _, name := range f.settableSecrets(ctx) {
		at, exists := slices.BinarySearchFunc(all, name, func(s api.Secret, name string) int { return cmp.Compare(s.Name, name) })
		if !exists {
			all = slices.Insert(all, at, api.Secret{Name: name, UsedBy: []string{}, Unset: true})
		}
		all[at].Settable = true
	}
	return all, nil
}

// settableSecrets returns the secrets that grants let the caller set. An admin needs no grants, and gets none.
func (f *Filter) settableSecrets(ctx context.Context) []string {
	own := api.ApplicationsWith(ctx, appname.Deploy)
	names := f.source.GrantedTo(own.Names...).SecretsToSet()
	reserved := f.source.ReservedSecrets(names...)
	return only(names, func(name string) bool { return reserved[name] == "" })
}

// SetSecret implements api.SecretStore. A refusal reveals neither whether the secret exists nor who uses it.
func (f *Filter) SetSecret(ctx context.Context, name, value string) error {
	own := api.ApplicationsWith(ctx, appname.Deploy)
	if own.All {
		return f.source.SetSecret(ctx, name, value)
	}
	for _, application := range own.Names {
		if !f.source.GrantedTo(application).Allows(grants.SetSecret, name) {
			continue
		}
		if len(f.source.ReservedSecrets(name)) > 0 {
			return secretRefusal(name, "ask an admin, who can see the reason in `fairlead grant list "+application+"`")
		}
		return f.source.SetSecretFor(ctx, application, name, value)
	}
	application := "APPLICATION"
	if len(own.Names) == 1 {
		application = own.Names[0]
	}
	return secretRefusal(name, fmt.Sprintf("ask an admin to run: fairlead grant add %s set-secret:%s", application, name))
}

func secretRefusal(name, remedy string) error {
	refusal := *errClusterOnly
	refusal.Detail = fmt.Sprintf("you are not allowed to set secret %s; %s", name, remedy)
	return &refusal
}
