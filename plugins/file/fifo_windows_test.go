package main

import "testing"

func mkfifo(t *testing.T, _ string) error {
	t.Skip("Windows has no FIFOs")
	return nil
}
