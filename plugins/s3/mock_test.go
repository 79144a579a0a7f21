package main

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	ot "github.com/fairlead-io/fairlead/plugins/internal/objects/objecttest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func mock(t *testing.T, handler http.HandlerFunc) properties {
	return properties{"url": "http://" + ot.Mock(t, handler), "bucket": "edi", "access_key_id": "base", "secret_access_key": "dummy", "session_token": "dummy-session"}
}

func TestCompleteIsSentOnceAndClassified(t *testing.T) {
	inDoubt := func(err error) bool { return err != nil && !sdk.IsDisconnected(err) && !sdk.IsPermanent(err) }
	full := func(err error) bool {
		return sdk.IsDisconnected(err) && !sdk.IsThrottled(err) && strings.Contains(err.Error(), "free some space")
	}
	for _, c := range []struct {
		status int
		code   string
		is     func(error) bool
	}{
		{503, "SlowDown", func(err error) bool { return sdk.RetryAfter(err) == 7*time.Second }},
		{400, "ExpiredToken", nettest.IsConnectFailed},
		{403, "SignatureDoesNotMatch", func(err error) bool { return sdk.IsDisconnected(err) && !nettest.IsConnectFailed(err) }},
		{400, "XMinioAdminBucketQuotaExceeded", full}, {403, "QuotaExceeded", full},
		{507, "XMinioStorageFull", full}, {200, "XMinioStorageFull", full}, {507, "Other", full},
		{404, "NoSuchBucket", sdk.IsDisconnected},
		{409, "ConditionalRequestConflict", func(err error) bool { return errors.Is(err, objects.ErrConflict) }},
		{200, "InternalError", inDoubt}, {200, "", inDoubt}, {503, "", inDoubt},
	} {
		var requests atomic.Int32
		s := open(t, mock(t, func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			w.Header().Set("Retry-After", "7")
			if w.WriteHeader(c.status); c.code != "" {
				fmt.Fprintf(w, "<Error><Code>%s</Code><Message>dummy-session</Message></Error>", c.code)
			}
		}))
		err := s.Complete(t.Context(), objects.Upload{Key: "a", ID: "1"}, objects.Write{}, []string{"x"})
		if !c.is(err) || requests.Load() != 1 || strings.Contains(err.Error(), "dummy") {
			t.Errorf("%d %s: %v after %d requests", c.status, c.code, err, requests.Load())
		}
	}
}

func TestListingSkipsWhatCannotBeRead(t *testing.T) {
	p := mock(t, func(w http.ResponseWriter, r *http.Request) {
		if !r.URL.Query().Has("continuation-token") {
			fmt.Fprint(w, "<R><IsTruncated>true</IsTruncated><NextContinuationToken>2</NextContinuationToken></R>")
			return
		}
		fmt.Fprint(w, `<R><IsTruncated>false</IsTruncated><EncodingType>url</EncodingType>
			<Contents><Key>in/../a</Key></Contents><Contents><Key>in//b</Key></Contents>
			<Contents><Key>in/</Key></Contents><Contents><Key>in/cold</Key><StorageClass>GLACIER</StorageClass></Contents>
			<Contents><Key>in/re+stored%2B</Key><StorageClass>GLACIER</StorageClass>
			<RestoreStatus><RestoreExpiryDate>2040-01-01T00:00:00Z</RestoreExpiryDate></RestoreStatus></Contents></R>`)
	})
	h := ot.Start(t, adapter(), true, ot.With(p, properties{"directory": "in", "max_depth": 2}))
	items := h.List(ot.Endpoint)
	ot.Equal(t, len(items), 1)
	ot.Equal(t, items[0].Context["s3.name"], "re stored+")
	for _, name := range []string{"cold", "../", "/"} {
		ot.Equal(t, strings.Contains(h.WaitLeftOut(ot.Endpoint, name), "cannot be read"), true)
	}
}

func TestIncompleteListingsFail(t *testing.T) {
	for _, body := range []string{"", "<html></html>", "<R><IsTruncated>true</IsTruncated></R>"} {
		s := open(t, mock(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, body) }))
		ot.Equal(t, s.List(t.Context(), "", nil) != nil, true)
		_, err := s.Parts(t.Context(), objects.Upload{Key: "a", ID: "1"})
		ot.Equal(t, err != nil, true)
	}
}

func TestLargeObjectsAreCopiedInParts(t *testing.T) {
	var copied, completed atomic.Int64
	s := open(t, mock(t, func(w http.ResponseWriter, r *http.Request) {
		var first, last int64
		fmt.Sscanf(r.Header.Get("X-Amz-Copy-Source-Range"), "bytes=%d-%d", &first, &last)
		switch {
		case r.Method == http.MethodHead && r.URL.Path == "/edi/to":
			w.Header().Set("X-Amz-Request-Id", "1")
			w.WriteHeader(http.StatusNotFound)
		case r.Header.Get("X-Amz-Copy-Source-If-Match") == `"v1"`:
			copied.CompareAndSwap(first, last+1)
		case r.Header.Get("If-None-Match") == "*":
			completed.Store(copied.Load())
		}
		fmt.Fprint(w, "<R><UploadId>1</UploadId><ETag>x</ETag></R>")
	}))
	ot.Check(t, s.Copy(t.Context(), objects.Object{Key: "from", ETag: "v1", Size: maxCopy + 1}, "to"))
	ot.Equal(t, completed.Load(), int64(maxCopy+1))
	_, count := objects.Split(5<<40, copyPartSize)
	ot.Equal(t, count, 10_000)
}

func TestStorageHeaders(t *testing.T) {
	headers := make(chan http.Header, 2)
	s := open(t, ot.With(mock(t, func(_ http.ResponseWriter, r *http.Request) { headers <- r.Header }),
		properties{"storage_class": "GLACIER", "encryption": "aws:kms", "kms_key_id": "k"}))
	w := objects.Write{Key: "a", ContentType: "text/xml"}
	s.Put(t.Context(), w, nil)
	s.Begin(t.Context(), w)
	for range 2 {
		h, sse := <-headers, "X-Amz-Server-Side-Encryption"
		ot.Equal(t, []string{h.Get("Content-Type"), h.Get("X-Amz-Storage-Class"), h.Get(sse), h.Get(sse + "-Aws-Kms-Key-Id")}, "[text/xml GLACIER aws:kms k]")
	}
}

func TestAssumedRoleIsRenewed(t *testing.T) {
	var logins atomic.Int32
	s := open(t, ot.With(mock(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.FormValue("ExternalId") == "partner" && logins.Add(1) > 1:
			fmt.Fprintf(w, `<R><AssumeRoleResult><Credentials><AccessKeyId>role%d</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
				<SessionToken>dummy</SessionToken><Expiration>2099-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleResult></R>`, logins.Load())
		case !strings.Contains(r.Header.Get("Authorization"), "=role3/"):
			http.Error(w, "<Error><Code>ExpiredToken</Code></Error>", http.StatusBadRequest)
		}
	}), properties{"role_arn": "arn:aws:iam::1:role/edi", "external_id": "partner"}))
	for range 2 { // STS refuses, and then S3
		_, err := s.Stat(t.Context(), "a")
		ot.Equal(t, nettest.IsConnectFailed(err), true)
	}
	ot.Check(t, s.Delete(t.Context(), "a", ""))
}

func TestPlatformIdentityOnlyOnRequest(t *testing.T) {
	for name, value := range map[string]string{
		"AWS_EC2_METADATA_DISABLED": "true", "AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull, "AWS_PROFILE": "",
		"AWS_ACCESS_KEY_ID": "ambient", "AWS_SECRET_ACCESS_KEY": "dummy", "AWS_SESSION_TOKEN": "",
	} {
		t.Setenv(name, value)
	}
	logins := make(chan string, 1)
	keys := mock(t, func(_ http.ResponseWriter, r *http.Request) { logins <- r.Header.Get("Authorization") })
	none := properties{"url": keys["url"], "bucket": "edi"}
	_, err := ot.Decode[sendProperties](none)
	ot.Equal(t, err != nil, true)
	for want, p := range map[string]properties{"=base/": keys, "=ambient/": ot.With(none, properties{"platform_identity": true})} {
		ot.Check(t, open(t, p).Delete(t.Context(), "a", ""))
		ot.Equal(t, strings.Contains(<-logins, want), true)
	}
}

func TestDefaultsFollowFromTheURL(t *testing.T) {
	for host, want := range map[string]string{
		"s3.amazonaws.com": "us-east-1 virtual", "s3-fips.us-gov-west-1.amazonaws.com": "us-gov-west-1 virtual",
		"s3-eu-west-1.amazonaws.com": "eu-west-1 virtual", "s3.cn-north-1.amazonaws.com.cn": "cn-north-1 virtual", "store.example:9000": "us-east-1 path",
	} {
		c := connection{URL: "https://" + host, Addressing: "auto"}.withDefaults()
		ot.Equal(t, c.Region+" "+c.Addressing, want)
	}
}

func TestInvalidProperties(t *testing.T) {
	valid := properties{"url": "http://127.0.0.1", "bucket": "edi", "access_key_id": "a", "secret_access_key": "b"}
	for name, value := range (properties{"url": "s3://edi", "bucket": "arn:aws:s3:::edi", "directory": "a/../b", "claim": true, "platform_identity": true, "ca_file": "/ca.pem"}) {
		if _, err := ot.Decode[receiveProperties](ot.With(valid, properties{name: value})); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestGatewayPagesProveNothing(t *testing.T) {
	ot.GatewayPages(t, func(address string) objects.Store {
		return open(t, ot.With(mock(t, nil), properties{"url": "http://" + address}))
	})
}

func TestNotFoundWithoutRequestIDIsConfirmed(t *testing.T) {
	var gets atomic.Int32
	s := open(t, mock(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			gets.Add(1)
		}
		switch r.Method + " " + r.URL.Path {
		case "GET /edi/exists":
			w.Header().Set("ETag", `"v1"`)
			return
		case "HEAD /edi/with-id":
			w.Header().Set("X-Amz-Request-Id", "1")
		}
		http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
	}))
	for want, key := range []string{"with-id", "without-id"} {
		_, err := s.Stat(t.Context(), key)
		ot.Equal(t, errors.Is(err, fs.ErrNotExist), true)
		ot.Equal(t, int(gets.Load()), want)
	}
	_, err := s.Stat(t.Context(), "exists")
	ot.Equal(t, sdk.IsUnanswered(err), true)
	ot.Equal(t, sdk.IsUnanswered(s.Copy(t.Context(), objects.Object{Key: "exists", ETag: "v1"}, "to")), true)
}

func TestAcceptEncodingIsSentButNotSigned(t *testing.T) {
	headers := make(chan http.Header, 1)
	s := open(t, mock(t, func(_ http.ResponseWriter, r *http.Request) { headers <- r.Header }))
	ot.Check(t, s.Delete(t.Context(), "a", ""))
	h := <-headers
	ot.Equal(t, h.Get("Accept-Encoding"), "identity")
	ot.Equal(t, strings.Contains(h.Get("Authorization"), "accept-encoding"), false)
}

func TestEveryNewObjectHasTheACL(t *testing.T) {
	const acl = "bucket-owner-full-control"
	s := open(t, ot.With(mock(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Amz-Request-Id", "1")
		w.Header().Set("ETag", `"v1"`)
		switch {
		case r.Method == http.MethodHead && r.URL.Path == "/edi/to":
			w.WriteHeader(http.StatusNotFound)
		case r.Method != http.MethodHead && r.Header.Get("X-Amz-Acl") != acl:
			w.WriteHeader(http.StatusForbidden)
		}
		fmt.Fprint(w, "<R><UploadId>1</UploadId><ETag>x</ETag></R>")
	}), properties{"acl": acl}))
	ot.Check(t, s.Put(t.Context(), objects.Write{Key: "a"}, nil))
	ot.Check(t, s.Copy(t.Context(), objects.Object{Key: "a"}, "to"))
	_, err := s.Mark(t.Context(), "a")
	ot.Check(t, err)
}

func TestWritePermissionIsCheckedWithoutWriting(t *testing.T) {
	for _, denied := range []bool{false, true} {
		p := mock(t, func(w http.ResponseWriter, r *http.Request) {
			ofUpload := r.URL.Query().Has("uploadId")
			switch {
			case ofUpload && denied && r.Method == http.MethodPut:
				http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
			case ofUpload, r.Method == http.MethodHead:
				w.Header().Set("X-Amz-Request-Id", "1")
				http.Error(w, "<Error><Code>NoSuchUpload</Code></Error>", http.StatusNotFound)
			case r.Method == http.MethodGet:
				fmt.Fprint(w, "<R><IsTruncated>false</IsTruncated></R>")
			default:
				t.Errorf("%s %s could change the bucket", r.Method, r.URL)
			}
		})
		report := adaptertest.Examine(t, adapter(), false, p).String()
		ot.Equal(t, strings.Contains(report, "(s3:PutObject), so the port cannot send"), denied)
		ot.Equal(t, failsValidation(t, false, p), denied)
	}
}

func failsValidation(t *testing.T, receive bool, p properties) bool {
	steps := adaptertest.Examine(t, adapter(), receive, p).GetSteps()
	return steps[len(steps)-1].GetProblem() != ""
}

func TestValidationFailsIfNoObjectMayBeRead(t *testing.T) {
	for denied, want := range map[string]bool{"/in/": true, "/in/a": false, "/in/.fairlead": false} {
		p := mock(t, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.URL.Query().Has("list-type"):
				fmt.Fprint(w, "<R><IsTruncated>false</IsTruncated><Contents><Key>in/a</Key></Contents></R>")
			case strings.Contains(r.URL.Path, denied):
				http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
			default:
				http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
			}
		})
		ot.Equal(t, failsValidation(t, true, ot.With(p, properties{"directory": "in"})), want)
	}
}
