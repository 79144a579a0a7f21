package bindings

import (
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
)

// isShare reports whether an address is \\server\share.
func isShare(address string) bool {
	return strings.HasPrefix(address, `\\`) || strings.HasPrefix(address, "//")
}

// folder writes the settings that locate the directory. It returns the last element of the
// address, which is a file mask or name, and the adapter.
func (e *entry) folder() (last, adapter string) {
	text := strings.ReplaceAll(e.address, `\`, "/")
	dir, last := path.Split(text)
	if given := e.props.text("FilePath"); dir == "" && given != "" { // the whole address is a variable
		dir = strings.ReplaceAll(given, `\`, "/")
	}
	if !isShare(e.address) {
		e.settings.add("directory", e.template(e.localFolder(dir)), "")
		return last, "file"
	}
	server, rest, _ := strings.Cut(strings.TrimPrefix(dir, "//"), "/")
	share, rest, _ := strings.Cut(rest, "/")
	e.set("address", server)
	e.set("share", share)
	user, password := e.props.text("Username"), e.props.text("Password")
	_ = password // never copied; it must be set as a secret
	domain, name, inDomain := strings.Cut(user, `\`)
	switch {
	case user == "":
		e.secret("user", "user-at-"+server, "user name for "+server+" (or write it directly in this file)")
		e.secret("password", "password-at-"+server, "password for "+server)
		e.note("connected to %s as the BizTalk host's service account, which is not in the export", shortened(server))
	case inDomain:
		e.set("domain", domain)
		e.login(name, server)
	default:
		e.login(user, server)
	}
	if rest = strings.Trim(rest, "/"); rest != "" {
		e.settings.add("directory", e.template(rest), "")
	}
	return last, "smb"
}

// localFolder maps a Windows path to a path on the nodes.
func (e *entry) localFolder(dir string) string {
	if strings.HasPrefix(dir, "/") && !e.c.windowsPaths || strings.HasPrefix(dir, "${") {
		return path.Clean(dir)
	}
	drive, rest, ok := strings.Cut(dir, ":")
	if !ok || len(drive) != 1 {
		e.lacks("folder %s is not an absolute path", shortened(e.address))
		if e.c.windowsPaths { // a host cannot have both kinds of paths
			return localpath.Native("C:" + path.Clean("/"+dir))
		}
		return path.Clean("/" + dir)
	}
	place, known := e.c.options.Drives[strings.ToUpper(drive)]
	switch {
	case known:
	case e.c.targetsUnix():
		place = "/mnt/" + strings.ToLower(drive)
		e.note("%s is on a local disk; move the folder to storage that every node can reach, and map the drive with --drive %s=/path", shortened(e.address), strings.ToUpper(drive))
	default:
		place = drive + ":"
		e.note("%s is on a local disk, so only Windows nodes can run this host, and each has its own disk; move the folder to storage that every node can reach, and map the drive with --drive %s=PATH", shortened(e.address), strings.ToUpper(drive))
	}
	if localpath.Volume(place) == "" {
		return path.Join(place, rest)
	}
	return localpath.Native(place + "/" + rest)
}

// targetsUnix reports whether a drive is mapped to a Unix path. The other drives then need Unix
// paths too, because a host cannot have both kinds.
func (c *converter) targetsUnix() bool {
	for _, place := range c.options.Drives {
		if localpath.SystemOf(place) == localpath.Unix {
			return true
		}
	}
	return false
}

// hasWindowsPaths reports whether a folder on a drive gets a Windows path.
func (c *converter) hasWindowsPaths() bool {
	onDrive := func(address string) bool { return len(localpath.Volume(address)) == len("C:") }
	inLocation := func(l *location) bool { return onDrive(l.address) }
	inPort := func(p *port) bool { return onDrive(p.address) || p.secondary != nil && onDrive(p.secondary.address) }
	return !c.targetsUnix() && (slices.ContainsFunc(c.locations, inLocation) || slices.ContainsFunc(c.ports, inPort))
}

// mask writes the file name pattern. Set ignoreCase for Windows file systems.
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
	p := e.props
	last, adapter := e.folder()
	if mask := p.text("FileMask"); mask != "" {
		if last != "" && !hasPlaceholder(last+mask) && !strings.EqualFold(last, mask) {
			e.lacks("its address and its FileMask have different masks: %s and %s; check which one BizTalk used, and set pattern", shortened(last), shortened(mask))
		}
		last = mask
	}
	e.mask(last, true)
	e.warnAboutPickup(last)
	e.moveToArchive(adapter)
	if p.flag("RenameReceivedFiles") {
		e.set("claim", true)
	}
	p.ignore("Username", "Password", "BatchSize", "BatchSizeInBytes", "RemoveReceivedFileRetryCount", "RemoveReceivedFileDelay",
		"RemoveReceivedFileMaxInterval", "FileNetFailRetryCount", "FileNetFailRetryInt", "uri")
	// BizTalk used change notifications, so its polling interval was only a fallback.
	const defaultInterval = 5 * time.Second
	if ms := p.number("PollingInterval"); ms > 0 && ms < int(defaultInterval/time.Millisecond) {
		return adapter, time.Duration(ms) * time.Millisecond
	}
	return adapter, defaultInterval
}

func sendFiles(e *entry) string {
	p := e.props
	last, adapter := e.folder()
	if name := p.text("FileName"); name != "" {
		last = name
	}
	e.fileName(last, e.copyMode(p.text("CopyMode")))
	if p.text("CopyMode") == renameOnConflict {
		e.set("create_directories", true)
	}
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
	case renameOnConflict:
		return "rename"
	case "1", "": // create new, BizTalk's default
	default:
		e.lacks("CopyMode %s is unknown, so the port fails if a file exists. Set if_exists to replace or append if that was intended", shortened(mode))
	}
	return "fail"
}

// fileName writes a port's file name template and its behavior when the file already exists.
func (e *entry) fileName(name string, ifExists string) {
	if name = e.template(name); name == "" {
		name = "{{fairlead.id}}"
	}
	e.settings.add("name", name, "")
	switch {
	case ifExists != "":
		e.set("if_exists", ifExists)
	case fixed(name):
		e.set("if_exists", "replace")
		e.set("latest_only", true)
		e.note("all messages get the name %s, so each overwrites the previous one, as in BizTalk; to keep them all, add {{fairlead.id}} to the name and remove latest_only", shortened(name))
	case strings.Contains(name, "{{fairlead.id}}"):
	case e.getsParts || strings.Contains(name, "{{now") && !strings.Contains(name, "{{filename}}"):
		e.set("if_exists", "fail")
		e.warn("BizTalk overwrote existing files, but this port retries and then suspends the message, because documents from one file or one second would overwrite each other; set if_exists to rename or replace")
	default:
		e.set("if_exists", "replace")
		e.note("overwrites a file named %s even if no consumer has fetched it, as in BizTalk; set if_exists to rename to keep both", shortened(name))
	}
}

// server writes the address, and returns the host.
func (e *entry) server(host, port string, usual ...string) string {
	if host == "" {
		if u, err := url.Parse(e.address); err == nil {
			host, port = u.Hostname(), u.Port()
		}
	}
	host = host[strings.LastIndex(host, "@")+1:] // a login is not part of the name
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

// commands writes a semicolon-separated list of FTP commands.
func (e *entry) commands(key, text string) {
	var all []string
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ';' || r == '\n' || r == '\r' }) {
		if line = strings.TrimSpace(line); passwordCommand.MatchString(line) {
			e.lacks("one of its FTP commands has a password and was not imported; set user, password and account instead")
		} else if line != "" {
			all = append(all, escaped(line))
		}
	}
	if len(all) > 0 {
		e.set(key, all)
	}
}

// retention writes the settings for files that are kept after download.
func (e *entry) retention(keep bool) {
	p := e.props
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
	p := e.props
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
	if p.text("account") != "" {
		e.secret("account", p.text("userName")+"-account-at-"+host, "FTP account (ACCT) at "+host)
	}
	if tls != "" {
		e.set("tls", tls)
		if p.off("useDataProtection") {
			e.note("BizTalk left the data connection unencrypted; with tls, Fairlead always encrypts it")
		}
	} else {
		e.withoutTLS()
	}
	if hash := p.text("clientCertificateHash"); hash != "" {
		e.secret("client_certificate", "certificate-for-"+host, "client certificate "+shortened(hash)+" in PEM format, from a file")
		e.secret("client_key", "key-for-"+host, "the client certificate's private key in PEM format, from a file")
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
			e.secret("proxy_password", user+"-at-"+address, "password for "+user+" at proxy "+address)
		}
	} else if firewall != "" && !strings.EqualFold(firewall, "NoFirewall") {
		e.lacks("proxy type %s has no equivalent; use a SOCKS5 or HTTP proxy", shortened(firewall))
	}
	e.temporaryFolder(p.text("spoolingFolder"))
	if p.text("commandLogFilename") != "" {
		e.set("trace", true)
	}
	p.ignore("uri", "ftpServerType", "password", "allocateStorage", "useDataProtection", "ftpsConnMode",
		"firewallAddress", "firewallPort", "firewallUserName", "firewallPassword", "errorThreshold")
}

func (e *entry) temporaryFolder(folder string) {
	if folder != "" {
		e.note("temporary folder %s was not imported; uploads get a temporary name in the target folder, and downloads need none", shortened(folder))
	}
}

func (e *entry) remoteFolder(name string) {
	if name != "" {
		e.settings.add("directory", e.template(strings.ReplaceAll(name, `\`, "/")), "")
	}
}

func receiveFTP(e *entry, schedule *section) (string, time.Duration) {
	p := e.props
	ftpCommon(e)
	e.remoteFolder(p.text("targetFolder"))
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
	e.retention(p.off("deleteAfterDownload"))
	if n := p.number("maximumNumberOfFiles"); n > 0 {
		schedule.add("max_items", n, "")
	}
	if n := p.number("maximumBatchSize"); n > 0 {
		schedule.add("max_bytes", n, "")
	}
	return "ftp", p.interval("pollingInterval", "pollingUnitOfMeasure")
}

func sendFTP(e *entry) string {
	p := e.props
	ftpCommon(e)
	e.remoteFolder(p.text("targetFolder"))
	e.connections(p.number("connectionLimit"))
	e.commands("commands_before", p.text("beforePut"))
	e.commands("commands_after", p.text("afterPut"))
	e.fileName(p.text("targetFileName"), map[bool]string{true: "append"}[p.flag("appendIfExists")])
	return "ftp"
}

func (e *entry) connections(most int) {
	if most > 0 {
		e.set("connections", min(most, 64))
	}
}

func sftpCommon(e *entry) {
	p := e.props
	host := e.server(p.text("ServerAddress"), p.text("Port"), "22")
	user := p.text("UserName")
	if user == "" {
		e.secret("user", "user-at-"+host, "user name for "+host+" (or write it directly in this file)")
		user = "password"
	} else {
		e.set("user", user)
	}
	mode := strings.ToLower(p.text("ClientAuthenticationMode"))
	if key := p.text("PrivateKey"); key != "" || strings.Contains(mode, "publickey") || strings.Contains(mode, "multifactor") {
		e.secret("private_key", user+"-key-for-"+host, "private key "+shortened(key)+" in OpenSSH format, from a file; convert a PuTTY key with puttygen KEY.ppk -O private-openssh")
		if p.text("PrivateKeyPassword") != "" {
			e.secret("passphrase", user+"-passphrase-for-"+host, "passphrase for private key "+shortened(key))
		}
	}
	if mode == "" || strings.Contains(mode, "password") || strings.Contains(mode, "multifactor") {
		e.secret("password", user+"-at-"+host, "password for "+user+" at "+host)
	}
	e.hostKey(host, p.text("SSHServerHostKey"), p.flag("AccessAnySSHServerHostKey") || p.flag("AcceptAnySSHServerHostKey"))
	if minutes := p.number("MaxConnectionReuseTimeInSeconds"); minutes > 0 {
		e.set("max_connection_age", strconv.Itoa(minutes)+"s")
	}
	if cipher := p.text("EncryptionCipher"); cipher != "" && !strings.EqualFold(cipher, "Auto") && !strings.EqualFold(cipher, "AES") {
		e.note("cipher %s was not imported; Fairlead offers secure ciphers by default (see ciphers)", shortened(cipher))
	}
	if proxy := p.text("ProxyAddress"); proxy != "" {
		scheme := "socks5://"
		if strings.HasPrefix(strings.ToLower(p.text("ProxyType")), "http") {
			scheme = "http://"
		}
		e.set("proxy", scheme+proxy+":"+p.text("ProxyPort"))
		if name := p.text("ProxyUserName"); name != "" {
			e.set("proxy_user", name)
			e.secret("proxy_password", name+"-at-"+proxy, "password for "+name+" at proxy "+proxy)
		}
	}
	p.ignore("uri", "Password", "PrivateKeyPassword", "ErrorThreshold", "ProxyPassword", "ProxyType", "ProxyPort", "ProxyUserName", "Log")
	e.temporaryFolder(p.text("TemporaryFolder"))
	if mode := p.text("TransferMode"); strings.EqualFold(mode, "ascii") {
		e.lacks("transfer mode %s has no equivalent; content is passed through unchanged", shortened(mode))
	}
}

// hostKey writes the settings that verify the server's host key.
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
		e.note("accepts any host key, as in BizTalk, so a man in the middle could steal the login; set host_keys or known_hosts")
		return
	}
	knownHosts := "/etc/fairlead/known_hosts"
	if e.c.windowsPaths {
		knownHosts = `C:\ProgramData\fairlead\known_hosts`
	}
	e.set("known_hosts", knownHosts)
	e.note("the server was identified by an MD5 fingerprint, which can be forged; get its key with ssh-keyscan %s, verify it, and add it to %s on each node", shortened(host), knownHosts)
}

func receiveSFTP(e *entry, _ *section) (string, time.Duration) {
	p := e.props
	sftpCommon(e)
	e.remoteFolder(p.text("FolderPath"))
	e.mask(p.text("FileMask"), false)
	p.values["pollingunitofmeasure"] = p.text("PollingIntervalUnit")
	p.ignore("pollingUnitOfMeasure")
	e.retention(p.flag("RetainAfterDownload"))
	e.connections(p.number("ConnectionLimit"))
	return "sftp", p.interval("PollingInterval", "PollingIntervalUnit")
}

func sendSFTP(e *entry) string {
	p := e.props
	sftpCommon(e)
	e.remoteFolder(p.text("FolderPath"))
	e.connections(p.number("ConnectionLimit"))
	e.fileName(p.text("TargetFileName"), map[bool]string{true: "append"}[p.flag("AppendIfExists")])
	return "sftp"
}
