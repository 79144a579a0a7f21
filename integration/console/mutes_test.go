package console

func mutesAnAlert(u user, n *node) {
	u.Open(n.url + "/alerts?application=billing")
	u.Await(`document.querySelector(".attention a[href*='name=billing.invoices']") !== null`)
	u.Open(n.url + "/alerts?application=billing&kind=location&name=billing.invoices")
	u.fill("[name=reason]", "The supplier is testing a new export")
	u.click("Mute alerts")
	u.sees("by token admin: The supplier is testing a new export")
	u.inspect("mutes")
	u.click("Unmute")
	u.Await(`!document.body.innerText.includes("Muted until")`)
}
