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
//
// # Recovery
//
// A message's ID and ports are committed before it is sent, and its arrival before the item is settled.
// A new owner continues from the last commit with the same ID. Listing, reading and settling are safe
// to repeat, so only an unconfirmed send can cause a duplicate. On a host that is not clustered, a
// lock in the ledger takes the place of ownership, until its node has finished or lost its lease.
//
// The output of steps may differ between runs, so its size and checksum are committed before it can
// arrive, and a probe looks for those. A part's ID is derived from the item's ID and the part's
// number. The ledger has a checksum of the parts, to detect a run that splits the item differently.
//
// While a port is down, the messages without an ID that a broker has taken back serve as its trials.
// A staging port publishes none of them. Any other port gets one, whose redelivery is then in doubt.
//
// # Probes
//
// An unconfirmed send is probed before it is repeated. The bundled adapters accept this evidence:
//
//   - A file has arrived if its final name has the same content, or the same size if the name
//     contains the message ID. It is absent if only its temporary file exists. An append can be
//     judged only by its size, and only if the name contains the message ID.
//   - An object, a JetStream message or a Kafka record has arrived if its delivery ID is found.
//   - A JetStream message is absent if its ID is not found and the stream has removed nothing since.
//     Within half the duplicate window, that needs no search, because the broker drops a repeat.
//   - A Kafka record is absent if its ID is not found and the topic has removed nothing since, but
//     only with split on a clustered host.
//   - A row has arrived if inserting its delivery ID fails. Otherwise that insert is rolled back.
//
// Anything else leaves the decision to in_doubt, as does a probe that keeps crashing its adapter.
//
// # Staged sends
//
// A consumer may take a file as soon as it has its final name, so a probe is not enough. A file port
// creates a marker and a temporary file, renames the file once its receipt is committed, and deletes
// the marker once the arrival is committed.
//
// A message arrives at most once, because only a committed receipt is published, the ledger holds one
// receipt per port, and a staged file can be renamed only once. It arrives at least once, because a
// new owner handles every state:
//
//	receipt  staged file  marker   conclusion
//	no       any          any      not published; stage it again
//	yes      present      any      not published; publish it
//	yes      missing      present  published; only inferred if the final file is missing too
//	yes      missing      missing  in doubt
//
// A former owner's late rename is harmless. It can only target a committed receipt, so both owners
// race to rename the same complete file, and the loser finds it gone.
//
// A cleanup job that selects files by name or age removes the marker too, which causes doubt but no
// loss. If there was no crash, the owner knows that it did not rename the file, and suspends the
// message. The inference is wrong only if the owner crashes between the commit and the rename, and
// another program then deletes the staged file but not its marker.
//
// An unmounted share does not count as a missing file. The directory must exist, its listing must omit
// the file, and the file must still be missing after the marker was seen. With create_directories, a
// missing directory means that both files are gone.
//
// A clustered location's messages can share a marker; see send_markers.go. A retried message gets its
// own, and a shared marker is no evidence after a restore. The content of a claim check is not
// staged, because no consumer reads it before its claim arrives.
//
// Temporary files can outlive their message if the host moves before a postponed cleanup, or the port's
// destination changes. An interrupted upload remains if its message is discarded, its port has a rate,
// or its directory cannot be listed. So does that of a request that is refused after the adapter died.
//
// # Crashes at a pushed source
//
// An adapter reads a message of up to 64 KiB before it offers it, so no message explains the first
// crash during such a read, which counts toward the host's restart limit. After a crash or repeated
// kills, the adapter offers each message before it reads it.
package delivery
