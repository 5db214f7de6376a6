package bucket

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"aergo/internal/problem"
)

// ErrOccupied is wrapped when a location in an object store cannot be used as a further location for this
// folder's data.
var ErrOccupied = problem.New("bucket.occupied", "the location is already in use")

// stores holds the locations in object stores where a folder's objects are kept. One location has the
// folder's [root] object, which lists the other locations.
type stores struct {
	open func(place string) (Objects, error) // nil if the folder cannot have other locations

	mu     sync.Mutex
	home   string // address of the location with the root
	root   Objects
	others []string // addresses of the other locations; later roots only append to this list
	opened map[string]Objects
}

// withRoot returns the object store location that holds the folder's root object.
func (s *stores) withRoot() Objects {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.root
}

// at returns the location with the given number. Each [part] records the number of the location that stores
// it.
func (s *stores) at(n int) (Objects, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case n == 0:
		return s.root, nil
	case n > len(s.others):
		return nil, fmt.Errorf("%w: some data is recorded at location %d, but only %d were added", ErrDamaged, n, len(s.others))
	}
	return s.connect(s.others[n-1])
}

// connect returns a location by its address. The caller holds mu.
func (s *stores) connect(place string) (Objects, error) {
	if objects := s.opened[place]; objects != nil {
		return objects, nil
	}
	if s.open == nil {
		return nil, problem.Explain(fmt.Errorf("%w: it was not opened at an object store address", ErrAddress),
			"this repository cannot be extended to other locations",
			"only a repository opened at an object store address can be extended; see aergo store extend --help")
	}
	objects, err := s.open(place)
	if err == nil {
		s.opened[place] = objects
	}
	return objects, err
}

// learnLocations takes over the list of the folder's other storage locations from r, the object that lists
// the folder's content.
func (s *stores) learnLocations(r *root) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(r.Stores) > len(s.others) {
		s.others = r.Stores
	}
}

// followRedirect switches to the given location in an object store. It is called when the current location
// holds only a pointer to that location, instead of the folder's root object.
func (s *stores) followRedirect(place string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	objects, err := s.connect(place)
	if err == nil {
		s.home, s.root = place, objects
	}
	return err
}

// newest returns the most recently added storage location, to which new file contents are uploaded, and the
// number of that location.
func (s *stores) newest() (int, Objects, error) {
	s.mu.Lock()
	n := len(s.others)
	s.mu.Unlock()
	objects, err := s.at(n)
	return n, objects, err
}

// Extend stores newly written file data in another location from now on, and returns all locations. Existing
// data stays where it is. The new location gets a redirect to the first location, which lists the folder's
// files, so the folder can be opened at any of them. Versions of aergo that know only one location reject the
// folder afterwards.
func (f *Folder) Extend(ctx context.Context, place string) ([]string, error) {
	if err := f.Refresh(ctx); err != nil {
		return nil, err
	}
	s := f.stores
	s.mu.Lock()
	home, taken := s.home, place == s.home || slices.Contains(s.others, place)
	objects, err := s.connect(place)
	s.mu.Unlock()
	switch {
	case err != nil:
		return nil, err
	case home == "" || f.currentView().tag == "":
		return nil, problem.Explain(fmt.Errorf("%w: the repository does not exist yet", ErrAddress), "there is nothing to extend",
			"create the repository at its first address, then run aergo store extend again")
	case taken:
		return nil, fmt.Errorf("%s: %w by this repository", place, ErrOccupied)
	}
	if err := writeRedirect(ctx, objects, home); err != nil {
		return nil, fmt.Errorf("%s: %w", place, err)
	}
	err = f.publish(ctx, noFile, func(next *root) error {
		if slices.Contains(next.Stores, place) {
			return errNoEdit
		}
		next.Stores = append(slices.Clone(next.Stores), place)
		return nil
	})
	return append([]string{home}, f.currentView().root.Stores...), err
}

// writeRedirect creates a [root] object that redirects readers to the location home. It does nothing if the
// same redirect exists already.
func writeRedirect(ctx context.Context, objects Objects, home string) error {
	r := &root{Number: 1, Home: home}
	packed, err := r.pack(gzip.BestSpeed)
	if err != nil {
		return err
	}
	if _, err := objects.Create(ctx, rootName, packed); !errors.Is(err, ErrRaced) {
		return err
	}
	data, _, err := objects.Load(ctx, rootName, "")
	if err != nil {
		return err
	}
	if there, err := readRoot(data); err != nil || there.Home != home {
		return errors.Join(ErrOccupied, err)
	}
	return nil
}
