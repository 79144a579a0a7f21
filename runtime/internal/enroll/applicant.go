// Package enroll gets a node with an empty data directory its first credentials, using only
// cluster.secret and cluster.founders. It automates `cluster init` and `cluster join`.
//
// The node asks every founder for its status. If one belongs to a cluster, the node joins it. If all
// confirm that they know of no cluster, the one with the lowest name creates it. Otherwise the node
// waits: a founder that does not answer may have the only copy of a cluster.
//
// [Renew] gives a node new credentials if its certificate has expired.
//
// The only durable step is one atomic write of the credentials, so a node may crash at any time.
// The secret only authenticates these requests. No key of the cluster is derived from it.
package enroll

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
)

// Status is a node's answer to an applicant.
type Status struct {
	Node    string `json:"node"`
	Witness bool   `json:"witness,omitempty"`
	// Member is set if the node belongs to a cluster.
	Member bool `json:"member,omitempty"`
	// Empty confirms that the node has no cluster and has not seen one since it started.
	Empty bool `json:"empty,omitempty"`
	// Process distinguishes two applicants that have the same name.
	Process string `json:"process,omitempty"`
	// Founders is an applicant's cluster.founders, sorted.
	Founders []string `json:"founders,omitempty"`
}

// Applicant decides whether an empty node joins a cluster or creates one. Safe for concurrent use.
type Applicant struct {
	// Self describes this node. Member and Empty must not be set.
	Self Status
	// Ask returns the status of the node at an address.
	Ask func(ctx context.Context, address string) (Status, error)
	// Join gets credentials from the member at an address. Create generates those of a new cluster.
	// Both store them.
	Join   func(ctx context.Context, address string) error
	Create func() error

	// sawCluster is set before Join is called, so the node never claims to be empty while
	// credentials are on their way to it.
	sawCluster atomic.Bool
}

// Status returns this node's answer to other applicants.
func (a *Applicant) Status() Status {
	s := a.Self
	s.Empty = !a.sawCluster.Load()
	return s
}

// answer is the result of asking one founder.
type answer struct {
	Status
	address string
	err     error
}

// Try makes one attempt. It returns nil if the node now has credentials, or else why it must wait.
func (a *Applicant) Try(ctx context.Context) error {
	answers := a.askFounders(ctx)
	var refusals []error
	for _, founder := range answers {
		if founder.err != nil || !founder.Member {
			continue
		}
		a.sawCluster.Store(true)
		err := a.Join(ctx, founder.address)
		if err == nil {
			return nil
		}
		refusals = append(refusals, fmt.Errorf("the cluster exists, but %s cannot admit this node yet: %w", founder.Node, err))
	}
	if len(refusals) > 0 {
		return errors.Join(refusals...)
	}
	if err := a.checkAllEmpty(answers); err != nil {
		return err
	}
	if err := a.checkIsCreator(answers); err != nil {
		return err
	}
	return a.Create()
}

func (a *Applicant) askFounders(ctx context.Context) []answer {
	answers := make([]answer, len(a.Self.Founders))
	var requests sync.WaitGroup
	for i, address := range a.Self.Founders {
		requests.Go(func() {
			status, err := a.Ask(ctx, address)
			answers[i] = answer{status, address, err}
		})
	}
	requests.Wait()
	return answers
}

// checkAllEmpty returns nil if the founders are distinct nodes that agree that there is no cluster.
func (a *Applicant) checkAllEmpty(answers []answer) error {
	var problems []error
	addresses := map[string]string{} // by node
	for _, founder := range answers {
		switch other := addresses[founder.Node]; {
		case founder.err != nil:
			problems = append(problems, fmt.Errorf("founder %s did not answer: %w", founder.address, founder.err))
			continue
		case !founder.Empty:
			problems = append(problems, fmt.Errorf("%s has seen an existing cluster; if you deleted that cluster, restart %[1]s", founder.Node))
		case !slices.Equal(founder.Founders, a.Self.Founders):
			problems = append(problems, fmt.Errorf("%s has a different cluster.founders; use the same list on every node", founder.Node))
		case other != "":
			// A stale DNS record can lead to an empty node and hide the one that has the cluster.
			problems = append(problems, fmt.Errorf("%s and %s both answer as %s; check node.name and cluster.founders", other, founder.address, founder.Node))
		}
		addresses[founder.Node] = founder.address
	}
	return errors.Join(problems...)
}

// checkIsCreator returns nil if this node is the founder with the lowest name. Witnesses do not
// count, because they cannot hold the key for the cluster's secrets.
func (a *Applicant) checkIsCreator(answers []answer) error {
	var creator Status
	for _, founder := range answers {
		lowest := creator.Node == "" || founder.Node < creator.Node
		if lowest && !founder.Witness {
			creator = founder.Status
		}
	}
	switch {
	case creator.Node == "":
		return errors.New("all founders are witnesses; add a member to cluster.founders")
	case creator.Process != a.Self.Process:
		return fmt.Errorf("%s has not created the cluster yet", creator.Node)
	}
	return nil
}
