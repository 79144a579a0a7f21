package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestMDNPasswordDoesNotLeaveTheMachineUnencrypted(t *testing.T) {
	for partner, refused := range map[sendingPartner]bool{
		{MDNURL: "http://acme.example", MDNUser: "u"}:               true,
		{MDNURL: "http://acme.example", MDNUser: "u", MDNTLS: none}: false,
		{MDNURL: "https://acme.example", MDNUser: "u"}:              false,
		{MDNURL: "http://acme.example"}:                             false,
	} {
		err := receiveProperties{Partners: []sendingPartner{partner}}.Validate()
		if strings.Contains(fmt.Sprint(err), "mdn_tls: none") != refused {
			t.Errorf("%+v: %v", partner, err)
		}
	}
}
