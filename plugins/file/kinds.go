package main

// systemKind groups the file systems whose writers behave alike.
type systemKind int

const (
	otherSystem systemKind = iota
	localSystem            // all writers use this kernel
	nfsSystem
	smbSystem
)
