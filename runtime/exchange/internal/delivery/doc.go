// Package delivery takes one item from its origin to its ports. Start with Delivery.transfer in
// delivery.go. It is ordinary blocking code, and the files are named after its phases:
//
//	read     get the content from the item's origin
//	process  run the location's steps, which may split the item into parts
//	route    choose the ports, and commit the intent
//	send     for each port: run its steps, make the attempts, and commit the arrival
//	respond  pass a port's response on to other ports or to a waiting sender
//	settle   let the origin remove the item
//	suspend  set aside what cannot be delivered
//
// For a send that fails, read send_retry.go. The origin files have what differs between kinds of source.
//
// The package does not decide which items run or when. It reaches the rest of its location only through
// the interfaces in config.go.
package delivery
