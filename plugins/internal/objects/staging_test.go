package objects_test

import (
	"maps"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	ot "github.com/fairlead-io/fairlead/plugins/internal/objects/objecttest"
	"github.com/fairlead-io/fairlead/sdk"
)

var (
	arrived  = sdk.Publication{Arrival: sdk.Arrived}
	inferred = sdk.Publication{Arrival: sdk.Arrived, Inferred: true}
	inDoubt  = sdk.Publication{Arrival: sdk.Unknown}
)

// staged is a message with its receipt, and the port that staged it.
type staged struct {
	port    port
	message *sdk.Message
	receipt string
}

func stage(t *testing.T, p port, m *sdk.Message) staged {
	t.Helper()
	receipt, err := p.Stage(t.Context(), m)
	ot.Check(t, err)
	return staged{p, m, receipt}
}

// publish makes the first attempt to publish the message.
func (m staged) publish(t *testing.T) error {
	_, err := m.port.Publish(t.Context(), m.message, m.receipt, false)
	return err
}

// republish publishes the message as a new owner does, which cannot rule out an earlier attempt.
func (m staged) republish(t *testing.T, p port, want sdk.Publication) {
	t.Helper()
	got, err := p.Publish(t.Context(), m.message, m.receipt, true)
	ot.Check(t, err)
	ot.Equal(t, got, want)
}

func (m staged) abort(t *testing.T, want sdk.Arrival) {
	t.Helper()
	got, err := m.port.Abort(t.Context(), m.receipt)
	ot.Check(t, err)
	ot.Equal(t, got, want)
}

func TestNewOwnerPublishesAStagedMessage(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		m := stage(t, newPort(t, s, nil), message("x"))
		s.holds(t)
		next := newPort(t, s, nil)
		for range 2 { // both calls are idempotent
			m.republish(t, next, arrived)
			ot.Check(t, next.Release(t.Context(), m.receipt))
		}
		s.holds(t, "x")
		ot.Equal(t, len(s.uploads), 0)
	})
}

func TestMarkerProvesAConsumedMessageFor12Hours(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		m := stage(t, newPort(t, s, nil), message("x"))
		s.loseResponse("Complete")
		wantKind(t, m.publish(t), "retryable")
		clear(s.objects) // a consumer takes the object
		time.Sleep(12*time.Hour - time.Second)
		m.republish(t, newPort(t, s, nil), inferred)
		time.Sleep(time.Second)
		m.republish(t, newPort(t, s, nil), inDoubt)
		s.holds(t)
	})
}

func TestRemovedUploadDoesNotCountAsPublished(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		m := stage(t, newPort(t, s, nil), message("x"))
		clear(s.uploads) // a cleanup job runs
		wantKind(t, m.publish(t), "permanent")
		m.republish(t, newPort(t, s, nil), inDoubt)
		m.abort(t, sdk.Unknown)
	})
}

func TestUploadDiscardedByAnotherWriteDoesNotCountAsPublished(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		properties, err := ot.Decode[objects.Port](fixedName)
		ot.Check(t, err)
		p := objects.Service{DiscardsUploads: true}.NewSink(properties, s, env).(port)
		m := stage(t, p, message("x"))
		maps.DeleteFunc(s.uploads, func(_ string, u memUpload) bool { return u.Key == "a.txt" }) // the marker stays
		m.republish(t, p, inDoubt)
	})
}

func TestGatewayPageDoesNotCountAsEvidence(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		m := stage(t, newPort(t, s, nil), message("x"))
		for _, method := range []string{"Parts", "Stat", "Uploads"} {
			s.fail(method, objects.GatewayError(http.StatusNotFound))
			_, err := m.port.Publish(t.Context(), m.message, m.receipt, true)
			wantKind(t, err, "disconnected")
		}
		m.republish(t, m.port, arrived)
		s.holds(t, "x")
	})
}

func TestPublishSparesAnObjectWrittenAfterStaging(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		m := stage(t, newPort(t, s, fixedName), message("ours"))
		s.set("out/a.txt", "theirs", nil)
		wantKind(t, m.publish(t), "busy")
		s.holds(t, "theirs")
		ot.Equal(t, len(s.uploads), 0)
	})
}

func TestAbortReportsWhetherTheMessageArrived(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		p := newPort(t, s, nil)
		stage(t, p, message("aborted")).abort(t, sdk.Absent)

		m := stage(t, p, message("published"))
		ot.Check(t, m.publish(t))
		m.abort(t, sdk.Arrived)

		late := message("completed during the abort")
		s.before["Abort"] = func() error {
			s.set("out/"+late.ID, "late", map[string]string{"fairleadid": late.ID})
			return nil
		}
		stage(t, p, late).abort(t, sdk.Arrived)
		s.holds(t, "published", "late")
		ot.Equal(t, len(s.uploads), 0)
	})
}

func TestInterruptedAbortDoesNotCountAsPublished(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		m := stage(t, newPort(t, s, nil), message("x"))
		s.loseResponse("Abort")
		_, err := m.port.Abort(t.Context(), m.receipt)
		wantKind(t, err, "disconnected")
		m.republish(t, newPort(t, s, nil), inDoubt)
		s.holds(t)
	})
}

func TestBatchMarkerProvesOnlyPublishedMessages(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		p := newPort(t, s, nil)
		batch := uuid.NewString()
		ot.Check(t, p.Mark(t.Context(), batch))
		member := message("x")
		member.SetMarker(batch)
		m := stage(t, p, member)
		published := func() bool {
			got, err := newPort(t, s, nil).Published(t.Context(), batch, m.receipt)
			ot.Check(t, err)
			return got
		}
		ot.Equal(t, published(), false)
		ot.Check(t, m.publish(t))
		clear(s.objects)
		ot.Equal(t, published(), true)
		ot.Check(t, p.Unmark(t.Context(), batch, m.receipt))
		ot.Equal(t, published(), false)
	})
}

func TestCleanupRemovesOnlyItsOwnAbandonedUploads(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		foreign, err := s.Begin(t.Context(), objects.Write{Key: "out/a.txt"})
		ot.Check(t, err)
		stage(t, newPort(t, s, fixedName), message("never retried"))
		time.Sleep(8 * 24 * time.Hour)
		pending := stage(t, newPort(t, s, nil), message("pending"))
		retried := message("retried")
		stage(t, newPort(t, s, fixedName), retried)
		retried.Attempted = true
		ot.Check(t, newPort(t, s, fixedName).Send(t.Context(), retried))
		pending.abort(t, sdk.Absent) // Absent means that its upload still existed
		ot.Equal(t, slices.Collect(maps.Keys(s.uploads)), []string{foreign.ID})
	})
}

var errInternal = response(http.StatusInternalServerError, 0)

func TestCompletionIsRepeatedAfterAServerError(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		m := stage(t, newPort(t, s, nil), message("x"))
		s.fail("Complete", errInternal)
		s.fail("Parts", errInternal)
		ot.Check(t, m.publish(t))
		s.holds(t, "x")
	})
}

func TestServerErrorAfterCompletionCausesNoDuplicate(t *testing.T) {
	for _, inspection := range []error{nil, errDenied} {
		withStore(t, func(t *testing.T, s *memStore) {
			m := stage(t, newPort(t, s, nil), message("x"))
			s.after["Complete"] = func() error {
				clear(s.objects) // a consumer takes the object
				return errInternal
			}
			s.fail("Parts", inspection)
			ot.Equal(t, sdk.IsUnanswered(m.publish(t)), true)
			m.republish(t, m.port, inferred)
			s.holds(t)
		})
	}
}

func TestServerErrorLeavesAnUnstagedSendUnanswered(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		s.fail("Put", errInternal)
		ot.Equal(t, sdk.IsUnanswered(newPort(t, s, nil).Send(t.Context(), message("x"))), true)
	})
}

func TestUploadThatCannotBeListedIsInDoubt(t *testing.T) {
	for _, denied := range [][]string{{"Parts"}, {"Uploads"}, {"Parts", "Uploads", "Abort"}} {
		withStore(t, func(t *testing.T, s *memStore) {
			s.deny(denied...)
			p := newPort(t, s, nil)
			m := stage(t, p, message("published"))
			ot.Check(t, m.publish(t))
			m.republish(t, p, arrived)

			m = stage(t, p, message("pending"))
			m.republish(t, p, inDoubt)
			probe(t, p, m.message, sdk.Unknown)

			m = stage(t, p, message("never attempted"))
			m.port = newPort(t, s, nil)
			ot.Check(t, m.publish(t))
			probe(t, m.port, m.message, sdk.Absent)
			s.holds(t, "published")
		})
	}
}

func TestRevokedAccessLeavesNoMessageInDoubt(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		m := stage(t, newPort(t, s, nil), message("x"))
		s.deny("Parts", "Stat", "Uploads", "Abort")
		_, err := m.port.Publish(t.Context(), m.message, m.receipt, true)
		wantKind(t, err, "disconnected")
		s.deny()
		m.republish(t, m.port, arrived)
	})
}

func TestPermissionAlertClearsAfterAGrant(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		s.deny("Abort")
		warned := make(chan bool)
		go objects.WatchPermissions(t.Context(), newPort(t, s, nil), func(text string) { warned <- text != "" })
		ot.Equal(t, <-warned, true)
		s.deny()
		granted := time.Now()
		ot.Equal(t, <-warned, false)
		ot.Equal(t, time.Since(granted), 5*time.Minute)
	})
}

func TestPermissionsAreCheckedSoonAfterAnOutage(t *testing.T) {
	for _, failure := range []error{errLost, response(http.StatusInternalServerError, 0)} {
		withStore(t, func(t *testing.T, s *memStore) {
			s.deny("Abort")
			s.fail("Uploads", failure)
			started := time.Now()
			warned := make(chan bool)
			go objects.WatchPermissions(t.Context(), newPort(t, s, nil), func(text string) { warned <- text != "" })
			ot.Equal(t, <-warned, true)
			ot.Equal(t, time.Since(started), 30*time.Second)
		})
	}
}
