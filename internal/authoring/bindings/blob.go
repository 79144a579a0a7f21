package bindings

import (
	"cmp"
	"net/url"
	"path"
	"strings"
	"time"
)

// blobAdapter is BizTalk's adapter for Azure Blob Storage. Microsoft documents the labels of its
// settings, but not their names in an export. This file uses the labels without spaces. A setting
// with another name stays unhandled, which makes the endpoint incomplete.
const blobAdapter = "AZUREBLOBSTORAGE"

// blobDepth is the largest max_depth. A blob prefix matches names at any depth.
const blobDepth = 32

func receiveBlobs(e *entry, _ *section) (string, time.Duration) {
	p := e.props
	e.blobContainer()
	dir, start := path.Split(p.text("BlobNamePrefix"))
	if dir != "" {
		e.set("directory", e.blobDirectory(dir))
	}
	if start == "" {
		e.set("max_depth", blobDepth)
		e.note("reads and deletes the blobs in subdirectories too; remove max_depth to leave them")
	} else {
		e.mask(start+"*", false)
		e.lacks("the prefix %s also matches directories, but pattern matches only file names; add a location for each such directory", shortened(dir+start))
	}
	if p.text("NamespaceForBlobMetadata") != "" {
		e.lacks("it turned blob metadata into context properties; check the filters and steps that use them")
	}
	p.ignore("PromoteMetadataProperties", "MaximumMessagesPerBatch", "ParallelDownloads", "ErrorThreshold")
	if interval := p.text("PollingInterval"); interval != "" {
		e.note("the polling interval was %s, in an undocumented unit; check schedule.every", shortened(interval))
	}
	return "azureblob", time.Minute
}

func sendBlobs(e *entry) string {
	p := e.props
	e.blobContainer()
	dir, name := path.Split(strings.ReplaceAll(p.text("BlobName"), `\`, "/"))
	if name == "" {
		e.lacks("the export has no blob name; set name")
	}
	if dir != "" {
		e.settings.add("directory", e.template(e.blobDirectory(dir)), "")
	}
	ifExists := "fail"
	switch mode := p.text("WriteMode"); blobChoice(mode) {
	case "createnew":
	case "overwrite":
		ifExists = ""
	case "append":
		e.lacks("the azureblob adapter cannot append; use a batch to gather messages into one blob")
	default:
		e.lacks("the write mode %q is unknown; check if_exists", shortened(mode))
	}
	e.fileName(name, ifExists)
	if kind := p.text("BlobType"); kind != "" && strings.TrimSuffix(blobChoice(kind), "blob") != "block" {
		e.lacks("the blob type is %s, but the azureblob adapter writes only block blobs", shortened(kind))
	}
	if namespace := p.text("NamespaceForBlobMetadata"); namespace != "" {
		e.lacks("it stored the context properties of %s as blob metadata; list them under metadata", shortened(namespace))
	}
	return "azureblob"
}

// blobChoice normalizes the value of a drop-down list.
func blobChoice(value string) string { return strings.ToLower(strings.ReplaceAll(value, " ", "")) }

// blobDirectory converts a prefix that ends with a slash.
func (e *entry) blobDirectory(prefix string) string {
	dir := path.Clean("/" + strings.ReplaceAll(prefix, `\`, "/"))[1:]
	if dir == "" || dir+"/" != prefix {
		e.lacks("the prefix %s is not a plain relative path; check directory", shortened(prefix))
	}
	return cmp.Or(dir, ".")
}

// blobContainer writes the account, the container and a reference to the credential.
func (e *entry) blobContainer() {
	p, parts := e.props, map[string]string{}
	for part := range strings.SplitSeq(p.text("ConnectionString"), ";") {
		name, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		parts[strings.ToLower(name)] = value
	}
	service := e.blobService(parts)
	e.set("url", service.String())
	container := p.text("BlobContainerName")
	if container == "" {
		container = "unknown"
		e.lacks("the export names no container; set container")
	}
	e.set("container", container)
	account := service.Host + service.Path
	if method := blobChoice(p.text("StorageAuthentication")); parts["accountkey"] != "" || strings.HasPrefix(method, "accesskey") {
		if name := parts["accountname"]; name != "" {
			e.set("account", name)
		}
		e.secret("account_key", "key-at-"+account, "access key for "+account)
	} else { // signatures for one container can have different permissions
		e.secret("sas_token", "sas-of-"+e.name, "shared access signature for "+account+"/"+container)
	}
	p.ignore("Subscription", "ResourceGroup", "uri")
}

// blobService returns the account's URL without credentials, given the parts of a connection string.
func (e *entry) blobService(parts map[string]string) *url.URL {
	account := cmp.Or(parts["accountname"], e.props.text("Account"))
	address := parts["blobendpoint"]
	if u, err := url.Parse(e.address); address == "" && parts["accountname"] == "" && err == nil && u.Scheme == "https" {
		address = "https://" + u.Host
	}
	if address == "" && account != "" {
		address = "https://" + account + ".blob." + cmp.Or(parts["endpointsuffix"], "core.windows.net")
	}
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" {
		e.lacks("the export names no storage account; set url")
		return &url.URL{Scheme: "https", Host: "account.invalid"}
	}
	return &url.URL{Scheme: u.Scheme, Host: u.Host, Path: strings.TrimSuffix(u.Path, "/")}
}
