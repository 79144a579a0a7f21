package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
)

// renewCertificate uses a join token to replace the credentials of a stopped node. Its node file and
// its data stay as they are.
func (c *cli) renewCertificate(ctx context.Context, p *nodeSetup, file *config.Node, address string, token authority.Token) error {
	dir := file.Node.DataDir
	waiting, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	lock, err := datadir.Open(waiting, dir, datadir.Private())
	if err != nil {
		return fmt.Errorf("the certificate of node %s has expired; stop the node to renew it: %w", file.Node.Name, err)
	}
	defer lock.Close()
	// A ledger must not meet another cluster, so only a node without one may change its CA.
	if trusted, _ := os.ReadFile(file.TLS.CA); !token.Pin.In(trusted) && hasLedger(dir) {
		return &usageError{fmt.Errorf("the token is from another CA than the expired certificate of node %s. "+
			"If %s is the right cluster, as after `fairlead cluster recover`, move only %s away and run this command again",
			file.Node.Name, address, filepath.Join(dir, "raft"))}
	}
	applicant := nodeSetup{node: file.Node.Name, host: hostOf(file.Listen.Cluster)}
	admitted, key, err := applicant.requestAdmission(ctx, address, token)
	if err != nil {
		return err
	}
	if err := authority.FilesIn(dir).Write(admitted.Credentials(key)); err != nil {
		return fmt.Errorf("write certificates and keys: %w", err)
	}
	result, err := p.resultFor(file)
	if err != nil {
		return err
	}
	result.Changed = true
	return c.print(result, func(page *page) {
		page.linef(plain, "Renewed the expired certificate; the node's data is unchanged")
		result.table(page)
	})
}

func hasLedger(dataDir string) bool {
	_, err := os.Stat(filepath.Join(dataDir, "raft"))
	return err == nil
}
