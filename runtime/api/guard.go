package api

import (
	"log/slog"
	"mime"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"
)

// guarded wraps every request with the cross-origin check, access control, auditing and logging.
func (s *Server) guarded(next http.Handler) http.Handler {
	// Browsers send the request's origin. Scripts do not, and pass this check.
	crossOrigin := http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		began := time.Now()
		rec := &recorder{ResponseWriter: w}
		h := rec.Header()
		h.Set("Cache-Control", "no-store")
		h.Set("X-Content-Type-Options", "nosniff")

		if err := crossOrigin.Check(r); err != nil {
			s.fail(rec, r, refused("cross-origin requests are not allowed"))
		} else if admitted, p := s.admit(r); p != nil && p.Status == http.StatusUnauthorized && wantsPage(r) {
			http.Redirect(rec, r, signInFor(r), http.StatusSeeOther)
		} else if p != nil {
			s.fail(rec, r, p)
		} else {
			r = s.withAudit(rec, s.withServer(admitted))
			s.serveAdmitted(rec, r, next)
		}
		s.logRequest(r, rec, time.Since(began))
	})
}

// wantsPage reports whether the request comes from a browser navigating to a page.
func wantsPage(r *http.Request) bool {
	return r.Method == http.MethodGet && !strings.HasPrefix(r.URL.Path, "/v1/") && strings.Contains(r.Header.Get("Accept"), "text/html")
}

// checkBodyType rejects POST requests that an HTML form could have sent.
func (s *Server) checkBodyType(r *http.Request) *Problem {
	if r.Method != http.MethodPost {
		return nil
	}
	want := "application/json"
	if s.router.routeFor(r).Upload {
		want = binaryType
	}
	// A form can be submitted cross-origin without a preflight request, but not with these types.
	if kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || kind != want {
		return &Problem{
			Type: TypeInvalid, Title: "unsupported media type", Status: http.StatusUnsupportedMediaType,
			Detail: "send the body with Content-Type: " + want,
		}
	}
	return nil
}

func refused(format string, args ...any) *Problem {
	return problem(TypeRefused, "refused", http.StatusForbidden, format, args)
}

func isLoopback(a net.Addr) bool {
	tcp, ok := a.(*net.TCPAddr)
	return ok && tcp.IP.IsLoopback()
}

func isLocalName(hostport string) bool {
	host := hostport
	if h, _, err := net.SplitHostPort(hostport); err == nil {
		host = h
	}
	if strings.EqualFold(host, "localhost") {
		return true
	}
	_, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return err == nil
}

// logRequest records who changed what. Reads are logged at debug level even if they fail,
// because probes poll a node many times until it is ready.
func (s *Server) logRequest(r *http.Request, rec *recorder, took time.Duration) {
	level := slog.LevelDebug
	if r.Method == http.MethodPost {
		level = slog.LevelInfo
	}
	if r.Method == http.MethodPost && rec.status >= http.StatusInternalServerError {
		level = slog.LevelWarn
	}
	attrs := []any{"method", r.Method, "path", r.URL.Path, "status", rec.status, "took", took, "peer", peerOf(r)}
	if caller := Caller(r.Context()); caller != "" {
		attrs = append(attrs, "by", caller)
	}
	if rec.problem != "" {
		attrs = append(attrs, "problem", rec.problem)
	}
	s.log.Log(r.Context(), level, "api request", attrs...)
}

// recorder captures the response status and problem for the log.
type recorder struct {
	http.ResponseWriter
	status  int
	problem string
	// beforeWrite, if set, is called before each write of the body and can reject it.
	beforeWrite func() error
	// beforeResponse, if set, is called once, when the status is known.
	beforeResponse func(status int)
}

func (r *recorder) begin(status int) {
	if r.status != 0 {
		return
	}
	r.status = status
	if r.beforeResponse != nil {
		r.beforeResponse(status)
	}
}

func (r *recorder) WriteHeader(status int) {
	r.begin(status)
	r.ResponseWriter.WriteHeader(status)
}

func (r *recorder) Write(p []byte) (int, error) {
	r.begin(http.StatusOK)
	if r.beforeWrite != nil {
		if err := r.beforeWrite(); err != nil {
			return 0, err
		}
	}
	return r.ResponseWriter.Write(p)
}

// Unwrap lets http.ResponseController reach the connection.
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }

// signInFor returns the address of a sign-in that returns to the requested page.
func signInFor(r *http.Request) string {
	if page := r.URL.RequestURI(); page != "/" {
		return SignInPath + "?next=" + url.QueryEscape(page)
	}
	return SignInPath
}
