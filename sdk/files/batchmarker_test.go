package files_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

func TestBatchSharesOneMarker(t *testing.T) {
	var calls []string
	p := &process{memory: newMemory(), renameStyle: both, intercept: func(call, _ string, do func() error) error {
		calls = append(calls, call)
		return do()
	}}
	k, marker, ctx := p.open(t, files.Port{Name: template(t, "{{fairlead.id}}")}).(sdk.BatchStager), newMessage(t, "").ID, t.Context()
	err := k.Mark(ctx, marker)
	for range 3 {
		m := newMessage(t, "order")
		m.Context = map[string]string{"fairlead.id": m.ID}
		m.SetMarker(marker)
		receipt := mustStage(t, k, m)
		_, unpublished := k.Publish(ctx, m, receipt, false)
		err = errors.Join(err, unpublished, k.Release(ctx, receipt))
	}
	if err = errors.Join(err, k.Unmark(ctx, marker, "")); err != nil {
		t.Fatal(err)
	}
	each := []string{"create", "write", "sync", "stat", "rename"}
	if want := slices.Concat([]string{"create"}, each, each, each, []string{"remove"}); !slices.Equal(calls, want) || len(p.files) != 3 {
		t.Errorf("calls %q left %q, want %q", calls, p.names(), want)
	}
}

func TestBatchMarkerSurvivesCrashAndCleanup(t *testing.T) {
	forEachCase(t, func(t *testing.T, c stagingCase) {
		for _, cleanup := range []bool{false, true} {
			for n, more := 0, true; more; n++ {
				r := newRun(t, c)
				r.marker = newMessage(t, "").ID
				p := r.process().crashAfter(n)
				_ = r.own(p)
				more = p.calls >= n
				if r.consume(); !cleanup {
					r.finish(fmt.Sprint("crash after call ", n))
					continue
				}
				r.disk.cleanUp()
				err := r.own(r.process())
				if r.consume(); err != nil || r.copies > 1 || r.delivered && r.copies == 0 {
					t.Fatalf("crash after call %d: delivered %v with %d copies, %v", n, r.delivered, r.copies, err)
				}
			}
		}
	})
}

func TestBatchMarkerCountsOnlyWhenNamed(t *testing.T) {
	p, m, ctx := &process{memory: newMemory()}, newMessage(t, "order"), t.Context()
	k, marker := p.open(t, files.Port{}).(sdk.BatchStager), newMessage(t, "").ID
	if err := k.Mark(ctx, marker); err != nil {
		t.Fatal(err)
	}
	m.SetMarker(marker)
	receipt := mustStage(t, k, m)
	if published, err := k.Published(ctx, marker, receipt); published || err != nil {
		t.Fatalf("a staged message counts as published: %v, %v", published, err)
	}
	if _, err := k.Publish(ctx, m, receipt, false); err != nil {
		t.Fatal(err)
	}
	delete(p.files, "out/order.xml")
	if published, err := k.Published(ctx, marker, receipt); !published || err != nil {
		t.Errorf("a consumed message does not count as published: %v", err)
	}
	m.SetMarker("")
	if got, err := k.Publish(ctx, m, receipt, true); got.Arrival != sdk.Unknown || err != nil {
		t.Errorf("outside its batch: %+v, %v, want Unknown", got, err)
	}
}

func TestPortsThatCannotShareMarkers(t *testing.T) {
	for _, port := range []files.Port{
		{Directory: template(t, "out/{{file.name}}")},
		{Placement: files.Placement{KeepTime: true}},
		{Placement: files.Placement{TemporaryNames: files.NamesShort}},
	} {
		if files.NewSink(port, &process{memory: newMemory()}, sdk.Env{}).(sdk.BatchStager).SharesMarkers() {
			t.Errorf("%+v shares markers", port)
		}
	}
}

func TestOverlappingRemovalsOfAMarkerDoNotPauseUploads(t *testing.T) {
	p, marker, overlapped := &process{memory: newMemory()}, newMessage(t, "").ID, false
	k := p.open(t, files.Port{}).(sdk.BatchStager)
	p.intercept = func(call, _ string, do func() error) error {
		if call == "remove" && !overlapped {
			overlapped = true
			ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
			defer cancel()
			_ = k.Unmark(ctx, marker, "") // it may wait for the first removal
		}
		return do()
	}
	if err := errors.Join(k.Mark(t.Context(), marker), k.Unmark(t.Context(), marker, "")); err != nil || !overlapped {
		t.Fatalf("overlapped %v, error %v", overlapped, err)
	}
	mustStage(t, k, newMessage(t, "order"))
}

func TestBrokenUploadInABatchIsRemoved(t *testing.T) {
	p := &process{memory: newMemory(), intercept: func(call, _ string, do func() error) error {
		if call == "write" {
			return errBroke
		}
		return do()
	}}
	k := p.open(t, files.Port{OneTemporary: true}).(sdk.BatchStager)
	m := newMessage(t, "order")
	m.SetMarker(newMessage(t, "").ID)
	if err := k.Mark(t.Context(), m.Marker()); err != nil {
		t.Fatal(err)
	}
	want := p.names()
	if _, err := k.Stage(t.Context(), m); err == nil || !slices.Equal(p.names(), want) {
		t.Errorf("error %v left %q, want only the batch's marker", err, p.names())
	}
}
