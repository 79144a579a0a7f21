package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
)

func newTokenCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "token",
		Short: "Manage API tokens and client certificates",
		Long: `A token gives remote access to the HTTP API at a node's listen.http address. Each token has a role:
a viewer can read; an operator can also move, stop, start, resume and discard; an admin can do
everything. Commands read a token from --token-file or $FAIRLEAD_TOKEN, and the cluster's CA
certificate from --ca or $FAIRLEAD_CA.

You can use a client certificate instead of a token. Commands read it from --cert, $FAIRLEAD_CERT,
or fairlead/client.pem in your configuration directory.`,
		Example: "  fairlead token create grafana",
	}
	groupOnly(cmd)
	cmd.AddCommand(tokenCreate(c), tokenList(c), &cobra.Command{
		Use:               "revoke NAME",
		Short:             "Revoke a token or client certificate immediately",
		Example:           "  fairlead token revoke grafana",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.complete(tokenNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			return callNode(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (tokenRemoved, error) {
					return tokenRemoved{args[0]}, n.RemoveToken(ctx, args[0])
				},
				func(p *page, r tokenRemoved) { p.linef(good, "token %s is revoked", r.Removed) })
		},
	})
	return cmd
}

type tokenRemoved struct {
	Removed string `json:"removed"`
}

// certificateLifetime is the default lifetime of a client certificate.
const certificateLifetime = 90 * 24 * time.Hour

func tokenCreate(c *cli) *cobra.Command {
	var request api.TokenRequest
	var validFor time.Duration
	var file string
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create an API token or client certificate",
		Long: `Create a token and print it. It is shown only once, because the cluster stores only its hash. NAME
identifies the caller in events and logs.

With --certificate, write a client certificate and its key to a file instead. The key is generated
locally and never sent to a node.`,
		Example: `  fairlead token create grafana
  fairlead token create night-shift --role operator --groups intake,mail --valid-for 720h
  fairlead token create billing-ci --applications billing:deploy
  fairlead token create shop --queues orders:put,invoices:get
  fairlead token create anna --role admin --certificate anna.pem`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("queues") {
				request.Role = api.RoleApplication
			} else if cmd.Flags().Changed("applications") {
				request.Role = api.RoleLimited
			} else if !slices.Contains(api.Roles, request.Role) {
				return &usageError{fmt.Errorf("invalid --role %q: must be one of %s", request.Role, strings.Join(api.Roles, ", "))}
			}
			for name, names := range map[string][]string{"hosts": request.Hosts, "groups": request.Groups, "locations": request.Locations} {
				if cmd.Flags().Changed(name) && (len(names) == 0 || slices.Contains(names, "")) {
					return &usageError{fmt.Errorf("--%s contains an empty name; omit the flag for an unrestricted token", name)}
				}
			}
			if cmd.Flags().Changed("valid-for") && validFor != 0 && validFor < time.Second {
				return &usageError{fmt.Errorf("invalid --valid-for %s: must be at least 1s", validFor)}
			}
			if file != "" && validFor == 0 {
				validFor = certificateLifetime
			}
			request.ValidForMS = validFor.Milliseconds()
			if file != "" {
				return c.createCertificate(cmd, args[0], file, request)
			}
			return callNode(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*api.NewToken, error) {
					return c.makeToken(ctx, n, args[0], request)
				},
				func(p *page, t *api.NewToken) { p.linef(plain, "%s", t.Secret) })
		},
	}
	f := cmd.Flags()
	f.StringVar(&request.Role, "role", api.RoleViewer, "role of the token: "+strings.Join(api.Roles, ", "))
	f.StringSliceVar(&request.Hosts, "hosts", nil, "limit an operator to these hosts (default: all)")
	f.StringSliceVar(&request.Groups, "groups", nil, "limit an operator to the hosts in these groups")
	f.StringSliceVar(&request.Locations, "locations", nil, "limit an operator to these receive locations")
	f.StringSliceVar(&request.Queues, "queues", nil, "create an application token for these embedded queues, without API access; each is QUEUE, QUEUE:put or QUEUE:get")
	f.StringSliceVar(&request.Applications, "applications", nil, "give rights only in these applications; each is NAME:view, NAME:operate or NAME:deploy")
	cmd.MarkFlagsMutuallyExclusive("queues", "role", "applications")
	f.DurationVar(&validFor, "valid-for", 0, "time until the token expires (default: never, or 2160h for a certificate)")
	f.StringVar(&file, "certificate", "", "create a client certificate and write it, with its key, to this new file")
	must(cmd.MarkFlagFilename("certificate", "pem"))
	must(cmd.RegisterFlagCompletionFunc("role", cobra.FixedCompletions(api.Roles, cobra.ShellCompDirectiveNoFileComp)))
	return cmd
}

// makeToken prints the warnings on standard error, because scripts read the token from standard output.
func (c *cli) makeToken(ctx context.Context, n *api.Client, name string, request api.TokenRequest) (*api.NewToken, error) {
	made, err := n.MakeToken(ctx, name, request)
	if err != nil {
		return nil, err
	}
	for _, warning := range made.Warnings {
		c.warnf("warning: %s", sanitize(warning))
	}
	return made, nil
}

// certificateResult is the output of `token create --certificate`.
type certificateResult struct {
	api.Token

	File string `json:"file"`
}

// createCertificate writes a certificate with its key. It creates the file first, because a
// certificate whose key cannot be saved would have to be revoked.
func (c *cli) createCertificate(cmd *cobra.Command, name, path string, request api.TokenRequest) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return &usageError{fmt.Errorf("%s already exists: choose a new file", path)}
	}
	if err != nil {
		return err
	}
	written := false
	defer func() {
		_ = file.Close()
		if !written {
			_ = os.Remove(path)
		}
	}()
	key, csr, err := authority.NewClientRequest(name)
	if err != nil {
		return err
	}
	request.CertificateRequest = string(csr)
	return callNode(c, cmd, changeTimeout,
		func(ctx context.Context, n *api.Client) (*certificateResult, error) {
			made, err := c.makeToken(ctx, n, name, request)
			if err != nil {
				return nil, err
			}
			_, err = file.WriteString(made.PEM + string(key))
			if err = errors.Join(err, syncNewFile(file)); err != nil {
				return nil, fmt.Errorf("%w; the certificate is unusable, so revoke it with `fairlead token revoke %s`", err, name)
			}
			written = true
			return &certificateResult{made.Token, path}, nil
		},
		func(p *page, made *certificateResult) {
			p.linef(good, "Wrote %s with the certificate and key for %s, valid until %s", made.File, made.Name, made.Expires.Local().Format(time.DateTime))
			p.linef(plain, "To use it: fairlead --address https://NODE:7948 --cert %s status", made.File)
		})
}

func tokenList(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List tokens and client certificates",
		Example: "  fairlead token list -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return callNode(c, cmd, readTimeout,
				func(ctx context.Context, n *api.Client) ([]api.Token, error) { return n.Tokens(ctx) },
				func(p *page, all []api.Token) {
					var rows [][]cell
					for _, t := range all {
						rows = append(rows, tokenRow(&t, time.Now()))
					}
					p.section("TOKENS", tokenHeader, rows)
				})
		},
	}
}

var tokenHeader = []string{"NAME", "ROLE", "KIND", "EXPIRES", "CREATED", "SCOPE"}

func tokenRow(t *api.Token, now time.Time) []cell {
	kind, expires, scope := "token", cell{text: "never"}, cell{text: t.Scope.String()}
	if t.Certificate {
		kind = "certificate"
	}
	if t.Expires != nil {
		expires.text = t.Expires.Local().Format("2006-01-02 15:04")
		if t.Expires.Before(now) {
			expires = cell{"expired", bad}
		}
	}
	if len(t.Queues) > 0 {
		scope.text = "queues " + strings.Join(t.Queues, ", ")
	} else if len(t.Applications) > 0 {
		scope.text = "applications " + strings.Join(t.Applications, ", ")
	} else if t.All() {
		scope.text = "everything"
	}
	return []cell{{text: t.Name}, {text: t.Role}, {text: kind}, expires, {text: t.Made.Local().Format(time.DateOnly)}, scope}
}

func tokenNames(ctx context.Context, n *api.Client) ([]string, error) {
	all, err := n.Tokens(ctx)
	var names []string
	for _, t := range all {
		names = append(names, t.Name)
	}
	return names, err
}
