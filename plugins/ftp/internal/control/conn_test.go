package control

import (
	"bufio"
	"net"
	"slices"
	"testing"
)

// A different command must not be mistaken for the pipelined one.
func TestCommandOutOfPipelineOrderIsRejected(t *testing.T) {
	client, server := net.Pipe()
	defer client.Close()
	defer server.Close()
	lines := bufio.NewScanner(server)
	got := make(chan string, 4)
	go func() { // ends with the pipe
		for lines.Scan() {
			got <- lines.Text()
		}
		close(got)
	}()
	c := New(client)
	if err := c.SendAhead([]byte("MDTM a\r\nMDTM b\r\n")); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Write([]byte("MDTM a\r\n")); err != nil {
		t.Error(err)
	}
	if _, err := c.Write([]byte("DELE b\r\n")); err == nil {
		t.Error("another command than the announced one was taken")
	}
	if err := c.SendAhead([]byte("NOOP\r\n")); err == nil {
		t.Error("commands were sent ahead of commands")
	}
	if _, err := c.Write([]byte("MDTM b\r\n")); err != nil {
		t.Error(err)
	}
	if _, err := c.Write([]byte("DELE b\r\n")); err != nil {
		t.Error(err)
	}
	client.Close()
	var all []string
	for line := range got {
		all = append(all, line)
	}
	if want := []string{"MDTM a", "MDTM b", "DELE b"}; !slices.Equal(all, want) {
		t.Errorf("the server got %q, want %q", all, want)
	}
}
