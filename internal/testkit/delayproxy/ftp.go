package delayproxy

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"strconv"
)

// redirectPassive replaces the port in a reply to EPSV or PASV with one that proxies a single
// connection. It returns other replies unchanged.
func (p *Proxy) redirectPassive(reply []byte) []byte {
	_, address, _ := bytes.Cut(reply, []byte("("))
	extended := bytes.HasPrefix(reply, []byte("229 "))
	var octet, high, low int
	var err error
	switch {
	case extended:
		_, err = fmt.Sscanf(string(address), "|||%d|", &low)
	case bytes.HasPrefix(reply, []byte("227 ")):
		_, err = fmt.Sscanf(string(address), "%d,%d,%d,%d,%d,%d", &octet, &octet, &octet, &octet, &high, &low)
	default:
		return reply
	}
	if err != nil {
		return fmt.Appendf(nil, "425 The proxy cannot parse %q\r\n", reply)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return fmt.Appendf(nil, "425 The proxy cannot listen: %v\r\n", err)
	}
	p.running.Go(func() {
		defer context.AfterFunc(p.ctx, func() { l.Close() })()
		client, err := l.Accept()
		l.Close()
		if err == nil {
			host, _, _ := net.SplitHostPort(p.cfg.Target)
			p.serve(client, net.JoinHostPort(host, strconv.Itoa(high<<8+low)), false)
		}
	})
	port := l.Addr().(*net.TCPAddr).Port
	if extended {
		return fmt.Appendf(nil, "229 Entering Extended Passive Mode (|||%d|)\r\n", port)
	}
	return fmt.Appendf(nil, "227 Entering Passive Mode (127,0,0,1,%d,%d)\r\n", port>>8, port&0xff)
}
