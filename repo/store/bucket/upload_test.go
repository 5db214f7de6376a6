package bucket

import (
	"testing"
	"time"
)

func TestPartSizeFollowsUploadSpeed(t *testing.T) {
	for _, c := range []struct {
		sent int
		took time.Duration
		want int
	}{
		{100, time.Minute, firstPartBytes},
		{firstPartBytes, 0, partMaxBytes},
		{firstPartBytes, partTime / 2, 2 * firstPartBytes},
		{partMaxBytes, time.Hour, partMinBytes},
	} {
		s := newUploader()
		s.recordDuration(c.sent, c.took)
		if s.partBytes() != c.want {
			t.Errorf("after %d bytes in %s a part has %d", c.sent, c.took, s.partBytes())
		}
	}
}
