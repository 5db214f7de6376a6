// Package store is a content-addressed object store. An object is an immutable byte string named by its hash.
// It has a kind and may have a seal: a short string, such as a signature, that its hash does not cover.
//
// [Disk] stores objects in append-only pack files of compressed frames, on a go-billy filesystem; FORMAT.md
// specifies the files. It implements [Store], which allows any number of readers and one [Writer] at a time.
//
// Every object is verified before it is returned. The torn tail of an interrupted commit is cut off silently;
// any other damage is a *CorruptError with the file and offset. The store looks into objects only to sort
// them, follows no references, and relies on the repository's lock to exclude other writing processes.
package store
