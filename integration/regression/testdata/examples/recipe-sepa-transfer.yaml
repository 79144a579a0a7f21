not_run: Its output has the message ID and the current time.
