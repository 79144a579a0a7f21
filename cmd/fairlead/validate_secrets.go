package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"sync"
)

// clusterSecrets returns a function that looks up the secrets of a running node, for
// `validate --live`. The first call exports them all, so the node applies the same permission
// check and records the same event as for `secret export`. The values stay in memory.
func (c *cli) clusterSecrets(ctx context.Context) func(name string) (string, error) {
	export := sync.OnceValues(func() (map[string]string, error) {
		client, err := c.dial()
		if err != nil {
			return nil, err
		}
		defer client.Close()
		ctx, cancel := context.WithTimeout(ctx, changeTimeout)
		defer cancel()
		passphrase := rand.Text()
		sealed, err := client.ExportSecrets(ctx, passphrase)
		if err != nil {
			return nil, err
		}
		return openSecrets(sealed, passphrase)
	})
	return func(name string) (string, error) {
		values, err := export()
		if err != nil {
			return "", fmt.Errorf("read ${secret:%s} from a running node: %w", name, err)
		}
		value, ok := values[name]
		if !ok {
			return "", fmt.Errorf("secret %s is not set: run `fairlead secret set %[1]s`", name)
		}
		return value, nil
	}
}
