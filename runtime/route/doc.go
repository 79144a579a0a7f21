// Package route decides where a message goes. Routes are conditions in the Common Expression
// Language (CEL, https://cel.dev) over a message's location, adapter and properties.
//
// Routing depends only on the message, so the result is the same on every attempt and every
// node. Expressions therefore have no access to a clock or to state. Conditions are compiled and
// type-checked once, and the cost of evaluating them is limited.
package route
