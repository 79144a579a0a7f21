package raftfix

import (
	"reflect"

	"github.com/hashicorp/raft"
)

// Await waits until raft completes a future or done is closed.
//
// Raft never responds to an entry that is queued for the state machine at shutdown. Its futures
// have a ShutdownCh field that ends the wait, but raft does not set it for entries, and their type
// is unexported. Setting it here is no data race, because only the future's Error method reads it.
func Await(f raft.Future, done chan struct{}) error {
	future := reflect.Indirect(reflect.ValueOf(f))
	if future.Kind() != reflect.Struct {
		return f.Error()
	}
	field := future.FieldByName("ShutdownCh")
	assignable := field.CanSet() && field.Type() == reflect.TypeOf(done)
	if assignable && field.IsNil() {
		field.Set(reflect.ValueOf(done))
	}
	return f.Error()
}
