package main

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/testlog"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func send(t *testing.T, properties map[string]any, contents ...string) {
	t.Helper()
	data, err := json.Marshal(properties)
	if err != nil {
		t.Fatal(err)
	}
	p, err := sdk.DecodeProperties[sendProperties](data)
	if err != nil {
		t.Fatal(err)
	}
	k, err := openSink(t.Context(), p, sdk.Env{Endpoint: "out", Log: testlog.New(t)})
	if err != nil {
		t.Fatal(err)
	}
	defer k.Close()
	for _, content := range contents {
		id, err := uuid.NewV7()
		if err != nil {
			t.Fatal(err)
		}
		m := &sdk.Message{
			ID: id.String(), Context: map[string]string{"smb.modified": "2020-02-29T01:02:03Z"},
			Parts: []sdk.MessagePart{sdk.InlinePart("body", "", []byte(content))},
		}
		if err := k.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
	}
}

func TestMessagesAreAppendedAndFilesKeepTheirTime(t *testing.T) {
	s := startSamba(t)
	send(t, s.with(map[string]any{"name": "log", "if_exists": "append"}), "one\n", "two\n", "three\n")
	if got, err := os.ReadFile(s.path("log")); string(got) != "one\ntwo\nthree\n" {
		t.Errorf("the file has %q, %v", got, err)
	}
	send(t, s.with(map[string]any{"name": "kept", "keep_time": true}), "x")
	info, err := os.Stat(s.path("kept"))
	if want := time.Date(2020, 2, 29, 1, 2, 3, 0, time.UTC); err != nil || !info.ModTime().Equal(want) {
		t.Errorf("the file has the time %v, %v, want %v", info.ModTime(), err, want)
	}
}

func TestExamineReportsConnection(t *testing.T) {
	s := startSamba(t)
	steps := adaptertest.Examine(t, adapter(), true, s.with(nil)).GetSteps()
	if len(steps) == 0 || !strings.Contains(steps[0].GetDetail(), s.Address(0)+" as "+s.Info["user"]) {
		t.Errorf("steps are %v", steps)
	}
}
