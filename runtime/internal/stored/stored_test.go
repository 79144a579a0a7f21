package stored

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func listerOf(count int) (*Lister, []apitypes.Message) {
	messages := make([]apitypes.Message, count)
	for i := range messages {
		name := fmt.Sprintf("order-%d.xml", i)
		messages[i] = apitypes.Message{
			ID: uuid.Must(uuid.NewV7()).String(), Location: "in", Key: fmt.Sprint("key:", i), Name: name, Since: time.Unix(int64(i+1), 0),
			Context: map[string]string{
				"http.name": name, "http.method": "POST", "http.path": "/in", "http.remote_address": "10.0.0.1:50000", "http.header.host": "edi.example",
				"http.header.content-type": "text/xml", "http.header.x-api-key": "hunter2", "fairlead.sealed": "k1 c2VhbGVk",
			},
		}
	}
	locations := []Location{{Name: "in", Loaded: true, Messages: messages}, {Name: "loading"}}
	return &Lister{Locations: func() []Location { return locations }, HideCredentials: credential.Names(nil).Properties}, messages
}

func collect(t testing.TB, l *Lister, q Query) (names, loaded []string) {
	t.Helper()
	err := l.Each(t.Context(), q, func(b Batch) error {
		loaded = append(loaded, b.Loaded...)
		for _, m := range b.Messages {
			names = append(names, m.Name)
			if m.State != apitypes.MessageInFlight || m.Context["fairlead.sealed"] != "" || m.Context["http.header.x-api-key"] == "hunter2" {
				t.Errorf("got %+v", m)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return names, loaded
}

func TestListerSelectsAndMasks(t *testing.T) {
	l, messages := listerOf(2)
	for _, c := range []struct {
		query Query
		want  []string
	}{
		{Query{}, []string{"order-0.xml", "order-1.xml"}},
		{Query{Filter: apitypes.MessageFilter{Search: "order"}}, []string{"order-1.xml", "order-0.xml"}},
		{Query{IDs: []string{messages[1].ID}}, []string{"order-1.xml"}},
		{Query{Filter: apitypes.MessageFilter{Search: "hunter2"}}, nil},
		{Query{Filter: apitypes.MessageFilter{Application: "hr"}}, nil},
	} {
		if got, loaded := collect(t, l, c.query); !slices.Equal(got, c.want) || !slices.Equal(loaded, []string{"in"}) {
			t.Errorf("%+v: got %v from %v, want %v", c.query, got, loaded, c.want)
		}
	}
}

func BenchmarkFindOneStored(b *testing.B) {
	for _, count := range []int{3000, 30_000} {
		l, messages := listerOf(count)
		for name, q := range map[string]Query{
			"id":     {IDs: []string{messages[7].ID}},
			"find":   {Filter: apitypes.MessageFilter{Text: "order-7.xml"}},
			"search": {Filter: apitypes.MessageFilter{Search: "order-7.xml"}},
		} {
			b.Run(fmt.Sprint(name, "/", count), func(b *testing.B) {
				for b.Loop() {
					if got, _ := collect(b, l, q); len(got) != 1 {
						b.Fatalf("got %v", got)
					}
				}
			})
		}
	}
}
