package alerts

// warning adds the alert for an adapter's warning about a location or port, if there is one.
func (l *list) warning(of subject, text string) {
	if text == "" {
		return
	}
	l.add(of, alert{
		typ: typeEndpointWarning, id: "warning", title: of.kind + " " + of.name + " has a warning", cause: text,
		action: "fix the cause soon; for details", command: "fairlead " + of.kind + " show " + of.name,
	})
}
