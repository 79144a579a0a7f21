package itemcontext

// QueuedAs is the property of a message from an embedded queue that has the ID of the message that a
// port put there. Other producers can set it too.
const QueuedAs = "queue.header.Fairlead-Id"
