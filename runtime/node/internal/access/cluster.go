package access

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// These methods complete the interfaces that the console asks for.

var errClusterOnly = &api.Problem{Type: api.TypeRefused, Title: "refused", Status: http.StatusForbidden, Detail: "this request needs a cluster-wide role; ask an admin"}

// PurgeQueue implements api.QueueManager.
func (f *Filter) PurgeQueue(ctx context.Context, name string, r api.QueuePurge) (*api.QueueDetail, error) {
	if !visible(ctx).All {
		return nil, errClusterOnly
	}
	return f.source.PurgeQueue(ctx, name, r)
}

// DeleteQueue implements api.QueueManager.
func (f *Filter) DeleteQueue(ctx context.Context, name string, r api.QueueDelete) (*api.QueueDetail, error) {
	if !visible(ctx).All {
		return nil, errClusterOnly
	}
	return f.source.DeleteQueue(ctx, name, r)
}

// RemoveSecret implements api.SecretStore.
func (f *Filter) RemoveSecret(ctx context.Context, name string) error {
	if !visible(ctx).All {
		return errClusterOnly
	}
	return f.source.RemoveSecret(ctx, name)
}

// RotateKey implements api.SecretStore.
func (f *Filter) RotateKey(ctx context.Context) error {
	if !visible(ctx).All {
		return errClusterOnly
	}
	return f.source.RotateKey(ctx)
}
