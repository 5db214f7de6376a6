// Package backend opens the files of a repository, which are either on disk or in an object store. In the
// second case the local folder holds only the store's address and a cache. Opening makes no request: the
// object store is contacted when the first file is used.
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

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/store/bucket"
	"aergo/repo/store/bucket/s3"
)

// Names of the entries in the local folder of a repository whose files are in an object store.
const (
	addressFile = "store"
	cacheFolder = "cache"
)

// ParseAddress parses the address of an object store as a user typed it. Omitted server settings come from
// the AWS environment variables and profile.
func ParseAddress(typed string, getenv func(string) string) (bucket.Address, error) {
	at, err := ParseStored(typed)
	if err != nil || at.Carrier != "" {
		return at, err
	}
	return bucket.ParseAddress(s3.Complete(at, getenv).String()) // parse again to validate the configured endpoint
}

// Open returns the files of the repository whose folder is at a path. detail, which may be nil, is called
// with the cost of the requests when a folder in an object store is closed.
func Open(path string, detail func(line string)) (billy.Filesystem, error) {
	return OpenWithCache(path, 0, detail)
}

// OpenWithCache is Open with a size for the cache of an object store; 0 is the default of package bucket.
func OpenWithCache(path string, cacheBytes int64, detail func(line string)) (billy.Filesystem, error) {
	at, err := StoreOf(path)
	if err != nil {
		return nil, err
	}
	if at == nil {
		return durable.Disk(path), nil
	}
	opts := bucket.Options{Cache: filepath.Join(path, cacheFolder), CacheBytes: cacheBytes, GitFolder: filepath.Dir(path)}
	return openBucket(*at, opts, detail), nil
}

// StoreOf returns the address of the object store that holds a repository's files, or nil if they are in the
// local folder.
func StoreOf(path string) (*bucket.Address, error) {
	text, err := os.ReadFile(filepath.Join(path, addressFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if errors.Is(err, fs.ErrPermission) {
		return nil, hint.With(err, "ask the repository's owner to open it to a group of yours: aergo share . --group GROUP")
	}
	if err != nil {
		return nil, err
	}
	at, err := ParseStored(strings.TrimSpace(string(text)))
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

// The number of rounds in a test of a server's conditional writes. ThoroughRounds applies if the user asks
// for the test, and quickRounds before a repository is created.
const (
	ThoroughRounds = 25
	quickRounds    = 2
)

// CheckServer fails if a server does not enforce conditional writes; see bucket.Check.
func CheckServer(ctx context.Context, at bucket.Address) error {
	if at.Carrier != "" {
		return nil
	}
	_, _, err := Check(ctx, at, quickRounds)
	return err
}

// CheckAddress is like CheckServer for a location in an object store.
func CheckAddress(ctx context.Context, place string) error {
	at, err := bucket.ParseAddress(place)
	if err != nil {
		return err
	}
	return CheckServer(ctx, at)
}

// Check tests a server's conditional writes, and returns the work done and the cost of the requests.
func Check(ctx context.Context, at bucket.Address, rounds int) (bucket.CheckResult, bucket.Usage, error) {
	if _, err := bucket.ParseAddress(at.String()); err != nil {
		return bucket.CheckResult{}, bucket.Usage{}, err
	}
	client := s3.Open(at)
	defer client.Close()
	done, err := bucket.Check(ctx, client, rounds)
	return done, client.Usage(), err
}

// OpenBucket returns the folder at a location in an object store or a carrier, with a local cache. In a
// carrier, only one goroutine at a time may change it.
func OpenBucket(at bucket.Address, cache string, detail func(line string)) *bucket.FS {
	return OpenRemote(at, bucket.Options{Cache: cache}, detail)
}

// OpenRemote is like OpenBucket, with further options.
func OpenRemote(at bucket.Address, opts bucket.Options, detail func(line string)) *bucket.FS {
	opts.HasOneWriter = true
	return openBucket(at, opts, detail)
}

func openBucket(at bucket.Address, opts bucket.Options, detail func(line string)) *bucket.FS {
	if at.Carrier != "" {
		return openCarrier(at.Carrier, opts)
	}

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
			c.Close() // no request is in flight
		}
		if detail != nil {
			detail(fmt.Sprintf("%d requests to the object store, %d bytes sent, %d bytes received", all.Requests, all.Sent, all.Received))
		}
	})
	open := func(place string) (bucket.Objects, error) {
		at, err := bucket.ParseAddress(place)
		if err != nil {
			return nil, err
		}
		return reach(at), nil
	}
	opts.Closed, opts.Location, opts.Open = closed, at.String(), open
	return bucket.New(context.Background(), reach(at), opts)
}

// Extend adds another location to a repository that is in an object store, and returns all its locations.
func Extend(ctx context.Context, path string, to bucket.Address, detail func(line string)) ([]string, error) {
	at, err := StoreOf(path)
	if err != nil {
		return nil, err
	}
	if at == nil {
		return nil, problem.Explain(fmt.Errorf("%s: %w: this repository is stored on this machine", path, bucket.ErrAddress),
			"this command works only on a repository in an object store",
			"give the address of a repository in an object store, such as s3://BUCKET/PATH")
	}
	if err := CheckServer(ctx, to); err != nil {
		return nil, err
	}
	files := OpenBucket(*at, filepath.Join(path, cacheFolder), detail)
	places, err := files.Extend(ctx, to.String())
	return places, errors.Join(err, files.Close())
}

// IsStore reports whether a location is an object store or a carrier, rather than an ordinary folder.
func IsStore(place string) bool { return strings.HasPrefix(place, bucket.Scheme) || isCarrier(place) }

// OpenBelow returns the named folder below a location, which is an absolute path or the address of an object
// store. Data from an object store is cached below the folder caches, or not at all if caches is empty.
func OpenBelow(place, name, caches string) (billy.Filesystem, error) {
	if !IsStore(place) {
		return durable.Disk(filepath.Join(place, name)), nil
	}
	at, err := bucket.ParseAddress(place)
	if err != nil {
		return nil, err
	}
	at.Path += "/" + name
	if caches != "" {
		caches = CachePath(caches, at)
	}
	return OpenBucket(at, caches, nil), nil
}

// CachePath returns the folder below caches that holds the cache of a location in an object store.
func CachePath(folder string, at bucket.Address) string {
	return filepath.Join(folder, object.Sum([]byte(at.String())).String()[:16])
}
