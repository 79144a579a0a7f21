// Package console tests the web console's editor in headless Chromium, against real nodes and
// adapters.
package console
