package quota

import (
	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/repo/durable"
)

// creatorFile is the file in a repository's folder that names the person who created the repository on this
// host. Because the file is in that folder, the count of a person's repositories stays right when a
// repository is moved, removed or restored.
const creatorFile = "maker"

// Reserve reserves quota for one more repository of a person, until done is called. The error wraps
// plumbing.ErrQuota.
func (s *Service) Reserve(person string) (done func(), err error) {
	if s == nil || s.PerPerson == 0 {
		return func() {}, nil
	}

	// Count this creation as pending before counting the existing repositories, so that two concurrent calls
	// cannot both succeed when the quota allows only one more repository.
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

// Creator returns the name of the person who asked the host to create the repository in folder, or "" if it
// was created in another way.
func Creator(folder billy.Filesystem) string {
	name, _ := util.ReadFile(folder, creatorFile)
	return string(name)
}

// RecordCreator records the creator of a new repository in its folder.
func RecordCreator(folder billy.Filesystem, person string) error {
	return durable.Replace(folder, creatorFile, []byte(person), 0o666)
}
