package database

import (
	"context"
	"testing"

	"aergo/internal/test/must"
)

func TestAWriterWithoutPatienceMeetsOnlyUnfinishedCommits(t *testing.T) {
	l, keys := &WriteLog{queues: map[string][]*loggedCommit{}}, [][]byte{[]byte("row")}
	c := l.newCommit("shop", nil)
	c.isQueued = true
	l.add(c, keys)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if l.AwaitQueued(ctx, "shop", keys) == nil {
		t.Error("it has passed a queued commit")
	}

	l.finish(c, true)
	for range 64 { // select chooses at random among the channels that are ready
		must.Do(t, l.AwaitQueued(ctx, "shop", keys))
	}
}
