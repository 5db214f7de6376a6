package bucket

import (
	"fmt"
	"net/url"
	"path"
	"strings"

	"aergo/internal/problem"
)

// Scheme begins the addresses of object stores.
const Scheme = "s3://"

// ErrAddress is wrapped when an address does not name a location in an object store.
var ErrAddress = problem.New("bucket.address", "invalid object store address")

// Address is a location in an object store, written as s3://BUCKET/PATH?endpoint=URL&region=REGION.
type Address struct {
	Bucket   string
	Path     string // no leading or trailing slash
	Endpoint string // URL of the server; empty for Amazon's
	Region   string // empty for the server's default region
	// Carrier is the whole address of a [Carrier]. The other fields are then empty.
	Carrier string `json:",omitempty"`
}

// ParseAddress parses an address. Its errors quote nothing that could be a secret.
func ParseAddress(text string) (Address, error) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme+"://" != Scheme {
		return Address{}, fmt.Errorf("%w: expected s3://BUCKET/PATH", ErrAddress)
	}
	if u.User != nil {
		return Address{}, fmt.Errorf("%w: it must not contain credentials, because it is stored and displayed", ErrAddress)
	}
	a := Address{Bucket: u.Host, Path: strings.Trim(path.Clean("/"+u.Path), "/")}
	switch {
	case a.Bucket == "":
		return Address{}, fmt.Errorf("%w: the bucket is missing; expected s3://BUCKET/PATH", ErrAddress)
	case a.Path == "":
		return Address{}, fmt.Errorf("%w: the folder in bucket %s is missing; expected s3://%s/PATH", ErrAddress, a.Bucket, a.Bucket)
	}
	for key, values := range u.Query() {
		switch key {
		case "endpoint":
			a.Endpoint = values[0]
		case "region":
			a.Region = values[0]
		default:
			return Address{}, fmt.Errorf("%w: only the options endpoint and region are allowed, not %q", ErrAddress, key)
		}
	}
	if a.Endpoint == "" {
		return a, nil
	}
	if at, err := url.Parse(a.Endpoint); err != nil || at.Scheme != "http" && at.Scheme != "https" ||
		at.Host == "" || at.User != nil || strings.Trim(at.Path, "/") != "" {
		return Address{}, fmt.Errorf("%w: its endpoint must be the URL of a server, such as https://s3.example:9000", ErrAddress)
	}
	a.Endpoint = strings.TrimRight(a.Endpoint, "/")
	return a, nil
}

// String returns the canonical form of the address, in which it is stored.
func (a Address) String() string {
	if a.Carrier != "" {
		return a.Carrier
	}
	u := url.URL{Scheme: "s3", Host: a.Bucket, Path: "/" + a.Path}
	q := url.Values{}
	if a.Endpoint != "" {
		q.Set("endpoint", a.Endpoint)
	}
	if a.Region != "" {
		q.Set("region", a.Region)
	}
	u.RawQuery = strings.NewReplacer("%3A", ":", "%2F", "/").Replace(q.Encode()) // a query may contain these unescaped
	return u.String()
}
