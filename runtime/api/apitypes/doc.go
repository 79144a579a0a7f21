// Package apitypes defines the JSON bodies of the HTTP API, their constants and its errors. It
// contains no server and no client, so that the packages that produce these values depend on neither.
package apitypes
