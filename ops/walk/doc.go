// Package walk traverses the objects that blocks lead to: all of them, or as far back as a shallow clone
// goes. With it a repository finds missing objects, receives new ones, validates blocks that came from
// elsewhere, and removes objects that are no longer reachable.
//
// Only Collect changes the repository.
package walk
