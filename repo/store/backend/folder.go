// Package backend opens the folder of a repository, wherever its files are: on the disk, or in an object
// store, in which case the folder holds its address and a cache.
//
// It decides by one file and makes no request: an object store is contacted when the first file is used. It
// does not interpret the files.
package backend

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/store/bucket"
	"aergo/repo/store/bucket/s3"
)

// Names in the folder of a repository whose files are in an object store.
const (
	addressFile = "store"
	cacheFolder = "cache"
)

// StoreScheme begins the addresses of object stores.
const StoreScheme = bucket.Scheme

// Store parses the address of an object store as a user typed it. Server settings that it omits come from
// where other programs look for them.
func Store(typed string, getenv func(string) string) (bucket.Address, error) {
	at, err := bucket.ParseAddress(typed)
	if err != nil {
		return at, err
	}
	return bucket.ParseAddress(s3.Complete(at, getenv).String()) // the endpoint is checked like one that was typed
}

// Open returns the files of the repository whose folder is at a path. detail, which may be nil, is called
// with the cost of the requests when a folder in an object store is closed.
func Open(path string, detail func(line string)) (billy.Filesystem, error) {
	at, err := StoreOf(path)
	if err != nil {
		return nil, err
	}
	if at == nil {
		return durable.Disk(path), nil
	}
	return In(*at, filepath.Join(path, cacheFolder), detail), nil
}

// StoreOf returns the object store that has a repository's files, nil if they are in its own folder.
func StoreOf(path string) (*bucket.Address, error) {
	text, err := os.ReadFile(filepath.Join(path, addressFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	at, err := bucket.ParseAddress(strings.TrimSpace(string(text)))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(path, addressFile), err)
	}
	return &at, nil
}

// SetStore records that the repository of a folder is kept in an object store from now on.
func SetStore(path string, at bucket.Address) error {
	return durable.Replace(durable.Disk(path), addressFile, []byte(at.String()+"\n"), 0o644)
}

// UnsetStore reverses SetStore.
func UnsetStore(path string) error {
	return errors.Join(os.Remove(filepath.Join(path, addressFile)), os.RemoveAll(filepath.Join(path, cacheFolder)))
}

// Rounds of a check: when somebody asks for it, and before a repository is made.
const (
	ThoroughRounds = 25
	quickRounds    = 2
)

// Try fails if a server does not keep its promises; see bucket.Check.
func Try(ctx context.Context, at bucket.Address) error {
	_, _, err := Check(ctx, at, quickRounds)
	return err
}

// TryPlace is Try for a place in an object store.
func TryPlace(ctx context.Context, place string) error {
	at, err := bucket.ParseAddress(place)
	if err != nil {
		return err
	}
	return Try(ctx, at)
}

// Check tests a server, and returns what it did and what that cost.
func Check(ctx context.Context, at bucket.Address, rounds int) (bucket.Checked, bucket.Usage, error) {
	client := s3.Open(at)
	defer client.Close()
	done, err := bucket.Check(ctx, client, rounds)
	return done, client.Usage(), err
}

// In returns the folder at a place in an object store, with a cache on this machine.
func In(at bucket.Address, cache string, detail func(line string)) *bucket.FS {
	var mu sync.Mutex
	var clients []*s3.Client
	reach := func(at bucket.Address) *s3.Client {
		mu.Lock()
		defer mu.Unlock()
		clients = append(clients, s3.Open(at))
		return clients[len(clients)-1]
	}
	closed := sync.OnceFunc(func() {
		mu.Lock()
		defer mu.Unlock()
		var all bucket.Usage
		for _, c := range clients {
			u := c.Usage()
			all.Requests, all.Sent, all.Received = all.Requests+u.Requests, all.Sent+u.Sent, all.Received+u.Received
			c.Close() // nothing is under way
		}
		if detail != nil {
			detail(fmt.Sprintf("%d requests to the object store, %d bytes sent, %d bytes received", all.Requests, all.Sent, all.Received))
		}
	})
	return bucket.New(context.Background(), reach(at), bucket.Options{Cache: cache, Closed: closed, Place: at.String(), Open: func(place string) (bucket.Objects, error) {
		at, err := bucket.ParseAddress(place)
		if err != nil {
			return nil, err
		}
		return reach(at), nil
	}})
}

// Extend adds a place in an object store to a repository that is kept in one, and returns all of its places.
func Extend(ctx context.Context, path string, to bucket.Address, detail func(line string)) ([]string, error) {
	at, err := StoreOf(path)
	if err != nil {
		return nil, err
	}
	if at == nil {
		return nil, fmt.Errorf("%s: %w: its files are on this machine", path, bucket.ErrAddress)
	}
	if err := Try(ctx, to); err != nil {
		return nil, err
	}
	files := In(*at, filepath.Join(path, cacheFolder), detail)
	places, err := files.Extend(ctx, to.String())
	return places, errors.Join(err, files.Close())
}

// IsStore says whether a place is in an object store, and not on this machine.
func IsStore(place string) bool { return strings.HasPrefix(place, StoreScheme) }

// Below returns the folder with a name at a place, which is an absolute path or in an object store. The
// latter gets a cache below the folder caches; if that is empty, nothing is kept on this machine.
func Below(place, name, caches string) (billy.Filesystem, error) {
	if !IsStore(place) {
		return durable.Disk(filepath.Join(place, name)), nil
	}
	at, err := bucket.ParseAddress(place)
	if err != nil {
		return nil, err
	}
	at.Path += "/" + name
	if caches != "" {
		caches = CacheIn(caches, at)
	}
	return In(at, caches, nil), nil
}

// CacheIn returns the cache of a place in an object store, below a folder that holds several caches.
func CacheIn(folder string, at bucket.Address) string {
	return filepath.Join(folder, object.Sum([]byte(at.String())).String()[:16])
}
