package send

import (
	"context"
	"crypto/tls"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// verdictTimeout is how long Examine waits for a TLS 1.3 server to reject the client.
const verdictTimeout = 500 * time.Millisecond

// Examine implements [sdk.Examiner]. It sends no request to url, because even a GET can have an
// effect.
func (s *sink) Examine(ctx context.Context, x *sdk.Examination) error {
	if err := s.examineConnection(ctx, x); err != nil {
		return err
	}
	if s.props.HealthPath != "" {
		status, err := s.checkHealth(ctx)
		if err != nil {
			return err
		}
		x.Step("check health_path", fmt.Sprintf("status %d", status))
	}
	x.Step("request", "not sent; the path is first checked by a real message")
	x.Step("credentials", "not checked; only a real message shows whether the server accepts them") // health_path may need none
	return nil
}

func (s *sink) examineConnection(ctx context.Context, x *sdk.Examination) error {
	c, err := s.pool.dial(ctx)
	if err != nil {
		return s.describe(err)
	}
	defer c.close()
	if origin := s.builder.target.origin(); c.forwarded {
		x.Step("connect to the proxy", "the connection from there to "+origin+" was not checked, because the proxy allows no tunnel")
	} else {
		x.Step("connect", origin)
	}
	if c.tls != nil {
		if err := s.examineTLS(ctx, c, x); err != nil {
			return s.describe(err)
		}
	}
	if s.props.UsesToken() {
		if _, err := s.authorization(ctx); err != nil {
			return s.describe(err)
		}
		x.Step("get a token", "an access token is available")
	}
	return nil
}

func (s *sink) examineTLS(ctx context.Context, c *conn, x *sdk.Examination) error {
	if c.tls.Version == tls.VersionTLS13 {
		select {
		case <-c.wire.readEndedCh:
		case <-time.After(verdictTimeout):
		case <-ctx.Done():
		}
		if alert := c.wire.readError(); netconf.IsRefusedHandshake(alert) {
			return c.fail(alert)
		}
	}
	certificate := c.tls.PeerCertificates[0]
	expires := certificate.NotAfter.Format(time.DateOnly)
	x.Step("TLS", fmt.Sprintf("%s; certificate %q, valid until %s", tls.VersionName(c.tls.Version), certificate.Subject, expires))
	if s.props.InsecureSkipVerify {
		x.Warn("the server's certificate is not verified; set ca_file instead of insecure_skip_verify")
	}
	return nil
}
