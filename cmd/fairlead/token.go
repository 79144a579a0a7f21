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
		Short: "Let people and programs elsewhere use the API, each with a role",
		Long: `A token lets its holder use the API at a node's listen.http: a viewer reads, an operator also
moves, stops, starts, resumes and discards, an admin may do everything. Commands take a
token from $FAIRLEAD_TOKEN, and the authority of a node's certificate from $FAIRLEAD_CA.

Instead of a secret the holder can have a certificate, which commands take from --cert,
$FAIRLEAD_CERT, or fairlead/client.pem in the user's settings.`,
		Example: "  fairlead token make grafana",
	}
	groupOnly(cmd)
	cmd.AddCommand(tokenMake(c), tokenList(c), &cobra.Command{
		Use:               "revoke NAME",
		Short:             "End the rights of a token's or certificate's holder at once",
		Example:           "  fairlead token remove grafana",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.complete(tokenNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			return ask(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (tokenRemoved, error) {
					return tokenRemoved{args[0]}, n.RemoveToken(ctx, args[0])
				},
				func(p *page, r tokenRemoved) { p.say(good, "token %s is removed", r.Removed) })
		},
	})
	return cmd
}

type tokenRemoved struct {
	Removed string `json:"removed"`
}

// certificateLasts is how long a certificate is valid unless the command says it.
const certificateLasts = 90 * 24 * time.Hour

func tokenMake(c *cli) *cobra.Command {
	var request api.TokenRequest
	var validFor time.Duration
	var file string
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Make a token and print it, once, or a certificate",
		Long: `Make a token and print it. Nobody can read it again: the cluster keeps only its hash. NAME says
in events and logs who gave an order.

With --certificate it is a certificate with its key, in a file for the holder. The key is made
here, and no node learns it.`,
		Example: `  fairlead token make grafana
  fairlead token make night-shift --role operator --groups intake,mail --valid-for 720h
  fairlead token make shop --queues orders:put,invoices:get
  fairlead token make anna --role admin --certificate anna.pem`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("queues") {
				request.Role = api.RoleApplication
			} else if !slices.Contains(api.Roles, request.Role) {
				return &usageError{fmt.Errorf("role %q: want %s", request.Role, strings.Join(api.Roles, ", "))}
			}
			for name, names := range map[string][]string{"hosts": request.Hosts, "groups": request.Groups, "locations": request.Locations} {
				if cmd.Flags().Changed(name) && (len(names) == 0 || slices.Contains(names, "")) {
					return &usageError{fmt.Errorf("--%s has an empty name: leave it out if the holder is to answer for everything", name)}
				}
			}
			if cmd.Flags().Changed("valid-for") && validFor != 0 && validFor < time.Second {
				return &usageError{fmt.Errorf("--valid-for %s: want at least 1s, or leave the flag out", validFor)}
			}
			if file != "" && validFor == 0 {
				validFor = certificateLasts
			}
			request.ValidForMS = validFor.Milliseconds()
			if file != "" {
				return c.makeCertificate(cmd, args[0], file, request)
			}
			return ask(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*api.NewToken, error) {
					return n.MakeToken(ctx, args[0], request)
				},
				func(p *page, t *api.NewToken) { p.say(plain, "%s", t.Secret) })
		},
	}
	f := cmd.Flags()
	f.StringVar(&request.Role, "role", api.RoleViewer, "what its holder may do: "+strings.Join(api.Roles, ", "))
	f.StringSliceVar(&request.Hosts, "hosts", nil, "hosts that an operator answers for (default: all)")
	f.StringSliceVar(&request.Groups, "groups", nil, "groups whose hosts an operator answers for")
	f.StringSliceVar(&request.Locations, "locations", nil, "receive locations that an operator answers for")
	f.StringSliceVar(&request.Queues, "queues", nil, "embedded queues that an application may use instead of the API, each as QUEUE, QUEUE:put or QUEUE:get")
	cmd.MarkFlagsMutuallyExclusive("queues", "role")
	f.DurationVar(&validFor, "valid-for", 0, "time until the token expires (default: it does not; a certificate after 2160h)")
	f.StringVar(&file, "certificate", "", "make a certificate, and write it to this new file with its key")
	must(cmd.MarkFlagFilename("certificate", "pem"))
	must(cmd.RegisterFlagCompletionFunc("role", cobra.FixedCompletions(api.Roles, cobra.ShellCompDirectiveNoFileComp)))
	return cmd
}

// madeCertificate says what was written.
type madeCertificate struct {
	api.Token

	File string `json:"file"`
}

// makeCertificate writes a certificate with its key. The file is made first: a certificate whose
// key was lost would have to be removed.
func (c *cli) makeCertificate(cmd *cobra.Command, name, path string, request api.TokenRequest) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return &usageError{fmt.Errorf("%s exists already: name a new file", path)}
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
	return ask(c, cmd, changeTimeout,
		func(ctx context.Context, n *api.Client) (*madeCertificate, error) {
			made, err := n.MakeToken(ctx, name, request)
			if err != nil {
				return nil, err
			}
			_, err = file.WriteString(made.PEM + string(key))
			if err = errors.Join(err, file.Sync()); err != nil {
				return nil, fmt.Errorf("%w; the certificate is of no use: `fairlead token remove %s`", err, name)
			}
			written = true
			return &madeCertificate{made.Token, path}, nil
		},
		func(p *page, made *madeCertificate) {
			p.say(good, "%s has the certificate of %s with its key, valid until %s", made.File, made.Name, made.Expires.Local().Format(time.DateTime))
			p.say(plain, "use it:  fairlead --address https://NODE:7948 --cert %s status", made.File)
		})
}

func tokenList(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List tokens and certificates, without their secrets",
		Example: "  fairlead token list -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return ask(c, cmd, readTimeout,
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

var tokenHeader = []string{"NAME", "ROLE", "KIND", "EXPIRES", "MADE", "ANSWERS-FOR"}

func tokenRow(t *api.Token, now time.Time) []cell {
	kind, expires, answers := "token", cell{text: "never"}, cell{text: t.Scope.String()}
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
		answers.text = "the queues " + strings.Join(t.Queues, ", ")
	} else if t.All() {
		answers.text = "everything"
	}
	return []cell{{text: t.Name}, {text: t.Role}, {text: kind}, expires, {text: t.Made.Local().Format(time.DateOnly)}, answers}
}

func tokenNames(ctx context.Context, n *api.Client) ([]string, error) {
	all, err := n.Tokens(ctx)
	var names []string
	for _, t := range all {
		names = append(names, t.Name)
	}
	return names, err
}
