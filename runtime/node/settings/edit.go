package settings

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

var _ api.SettingsEditor = (*Settings)(nil)

// editAttempts limits the retries of an edit that races with others.
const editAttempts = 5

// EditSettings implements api.SettingsEditor.
func (s *Settings) EditSettings(ctx context.Context, e api.SettingsEdit) (*api.ClusterSettings, error) {
	edit := config.ClusterEdit{Unset: e.Unset, Set: e.Set, FileName: e.FileName}
	if e.File != "" || e.FileName != "" {
		edit.File = []byte(e.File)
	}
	for range editAttempts {
		before := s.stored()
		after, err := before.values.Edit(edit)
		if err != nil {
			return nil, invalid(err)
		}
		if err := s.checkEdit(ctx, before, after); err != nil {
			return nil, err
		}
		warnings := editWarnings(before, after)
		if changes := retentionChanges(before, after); len(changes) > 0 && s.cfg.RetentionWarnings != nil {
			warnings = append(warnings, s.cfg.RetentionWarnings(ctx, changes)...)
		}
		if e.DryRun {
			result, err := s.ClusterSettings(ctx)
			if err == nil {
				result.Values, result.Warnings = listValues(after, before.files), warnings
			}
			return result, err
		}
		err = s.peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_SetSettings{
			SetSettings: &pb.SetSettings{Values: after, Shown: after.Display(), Revision: before.revision},
		}})
		if errors.Is(err, ledger.ErrStale) {
			s.await(ctx, func() bool { return s.stored().revision != before.revision })
			continue
		}
		if err != nil {
			return nil, api.Unavailable("cannot commit the settings: %v", err)
		}
		if after[config.KeyQueueEnabled] == "true" { // a deployment that needs them may follow immediately
			s.await(ctx, s.cfg.QueueServersAnnounced)
		}
		result, err := s.ClusterSettings(ctx)
		if err == nil {
			result.Warnings = append(result.Warnings, warnings...)
		}
		return result, err
	}
	return nil, api.Conflict("the settings are being changed concurrently; try again")
}

// await briefly waits for a condition, and gives up silently.
func (s *Settings) await(ctx context.Context, met func() bool) {
	ctx, cancel := context.WithTimeout(ctx, settledWithin)
	defer cancel()
	_ = s.peers.Await(ctx, met)
}

func invalid(err error) error {
	var findings config.Findings
	if !errors.As(err, &findings) {
		return err
	}
	var lines []string
	for _, f := range findings {
		if f.Severity == config.Error {
			lines = append(lines, f.String())
		}
	}
	return api.InvalidOf(findings.Errors(), lines...)
}

// checkEdit rejects valid values that would break the running cluster.
func (s *Settings) checkEdit(ctx context.Context, before storedSettings, after config.ClusterValues) error {
	users := after.Secrets()
	for _, name := range slices.Sorted(maps.Keys(users)) {
		exists := func() (ok bool) {
			s.ledger.View(func(state *pb.State) { ok = state.GetVault().GetSecrets()[name] != nil })
			return ok
		}
		if s.await(ctx, exists); !exists() { // it may just have been set through another node
			return api.Invalid(fmt.Sprintf("%s: the cluster has no secret %s; run `fairlead secret set %s` first", users[name][0], name, name))
		}
	}
	if after["queue_server.servers"] == "1" && before.values["queue_server.servers"] != "1" && len(before.files) > 1 {
		return api.Conflict("queue_server.servers=1 would give each of the %d nodes separate queues: leave it unset, or set it in the node file of one node", len(before.files))
	}
	stopped := before.nodesWhere(func(file map[string]string) bool {
		return runsQueueServer(before.values, file) && !runsQueueServer(after, file)
	})
	if len(stopped) == 0 {
		return nil
	}
	if user := s.cfg.QueueUser(); user != "" {
		return api.Conflict("this would stop the queue server on %s, and the deployment needs it (%s): remove that from the deployment first",
			strings.Join(stopped, ", "), user)
	}
	return nil
}

func runsQueueServer(cluster config.ClusterValues, file map[string]string) bool {
	if value, ok := cluster[config.KeyQueueEnabled]; ok {
		return value == "true"
	}
	return file[config.KeyQueueEnabled] == "true"
}

// storedSettings is a copy of what the ledger knows about settings.
type storedSettings struct {
	values   config.ClusterValues
	revision uint64
	// files has the node files' values for display, by node.
	files map[string]map[string]string
}

func (s *Settings) stored() storedSettings {
	out := storedSettings{files: map[string]map[string]string{}}
	servers, _ := s.ledger.Servers() // without them, only nodes with a live session are listed
	s.ledger.View(func(state *pb.State) {
		out.values, out.revision = maps.Clone(state.GetSettings().GetValues()), state.GetSettings().GetRevision()
		for name, session := range planning.NewestSessions(state) {
			member := slices.ContainsFunc(servers, func(v ledger.Server) bool { return v.Node == name })
			if member || !session.GetExpired() {
				out.files[name] = maps.Clone(session.GetFileSettings())
			}
		}
	})
	out.files[s.file.Node.Name] = s.FileSettings()
	return out
}

func (st storedSettings) nodesWhere(match func(file map[string]string) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(st.files)), func(node string) bool { return !match(st.files[node]) })
}
