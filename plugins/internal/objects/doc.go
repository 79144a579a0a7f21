// Package objects implements receive locations and send ports for object storage. An adapter
// implements [Store] for its service. docs/reference/objects.md describes the behavior for users.
//
// # Conditions
//
// Reads, copies and deletes name the listed ETag, so an object that was replaced stays in place.
// Except with write_only, a write requires that its name is free, or still holds the version that the
// message replaces. A gateway's error page never counts as a missing object or upload.
//
// # Staged sends
//
// A port stages a message under its final name, as an incomplete multipart upload or as uncommitted
// blocks. Its marker is a second upload that is never completed. The message is published at most
// once, because only a committed receipt is completed, and completing consumes the upload. A former
// owner's late request can only complete that same upload. A new owner decides as follows:
//
//	the object, with the delivery ID   published
//	the upload and its marker          not published; complete it
//	only the marker                    inferred to be published and taken by a consumer
//	anything else                      in doubt
//
// The port withdraws the marker before it aborts an upload, and a job that aborts all uploads removes
// both. A marker alone proves nothing if the upload could have disappeared for another reason:
//
//   - It is old. S3 lifecycle rules can abort uploads after a day, in any order, and Azure discards
//     uncommitted blocks after a week.
//   - The message replaces an object, or another object has its name now. Deleting an object can
//     invalidate the uploads for its name.
//   - Its name on Azure is not unique. Any write to a name discards all of its uncommitted blocks.
//
// Azure cannot withdraw blocks, so a delayed request can still publish an abandoned message.
package objects
