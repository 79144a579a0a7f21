// Package product holds Fairlead's version number.
package product

// Version is the version of every program and package that is built from this source. It ends in
// -dev between releases. The Makefile reads the next line, so keep its form.
const Version = "0.9.0-dev"
