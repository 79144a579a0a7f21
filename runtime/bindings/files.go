package bindings

import (
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"
)

// receiver writes an endpoint's settings and what belongs to the schedule, and returns the
// adapter and the time between polls.
type receiver func(e *entry, schedule *section) (adapter string, every time.Duration)

// sender writes an endpoint's settings and returns the adapter.
type sender func(e *entry, source sourceName) (adapter string)

func (c *converter) receivers() map[string]receiver {
	return map[string]receiver{"FILE": receiveFiles, "FTP": receiveFTP, "SFTP": receiveSFTP, "POP3": receivePOP3, "MSMQ": receiveMSMQ}
}

func (c *converter) senders() map[string]sender {
	return map[string]sender{"FILE": sendFiles, "FTP": sendFTP, "SFTP": sendSFTP, "SMTP": sendSMTP, "MSMQ": sendMSMQ}
}

// isShare reports whether an address is \\server\share.
func isShare(address string) bool {
	return strings.HasPrefix(address, `\\`) || strings.HasPrefix(address, "//")
}

// folder writes where the files are, and returns the last part of the address, which is a mask
// or a name, and the adapter.
func (e *entry) folder(source sourceName) (last, adapter string) {
	text := strings.ReplaceAll(e.address, `\`, "/")
	dir, last := path.Split(text)
	if !isShare(e.address) {
		e.settings.add("directory", e.template(e.localFolder(dir), source), "")
		return last, "file"
	}
	server, rest, _ := strings.Cut(strings.TrimPrefix(dir, "//"), "/")
	share, rest, _ := strings.Cut(rest, "/")
	e.set("address", server)
	e.set("share", share)
	user, password := e.given.text("Username"), e.given.text("Password")
	_ = password // it has to be set anew
	domain, name, inDomain := strings.Cut(user, `\`)
	switch {
	case user == "":
		e.secret("user", "user-at-"+server, "who logs in at "+server+", or write the name into the file")
		e.secret("password", "password-at-"+server, "that one's password")
		e.note("it went to %s as its host's own account, which the export does not name", shortened(server))
	case inDomain:
		e.set("domain", domain)
		e.login(name, server)
	default:
		e.login(user, server)
	}
	if rest = strings.Trim(rest, "/"); rest != "" {
		e.settings.add("directory", e.template(rest, source), "")
	}
	return last, "smb"
}

// localFolder is the path on the nodes that takes the place of one on a Windows machine.
func (e *entry) localFolder(dir string) string {
	if strings.HasPrefix(dir, "/") || strings.HasPrefix(dir, "${") {
		return path.Clean(dir)
	}
	drive, rest, ok := strings.Cut(dir, ":")
	if !ok || len(drive) != 1 {
		e.note("its folder %s is no whole path", shortened(e.address))
		return path.Clean("/" + dir)
	}
	place, known := e.c.options.Drives[strings.ToUpper(drive)]
	if !known {
		place = "/mnt/" + strings.ToLower(drive)
		e.note("%s is a disk of one machine: have the folder on storage that every node reaches, and name the place of the drive with --drive %s=/path", shortened(e.address), strings.ToUpper(drive))
	}
	return path.Join(place, rest)
}

// mask writes which names are taken. On Windows letter case does not count there.
func (e *entry) mask(mask string, ignoreCase bool) {
	if mask == "" || mask == "*" || mask == "*.*" {
		return
	}
	e.set("pattern", strings.NewReplacer(`[`, `\[`, `\`, `\\`).Replace(mask))
	if ignoreCase {
		e.set("ignore_case", true)
	}
}

func receiveFiles(e *entry, _ *section) (string, time.Duration) {
	p := e.given
	last, adapter := e.folder(noFile)
	if mask := p.text("FileMask"); mask != "" {
		last = mask
	}
	e.mask(last, true)
	if p.flag("RenameReceivedFiles") {
		e.set("claim", true)
	}
	p.ignore("Username", "Password", "BatchSize", "BatchSizeInBytes", "RemoveReceivedFileRetryCount", "RemoveReceivedFileDelay",
		"RemoveReceivedFileMaxInterval", "FileNetFailRetryCount", "FileNetFailRetryInt", "uri")
	// Windows told of new files; the interval was for those of which it had not.
	const told = 5 * time.Second
	if ms := p.number("PollingInterval"); ms > 0 && ms < int(told/time.Millisecond) {
		return adapter, time.Duration(ms) * time.Millisecond
	}
	return adapter, told
}

func sendFiles(e *entry, source sourceName) string {
	p := e.given
	last, adapter := e.folder(source)
	if name := p.text("FileName"); name != "" {
		last = name
	}
	e.fileName(last, source, e.copyMode(p.text("CopyMode")))
	p.ignore("UseTempFileOnWrite", "AllowCacheOnWrite", "Username", "Password", "uri")
	return adapter
}

// copyMode returns if_exists for a FILE port's CopyMode, or "" if BizTalk overwrote. A missing or
// unknown mode never overwrites.
func (e *entry) copyMode(mode string) string {
	switch mode {
	case "0":
		return "append"
	case "2":
		return ""
	case "1", "": // create new, BizTalk's default
	default:
		e.note("CopyMode %s is unknown, so the port fails if a file exists. Set if_exists to replace or append if that was intended", shortened(mode))
	}
	return "fail"
}

// fileName writes what a port's files are called, and what happens if there is one already.
func (e *entry) fileName(name string, source sourceName, ifExists string) {
	if name = e.template(name, source); name == "" {
		name = "{{fairlead.id}}"
	}
	e.settings.add("name", name, "")
	switch {
	case ifExists != "":
		e.set("if_exists", ifExists)
	case fixed(name):
		e.set("latest_only", true)
		e.note("%s is the same name for all messages: each replaces the one before, as it did. If all are wanted, add {{fairlead.id}} to the name and remove latest_only", shortened(name))
	case !strings.Contains(name, "{{fairlead.id}}"):
		e.set("if_exists", "fail")
		e.note("BizTalk overwrote an existing file named %s, even if nobody had fetched it. This port retries instead, and then suspends the message. Set if_exists to rename to keep both files, or to replace to overwrite", shortened(name))
	}
}

// server writes the address, and returns the host.
func (e *entry) server(host, port string, usual ...string) string {
	if host == "" {
		if u, err := url.Parse(e.address); err == nil {
			host, port = u.Hostname(), u.Port()
		}
	}
	address := host
	if strings.Contains(host, ":") && !strings.Contains(host, "{") { // IPv6
		address = "[" + host + "]"
	}
	if port != "" && port != "0" && !(len(usual) > 0 && port == usual[0]) {
		address += ":" + port
	}
	e.set("address", address)
	return host
}

// commands are sent to the server, separated by semicolons.
func (e *entry) commands(key, text string) {
	var all []string
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ';' || r == '\n' || r == '\r' }) {
		if line = strings.TrimSpace(line); line != "" {
			all = append(all, escaped(line))
		}
	}
	if len(all) > 0 {
		e.set(key, all)
	}
}

// kept writes what happens to files that are not deleted after they were read.
func (e *entry) kept(keep bool) {
	p := e.given
	again, compare := p.interval("redownloadInterval", "pollingUnitOfMeasure"), p.flag("enableTimeComparison")
	if !keep {
		return
	}
	e.set("after_delivery", "keep")
	if !compare {
		e.set("retake", "never")
	}
	if again > 0 {
		e.set("retake_interval", duration(again))
	}
}

func ftpCommon(e *entry) {
	p := e.given
	port, usual := p.text("serverPort"), "21"
	tls := ""
	if p.flag("useSsl") {
		if tls = strings.ToLower(p.text("ftpsConnMode")); tls == "implicit" {
			usual = "990"
		} else {
			tls = "explicit"
		}
	}
	host := e.server(p.text("serverAddress"), port, usual)
	e.login(p.text("userName"), host)
	if account := p.text("account"); account != "" {
		e.set("account", account)
	}
	if tls != "" {
		e.set("tls", tls)
		if p.off("useDataProtection") {
			e.note("its content went without encryption; here it never does with tls")
		}
	}
	if hash := p.text("clientCertificateHash"); hash != "" {
		e.secret("client_certificate", "certificate-for-"+host, "the client certificate "+shortened(hash)+" in PEM format, from a file")
		e.secret("client_key", "key-for-"+host, "its private key in PEM format, from a file")
	}
	if p.off("passiveMode") {
		e.set("data_mode", "active")
	}
	if strings.EqualFold(p.text("representationType"), "ascii") {
		e.set("transfer", "ascii")
	}
	if firewall := p.text("firewallType"); strings.EqualFold(firewall, "Socks5") {
		address := p.text("firewallAddress")
		e.set("proxy", "socks5://"+address+":"+p.text("firewallPort"))
		if user := p.text("firewallUserName"); user != "" {
			e.set("proxy_user", user)
			e.secret("proxy_password", user+"-at-"+address, "password of "+user+" at the proxy "+address)
		}
	} else if firewall != "" && !strings.EqualFold(firewall, "NoFirewall") {
		e.note("it went through a proxy (%s), which has no equivalent: one with SOCKS5 or HTTP does it", shortened(firewall))
	}
	if p.text("commandLogFilename") != "" {
		e.set("trace", true)
	}
	p.ignore("uri", "ftpServerType", "password", "spoolingFolder", "allocateStorage", "useDataProtection", "ftpsConnMode",
		"firewallAddress", "firewallPort", "firewallUserName", "firewallPassword", "errorThreshold")
}

func (e *entry) remoteFolder(name string, source sourceName) {
	if name != "" {
		e.settings.add("directory", e.template(strings.ReplaceAll(name, `\`, "/"), source), "")
	}
}

func receiveFTP(e *entry, schedule *section) (string, time.Duration) {
	p := e.given
	ftpCommon(e)
	e.remoteFolder(p.text("targetFolder"), noFile)
	e.mask(p.text("fileMask"), false)
	if mb := p.number("maxFileSize"); mb > 0 && mb < 1<<30 {
		e.set("max_size", int64(mb)<<20)
	}
	if ms := p.number("receiveDataTimeout"); ms >= 1000 && ms < 1<<40 {
		e.set("timeout", duration((time.Duration(ms) * time.Millisecond).Truncate(time.Second)))
	}
	if p.flag("useNLST") {
		e.set("listing", "nlst")
	}
	e.commands("commands_before", p.text("beforeGet"))
	e.commands("commands_after", p.text("afterGet"))
	e.kept(p.off("deleteAfterDownload"))
	if n := p.number("maximumNumberOfFiles"); n > 0 {
		schedule.add("max_items", n, "")
	}
	if n := p.number("maximumBatchSize"); n > 0 {
		schedule.add("max_bytes", n, "")
	}
	return "ftp", p.interval("pollingInterval", "pollingUnitOfMeasure")
}

func sendFTP(e *entry, source sourceName) string {
	p := e.given
	ftpCommon(e)
	e.remoteFolder(p.text("targetFolder"), source)
	e.connections(p.number("connectionLimit"))
	e.commands("commands_before", p.text("beforePut"))
	e.commands("commands_after", p.text("afterPut"))
	e.fileName(p.text("targetFileName"), source, map[bool]string{true: "append"}[p.flag("appendIfExists")])
	return "ftp"
}

func (e *entry) connections(most int) {
	if most > 0 {
		e.set("connections", min(most, 64))
	}
}

func sftpCommon(e *entry) {
	p := e.given
	host := e.server(p.text("ServerAddress"), p.text("Port"), "22")
	user := p.text("UserName")
	if user == "" {
		e.secret("user", "user-at-"+host, "who logs in at "+host+", or write the name into the file")
		user = "password"
	} else {
		e.set("user", user)
	}
	mode := strings.ToLower(p.text("ClientAuthenticationMode"))
	if key := p.text("PrivateKey"); key != "" || strings.Contains(mode, "publickey") || strings.Contains(mode, "multifactor") {
		e.secret("private_key", user+"-key-for-"+host, "the private key "+shortened(key)+" in OpenSSH format, from a file; convert PuTTY's with puttygen KEY.ppk -O private-openssh")
		if p.text("PrivateKeyPassword") != "" {
			e.secret("passphrase", user+"-passphrase-for-"+host, "the passphrase of the private key "+shortened(key))
		}
	}
	if mode == "" || strings.Contains(mode, "password") || strings.Contains(mode, "multifactor") {
		e.secret("password", user+"-at-"+host, "password of "+user+" at "+host)
	}
	e.hostKey(host, p.text("SSHServerHostKey"), p.flag("AccessAnySSHServerHostKey") || p.flag("AcceptAnySSHServerHostKey"))
	if minutes := p.number("MaxConnectionReuseTimeInSeconds"); minutes > 0 {
		e.set("max_connection_age", strconv.Itoa(minutes)+"s")
	}
	if cipher := p.text("EncryptionCipher"); cipher != "" && !strings.EqualFold(cipher, "Auto") && !strings.EqualFold(cipher, "AES") {
		e.note("its cipher %s is not taken over: the secure ones are offered, see ciphers", shortened(cipher))
	}
	if proxy := p.text("ProxyAddress"); proxy != "" {
		scheme := "socks5://"
		if strings.HasPrefix(strings.ToLower(p.text("ProxyType")), "http") {
			scheme = "http://"
		}
		e.set("proxy", scheme+proxy+":"+p.text("ProxyPort"))
		if name := p.text("ProxyUserName"); name != "" {
			e.set("proxy_user", name)
			e.secret("proxy_password", name+"-at-"+proxy, "password of "+name+" at the proxy "+proxy)
		}
	}
	p.ignore("uri", "Password", "PrivateKeyPassword", "ErrorThreshold", "ProxyPassword", "ProxyType", "ProxyPort", "ProxyUserName", "Log", "TemporaryFolder")
	if mode := p.text("TransferMode"); strings.EqualFold(mode, "ascii") {
		e.note("its transfer mode %s has no equivalent: the content travels as it is", shortened(mode))
	}
}

// hostKey writes by what the server is known.
func (e *entry) hostKey(host, given string, any bool) {
	words := strings.Fields(given)
	if len(words) > 0 {
		last := strings.TrimRight(strings.TrimPrefix(words[len(words)-1], "SHA256:"), "=")
		if len(last) == 43 && !strings.Contains(last, ":") { // SHA-256 in base64
			e.set("host_keys", []string{"SHA256:" + last})
			return
		}
	}
	if any {
		e.set("insecure_ignore_host_key", true)
		e.note("it accepts any host key, as it did: whoever is on the way can take the login. Use host_keys or known_hosts")
		return
	}
	e.set("known_hosts", "/etc/fairlead/known_hosts")
	e.note("its server was known by an MD5 fingerprint, which can be forged: write its key into /etc/fairlead/known_hosts of each node (ssh-keyscan %s) when you have compared it", shortened(host))
}

func receiveSFTP(e *entry, _ *section) (string, time.Duration) {
	p := e.given
	sftpCommon(e)
	e.remoteFolder(p.text("FolderPath"), noFile)
	e.mask(p.text("FileMask"), false)
	p.values["pollingunitofmeasure"] = p.text("PollingIntervalUnit")
	p.ignore("pollingUnitOfMeasure")
	e.kept(p.flag("RetainAfterDownload"))
	e.connections(p.number("ConnectionLimit"))
	return "sftp", p.interval("PollingInterval", "PollingIntervalUnit")
}

func sendSFTP(e *entry, source sourceName) string {
	p := e.given
	sftpCommon(e)
	e.remoteFolder(p.text("FolderPath"), source)
	e.connections(p.number("ConnectionLimit"))
	e.fileName(p.text("TargetFileName"), source, map[bool]string{true: "append"}[p.flag("AppendIfExists")])
	return "sftp"
}
