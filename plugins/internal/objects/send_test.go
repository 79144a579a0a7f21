package objects_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	ot "github.com/fairlead-io/fairlead/plugins/internal/objects/objecttest"
	"github.com/fairlead-io/fairlead/sdk"
)

func probe(t *testing.T, p sdk.Prober, m *sdk.Message, want sdk.Arrival) {
	t.Helper()
	got, err := p.Probe(t.Context(), m)
	ot.Check(t, err)
	ot.Equal(t, got, want)
}

func TestIfExists(t *testing.T) {
	for _, test := range []struct {
		mode, result string
		contents     []string
	}{
		{"replace", "success", []string{"ours"}},
		{"rename", "success", []string{"ours", "theirs"}},
		{"fail", "retryable", []string{"theirs"}},
	} {
		t.Run(test.mode, func(t *testing.T) {
			withStore(t, func(t *testing.T, s *memStore) {
				p := newPort(t, s, ot.Properties{"name": "a.txt", "if_exists": test.mode})
				m := message("ours")
				s.writeBefore("Put", "out/a.txt", "theirs")
				wantKind(t, p.Send(t.Context(), m), "busy")
				s.holds(t, "theirs")
				wantKind(t, p.Send(t.Context(), m), test.result)
				s.holds(t, test.contents...)
				ot.Equal(t, m.Replaced() != "", test.mode == "replace")
			})
		})
	}
}

func TestOlderMessageDoesNotReplaceANewerOne(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		p := newPort(t, s, fixedName)
		older := message("older")
		ot.Check(t, p.Send(t.Context(), message("newer")))
		ot.Check(t, p.Send(t.Context(), older))
		s.holds(t, "newer")
		ot.Equal(t, older.Replaced(), "out/a.txt")
	})
}

func TestAttachmentUnderItsBareIDCountsAsArrival(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		m := message("invoice")
		m.Context = map[string]string{"mail.attachment": "a.pdf"}
		ot.Check(t, newPort(t, s, ot.Properties{"name": "{{fairlead.id}}"}).Send(t.Context(), m))
		m.Redelivered = true
		p := newPort(t, s, ot.Properties{})
		probe(t, p, m, sdk.Arrived)
		ot.Check(t, p.Send(t.Context(), m))
		s.holds(t, "invoice")
	})
}

func TestResendAfterALostResponseDoesNotDuplicate(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		renames := ot.Properties{"name": "a.txt", "if_exists": "rename"}
		m := message("ours")
		s.set("out/a.txt", "theirs", nil)
		s.loseResponse("Put")
		wantKind(t, newPort(t, s, renames).Send(t.Context(), m), "retryable")
		delete(s.objects, "out/a.txt") // the preferred name is free again
		m.Redelivered = true
		ot.Check(t, newPort(t, s, renames).Send(t.Context(), m))
		s.holds(t, "ours")
	})
}

func TestProbeNeedsTheDeliveryIDAsProof(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		p := newPort(t, s, fixedName)
		m := message("same")
		s.loseResponse("Put")
		wantKind(t, p.Send(t.Context(), m), "retryable")
		probe(t, p, m, sdk.Arrived)
		probe(t, p, m.WithDeliveryID(message("").ID), sdk.Unknown)
		clear(s.objects) // a consumer takes the object
		probe(t, p, m, sdk.Unknown)
	})
}

func TestProbeTrustsOnlyARecentFailedFirstAttempt(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		s.set("out/a.txt", "theirs", nil)
		p := newPort(t, s, ot.Properties{"name": "a.txt", "if_exists": "fail"})
		m := message("ours")
		wantKind(t, p.Send(t.Context(), m), "retryable")
		probe(t, p, m, sdk.Absent)

		wantKind(t, p.Send(t.Context(), m), "retryable")
		time.Sleep(time.Minute) // another node may have sent it since
		probe(t, p, m, sdk.Unknown)

		m.Redelivered = true
		wantKind(t, p.Send(t.Context(), m), "retryable")
		probe(t, p, m, sdk.Unknown)
	})
}

func TestLargeMessageArrivesWholeOrNotAtAll(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		content := strings.Repeat("x", 8<<20) + "second part"
		p := newPort(t, s, nil)
		m := message(content)
		s.fail("PutPart", errLost)
		wantKind(t, p.Send(t.Context(), m), "disconnected")
		for _, wrongBy := range []int{-1, 1} {
			m.Body().Size = int64(len(content) + wrongBy)
			wantKind(t, p.Send(t.Context(), m), "retryable")
		}
		s.holds(t)
		m.Body().Size = int64(len(content))
		ot.Check(t, p.Send(t.Context(), m))
		s.holds(t, content)
		ot.Equal(t, len(s.uploads), 0)
	})
}

func TestSendDoesNotCreateAMissingBucket(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		s.fail("List", response(http.StatusNotFound, objects.BadEndpoint))
		wantKind(t, newPort(t, s, nil).Send(t.Context(), message("x")), "disconnected")
		s.holds(t)
	})
}

func TestOnlyADefiniteRefusalRulesOutArrival(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		for want, failures := range map[string][]error{
			"retryable":    {response(http.StatusInternalServerError, 0), objects.GatewayError(http.StatusNotFound)},
			"disconnected": {errDenied, response(http.StatusUnauthorized, 0), response(http.StatusNotImplemented, 0)},
			"permanent":    {response(http.StatusBadRequest, objects.Invalid)},
			"throttled":    {response(http.StatusTooManyRequests, 0)},
		} {
			for _, failure := range failures {
				s.fail("Put", failure)
				wantKind(t, newPort(t, s, nil).Send(t.Context(), message("x")), want)
			}
		}
	})
}

func TestWriteOnlyPortLeavesALostResponseInDoubt(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		properties, err := ot.Decode[objects.Port](ot.Properties{"write_only": true})
		ot.Check(t, err)
		p := service.NewSink(properties, s, env).(sdk.Prober)
		m := message("x")
		m.Body().Size = 5001 << 20
		wantKind(t, p.Send(t.Context(), m), "permanent")
		m.Body().Size = 2
		wantKind(t, p.Send(t.Context(), m), "retryable")
		probe(t, p, m, sdk.Absent)

		m.Body().Size = 1
		s.loseResponse("Overwrite")
		wantKind(t, p.Send(t.Context(), m), "retryable")
		probe(t, p, m, sdk.Unknown)
		ot.Equal(t, s.calls, "[List Overwrite]") // the listing checks the bucket's name
	})
}

func TestWriteOnlyRequiresReplace(t *testing.T) {
	p := objects.Port{WriteOnly: true, IfExists: "rename"}
	ot.Equal(t, strings.Contains(fmt.Sprint(p.Problems(nil)), "conflicts with if_exists"), true)
}
