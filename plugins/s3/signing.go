package main

import "github.com/aws/smithy-go/middleware"

// unsignAcceptEncoding makes the SDK set Accept-Encoding after it has signed a request. Google Cloud
// Storage and some proxies rewrite that header, which would invalidate the signature.
func unsignAcceptEncoding(stack *middleware.Stack) error {
	setHeader, err := stack.Finalize.Remove("DisableAcceptEncodingGzip")
	if err != nil {
		return err
	}
	return stack.Finalize.Add(setHeader, middleware.After)
}
