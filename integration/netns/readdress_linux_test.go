package netns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// heldPort is an additional send port whose destination answers when the test lets it.
const heldPort = `  held:
    host: intake
    adapter: http
    endpoint: {url: "http://` + hubAddress + `:9000/"}
`

// checkAddressRemovalDrains checks that a request in flight is answered if a deployment removes its
// address and changes nothing else.
func (s *site) checkAddressRemovalDrains(t *testing.T) {
	t.Helper()
	// A busy machine can cost the owner its lease, and with it the request.
	await.Success(t, floatingWithin, func() error { return s.removeAddressDuringRequest(t) })
}

func (s *site) removeAddressDuringRequest(t *testing.T) error {
	t.Helper()
	var tasks sync.WaitGroup
	defer tasks.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), floatingWithin)
	defer cancel()
	arrived, release := make(chan struct{}, 1), make(chan struct{})
	destination := &http.Server{ReadHeaderTimeout: floatingWithin, Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		select {
		case arrived <- struct{}{}:
		default:
		}
		select {
		case <-release:
		case <-ctx.Done():
		}
	})}
	listener, err := net.Listen("tcp", hubAddress+":9000")
	must(t, err)
	defer destination.Close()
	tasks.Go(func() { _ = destination.Serve(listener) })

	before := strings.Replace(fmt.Sprintf(floatingDeployment, s.out), "to: [archive]", "to: [held]", 1) + heldPort
	if err := s.c.Deploy(ctx, "floating.yaml", before); err != nil {
		return err
	}
	owner := s.settled(t)
	answered := make(chan error, 1)
	tasks.Go(func() { _, err := post(ctx, floating4, uuid.NewString(), floatingWithin/4); answered <- err })
	select {
	case <-arrived:
	case err := <-answered:
		return errors.Join(errors.New("the request did not reach the destination"), err)
	}
	tasks.Go(func() { // its effect is awaited below
		after := strings.Replace(before, floating4+", ", "", 1)
		for s.c.Deploy(ctx, "floating.yaml", after) != nil && pause.For(ctx, askWithin) {
			t.Log("the deployment without the address failed; retrying")
		}
	})
	await.Success(t, floatingWithin, func() error {
		if ready(owner, "/hosts/"+host) && runAll(fmt.Sprintf("ip -n %s route get %s from %s", space(owner), hubAddress, floating4)) == nil {
			return fmt.Errorf("node %d has neither started to drain nor removed the address", owner)
		}
		return nil
	})
	close(release)
	if err := <-answered; err != nil {
		return fmt.Errorf("the request in flight got no answer: %w", err)
	}
	await.Success(t, floatingWithin, func() error { _, err := post(ctx, floating6, "after the removal", askWithin); return err })
	return nil
}
