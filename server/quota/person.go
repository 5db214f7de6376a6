package quota

import (
	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/repo/durable"
)

// makerFile, in a repository's folder, has the name of the person who made it on this host. So the count
// follows a repository that is moved, removed or restored.
const makerFile = "maker"

// Reserve lets a person make one more repository, which counts until done is called. The error wraps
// plumbing.ErrQuota.
func (s *Service) Reserve(person string) (done func(), err error) {
	if s == nil || s.PerPerson == 0 {
		return func() {}, nil
	}

	// It counts as under way before the others are counted, so that two at once do not both take the last
	// place.
	count := s.addPending(person, 1)
	done = func() { s.addPending(person, -1) }

	names, err := s.host.Names()
	for _, name := range names {
		if Creator(durable.Disk(s.folder(name))) == person {
			count++
		}
	}
	if err == nil && count > s.PerPerson {
		err = errTooMany(person, s.PerPerson)
	}
	if err != nil {
		done()
		return nil, err
	}
	return done, nil
}

func (s *Service) addPending(person string, change int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.creations[person] += change
	return s.creations[person]
}

// Creator returns who asked the host to make the repository in a folder, or "" if it was made in another way.
func Creator(folder billy.Filesystem) string {
	name, _ := util.ReadFile(folder, makerFile)
	return string(name)
}

// RecordCreator notes in the folder of a new repository who has made it.
func RecordCreator(folder billy.Filesystem, person string) error {
	return durable.Replace(folder, makerFile, []byte(person), 0o666)
}
