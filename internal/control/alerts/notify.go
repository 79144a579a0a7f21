package alerts

// notifyFailures adds an alert for each channel through which an application cannot be notified.
func (l *list) notifyFailures() {
	for _, f := range l.s.NotifyFailures {
		a := alert{
			typ: typeNotificationsFailed, id: "notify " + f.Channel,
			title:   "application " + f.Application + " cannot be notified by " + map[string]string{"mail": "email", "http": "webhook"}[f.Channel],
			cause:   f.Error,
			action:  "check the receiving server and the application's notify section, then send a test",
			command: "fairlead notify test --application " + f.Application,
		}
		if f.NoMailServer {
			a.action = "ask an admin to set notify.smtp with `fairlead cluster set`, or remove notify.to from the application"
			a.command = ""
		}
		l.add(subject{"application", f.Application}, a)
	}
}
