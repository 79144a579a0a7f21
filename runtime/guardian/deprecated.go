package guardian

// Errand delivers one death notice to the peers.
//
// Deprecated: Use [Notification].
type Errand = Notification

// Messenger delivers notices to the peers' cluster ports.
//
// Deprecated: Use [Notifier].
type Messenger = Notifier
