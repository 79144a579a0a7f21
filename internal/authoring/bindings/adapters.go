package bindings

import "time"

// receiver writes a receive location's endpoint and schedule settings, and returns its adapter
// and poll interval. It must read or ignore every setting that it knows; the others make the
// endpoint incomplete.
type receiver func(e *entry, schedule *section) (adapter string, every time.Duration)

// sender is like receiver, for a send port.
type sender func(e *entry) (adapter string)

// The supported adapters, by their uppercase BizTalk names.
var (
	receivers = map[string]receiver{
		"FILE": receiveFiles, "FTP": receiveFTP, "SFTP": receiveSFTP, "POP3": receivePOP3, "MSMQ": receiveMSMQ,
		plainHTTP: receiveHTTP, webHTTP: receiveWCF, basicHTTP: receiveWCF, wsHTTP: receiveWCF, as2Adapter: receiveAS2,
		"WCF-SQL": receiveWCFSQL, "SQL": receiveSQL, blobAdapter: receiveBlobs, programAdapter: receiveFromProgram,
	}
	senders = map[string]sender{
		"FILE": sendFiles, "FTP": sendFTP, "SFTP": sendSFTP, "SMTP": sendSMTP, "MSMQ": sendMSMQ,
		"NULL": sendNowhere, "NULLADAPTER": sendNowhere, "NOPE": sendNowhere,
		plainHTTP: sendHTTP, webHTTP: sendWCF, basicHTTP: sendWCF, wsHTTP: sendWCF, as2Adapter: sendAS2,
		"WCF-SQL": sendWCFSQL, "SQL": sendSQL, blobAdapter: sendBlobs, programAdapter: sendToProgram,
	}
)

// sendNowhere converts the third-party adapters that drop messages.
func sendNowhere(e *entry) string {
	if e.props.flag("logMessages") {
		e.note("discarded messages are counted and appear in the message history, but are not logged")
	}
	e.props.ignore("name", "uri")
	return "discard"
}
