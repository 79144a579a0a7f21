// Package clients generates API clients from the OpenAPI document, and uses them.
package clients
