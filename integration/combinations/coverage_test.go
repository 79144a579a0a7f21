//go:build linux

package combinations

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// excluded lists the keys that the generator never produces, by reason. Each entry is a regular
// expression for whole keys. An adapter's keys start with ADAPTER.receive or ADAPTER.send.
var excluded = map[string][]string{
	"it acts only on items that predate the first deployment; integration/cluster tests it": {
		`receive_locations\.\*\.start`,
	},
	"it has no effect": {`defaults`},
	"it only chooses who gets alerts; runtime/node tests it": {
		`notify(\..*)?`,
	},
	"it is only displayed; runtime/planning tests that it restarts nothing": {
		`(receive_locations|send_ports)\.\*\.description`,
	},
	"it only raises an alert at a time of day, and does not change what is delivered": {
		`receive_locations\.\*\.expect(\..*)?`,
	},
	"it is for a format other than lines, which the consumers cannot read; plugins/fairlead-batch tests it": {
		`send_ports\.\*\.batch\.(columns|header|delimiter|line_endings|root|namespace)`,
	},
	"it becomes the condition of an ordinary port's step, which scenarios use": {
		`send_ports\.\*\.batch\.steps\.when`,
	},
	"parsing replaces it with plain values; integration/develop tests it": {
		`variables(\..*)?|base_directory`,
	},
	"parsing replaces it with ordinary entries; runtime/config and integration/listeners test it": {
		`tables(\..*)?|.*\.for_each`,
	},
	"it closes a window or skips a cron time, which scenarios do without depending on the date": {
		`(hosts\.\*\.failback|receive_locations\.\*\.schedule|send_ports\.\*(\.batch)?)\.holidays`,
	},
	"it needs network namespaces; integration/netns tests it": {
		`hosts\.\*\.address(\..*)?`,
	},
	"its stops and moves are those that scenarios already request; integration/operations tests it": {
		`hosts\.\*\.(depends_on(\..*)?|start_timeout)`,
	},
	"it runs at most once a minute, and its moves are those that scenarios already request": {
		`hosts\.\*\.drill(\..*)?`,
	},
	"it only narrows the location's on_failure, which scenarios use": {
		`send_ports\.\*\.on_failure`,
	},
	"response steps load files like the other steps, whose files scenarios use": {
		`send_ports\.\*\.response_steps\.files`,
	},
	"it changes how a connection is made or secured; the adapter's tests cover that against real servers": {
		`(ftp|imap|smtp)\.\w+\.(tls|ca_file|server_name|insecure_skip_verify|timeout)`,
		`ftp\.\w+\.(tls13|tls_pins|client_certificate|client_key|proxy|proxy_user|proxy_password)`,
		`ftp\.\w+\.(connection_limit|disable_epsv|data_mode|active_ports|active_address|trace)`,
		`(imap|smtp)\.\w+\.(auth|token_file|token_command|token_url|client_id|client_secret|scope)`,
		`(s3|azureblob)\.\w+\.(tls|ca_file|server_name|insecure_skip_verify|timeout|tls_pins|client_\w+|proxy\w*|platform_identity)`,
		`s3\.\w+\.(region|addressing|session_token|role_arn|external_id|sts_url)`,
		`azureblob\.\w+\.(account|sas_token|identity_id|scope|token_\w+(\..*)?)`,
		`smtp\.send\.(user|password|hello_name)`,
		`(mllp\.receive|http\.send|queue\.\w+)\.tls(\..*)?`,
		`(http|mllp|sql|queue|imap|smtp)\.\w+\.(tls_pins|server_name|insecure_skip_verify|client_(certificate|key|ca|ca_file|auth)|proxy\w*|token_parameters(\..*)?)`,
		`http\.receive\.(tls(\..*)?|client_ca|callers(\..*)?|signature(\..*)?)`,
		`http\.send\.(auth|user|password|token\w*|client_\w+|scope|proxy\w*)`,
		`(http|mllp)\.send\.(ca_file|server_name|insecure_skip_verify|timeout|client_certificate|client_key)`,
		`mllp\.receive\.(allow|certificate|key|client_ca_file)`,
	},
	"it changes how the service stores an object, which consumers do not notice": {
		`(s3|azureblob)\.send\.(storage_class|encryption|kms_key_id|access_tier|encryption_scope)`,
		`s3\.\w+\.acl`,
	},
	"a round of objects can take longer than the interval; scenarios use it with the file adapters": {
		`(s3|azureblob)\.receive\.retake_interval`,
	},
	"it limits what a peer may send; the test's peers stay within the defaults": {
		`(http|mllp)\.\w+\.(max_\w+|read_timeout|idle_timeout)`,
	},
	"it only names a feed, as mllp does": {`http\.receive\.caller_order`, `http\.receive\.upload_order`},
	"it adapts to a peer's dialect of HTTP or HL7; the test's peers use the defaults": {
		`http\.receive\.(methods|idempotency\.header|accepted_status|reply_headers)`,
		`http\.send\.(headers|idempotency_header|on_status(\..*)?|soap|soap_action|retry_faults)`,
		`mllp\.\w+\.(ack|on_error|on_reject|on_close|application_ack|error_wait)`,
		`http\.receive\.(challenge|verify_token|token_in|cors|replies|compress_replies|decompress|multipart|idempotency\.field)(\..*)?`,
		`http\.send\.(body|compress|form|expect|signature|health_path|raw_placeholders)(\..*)?`,
	},
	"it is for a database server; scenarios use SQLite": {
		`sql\.\w+\.(address|instance|user|password|tls|ca_file|server_name|insecure_skip_verify|max_connections|timeout|\w+_timeout)`,
		`sql\.receive\.channel`,
	},
	"it is another way to read or write rows; scenarios mark each row and carry its content in one column": {
		`sql\.receive\.(outbox|procedure|repeat|message|cursor|cursor_type|commit_delay|consumer|start|format|properties|version|volatile|on_change|max_rows|column_types(\..*)?)`,
		`sql\.send\.(rows|optional|max_row_size|id_table|format|if_no_rows|column_types(\..*)?)`,
	},
	"it adapts to a kind of FTP server that the test does not run": {
		`ftp\.\w+\.(server_time_zone|encoding|transfer|commands_before|commands_after)`,
	},
	"it is for an external broker; the seeds that this test counts use the embedded queue": {
		`queue\.\w+\.(topic|virtual_host|user|password|token|credentials_file|ca_file|timeout|allow_loss|create)`,
		`queue\.receive\.(stream|subject)`,
		`queue\.\w+\.(sasl_\w+(\..*)?|client_\w+|token_(file|command|url)|scope|compression)`,
		`queue\.receive\.(ack_wait|dead_letter_subject|dead_letter_queue|partitions|batch(\..*)?|sessions|session_idle|message_id_header|body)`,
		`queue\.send\.(exchange|routing_key|group_id|keep_message_id|duplicate_window|split(\..*)?)`,
		`queue\.send\.(key|set_headers|header_types|properties|body|reply_addresses|deduplicate)(\..*)?`,
		`queue\.\w+\.destinations(\..*)?`,
	},
	"it selects or rewrites mails before delivery starts; the oracle knows only attachments in INBOX": {
		`imap\.receive\.(mailboxes|copy_to|search_(from|subject|flag|days)|content|body_index|body_type|text_charset)`,
		`imap\.receive\.(part_types|part_min_size|part_max_size|discard_parts|unmatched|unpack)`,
	},
	"it changes the form of a mail; the consumer reads one attachment for one recipient": {
		`smtp\.send\.(cc|bcc|send_as|text|max_size)`,
	},
	"it only selects which files are picked up; the producer writes no hidden files": {
		`(file|ftp|s3|azureblob)\.receive\.include_hidden`,
	},
	"it only adds a property for a step; the producer writes no signatures": {
		`(file|ftp|s3|azureblob)\.receive\.read_done_file`,
	},
	"it only applies without stable_for, which every location sets": {
		`(file|ftp|azureblob)\.receive\.max_write_pause`,
	},
	"the producer does not preserve modification times": {
		`(file|ftp|s3|azureblob)\.receive\.done_file_time`,
	},
	"it asks for all but the last message to be lost, which leaves nothing to check": {
		`(file|ftp|s3|azureblob)\.send\.latest_only`,
	},
	"consumers may see partial files, which the oracle counts as corruption; sdk/files tests its faults": {
		`ftp\.send\.direct_upload`,
	},
	"the test's FTP server cannot set it; scenarios use it with the file adapter": {
		`ftp\.send\.(mode|keep_time)`,
	},
	"it would recreate the directory whose absence simulates an outage; scenarios use it with FTP": {
		`file\.send\.create_directories`,
	},
}

var usedAdapters = []string{"azureblob", "file", "ftp", "http", "imap", "mllp", "queue", "s3", "smtp", "sql"}

// ofAdapter matches the exclusions that start with the name of an adapter.
var ofAdapter = regexp.MustCompile(`^\(?(` + strings.Join(usedAdapters, "|") + `)\b`)

// coverageSeeds is how many seeds must be enough to produce every key.
const coverageSeeds = 2000

func TestEveryDeploymentKeyIsGeneratedOrExcluded(t *testing.T) {
	file, err := config.DeploymentSchema()
	if err != nil {
		t.Fatal(err)
	}
	checkCoverage(t, schemaKeys(decode(t, file), ""), false)
}

func TestEveryEndpointKeyIsGeneratedOrExcluded(t *testing.T) {
	bin := optionsFromEnv(t).bin
	var all []string
	for _, adapter := range usedAdapters {
		out, err := exec.CommandContext(t.Context(), filepath.Join(bin, "fairlead"),
			"adapter", "describe", adapter, "--adapters", testcluster.AdapterDir(t, adapter), "-o", "json").Output()
		if err != nil {
			t.Fatalf("describe %s: %v", adapter, err)
		}
		for _, side := range []string{"receive", "send"} {
			all = append(all, schemaKeys(get[tree](decode(t, out), side, "schema"), adapter+"."+side+".")...)
		}
	}
	checkCoverage(t, all, true)
}

func decode(t *testing.T, file []byte) (decoded tree) {
	t.Helper()
	if err := json.Unmarshal(file, &decoded); err != nil {
		t.Fatal(err)
	}
	return decoded
}

// checkCoverage checks the keys of either the endpoints or the rest of a deployment.
func checkCoverage(t *testing.T, all []string, endpoints bool) {
	t.Helper()
	generated := generatedKeys()
	skipped := map[string]bool{}
	for _, reason := range keys(excluded) {
		for _, pattern := range excluded[reason] {
			if ofAdapter.MatchString(pattern) != endpoints {
				continue
			}
			re := regexp.MustCompile("^(" + pattern + ")$")
			if !slices.ContainsFunc(all, re.MatchString) {
				t.Errorf("the exclusion %s matches no key; remove it", pattern)
			}
			for _, key := range all {
				skipped[key] = skipped[key] || re.MatchString(key)
			}
		}
	}
	for _, key := range all {
		switch {
		case generated[key] && skipped[key]:
			t.Errorf("%s is generated; remove its exclusion", key)
		case !generated[key] && !skipped[key]:
			t.Errorf("%s is never generated; add it to generate_test.go, or to excluded with a reason", key)
		}
	}
}

// schemaKeys returns the dotted paths of a JSON schema's properties. A * stands for a name that
// the user chooses.
func schemaKeys(schema tree, prefix string) (all []string) {
	for _, key := range keys(get[tree](schema, "properties")) {
		all = append(append(all, prefix+key), schemaKeys(get[tree](schema, "properties", key), prefix+key+".")...)
	}
	if named := get[tree](schema, "additionalProperties"); named != nil {
		all = append(all, schemaKeys(named, prefix+"*.")...)
	}
	if items := get[tree](schema, "items"); items != nil {
		all = append(all, schemaKeys(items, prefix)...)
	}
	return all
}

// generatedKeys returns the keys of the files that the first seeds deploy.
func generatedKeys() map[string]bool {
	found := map[string]bool{"application": generate(applicationSeeds).Deployment["application"] != nil}
	var walk func(v any, prefix string)
	walk = func(v any, prefix string) {
		items, _ := v.([]any)
		for _, item := range items {
			walk(item, prefix)
		}
		t, _ := v.(tree)
		for key, value := range t {
			found[prefix+key] = true
			walk(value, prefix+key+".")
		}
	}
	var seeds []uint64
	for first, count := range map[uint64]uint64{basicSeeds: coverageSeeds, batchSeeds: 50, chainSeeds: 20, objectSeeds: 1000, counterSeeds: 20, versionSeeds: 20, lookupSeeds: 3, restoreSeeds: 20} {
		for i := range count {
			seeds = append(seeds, first+i)
		}
	}
	for _, seed := range seeds {
		s := generate(seed)
		d := s.Deployment
		for _, e := range slices.Concat([]event{{}}, slices.DeleteFunc(s.Events, func(e event) bool { return e.Set == nil })) {
			d = edited(d, e.Set)
			for section, content := range render(d, func(place string) tree { return addressOf(place, "/", "server") }, symbols(time.Time{}, "")) {
				found[section] = true
				named, ok := content.(tree)
				if !ok {
					walk(content, section+".")
				}
				for name := range named {
					walk(named[name], section+".*.")
					side := map[string]string{locations: ".receive.", ports: ".send."}[section]
					walk(get[tree](named, name, "endpoint"), text(named, name, "adapter")+side)
				}
			}
		}
	}
	return found
}
