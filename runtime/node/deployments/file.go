package deployments

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// FollowFile deploys a file or directory now and after each change, until ctx is done. A rejected file is
// retried when a secret is set or an adapter arrives, because the file may need it.
func (dp *Deployer) FollowFile(ctx context.Context, path string) {
	var deploying sync.Mutex // keeps a retry from overtaking a newer file
	var refused *watched
	var again sync.WaitGroup
	defer again.Wait()
	retry := func() {
		deploying.Lock()
		defer deploying.Unlock()
		if refused != nil && dp.deployFile(ctx, path, *refused) {
			refused = nil
		}
	}
	again.Go(func() { dp.cfg.Secrets.EachChange(ctx, retry) })
	again.Go(func() { dp.cfg.Adapters.EachArrival(ctx, retry) })
	err := watch(ctx, path, func(data watched) {
		deploying.Lock()
		defer deploying.Unlock()
		refused = nil
		if !dp.deployFile(ctx, path, data) {
			refused = &data
		}
	})
	if err != nil {
		dp.cfg.Log.Error("cannot watch the deployment file", "file", path, "error", err)
		dp.setFileError(fmt.Sprintf("%v; create the file or correct deploy in the node file, then restart the node", err))
	}
}

// watched is the content of the deploy file or directory.
type watched struct {
	request api.DeployRequest
	files   config.FileSource
	merged  *config.Merged // nil for a file
	err     error          // why a directory's files cannot be merged
}

func watch(ctx context.Context, path string, changed func(watched)) error {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return config.WatchDeployment(ctx, path, func(data []byte) {
			changed(watched{request: api.DeployRequest{Name: path, Source: string(data)}, files: config.FilesBeside(path)})
		})
	}
	return config.WatchDirectory(ctx, path, func(m *config.Merged, err error) {
		if err != nil {
			changed(watched{err: err})
			return
		}
		changed(watched{request: api.DeployRequest{Name: m.Name, Source: string(m.Data)}, files: m.Files(), merged: m})
	})
}

func (dp *Deployer) refuseFile(path string, findings []string) {
	dp.cfg.Log.Error("deployment file refused; keeping the running deployment", "file", path, "findings", findings)
	dp.setFileError(fmt.Sprintf("%s; fix the file, and it is applied automatically (`fairlead deploy --dry-run %s` lists all errors)", findings[0], path))
}

// FileError returns why the watched file was not applied, or "" if it was. The last clause,
// after a semicolon, is the remedy.
func (dp *Deployer) FileError() string {
	if why := dp.fileError.Load(); why != nil {
		return *why
	}
	return ""
}

func (dp *Deployer) setFileError(why string) { dp.fileError.Store(&why) }

// deployFile deploys the file's content, retrying until the cluster is available. It returns
// false if validation failed.
func (dp *Deployer) deployFile(ctx context.Context, path string, data watched) bool {
	if data.err != nil {
		dp.refuseFile(path, strings.Split(data.err.Error(), "\n"))
		return false
	}
	for ctx.Err() == nil {
		within, cancel := context.WithTimeout(ctx, time.Minute)
		reply, err := dp.deploy(within, data.request, origin{by: "the deploy file on " + dp.cfg.Node, files: data.files})
		cancel()
		var p *api.Problem
		switch {
		case err == nil:
			dp.cfg.Log.Info("deployment file applied", "file", path, "deployment", reply.Version, "changed", reply.Changed)
			dp.setFileError("")
			return true
		case errors.As(err, &p) && len(p.Findings) > 0:
			if data.merged != nil {
				p.Findings = data.merged.PlaceTexts(p.Findings)
			}
			dp.refuseFile(path, p.Findings)
			return false
		case p != nil && p.Status < http.StatusInternalServerError:
			dp.setFileError(p.Detail + "; retrying automatically")
		}
		dp.cfg.Log.Debug("cannot apply the deployment file yet; retrying", "error", err)
		if !pause.For(ctx, time.Second) {
			break
		}
	}
	return true
}
