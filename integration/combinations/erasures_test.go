package combinations

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// An input's number is its order number, and the letters after it are its customer. Inputs of two sizes
// make one customer's name the start of another's.

// customerSize is the length of the erased customer's name.
const customerSize = 30

var extractStep = tree{"step": "extract", "with": tree{
	"format": "csv", "header": false, "delimiter": " ", "properties": tree{"order": "1", "customer": "3"},
}}

// generateErasures kills nodes while orders are in their steps, and has a port refuse some.
func generateErasures(seed uint64) scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 0)), d: tree{}, s: scenario{Nodes: 1 + 2*int(seed%2)}}
	set(g.d, hosts+"."+mainHost, tree{"clustered": true})
	l, p := g.addPlainFlow(pick(g, "file", "sftp"), pick(g, "file", "sftp"))
	l["track"] = "content"
	splits := seed%4 >= 2
	if splits {
		addStep(l, splitStep(1))
	}
	addStep(l, extractStep)
	if splits {
		addStep(l, failingStep)
		l["on_bad_part"] = "fail_part"
		l["failed_to"], _ = g.add(ports, "file", "errors")
	}
	addStep(l, encryptStep)
	g.s.Deployment = clone(g.d)

	put := func(size int) event { return event{Do: "put", At: text(l, "at"), Count: 52, Size: size, Lines: splits} }
	kill := event{Do: "kill", At: mainHost, After: 5, Part: pick(g, "", "runtime"), Failover: g.chance(50)}
	g.emit(put(customerSize), kill, put(customerSize+1), kill, event{Do: "settle"})
	g.emit(event{Do: "reject", At: text(p, "at")}, put(customerSize), event{Do: "settle"}, event{Do: "discard"}, event{Do: "accept", At: text(p, "at")})
	return g.s
}

func (r *run) extractsOrders() bool {
	return anyLocation(r.deployment(), func(l tree) bool { return hasStep(l, extractStep) })
}

// checkSearches requires that an order number finds one message. checkProof has verified its outcome.
func (r *run) checkSearches() error {
	for _, in := range r.inputs {
		var list *api.MessageList
		err := r.command(func(ctx context.Context, c *api.Client) (err error) {
			list, err = c.Messages(ctx, api.MessageFilter{Search: fmt.Sprintf("#%06d", in.number)})
			return err
		})
		if err != nil {
			return err
		}
		lostInCrash := len(list.Messages) == 0 && list.Coverage.IsIncomplete()
		if len(list.Messages) != 1 && !lostInCrash {
			r.report(miscounted, "a search for %s finds %d messages: %+v", in, len(list.Messages), list.Messages)
		} else if !lostInCrash && list.Messages[0].State == apitypes.MessageUnknown {
			r.report(miscounted, "the message of %s is unknown", in)
		}
	}
	return nil
}

// checkErasure erases one customer while a node is killed, and compares what the API returns before and after.
func (r *run) checkErasure() error {
	customer := strings.Fields(string(content(1, customerSize)))[2]
	before, err := r.readEverything(nil)
	if err != nil {
		return err
	}
	var erasedByID []string
	erase := func(ctx context.Context, c *api.Client) error {
		request := apitypes.EraseRequest{Filter: api.MessageFilter{Search: customer}}
		preview, err := c.PreviewErase(ctx, request)
		if err != nil {
			return err
		}
		for _, m := range preview.Messages {
			request.IDs = append(request.IDs, m.ID)
		}
		for _, m := range preview.Unexamined { // as the command advises
			if hasCustomer(before[m.ID], customer) {
				erasedByID = append(erasedByID, m.ID)
				_, err := c.EraseMessages(ctx, apitypes.EraseRequest{Filter: api.MessageFilter{ID: m.ID}, IDs: []string{m.ID}})
				return errors.Join(err, errors.New("erased an unexamined copy"))
			}
		}
		reply, err := c.EraseMessages(ctx, request)
		if err == nil && (len(reply.Unconfirmed) > 0 || reply.Unfinished > 0 || !preview.Coverage.Complete) {
			err = fmt.Errorf("the erasure is incomplete: %+v", reply)
		}
		return err
	}
	var interrupted sync.WaitGroup
	interrupted.Go(func() { _ = testcluster.Call(r.ctx, r.cluster.Nodes[0], erase) })
	err = r.kill(event{At: mainHost})
	interrupted.Wait()
	if err = errors.Join(err, r.command(erase)); err != nil {
		return err
	}
	after, err := r.readEverything(keys(before))
	r.compareErased(before, after, customer, erasedByID)
	return err
}

func (r *run) compareErased(before, after map[string][]byte, customer string, erasedByID []string) {
	erased := 0
	for id, was := range before {
		switch {
		case hasCustomer(after[id], customer):
			r.report(leaked, "message %s still has the erased customer: %s", id, after[id])
		case hasCustomer(was, customer):
			erased++
		case isPartOf(was, erasedByID): // a file that is erased by its ID takes all of its parts with it
		case !slices.Equal(customersIn(was), customersIn(after[id])):
			r.report(leaked, "message %s of another customer was %s, and is now %s", id, was, after[id])
		}
	}
	if erased == 0 {
		r.report(failed, "no message had the customer")
	}
}

func isPartOf(shown []byte, parents []string) bool {
	return slices.ContainsFunc(parents, func(id string) bool {
		return bytes.Contains(shown, fmt.Appendf(nil, `"fairlead.parent_id":%q`, id))
	})
}

// customersIn returns each occurrence of a customer's name.
func customersIn(data []byte) []string {
	words := strings.FieldsFunc(string(data), func(c rune) bool { return c < 'a' || c > 'z' })
	return slices.DeleteFunc(words, func(word string) bool { return len(word) < customerSize })
}

func hasCustomer(data []byte, customer string) bool {
	return slices.Contains(customersIn(data), customer)
}

// readEverything returns what all nodes show of each message, and of those with the given IDs.
func (r *run) readEverything(ids []string) (map[string][]byte, error) {
	shown := map[string][]byte{}
	for _, state := range []string{"", apitypes.MessageNotSent} {
		err := r.command(func(ctx context.Context, c *api.Client) error {
			list, err := c.Messages(ctx, api.MessageFilter{State: state, History: true, Limit: api.MaxMessages})
			if err != nil {
				return err
			}
			for _, m := range list.Messages {
				ids = append(ids, m.ID)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	slices.Sort(ids)
	for i, id := range slices.Compact(ids) {
		err := testcluster.Call(r.ctx, r.cluster.Nodes[i%len(r.cluster.Nodes)], func(ctx context.Context, c *api.Client) error {
			m, err := c.Message(ctx, id)
			if err != nil {
				return err
			}
			shown[id], _ = json.Marshal(m)
			if stored, err := c.Content(ctx, id, 0); err == nil { // parts and erased messages have none
				defer stored.Body.Close()
				data, _ := io.ReadAll(stored.Body)
				shown[id] = bytes.Join([][]byte{shown[id], data}, []byte(" "))
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return shown, nil
}
