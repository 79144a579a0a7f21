package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// olderNodeError is a refusal by a node of an earlier release than this program.
type olderNodeError struct {
	err     error
	version string
}

func (e *olderNodeError) Error() string { return e.err.Error() }
func (e *olderNodeError) Unwrap() error { return e.err }

// advice cannot be certain, because a node refuses an unknown request as it does a mistaken one.
func (e *olderNodeError) advice() string {
	return fmt.Sprintf("The node runs Fairlead %s and may not support this request from version %s. "+
		"Upgrade the node, connect to an upgraded one, or use the fairlead program of the node's release.", e.version, product.Version)
}

// unsupportedStatuses are the statuses of a request with a path, parameter or setting that the node does not know.
var unsupportedStatuses = []int{
	http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusUnprocessableEntity, http.StatusNotImplemented,
}

// explainOlderNode wraps a command's error in an olderNodeError if the node's release may be its cause.
func (c *cli) explainOlderNode(ctx context.Context, err error) error {
	p, refused := errors.AsType[*api.Problem](err)
	if !refused || c.lastClient == nil || !slices.Contains(unsupportedStatuses, p.Status) {
		return err
	}
	defer c.lastClient.Close()
	ctx, cancel := context.WithTimeout(ctx, followUpTimeout)
	defer cancel()
	node, versionErr := c.lastClient.Version(ctx)
	if versionErr != nil || !isEarlierRelease(node.Version, product.Version) {
		return err
	}
	return &olderNodeError{err, node.Version}
}

// isEarlierRelease compares major and minor numbers. It is false if either version has none.
func isEarlierRelease(version, than string) bool {
	var numbers [2][2]int
	for i, text := range []string{version, than} {
		if _, err := fmt.Sscanf(strings.TrimPrefix(text, "v"), "%d.%d", &numbers[i][0], &numbers[i][1]); err != nil {
			return false
		}
	}
	return slices.Compare(numbers[0][:], numbers[1][:]) < 0
}
