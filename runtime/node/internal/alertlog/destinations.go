package alertlog

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/notify"
)

const (
	byMail    = "mail"
	byWebhook = "http"
	// maxMailSessions limits the applications' connections to the mail server, which they share.
	maxMailSessions = 4
	// mailSessionWithin limits the wait for one of them. Together with notifyWithin, it must be
	// shorter than a claim in the ledger.
	mailSessionWithin = time.Minute
)

var errNoMailServer = errors.New("notify.to is set, but the cluster has no mail server")

// destination is the mail recipients or the webhook of the cluster or of one application.
type destination struct {
	application string // empty for the cluster
	method      string // byMail or byWebhook
	// section has the settings as written. resolve resolves its references for each notification,
	// so that a changed secret takes effect.
	section config.NotifySection
	resolve resolveNotify
}

// resolveNotify returns a notify section with its references resolved.
type resolveNotify = func(context.Context) (config.NotifySection, error)

// way returns the destination's name in the ledger.
func (d destination) way() string { return path.Join(d.application, d.method) }

func (d destination) lacksMailServer() bool { return d.method == byMail && d.section.SMTP == "" }

// recipients returns a hash of an application's recipients. It is empty for the cluster, whose
// recipients may differ from one node file to the next.
func (d destination) recipients() string {
	if d.application == "" {
		return ""
	}
	text := d.section.URL.Reveal()
	if d.method == byMail {
		text = strings.Join(slices.Sorted(slices.Values(d.section.To)), ",")
	}
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:8])
}

func (w *Watch) notifySection() (config.NotifySection, resolveNotify) {
	if w.cfg.CurrentNotify != nil {
		return w.cfg.CurrentNotify()
	}
	return w.cfg.Notify, func(context.Context) (config.NotifySection, error) { return w.cfg.Notify, nil }
}

// destinations returns the destinations that this node sends to.
func (w *Watch) destinations() (all []destination) {
	cluster, resolveCluster := w.notifySection()
	if cluster.SMTP != "" && len(cluster.To) > 0 {
		all = append(all, destination{"", byMail, cluster, resolveCluster})
	}
	if cluster.URL != "" {
		all = append(all, destination{"", byWebhook, cluster, resolveCluster})
	}
	if w.cfg.Applications == nil {
		return all
	}
	for _, d := range w.cfg.Applications() {
		if len(d.Notify.To) > 0 {
			mail := cluster
			mail.To = d.Notify.To
			all = append(all, destination{d.ApplicationName(), byMail, mail, resolveCluster})
		}
		if d.Notify.URL != "" {
			webhook := d.Notify.Webhook(cluster)
			resolve := func(ctx context.Context) (config.NotifySection, error) { return w.cfg.Resolver.Notify(ctx, webhook) }
			all = append(all, destination{d.ApplicationName(), byWebhook, webhook, resolve})
		}
	}
	return all
}

// send sends one notification. Its error contains no secrets.
func (w *Watch) send(ctx context.Context, d destination, begun, over []notify.Line) error {
	if d.application != "" && d.method == byMail {
		select {
		case w.mailSessions <- struct{}{}:
			defer func() { <-w.mailSessions }()
		case <-time.After(mailSessionWithin):
			return errors.New("timed out waiting for a connection to the mail server")
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	ctx, cancel := context.WithTimeout(ctx, notifyWithin)
	defer cancel()
	report := notify.NewReport(w.cfg.Cluster, w.cfg.Node, begun, over).For(d.application)
	if err := w.transmit(ctx, d, report); err != nil {
		return maskedError{err}
	}
	return nil
}

// maskedError hides the secrets in an error's text.
type maskedError struct{ cause error }

func (e maskedError) Error() string { return mask.Text(e.cause.Error()) }
func (e maskedError) Unwrap() error { return e.cause }

func (w *Watch) transmit(ctx context.Context, d destination, r notify.Report) error {
	if d.lacksMailServer() {
		return errNoMailServer
	}
	n, err := d.resolve(ctx)
	if err != nil {
		return err
	}
	if d.method == byWebhook {
		return n.Webhook().Send(ctx, r)
	}
	mail := notify.Mail{
		Server: n.SMTP, TLS: n.SMTPTLS, From: n.From, To: d.section.To,
		User: n.User, Password: n.Password, Connection: n.MailConnection(),
	}
	return mail.Send(ctx, r)
}
