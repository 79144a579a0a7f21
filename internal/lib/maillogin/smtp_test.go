package maillogin

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"
)

func TestRequestTLS(t *testing.T) {
	for want, replies := range map[string][]string{
		"":                      {"250-relay\r\n250 STARTTLS", "220 ready"},
		"does not offer":        {"250 relay"},
		"454":                   {"250-relay\r\n250 STARTTLS", "454 not now"},
		"unexpected plain text": {"250-relay\r\n250 STARTTLS", "220 ready\r\n250 injected"},
	} {
		client, server := net.Pipe()
		commands := make(chan string, len(replies))
		go func() {
			defer server.Close()
			fmt.Fprint(server, "220 relay\r\n")
			lines := bufio.NewScanner(server)
			for _, reply := range replies {
				lines.Scan()
				commands <- lines.Text()
				fmt.Fprint(server, reply+"\r\n")
			}
		}()
		err := requestTLS(client, "node1.example.org")
		client.Close()
		if first := <-commands; first != "EHLO node1.example.org" || (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("sent %q and got %v, want an error with %q", first, err, want)
		}
	}
}
