location: outbox
