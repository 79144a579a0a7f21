package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/fairlead-io/fairlead/internal/authoring/devmode"
)

// impliedAddress returns the address for a command that specifies none. It chooses a `dev` in the
// current directory only if the command cannot be meant for another node, even one that is stopped.
func (c *cli) impliedAddress(saved connection) (string, error) {
	address := cmp.Or(saved.Address, defaultAddress)
	socket := devmode.FindSocket(".")
	if socket == "" || ownedByCaller(socket) != nil {
		return address, nil
	}
	dev := "unix:" + socket
	hasToken := cmp.Or(c.flags.token, c.flags.TokenFile, c.env.getenv(tokenEnv)) != ""
	hasNode := slices.ContainsFunc(c.env.nodePaths, mayExist)
	if saved.Address != "" || hasToken || hasNode {
		c.warnf("note: connecting to %s; for the `fairlead dev` in this directory, add --address %s", address, dev)
		return address, nil
	}
	if c.deploying {
		// With a forgotten address, this machine would start to consume the cluster's sources.
		return "", fmt.Errorf("no node is selected; use --address, --context or -c NODEFILE\n"+
			"The `fairlead dev` in this directory deploys your files when you save them. To deploy to it anyway, add --address %s", dev)
	}
	c.warnf("note: connecting to the `fairlead dev` in this directory")
	return dev, nil
}

func mayExist(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// offlineAdapterDirs returns the directories from which to describe adapters and steps, or none if
// a node should. Without --adapters, those are the bundled ones if no node is selected or installed.
func (c *cli) offlineAdapterDirs(given []string) []string {
	if len(given) > 0 {
		return given
	}
	isSelected := cmp.Or(c.flags.Address, c.flags.nodeFile, c.env.getenv(addressEnv)) != ""
	if isSelected || slices.ContainsFunc(c.env.nodePaths, mayExist) {
		return nil
	}
	if to, err := c.selectConnection(); err != nil || to.Address != defaultAddress {
		return nil // a context or a `dev`; dial reports the error
	}
	return c.adapterDirs(nil)
}
