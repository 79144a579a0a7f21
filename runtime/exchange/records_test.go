package exchange

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// recordWorld has items such as a1 and a2, which are versions of the record a.
type recordWorld struct {
	*world
	recurring bool // the items are an API's records instead of files
	e         *Exchange
	s         *source
}

func withRecords(t *testing.T, location func(*Location), test func(w *recordWorld)) {
	t.Helper()
	race.Synctest(t, func(t *testing.T) {
		w := &recordWorld{world: newWorld(t)}
		w.location = location
		w.moveTo("node-a")
		defer func() { w.e.Close() }()
		test(w)
	})
}

// moveTo drains the owner, if there is one, and starts the location on a node.
func (w *recordWorld) moveTo(node string) {
	if w.e != nil {
		ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
		defer cancel()
		w.e.Drain(ctx)
		w.s.end()
		w.e.Close()
	}
	w.node = node
	w.e, w.s = w.owner(map[string]PortPolicy{"out": retrying(1000)})
}

// write overwrites files, and polls.
func (w *recordWorld) write(keys ...string) {
	w.mu.Lock()
	for _, key := range keys {
		maps.DeleteFunc(w.items, func(other, _ string) bool { return other[0] == key[0] })
		w.items[key] = key
	}
	w.mu.Unlock()
	w.poll(3)
}

// poll lists the files once a second.
func (w *recordWorld) poll(times int) {
	for range times {
		l := &adapterpb.Listing{Location: "in", Final: true}
		w.mu.Lock()
		for _, key := range slices.Sorted(maps.Keys(w.items)) {
			item := &adapterpb.Item{Key: key, Record: key[:1], Kept: w.kept, Context: map[string]string{"file.path": key[:1], "version": key}}
			if item.Recurring = w.recurring; w.recurring {
				delete(item.Context, "file.path")
			}
			l.Items = append(l.Items, item)
		}
		w.mu.Unlock()
		w.e.Handle(w.s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: l}})
		time.Sleep(time.Second)
	}
	waitIdle()
}

// publish offers a broker's messages.
func (w *recordWorld) publish(keys ...string) {
	for _, key := range keys {
		w.mu.Lock()
		w.items[key] = key
		w.mu.Unlock()
		offer := offerOf(key, 2)
		offer.GetOffer().Item.Record = key[:1]
		w.e.Handle(w.s, offer)
	}
	waitIdle()
}

// failSends fails the messages whose content has a prefix. A nil error lets all of them arrive.
func (w *recordWorld) failSends(prefix string, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fail = func(_ string, m *Message) error {
		if strings.HasPrefix(string(m.GetParts()[0].GetInline()), prefix) {
			return err
		}
		return nil
	}
}

func (w *recordWorld) wantArrivals(want ...string) {
	w.t.Helper()
	if got := w.contents("out"); !slices.Equal(got, want) {
		w.t.Fatalf("%v arrived, want %v", got, want)
	}
}

func (w *recordWorld) wantOvertaken(key string, want bool) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	f := w.machine.State().GetLocations()["in"].GetFates()[key]
	if f.GetState() != pb.Fate_SUSPENDED || items.IsOvertaken(f) != want {
		w.t.Fatalf("%s is %v with %v, want it suspended, and overtaken: %v", key, f.GetState(), f.GetContext(), want)
	}
}

var (
	errTryLater = &AdapterError{Kind: adapterpb.Error_RETRYABLE, Text: "500"}
	errInvalid  = &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "400"}
)

func TestNewVersionWaitsAndOtherRecordsContinue(t *testing.T) {
	for name, location := range map[string]func(*Location){
		"default":       nil,
		"at least once": func(l *Location) { l.AtLeastOnce = true },
		"order_by separates the versions": func(l *Location) {
			l.Ordered = true
			l.Lane = func(p map[string]string) (string, error) { return p["version"], nil }
		},
	} {
		t.Run(name, func(t *testing.T) {
			withRecords(t, location, func(w *recordWorld) {
				w.failSends("a1", errTryLater)
				w.write("a1")
				w.write("a2", "b1")
				w.poll(60)
				w.wantArrivals("b1")
				w.failSends("", nil)
				time.Sleep(5 * time.Minute)
				w.wantArrivals("b1", "a1", "a2")
			})
		})
	}
}

func TestRecordOrderCanBeTurnedOff(t *testing.T) {
	withRecords(t, func(l *Location) { l.IgnoresRecords = true }, func(w *recordWorld) {
		w.failSends("a1", errTryLater)
		w.write("a1")
		w.write("a2")
		w.poll(60)
		w.wantArrivals("a2")
	})
}

func TestEveryOverwrittenVersionSurvivesAnOutageAndARestart(t *testing.T) {
	for _, atLeastOnce := range []bool{false, true} {
		withRecords(t, func(l *Location) { l.AtLeastOnce = atLeastOnce }, func(w *recordWorld) {
			w.setPortsDown(true)
			for _, key := range []string{"a1", "a2", "a3", "a4"} {
				w.write(key)
			}
			w.moveTo("node-a")
			w.setPortsDown(false)
			w.poll(20)
			w.wantArrivals("a1", "a2", "a3", "a4")
			w.keepsNothing("at the end")
			if n := w.events("possible-duplicate"); n > 0 && !atLeastOnce {
				w.t.Errorf("%d possible duplicates were reported", n)
			}
		})
	}
}

func TestStoredVersionIsTheOnlyCopyOnceItsSourceLacksIt(t *testing.T) {
	withRecords(t, nil, func(w *recordWorld) {
		w.setPortsDown(true)
		for overwritten, key := range []string{"a1", "a2", "a3"} {
			w.write(key)
			w.poll(20)
			if locations, _ := w.e.States(); locations[0].KeptOn["node-a"] != overwritten {
				t.Errorf("after %s, the only copies are %v, want %d", key, locations[0].KeptOn, overwritten)
			}
		}
	})
}

func TestVersionOnAFormerOwnerDoesNotOverwriteItsCorrection(t *testing.T) {
	withRecords(t, nil, func(w *recordWorld) {
		w.setPortsDown(true)
		w.write("a1")
		w.write("a2")
		w.moveTo("node-b")
		w.setPortsDown(false)
		w.poll(1)
		w.moveTo("node-a")
		w.poll(20)
		w.wantArrivals("a2")
		w.wantOvertaken("a1", true)
		w.command(w.e, pb.OrderItems_RESUME, "", "a1")
		waitIdle() // the source answers that it lacks a1, before any listing queues the stored copy
		w.poll(10)
		w.wantArrivals("a2", "a1")
	})
}

func TestVersionSavedJustBeforeACrashDoesNotOverwriteItsCorrection(t *testing.T) {
	withRecords(t, nil, func(w *recordWorld) {
		w.setPortsDown(true)
		w.write("a1")
		w.write("a2")
		w.mu.Lock()
		for _, fate := range w.machine.State().GetLocations()["in"].GetFates() {
			fate.KeptOn = "" // the node stops before the ledger knows of its copies
		}
		w.items = map[string]string{"a3": "a3"}
		w.mu.Unlock()
		w.moveTo("node-b")
		w.setPortsDown(false)
		w.poll(1)
		w.moveTo("node-a")
		w.poll(20)
		w.wantArrivals("a3")
		w.wantOvertaken("a1", true)
		w.wantOvertaken("a2", true)
	})
}

func TestSuspendedVersionIsMarkedWhenANewerOnePasses(t *testing.T) {
	for _, ordered := range []bool{false, true} {
		withRecords(t, func(l *Location) { l.Ordered = ordered }, func(w *recordWorld) {
			w.failSends("a1", errInvalid)
			w.publish("a1", "b1")
			w.wantOvertaken("a1", false)
			w.moveTo("node-b")
			w.publish("a2")
			w.wantArrivals("b1", "a2")
			w.wantOvertaken("a1", true)

			w.moveTo("node-a")
			w.command(w.e, pb.OrderItems_RESUME, "", "a1")
			time.Sleep(time.Minute)
			w.wantOvertaken("a1", true) // it has failed again
		})
	}
}

func TestVersionsThatAreResumedTogetherStayInOrder(t *testing.T) {
	withRecords(t, nil, func(w *recordWorld) {
		versions := []string{"a1", "a2", "a3", "a4", "a5", "a6"}
		w.failSends("a", errInvalid)
		w.publish(versions...)
		w.failSends("", nil)
		w.command(w.e, pb.OrderItems_RESUME, "", versions...)
		waitIdle()
		w.wantArrivals(versions...)
	})
}

func TestNewOwnerWaitsForTheRedeliveryOfAVersion(t *testing.T) {
	withRecords(t, nil, func(w *recordWorld) {
		w.setPortsDown(true)
		w.publish("a1", "a2", "a3")
		w.moveTo("node-b")
		w.setPortsDown(false)
		w.publish("a2", "a3")
		w.publish("a1")
		w.wantArrivals("a1", "a2", "a3")
	})
}

func TestCorrectionOfASplitFileWaitsForItsLastPart(t *testing.T) {
	withRecords(t, nil, func(w *recordWorld) {
		w.useSteps(func(*Location) {}, splitting(","))
		w.moveTo("node-a")
		w.failSends("last", errTryLater)
		w.write("a1,last")
		w.write("a2,a2")
		w.poll(60)
		w.wantArrivals("a1")
		w.failSends("", nil)
		w.poll(60)
		w.wantArrivals("a1", "last", "a2", "a2")
	})
}

func TestAPortThatIsDownHoldsNoVersionAtAnother(t *testing.T) {
	for name, add := range map[string]func(*recordWorld, string){
		"files": func(w *recordWorld, key string) { w.write(key) },
		"broker": func(w *recordWorld, key string) {
			w.put(key, key)
			offer := offerOf(key, 2)
			offer.GetOffer().Item.Record = key[:1]
			offer.GetOffer().Content = &adapterpb.Content{Parts: []*adapterpb.Part{resultWith(0, key).GetContent()}}
			w.e.Handle(w.s, offer)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withRecords(t, func(l *Location) { l.Ports = []string{"out", "down"} }, func(w *recordWorld) {
				w.e.SetPorts(portPolicies{"out": {}, "down": stoppedPort})
				versions := []string{"a1", "a2", "a3", "a4"}
				for _, key := range versions {
					add(w, key)
				}
				time.Sleep(10 * time.Minute)
				w.wantArrivals(versions...)
				w.e.SetPorts(portPolicies{"out": {}, "down": {}})
				time.Sleep(time.Minute)
				w.wantArrivals(versions...)
				if got := w.contents("down"); !slices.Equal(got, versions) || w.probes != 0 {
					w.t.Errorf("the other port got %v after %d probes", got, w.probes)
				}
				w.wantLeft("in the end", 0)
			})
		})
	}
}

func TestKeptFileThatIsPutBackIsDeliveredAgain(t *testing.T) {
	for name, putBack := range map[string]func(*recordWorld){
		"same owner": func(w *recordWorld) { w.write("a1") },
		"new owner": func(w *recordWorld) {
			w.moveTo("node-b")
			w.write("a1")
		},
		"without a slot for a long time": func(w *recordWorld) {
			w.setPortsDown(true)
			w.write("b1")
			w.write("a1")
			w.poll(900)
			w.setPortsDown(false)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withRecords(t, func(l *Location) { l.MaxInFlight = 1 }, func(w *recordWorld) {
				w.kept = true
				w.write("a1")
				w.write("a2")
				putBack(w)
				w.poll(60)
				w.moveTo("node-a")
				w.write("a2")
				w.poll(900)
				got := slices.DeleteFunc(w.contents("out"), func(key string) bool { return key == "b1" })
				if want := []string{"a1", "a2", "a1", "a2"}; !slices.Equal(got, want) {
					w.t.Errorf("%v arrived, want %v", got, want)
				}
			})
		})
	}
}

func TestRecordThatChangesBackIsDeliveredAgain(t *testing.T) {
	withRecords(t, func(*Location) {}, func(w *recordWorld) {
		w.kept, w.recurring = true, true
		w.write("a1")
		w.write("a2")
		w.moveTo("node-b")
		w.e.SetLookingSince("in", time.Now()) // as after a deployment
		w.write("a1")
		w.poll(900)
		if got, want := w.contents("out"), []string{"a1", "a2", "a1"}; !slices.Equal(got, want) {
			w.t.Errorf("%v arrived, want %v", got, want)
		}
	})
}

func TestFileThatIsPutBackFollowsItsUnfinishedReplacement(t *testing.T) {
	withRecords(t, nil, func(w *recordWorld) {
		w.kept = true
		w.write("a1")
		w.failSends("a2", errTryLater)
		w.write("a2")
		w.write("a1")
		w.poll(30)
		w.failSends("", nil)
		w.poll(300)
		w.wantArrivals("a1", "a2", "a1")
	})
}

func TestRemovedFileIsComparedWithTheLastVersionOfItsPath(t *testing.T) {
	withRecords(t, nil, func(w *recordWorld) {
		w.write("a1")
		w.write("a2")
		w.write("a1")
		w.wantArrivals("a1", "a2", "a1")
		w.write("a1")
		w.wantArrivals("a1", "a2", "a1")

		// As with a claim, the refused file stays listed beside the next version.
		w.mu.Lock()
		w.items["a3"] = "a3"
		w.mu.Unlock()
		w.poll(10)
		w.wantArrivals("a1", "a2", "a1", "a3")
	})
}
