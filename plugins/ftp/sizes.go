package main

import (
	"context"
	"fmt"
	"path"

	"github.com/fairlead-io/fairlead/sdk"
)

// Measure implements [files.Measurer].
func (l *link) Measure(ctx context.Context, name string, listed, read int64) error {
	return l.measure(ctx, name, listed, read)
}

// measure diagnoses a confirmed download whose length differs from the listed size: the file
// changed, the transfer was truncated, or the listing reports wrong sizes. If SIZE reports the
// right size, the endpoint switches to NLST, and the file is listed again as a new item.
func (l *link) measure(ctx context.Context, name string, was, read int64) error {
	var listed, asked fileStat
	target := l.c.absolute(name)
	err := l.c.run(ctx, func() (err error) {
		if listed, err = l.c.statInDirectory(path.Dir(target), path.Base(target)); err != nil {
			return err
		}
		asked, err = l.c.statSIZE(target)
		return ignoreRefusal(err)
	})
	said := fmt.Sprintf("the server listed %d bytes but sent %d", was, read)
	switch end := l.c.end; {
	case err != nil:
		return classify(fmt.Errorf("%s: %w", said, err))
	case !listed.exists || listed.size != was:
		return sdk.Gone(replyErrorf("%s; the file has changed since it was listed", said))
	case asked.size != read:
		return replyErrorf("%s; the transfer was interrupted, the file is still being written, or the server reports wrong sizes", said)
	case end.props.Listing != listingAuto || l.c.ftp.IsTimePreciseInList() || !l.c.ftp.IsGetTimeSupported():
		return replyErrorf("%s; SIZE reports the correct size, so set listing: nlst", said)
	case !end.nlst.Swap(true):
		end.log.Warn("the server's LIST reports wrong sizes; using NLST, SIZE and MDTM instead; set listing: nlst to skip this check", "name", printable(name), "listed", was, "bytes", read)
	}
	return sdk.Gone(replyErrorf("%s; the file will be listed again", said))
}

func ignoreRefusal(err error) error {
	if err != nil && isRefusal(err) {
		return nil
	}
	return err
}
